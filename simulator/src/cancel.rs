//! Cancels work in the middle of a run, for time limits and Ctrl-C. For the other crates of Stormglass.
//!
//! The event loop, and all code that waits for another process, calls [`check`] now and then. In a cancelled [`Scope`],
//! that unwinds to the nearest [`catch`], and destructors end the child processes. So a cancelled run has no outcome that
//! could be mistaken for a verdict. A program that aborts at panics cancels nothing.

use std::cell::RefCell;
use std::mem::ManuallyDrop;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

thread_local! {
    /// Is empty when the thread ends, so it needs no destructor.
    static CURRENT: RefCell<ManuallyDrop<Scope>> = const { RefCell::new(ManuallyDrop::new(Scope(None))) };
}

/// The payload of the unwinding.
struct Cancelled;

/// The conditions that cancel work.
#[derive(Clone)]
pub struct Scope(Option<Arc<dyn Fn() -> bool + Send + Sync>>);

impl Scope {
    /// The scope of this thread. A new thread has none, until it [runs](Scope::run) in that of its parent.
    pub fn current() -> Scope {
        CURRENT.with_borrow(|scope| Scope::clone(scope))
    }

    /// Adds a condition. Once it is true, it must stay true.
    #[must_use]
    pub fn until(self, condition: impl Fn() -> bool + Send + Sync + 'static) -> Scope {
        Scope(Some(Arc::new(move || self.is_cancelled() || condition())))
    }

    /// Does some work in this scope. Returns nothing if it is cancelled.
    pub fn run<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        let outer = CURRENT.replace(ManuallyDrop::new(self.clone()));
        let result = catch_unwind(AssertUnwindSafe(work));
        drop(ManuallyDrop::into_inner(CURRENT.replace(outer)));
        unless::<Cancelled, T>(result)
    }

    fn is_cancelled(&self) -> bool {
        cfg!(panic = "unwind") && self.0.as_ref().is_some_and(|condition| condition())
    }
}

/// Does some work in the scope of this thread. Returns nothing if it is cancelled.
pub fn catch<T>(work: impl FnOnce() -> T) -> Option<T> {
    Scope::current().run(work)
}

/// True if the work of this thread is cancelled.
pub fn is_due() -> bool {
    CURRENT.with_borrow(|scope| scope.is_cancelled())
}

/// Unwinds if the work of this thread is cancelled.
pub fn check() {
    if is_due() {
        resume_unwind(Box::new(Cancelled));
    }
}

/// The payload of [`abandon`].
struct Abandoned;

/// Prints an error of this computer after which no result would be valid, and ends the command or the test.
pub fn abandon(error: &str) -> ! {
    eprintln!("error: {error}");
    resume_unwind(Box::new(Abandoned))
}

/// Does the work of a command. Returns nothing if that is [abandoned](abandon).
pub fn unless_abandoned<T>(work: impl FnOnce() -> T) -> Option<T> {
    unless::<Abandoned, T>(catch_unwind(AssertUnwindSafe(work)))
}

/// Continues to unwind, unless the payload is a `P`.
fn unless<P: 'static, T>(result: std::thread::Result<T>) -> Option<T> {
    match result {
        Ok(result) => Some(result),
        Err(payload) if payload.is::<P>() => None,
        Err(panic) => resume_unwind(panic),
    }
}
