//! Runs the function of a test, as its usual attribute would.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::{Pin, pin};
use std::process::ExitCode;
use std::sync::Arc;

use stormglass_simulator::internal::Act;
use stormglass_symbols::internal::{MainOrder, main_task};
use stormglass_symbols::publish;
use tokio::runtime::Builder;
use tokio::task::LocalSet;

use super::board::{Board, Cast};
use crate::Programs;
use crate::executable::exit;

/// The future of an async test.
pub type BoxedBody = Pin<Box<dyn Future<Output = ExitCode>>>;

/// The function of a test.
#[derive(Clone, Copy)]
pub enum Body {
    /// It has no runtime.
    Blocking(fn() -> ExitCode),
    /// It runs on a new runtime of tokio.
    Async(fn() -> BoxedBody, Runtime),
}

/// The runtime of an async test.
#[derive(Clone, Copy)]
pub struct Runtime {
    /// It has worker threads.
    pub is_multi_thread: bool,
    /// Sets its further options. Some exist only with features of tokio that the user turns on.
    pub configure: fn(&mut Builder),
}

impl Body {
    fn run(self) -> ExitCode {
        let (body, Runtime { is_multi_thread, configure }) = match self {
            Body::Blocking(body) => return body(),
            Body::Async(body, runtime) => (body, runtime),
        };
        let mut builder = if is_multi_thread {
            Builder::new_multi_thread()
        } else {
            Builder::new_current_thread()
        };
        configure(builder.enable_all());
        let runtime = builder.build().expect("the simulated system has all that a runtime needs");
        if is_multi_thread {
            // `block_in_place` panics within a `LocalSet`.
            runtime.block_on(main_task(pin!(body()), MainOrder::Any))
        } else {
            // Many tests call `yield_now` to let their tasks run, which works with one thread.
            LocalSet::new().block_on(&runtime, main_task(pin!(body()), MainOrder::Last))
        }
    }
}

impl Test {
    /// The main function of the first node.
    pub(super) fn run_body(self, cast: Arc<Cast>) -> ! {
        if cast.has_fault_phase {
            Board::of_caller("a body").with(|notes| notes.acts.push_back(Act::PauseFaults(true)));
        }
        publish(cast);
        let Some(expected) = self.expected_panic else { exit(self.body.run()) };
        match catch_unwind(AssertUnwindSafe(|| self.body.run())) {
            Err(payload) if message_of(&*payload).contains(expected) => exit(ExitCode::SUCCESS),
            Err(payload) => resume_unwind(payload),
            Ok(_) => {
                eprintln!("the test has not panicked, as `#[should_panic]` expects");
                exit(ExitCode::FAILURE)
            }
        }
    }
}

fn message_of(payload: &(dyn Any + Send)) -> &str {
    let formatted = payload.downcast_ref::<String>().map(String::as_str);
    formatted.or_else(|| payload.downcast_ref::<&str>().copied()).unwrap_or_default()
}

/// A test with its options.
#[derive(Clone, Copy)]
pub struct Test {
    /// Its path, which is the name of its scenario.
    pub name: &'static str,
    /// Its function.
    pub body: Body,
    /// A part of the message with which the body must panic, if it must.
    pub expected_panic: Option<&'static str>,
    /// Changes its scenario.
    pub with: fn(Programs) -> Programs,
}
