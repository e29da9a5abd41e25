//! CPU time, which other work of the computer does not change.

use std::time::{Duration, Instant};

use cpu_time::{ProcessTime, ThreadTime};

/// CPU time of this thread for some work, and its result.
pub fn time<R>(work: impl FnOnce() -> R) -> (Duration, R) {
    let start = ThreadTime::now();
    let result = work();
    (start.elapsed(), result)
}

/// CPU time of all threads of the process for some work, and its result.
pub fn time_of_all_threads<R>(work: impl FnOnce() -> R) -> (Duration, R) {
    let start = ProcessTime::now();
    let result = work();
    (start.elapsed(), result)
}

/// Real time for some work, and its result.
#[expect(clippy::disallowed_methods, reason = "a measurement")]
pub fn real_time<R>(work: impl FnOnce() -> R) -> (Duration, R) {
    let start = Instant::now();
    let result = work();
    (start.elapsed(), result)
}
