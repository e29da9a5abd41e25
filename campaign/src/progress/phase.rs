//! Prints the phase of a command that has been silent for some seconds. One step of a large application takes that long.

use std::collections::BTreeSet;
use std::io::IsTerminal as _;
use std::sync::{Mutex, MutexGuard, Once, PoisonError};
use std::time::Duration;

use stormglass_replay::internal::shown_line;

use super::of_test;
use super::stream::say_now;
use crate::clock::Stopwatch;

/// The longest silence on a terminal, and before the first line of a phase.
const SHORT: Duration = Duration::from_secs(5);
/// The silence within a phase in a pipe, and after the [first minutes](ATTENDED) of a command.
const LONG: Duration = Duration::from_secs(60);
const ATTENDED: Duration = Duration::from_secs(15 * 60);
const POLL: Duration = Duration::from_millis(250);

/// `None` unless the command shows its phases.
static STATE: Mutex<Option<State>> = Mutex::new(None);

struct State {
    time: Stopwatch,
    last_line: Duration,
    phase: Option<String>,
    /// An activity that interrupts the phase.
    activity: Option<String>,
    /// Number of the progress bars on the terminal.
    bars: u32,
    is_terminal: bool,
    /// Each activity with details gets its line at once.
    is_eager: bool,
    /// The phases that have had a line, without their figures.
    shown: BTreeSet<String>,
}

impl State {
    fn new(is_terminal: bool) -> State {
        let (last_line, phase, activity, bars, is_eager, shown) = Default::default();
        State {
            time: Stopwatch::start(),
            last_line,
            phase,
            activity,
            bars,
            is_terminal,
            is_eager,
            shown,
        }
    }

    fn line_if_due(&mut self, now: Duration) -> Option<String> {
        let text = self.activity.as_ref().or(self.phase.as_ref()).filter(|_| self.bars == 0)?;
        let name = name_of(text);
        let is_awaited = self.is_terminal && now <= ATTENDED || !self.shown.contains(name);
        if now + POLL < self.last_line + if is_awaited { SHORT } else { LONG } {
            return None;
        }
        self.shown.insert(name.to_owned());
        self.last_line = now;
        Some(line(text, now))
    }

    /// Sets the activity, and returns its line if that is due at once.
    fn interrupt(&mut self, activity: Option<&str>, now: Duration) -> Option<String> {
        self.activity = activity.map(str::to_owned);
        let text =
            activity.filter(|_| self.is_eager && now >= SHORT).filter(|it| name_of(it) != *it)?;
        self.shown.insert(name_of(text).to_owned());
        self.last_line = now;
        Some(line(text, now))
    }
}

fn name_of(phase: &str) -> &str {
    phase.split(':').next().unwrap_or(phase)
}

fn line(phase: &str, now: Duration) -> String {
    format!("Stormglass {} ({:.0}s)", shown_line(phase), now.as_secs_f64())
}

fn state() -> MutexGuard<'static, Option<State>> {
    STATE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Lets this process show its phases from now on.
pub fn enable() {
    *state() = Some(State::new(std::io::stderr().is_terminal()));
}

/// The time between two lines of progress within one phase.
pub(crate) fn interval() -> Duration {
    if state().as_ref().is_some_and(|it| !it.is_terminal) { LONG } else { SHORT }
}

/// Sets the phase, in words such as `replays the log`. Figures may follow a colon. Returns false if neither
/// this process nor the test on this thread shows it.
pub fn begin(phase: &str) -> bool {
    of_test::pass_on(phase) || show(|state| state.phase = Some(phase.to_owned()))
}

/// Begins or ends an activity within the phase.
pub fn interrupt(activity: Option<&str>) {
    let mut line = None;
    show(|state| line = state.interrupt(activity, state.time.elapsed()));
    line.inspect(|line| say_now(line));
}

/// Prints each activity that has details at once, if the command has already taken some seconds.
pub fn show_each_activity() {
    state().iter_mut().for_each(|state| state.is_eager = true);
}

/// Ends the phase, since the command prints its result or waits for its user.
pub fn end() {
    state().iter_mut().for_each(|state| (state.phase, state.activity) = (None, None));
}

fn show(change: impl FnOnce(&mut State)) -> bool {
    static PRINTER: Once = Once::new();
    let Some(()) = state().as_mut().map(change) else { return false };
    let print = || loop {
        std::thread::park_timeout(POLL);
        let line = state().as_mut().and_then(|it| it.line_if_due(it.time.elapsed()));
        line.inspect(|line| say_now(line));
    };
    // Without the thread, only the lines are missing.
    PRINTER.call_once(|| drop(std::thread::Builder::new().spawn(print)));
    true
}

/// Notes that another line was printed.
pub(super) fn note_line() {
    state().iter_mut().for_each(|state| state.last_line = state.time.elapsed());
}

/// Counts a progress bar that appears or disappears.
#[cfg(feature = "progress")]
pub(super) fn count_bars(change: i32) {
    state().iter_mut().for_each(|state| state.bars = state.bars.saturating_add_signed(change));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(state: &mut State, seconds: std::ops::Range<u64>) -> Vec<String> {
        Vec::from_iter(seconds.filter_map(|now| state.line_if_due(Duration::from_secs(now))))
    }

    #[test]
    fn a_pipe_gets_a_line_for_each_phase_and_then_one_a_minute() {
        let mut state = State { phase: Some("searches: 1 seed".to_owned()), ..State::new(false) };
        assert_eq!(lines(&mut state, 0..30), ["Stormglass searches: 1 seed (5s)"]);
        state.phase = Some("searches: 9 seeds".to_owned());
        assert_eq!(lines(&mut state, 30..100), ["Stormglass searches: 9 seeds (65s)"]);
        state.phase = Some("shrinks".to_owned());
        assert_eq!(lines(&mut state, 100..150), ["Stormglass shrinks (100s)"]);
    }

    #[test]
    fn only_an_eager_and_slow_command_prints_each_activity() {
        let (mut state, late) = (State::new(false), Duration::from_secs(6));
        assert_eq!(state.interrupt(Some("replays: step 1"), late), None);
        state.is_eager = true;
        assert_eq!(state.interrupt(Some("replays: step 2"), Duration::from_secs(1)), None);
        assert_eq!(state.interrupt(Some("starts the nodes"), late), None);
        for step in [3, 4] {
            let line = state.interrupt(Some(&format!("replays: step {step}")), late);
            assert_eq!(line, Some(format!("Stormglass replays: step {step} (6s)")));
        }
        assert!(lines(&mut state, 6..60).is_empty());
    }

    #[test]
    fn a_line_ends_each_silence_of_a_phase() {
        let mut state = State::new(true);
        assert!(lines(&mut state, 0..20).is_empty());
        state.phase = Some("shrinks".to_owned());
        assert_eq!(
            lines(&mut state, 20..30),
            ["Stormglass shrinks (20s)", "Stormglass shrinks (25s)"]
        );
        state.activity = Some("starts the nodes".to_owned());
        assert_eq!(lines(&mut state, 30..35), ["Stormglass starts the nodes (30s)"]);
        assert_eq!(lines(&mut state, 3_600..3_720).len(), 2);
        state.bars = 1;
        assert!(lines(&mut state, 3_720..4_000).is_empty());
    }
}
