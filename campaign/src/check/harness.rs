//! The output of the test harness.

use std::env;
use std::thread::available_parallelism;

/// True if the harness leaves a line unfinished while a test runs: `test NAME ... ` on one thread, or a row of dots.
pub(super) fn has_open_line() -> bool {
    let arguments = Vec::from_iter(env::args_os().filter_map(|word| word.into_string().ok()));
    let words = || arguments.iter().flat_map(|argument| argument.split('='));
    let value = |option| words().skip_while(|word| *word != option).nth(1).map(str::to_owned);
    let has_one_thread =
        match value("--test-threads").or_else(|| env::var("RUST_TEST_THREADS").ok()) {
            Some(threads) => threads == "1",
            None => available_parallelism().map_or(1, usize::from) == 1,
        };
    has_one_thread
        || words().any(|word| word == "-q" || word == "--quiet")
        || value("--format").is_some_and(|format| format == "terse")
}
