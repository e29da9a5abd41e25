//! The lines of a report that show how hard a campaign of programs has tried.

use std::fmt::{self, Formatter};

use stormglass_simulator::internal::strategy::effort::{
    COMPLETED, FAILED, FAULTS, LONG, LONGEST, PLACE_SEEN, PLACE_TRIED, RESTARTS, SEEDS, UNKNOWN,
};
use stormglass_simulator::{TOLERATED_PANICS, Tally};

use super::data::Report;
use super::sweep::SWEEP;
use crate::words::{counted, rounded};

impl Report {
    pub(super) fn has_learned_plan(&self) -> bool {
        self.facts.contains_key(SEEDS) || self.swept_runs() > 0
    }

    /// True for a counter that [`write_effort`](Report::write_effort) sums up.
    pub(super) fn is_of_effort(&self, name: &str) -> bool {
        [FAULTS, PLACE_SEEN, PLACE_TRIED, SWEEP].iter().any(|prefix| name.starts_with(prefix))
            || self.has_learned_plan()
                && [SEEDS, RESTARTS, COMPLETED, FAILED, UNKNOWN].contains(&name)
    }

    pub(super) fn write_effort(&self, out: &mut Formatter<'_>) -> fmt::Result {
        if self.facts.contains_key(SEEDS) && !self.fails_without_faults() {
            self.write_faults(out)?;
            let stops: u64 = self.counters_of(TOLERATED_PANICS).map(|(_, it)| it.total).sum();
            writeln!(
                out,
                "  restarts after faults: {}; tolerated stops: {stops}",
                self.tally(RESTARTS).total
            )?;
            self.write_requests(out)?;
        }
        match [PLACE_TRIED, PLACE_SEEN].map(|prefix| self.counters_of(prefix).count()) {
            [_, 0] => Ok(()),
            [tried, seen] => writeln!(out, "  places: {tried} tried, of {seen} seen"),
        }
    }

    fn write_faults(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let is_kind = |name: &str| !name.ends_with(LONG) && !name.ends_with(LONGEST);
        let kinds = Vec::from_iter(self.counters_of(FAULTS).filter(|(name, _)| is_kind(name)));
        if kinds.is_empty() {
            return writeln!(out, "  no outage has hit a server");
        }
        writeln!(out, "  faults that hit servers    number  in seeds  1 s or more   longest")?;
        for (kind, Tally { total, runs, .. }) in kinds {
            let [long, longest] =
                [LONG, LONGEST].map(|suffix| self.tally(&format!("{FAULTS}{kind}{suffix}")));
            let (long, longest) = (long.total, rounded(longest.most as f64 / 1e3).to_string());
            stormglass_replay::write_line!(
                out,
                "    {kind:21}{total:>10}{runs:>10}{long:>13}{longest:>10}"
            )?;
        }
        Ok(())
    }

    fn write_requests(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let [done, failed, unknown] =
            [COMPLETED, FAILED, UNKNOWN].map(|name| self.tally(name).total);
        if done + failed + unknown == 0 {
            return Ok(());
        }
        let (each, done) = (done as f64 / self.seeds_run.max(1) as f64, counted(done, "request"));
        writeln!(
            out,
            "  {done} succeeded, {each:.0} per seed; {failed} failed, {unknown} of unknown outcome"
        )
    }

    pub(super) fn tally(&self, name: &str) -> Tally {
        self.facts.get(name).copied().unwrap_or_default()
    }

    /// The counters whose names begin with a text, without it.
    pub(super) fn counters_of<'r>(
        &'r self,
        prefix: &'r str,
    ) -> impl Iterator<Item = (&'r str, Tally)> {
        self.facts
            .iter()
            .filter_map(move |(name, tally)| Some((name.strip_prefix(prefix)?, *tally)))
    }
}
