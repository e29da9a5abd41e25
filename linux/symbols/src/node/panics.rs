//! Panics of programs. The simulation sees each of them before the program's own panic hook does.
//!
//! The standard library has one hook, and a program may replace it. That drops the hook of this module, whose
//! destructor wraps the new one. A program that takes the hook and keeps it gets its own wrapped before its next
//! step.

use std::any::Any;
use std::cell::Cell;
use std::panic::{PanicHookInfo, set_hook, take_hook};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Once, OnceLock};
use std::thread;

use crate::ends::Panic;
use crate::node::access::{IN_SYSTEM, stop, with};
use crate::system::objects::words_with;
use crate::system::switches::{is_outside, is_simulated};

impl Panic {
    fn of(info: &PanicHookInfo<'_>) -> Panic {
        let place = info.location().map(ToString::to_string).unwrap_or_default();
        Panic { place, message: message_of(info.payload()) }
    }
}

/// The message in the payload of a panic.
pub(crate) fn message_of(payload: &(dyn Any + Send)) -> String {
    let formatted = payload.downcast_ref::<String>().map(String::as_str);
    let message = formatted.or_else(|| payload.downcast_ref::<&str>().copied());
    message.unwrap_or("a panic without a message").to_owned()
}

type Hook = dyn Fn(&PanicHookInfo<'_>) + Send + Sync;

/// Address of the hook that this module has set last.
static LATEST: AtomicUsize = AtomicUsize::new(0);

/// The static in which the standard library keeps the address of the current hook.
static CURRENT: OnceLock<&AtomicUsize> = OnceLock::new();

thread_local! {
    /// True while the program's hook runs. It may call an earlier hook of this module.
    static IS_HANDLED: Cell<bool> = const { Cell::new(false) };
}

/// The hook of this module.
struct Wrapper {
    /// The hook that a program has set. It gets the panics after which the program continues.
    of_program: Option<Arc<Hook>>,
    /// The hook for threads that are not simulated.
    usual: Arc<Hook>,
}

impl Wrapper {
    fn set(self) {
        let hook: Box<Hook> = Box::new(move |info| self.handle(info));
        LATEST.store(address_of(&*hook), Ordering::Relaxed);
        set_hook(hook);
    }

    fn handle(&self, info: &PanicHookInfo<'_>) {
        if is_outside() {
            return IN_SYSTEM.set(Some(in_system(Panic::of(info))));
        }
        if !is_simulated() {
            return (self.usual)(info);
        }
        let was_handled = IS_HANDLED.replace(true);
        let panic = Panic::of(info);
        if was_handled || with(|state| state.continues_after(panic)) == Some(true) {
            self.of_program.iter().for_each(|hook| hook(info));
        } else if with(|state| state.has_own_statics) == Some(true) {
            // With shared statics the thread must unwind, to release the locks in them.
            stop();
        }
        IS_HANDLED.set(was_handled);
    }
}

impl Drop for Wrapper {
    fn drop(&mut self) {
        // The hook cannot be changed during a panic.
        if thread::panicking() {
            LATEST.store(0, Ordering::Relaxed);
        } else if is_simulated() {
            wrap_hook_of_program(Some(self.usual.clone()));
        } else {
            Wrapper { of_program: None, usual: take_hook().into() }.set();
        }
    }
}

fn address_of(hook: &Hook) -> usize {
    std::ptr::from_ref(hook).addr()
}

/// Keeps the panics of simulated threads, instead of printing them to the terminal.
pub(crate) fn keep_panics() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| Wrapper { of_program: None, usual: take_hook().into() }.set());
}

/// Finds the static with the address of the hook, which has no public name.
///
/// # Safety
///
/// No other thread runs.
pub(crate) unsafe fn find_hook() {
    let (earlier, size) = (take_hook(), std::hint::black_box(0_u8));
    // A function without captures would have no address of its own.
    let probe: Box<Hook> = Box::new(move |_| _ = std::hint::black_box(size));
    let address = address_of(&*probe);
    set_hook(probe);
    // SAFETY: the caller's. Later, the word is only read, and only while no other thread exists.
    let word = words_with(address).next().map(|word| unsafe { AtomicUsize::from_ptr(word) });
    drop(take_hook());
    if let Some(word) = word.filter(|word| word.load(Ordering::Relaxed) == 0) {
        let _ = CURRENT.set(word);
    }
    set_hook(earlier);
}

/// Lets this module see the panics of a node with its own statics. No thread may be in the middle of a hook.
#[inline]
pub(crate) fn watch_hook() {
    let current = CURRENT.get().map_or(0, |word| word.load(Ordering::Relaxed));
    if current == 0 || current != LATEST.load(Ordering::Relaxed) {
        keep_panics();
        wrap_hook_of_program(None);
    }
}

/// Wraps the current hook, unless it is that of this module. No thread may be in the middle of a hook.
fn wrap_hook_of_program(usual: Option<Arc<Hook>>) {
    let hook = take_hook();
    if address_of(&*hook) == LATEST.load(Ordering::Relaxed) {
        return set_hook(hook);
    }
    let hook: Arc<Hook> = hook.into();
    Wrapper { usual: usual.unwrap_or_else(|| Arc::clone(&hook)), of_program: Some(hook) }.set();
}

/// Gives a panic of the operating system a place in Stormglass, if it happens in a library. Other places are
/// those of the kernel, or of a classifier of the user.
fn in_system(panic: Panic) -> Panic {
    let Panic { place, message } = &panic;
    let libraries = ["library/core/", "library/alloc/", "library/std/", "httlib-"];
    match libraries.iter().any(|library| place.contains(library)) {
        true => Panic { place: file!().to_owned(), message: format!("{place}: {message}") },
        false => panic,
    }
}
