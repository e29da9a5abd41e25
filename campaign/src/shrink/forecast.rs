//! Estimates the time that the shrinking of an expensive run takes.

use std::time::Duration;

use super::removal::expected_runs;
use crate::limit::Limit;
use crate::words::counted;

/// Number of the first attempts that are not timed. They include the start of the system, which the later ones share.
const UNTIMED: u64 = 2;
/// Number of the attempts that are timed.
const TIMED: u64 = 2;

/// Number of the runs after the last attempt: for the log, the summary and the page.
pub(crate) const LAST_RUNS: u32 = 6;

/// Times some attempts of the shrinker.
pub(crate) struct Forecast {
    /// The usual number of all attempts.
    runs: u64,
    limit: Limit,
    /// The number of the first timed attempt, and the time of its beginning.
    first: Option<(u64, Duration)>,
}

impl Forecast {
    /// A forecast for a list of so many deviations, with at most so many attempts.
    pub(crate) fn new(deviations: usize, most: u64, limit: Limit) -> Forecast {
        Forecast { runs: expected_runs(deviations).min(most), limit, first: None }
    }

    /// Notes the number of the attempt under way. Once enough are timed, says how long the rest will take.
    pub(super) fn advance(&mut self, attempt: u64, now: Duration) -> Option<String> {
        if attempt <= UNTIMED {
            return None;
        }
        let (first, since) = *self.first.get_or_insert((attempt, now));
        let timed = attempt.saturating_sub(first);
        if timed < TIMED || attempt >= self.runs {
            return None;
        }
        let runs = self.runs - attempt;
        let time = (now - since).div_f64(timed as f64) * (runs as u32 + LAST_RUNS);
        let mut text =
            format!("shrinking may take about {} and {}", counted(runs, "more run"), words(time));
        if let Some(left) = self.limit.left().filter(|left| *left < time) {
            text += &format!("; the time limit ends it in {}", words(left));
        }
        Some(text)
    }
}

/// A time in whole seconds, rounded up.
fn words(time: Duration) -> humantime::FormattedDuration {
    humantime::format_duration(Duration::from_secs(time.as_secs() + 1))
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicBool;

    use super::*;

    /// The first forecast for attempts of 2.45 s after a start of ten minutes.
    fn within(limit: Duration) -> String {
        static NEVER: AtomicBool = AtomicBool::new(false);
        let mut forecast = Forecast::new(100, 35, Limit::new(&NEVER, Some(limit)));
        let start = |attempt| Duration::from_secs(if attempt > 2 { 600 } else { 0 });
        let begin = |attempt| start(attempt) + Duration::from_millis(2_450 * attempt);
        (1..).find_map(|attempt| forecast.advance(attempt, begin(attempt))).unwrap()
    }

    #[test]
    fn a_forecast_ignores_the_start_and_names_only_a_limit_that_comes_first() {
        let text = "shrinking may take about 30 more runs and 1m 29s";
        assert_eq!(within(Duration::from_secs(900)), text);
        assert_eq!(within(Duration::ZERO), format!("{text}; the time limit ends it in 1s"));
    }
}
