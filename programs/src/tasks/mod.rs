//! The async tasks of functions: their order, and their waits.

mod draws;
pub(crate) mod idle;
pub(crate) mod order;
pub(crate) mod waits;

use stormglass_host::internal::{Frame, Source};
use stormglass_symbols::internal::{Entries, OWN_EXECUTABLE};

use crate::preemption::names::in_project;

/// Reads the symbols and lines of the test.
fn with_source<T>(read: impl FnOnce(&Source) -> Option<T>) -> Option<T> {
    Source::with(OWN_EXECUTABLE.as_ref(), true, read)
}

/// The async function or block of a task, with its line.
fn function_of(entries: Entries) -> Option<String> {
    let mut known = entries.into_iter().filter(|entry| *entry != 0);
    with_source(|source| known.find_map(|entry| source.future_polled_by(entry)))
        .map(|frame| describe(&frame))
}

/// As in `shop::pay at src/pay.rs:12`.
fn describe(frame: &Frame) -> String {
    let function = without_closures(&frame.function);
    match &frame.line {
        Some((file, line)) => format!("{function} at {}:{line}", in_project(file)),
        None => function.to_owned(),
    }
}

/// The body of an async function is a closure in it, and so is each of its async blocks.
fn without_closures(function: &str) -> &str {
    function.split("::[closure").next().unwrap_or(function)
}
