//! Lines and progress bars on standard error.

use std::sync::atomic::{AtomicBool, Ordering};

use stormglass_replay::internal::shown_line;
use stormglass_replay::shown;

use crate::words::counted;

#[cfg_attr(not(feature = "progress"), path = "no_bar.rs")]
mod bar;
pub(crate) mod of_test;
pub mod phase;
mod stream;

pub(crate) use bar::Bar;
pub(crate) use stream::say_now;

/// The number of candidates that a search has tried, on a terminal.
#[derive(Debug)]
pub(crate) struct Counting {
    spinner: Option<Bar>,
    count: u64,
}

/// The number is shown once for so many candidates.
const SHOWN_EVERY: u64 = 256;

impl Counting {
    pub(crate) fn new(wanted: bool) -> Self {
        let spinner = || Bar::new("", None, "{spinner} {msg}");
        Counting { spinner: wanted.then(spinner).flatten(), count: 0 }
    }

    /// Counts a candidate of so many deviations before it is run.
    pub(crate) fn one_more(&mut self, deviations: usize) {
        self.count += 1;
        if let Some(spinner) =
            self.spinner.as_ref().filter(|_| self.count.is_multiple_of(SHOWN_EVERY))
        {
            let deviations = counted(deviations as u64, "deviation");
            spinner.set_message(format!("{} candidates, now of {deviations}", self.count));
        }
    }
}

/// The progress of a search with a bounded number of attempts, on a terminal.
#[derive(Debug)]
pub struct Countdown(Option<Bar>);

impl Countdown {
    /// Begins a search of this name, with at most so many attempts.
    pub fn new(what: &str, most: u64, wanted: bool) -> Countdown {
        let style = "{prefix} {wide_bar} {pos} of {len}, {eta} left";
        Countdown(wanted.then(|| Bar::new(&shown(what), Some(most), style)).flatten())
    }

    /// Shows the number of attempts so far.
    pub fn show(&self, tried: u64) {
        if let Some(bar) = &self.0 {
            bar.set_position(tried);
        }
    }
}

static IS_CAPTURED: AtomicBool = AtomicBool::new(false);

/// From now on, lines of progress go to the captured output of their test.
pub(crate) fn capture() {
    IS_CAPTURED.store(true, Ordering::Relaxed);
}

/// Prints a line on standard error.
pub fn say(line: &str) {
    phase::note_line();
    match IS_CAPTURED.load(Ordering::Relaxed) {
        true => eprintln!("{line}"),
        false => say_now(line),
    }
}

/// Prints a line that contains texts of users. Their line breaks and escape characters are escaped.
pub(crate) fn note(line: &str) {
    say(&shown_line(line));
}
