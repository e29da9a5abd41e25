//! Worker processes: this program, started again to run seeds for its parent. They are processes since no
//! thread can be ended from outside, and since a stack overflow or an abort ends the whole process.
//!
//! A machine that loops for ever, overflows its stack, aborts or takes all memory ends a worker, and the
//! campaign continues with another one. A machine that depends on its process is found by running a seed in
//! two of them.
//!
//! A variable holds the task of a worker. It runs the program like its parent, up to the same scenario
//! ([`serve`](crate::serve) in a command, [`check`](crate::check()) in a test). There it takes orders on its
//! standard input, and answers on its standard output.
//!
//! If a worker dies or falls silent, another one traces the seeds of its block, event by event,
//! until a step does not return. The parent repeats the run up to that event, which gives the log.
//! Failures are shrunk in a worker as well, since a smaller list may lead to such a step. It
//! reports each better list, so the best one survives its loss; the fatal list gets a log of its
//! own.
//!
//! Tests run their seeds in their own process, where debuggers and captured state work. They use
//! workers to run the first seeds a second time, to trace a seed that takes too long, to shrink
//! failures, and for the seeds of a test whose process has died before.

mod examine;
mod explainer;
mod gdb;
mod launch;
mod limit;
mod process;
mod protocol;
mod runner;
mod seed;
mod serve;
mod setup;
mod shrinker;
mod traced;

pub(crate) use examine::Examined;
pub(crate) use explainer::Explainer;
pub(crate) use gdb::debug;
pub use gdb::debug_log;
pub(crate) use launch::step_limit_of;
pub(crate) use launch::{Launch, Task, task, time_variable};
pub use launch::{is_worker, step_limit};
pub(crate) use process::{Polled, Shown, Worker};
pub(crate) use protocol::{Answer, Encoded, Ended, Order, Subject};
pub(crate) use runner::Runner;
pub(crate) use serve::{serve, serve_check};
pub(crate) use setup::Processes;
pub(crate) use shrinker::{Reduced, ShrinkEnd, Shrinker};
pub(crate) use traced::{
    Replayed, fatal_adaptation, picture_of, printed_in, read_finishing, read_repeatable,
    record_seed, replay_log, stack_of, trace, trace_printing,
};
