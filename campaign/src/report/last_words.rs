//! The messages of the panics and exits that a report only counts.

use std::cmp::Reverse;
use std::fmt::{self, Formatter};

use stormglass_replay::write_line;
use stormglass_simulator::internal::CounterKind;

use super::Report;
use crate::words::counted;

/// Number of messages that are shown for each place.
const MOST_SHOWN: usize = 3;

impl Report {
    /// Writes the most frequent messages of each place.
    pub(super) fn write_last_words(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let all = self.kinds().filter_map(|(kind, tally)| match kind {
            CounterKind::LastWords { place, message } => Some((place, message, tally)),
            _ => None,
        });
        let mut all = Vec::from_iter(all);
        all.sort_by_key(|(place, _, it)| (*place, Reverse(it.runs)));
        for of_place in all.chunk_by(|one, next| one.0 == next.0) {
            for (place, message, it) in of_place.iter().take(MOST_SHOWN) {
                let (seeds, last) = (counted(it.runs, "seed"), it.most);
                write_line!(out, "  last words [{place}], in {seeds} (last {last}): {message}")?;
            }
        }
        Ok(())
    }
}
