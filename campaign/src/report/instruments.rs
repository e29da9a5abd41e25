//! The assertions and the coverage that programs report.

use std::collections::BTreeMap;
use std::fmt::{self, Formatter};

use stormglass_replay::write_line;
use stormglass_simulator::internal::{AssertionResult, CounterKind};

use super::Report;

impl Report {
    /// Replaces the sets of edges by their sizes.
    pub(super) fn count_edges(&mut self) {
        for (name, set) in self.facts.clone() {
            if let CounterKind::EdgeSet { module, .. } = CounterKind::of(&name) {
                self.facts.remove(&name);
                let name = CounterKind::ReachedEdges { module }.to_string();
                let reached = self.facts.entry(name).or_default();
                reached.runs = reached.runs.max(set.runs);
                reached.most += u64::from(set.most.count_ones());
            }
        }
    }

    pub(super) fn write_instruments(&self, out: &mut Formatter<'_>) -> fmt::Result {
        self.write_assertions(out)?;
        for (kind, all) in self.kinds() {
            let CounterKind::Edges { module } = kind else { continue };
            let reached = self.tally(&CounterKind::ReachedEdges { module }.to_string());
            let (reached, all) = (reached.most, all.most);
            let percent = reached.saturating_mul(100) / all.max(1);
            let module = module.strip_suffix(&format!(" ({all})")).unwrap_or(module);
            write_line!(out, "  coverage: {reached} of {all} edges, {percent} %, in {module}")?;
        }
        Ok(())
    }

    fn write_assertions(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let mut results = BTreeMap::new();
        for (kind, tally) in self.kinds() {
            if let CounterKind::Assertion { message, result } = kind {
                let highest = results.entry(message).or_insert((result, 0));
                *highest = (result, tally.runs).max(*highest);
            }
        }
        let mut rows = Vec::from_iter(results.into_iter().map(|(message, (result, seeds))| {
            let verdict = match result {
                AssertionResult::Failed => "FAILED",
                AssertionResult::NotMet => "NEVER REACHED",
                AssertionResult::OnlyFalse => "NEVER TRUE",
                AssertionResult::Met | AssertionResult::Avoided => "passed",
            };
            (verdict, message, seeds)
        }));
        rows.sort_unstable();
        if !rows.is_empty() {
            writeln!(out, "  assertions       in seeds")?;
        }
        for (verdict, message, seeds) in rows {
            write_line!(out, "    {verdict:13}{seeds:>10}  {message}")?;
        }
        Ok(())
    }
}
