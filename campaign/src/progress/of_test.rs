//! The progress of a long test: a line with its phase, at growing intervals.
//!
//! Tests run side by side, so the phase belongs to the thread of a check. A worker that runs the check
//! sends its phases to the process of the test, which prints them.

use std::cell::RefCell;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread::Builder;
use std::time::Duration;

use stormglass_replay::internal::shown_line;

use super::stream::say_now;
use crate::clock::Stopwatch;

/// A quicker test prints no line.
const FIRST: Duration = Duration::from_secs(10);
const LONGEST_SILENCE: Duration = Duration::from_secs(300);

type Listener = Box<dyn Fn(&str)>;

thread_local! {
    static LISTENER: RefCell<Option<Listener>> = const { RefCell::new(None) };
}

/// Passes the phases of this thread to a listener until it is dropped.
pub(crate) struct Listening(Option<Listener>);

impl Listening {
    pub(crate) fn new(listener: impl Fn(&str) + 'static) -> Listening {
        Listening(LISTENER.replace(Some(Box::new(listener))))
    }
}

impl Drop for Listening {
    fn drop(&mut self) {
        LISTENER.set(self.0.take());
    }
}

/// True on the thread of a check that shows its progress.
pub(crate) fn is_listening() -> bool {
    LISTENER.with_borrow(Option::is_some)
}

/// Passes a phase to the listener of this thread. Returns false if there is none.
pub(super) fn pass_on(phase: &str) -> bool {
    LISTENER.with_borrow(|listener| listener.as_ref().map(|listener| listener(phase)).is_some())
}

/// Does the work of a check, and prints its progress. `has_open_line` says that the harness has not ended its line.
pub(crate) fn showing<T>(scenario: &str, has_open_line: bool, work: impl FnOnce() -> T) -> T {
    let (sender, phases) = mpsc::channel();
    std::thread::scope(|scope| {
        // Without the thread, only the lines are missing.
        let _ = Builder::new().spawn_scoped(scope, move || print(scenario, has_open_line, &phases));
        let _listening = Listening::new(move |phase| drop(sender.send(phase.to_owned())));
        work()
    })
}

/// Prints the latest phase whenever a line is due, until the channel is closed.
fn print(scenario: &str, has_open_line: bool, phases: &Receiver<String>) {
    let (watch, mut due) = (Stopwatch::start(), FIRST);
    let mut phase = "prepares its runs".to_owned();
    let mut line_break = if has_open_line { "\n" } else { "" };
    loop {
        match phases.recv_timeout(due.saturating_sub(watch.elapsed())) {
            Ok(next) => phase = next,
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
        let now = watch.elapsed();
        if now >= due {
            let line = shown_line(&format!("{scenario}: {phase} ({}s)", now.as_secs()));
            say_now(&format!("{}{line}", std::mem::take(&mut line_break)));
            due = next_line(now);
        }
    }
}

/// The time of the line that follows one at this time.
fn next_line(now: Duration) -> Duration {
    now + now.min(LONGEST_SILENCE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_intervals_double_up_to_five_minutes() {
        let times = std::iter::successors(Some(FIRST), |now| Some(next_line(*now)));
        let seconds = Vec::from_iter(times.take(8).map(|time| time.as_secs()));
        assert_eq!(seconds, [10, 20, 40, 80, 160, 320, 620, 920]);
    }
}
