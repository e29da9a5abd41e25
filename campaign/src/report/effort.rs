//! The lines of a report that show how hard a campaign of programs has tried.

use std::fmt::{self, Formatter};

use stormglass_simulator::Tally;
use stormglass_simulator::internal::strategy::effort::{
    COMPLETED, FAILED, RESTARTS, SEEDS, UNKNOWN,
};
use stormglass_simulator::internal::{CounterKind, OutageFigure};

use super::data::Report;
use crate::words::{counted, rounded};

impl Report {
    pub(super) fn has_learned_plan(&self) -> bool {
        self.facts.contains_key(SEEDS) || self.swept_runs() > 0
    }

    /// True for a plain counter that [`write_effort`](Report::write_effort) sums up.
    pub(super) fn is_of_effort(&self, name: &str) -> bool {
        self.has_learned_plan() && [SEEDS, RESTARTS, COMPLETED, FAILED, UNKNOWN].contains(&name)
    }

    pub(super) fn write_effort(&self, out: &mut Formatter<'_>) -> fmt::Result {
        if self.facts.contains_key(SEEDS) && !self.fails_without_faults() {
            self.write_faults(out)?;
            let stops: u64 = self
                .kinds()
                .filter(|it| matches!(it.0, CounterKind::Tolerated { .. }))
                .map(|(_, it)| it.total)
                .sum();
            writeln!(
                out,
                "  restarts after faults: {}; tolerated stops: {stops}",
                self.tally(RESTARTS).total
            )?;
            self.write_requests(out)?;
        }
        let tried = self.kinds().filter(|it| matches!(it.0, CounterKind::PlaceTried(_))).count();
        match self.kinds().filter(|it| matches!(it.0, CounterKind::PlaceSeen(_))).count() {
            0 => Ok(()),
            seen => writeln!(out, "  places: {tried} tried, of {seen} seen"),
        }
    }

    fn write_faults(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let kinds = Vec::from_iter(self.kinds().filter_map(|(counter, tally)| match counter {
            CounterKind::Outages { kind, figure: OutageFigure::All } => Some((kind, tally)),
            _ => None,
        }));
        if kinds.is_empty() {
            let place = if self.swept_runs() > 0 { " in these seeds" } else { "" };
            return writeln!(out, "  no outage has hit a server{place}");
        }
        writeln!(out, "  faults that hit servers    number  in seeds  1 s or more   longest")?;
        for (kind, Tally { total, runs, .. }) in kinds {
            let [long, longest] = [OutageFigure::Long, OutageFigure::Longest]
                .map(|figure| self.tally(&CounterKind::Outages { kind, figure }.to_string()));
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
}
