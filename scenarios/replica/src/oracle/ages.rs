//! The age of each entry by the clock of its node, which retention sweeps depend on.

use std::collections::VecDeque;
use std::time::Duration;

use stormglass_machine::Time;
use stormglass_replica::{OnUnderCapacity, Retention, SyncAction};

use super::gates::Change;
use super::handling::Handling;
use super::step::Step;
use stormglass_simulator::Findings;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Swept;

/// The entries of one node, with the times at which this process has received them.
#[derive(Clone, Debug, Default)]
pub struct Ages {
    first: u64,
    entries: VecDeque<Known>,
    pub findings: Findings<Swept>,
}

#[derive(Clone, Copy, Debug)]
struct Known {
    since: Time,
    bytes: u64,
    /// True if the process has read the entry from its disk.
    recovered: bool,
}

impl Ages {
    pub fn step(&mut self, step: &Step<'_>, change: Change) {
        let evicts = change == Change::NoRoom
            && step.config().on_under_capacity == OnUnderCapacity::EvictOldest;
        match step.handling {
            Handling::Start => self.entries.clear(),
            Handling::Sweep => self.sweep(step),
            _ if evicts => {
                self.cut(step);
                self.sweep(step);
            }
            _ if step.changed_log() => {
                self.cut(step);
                let (node, first) = (step.node, step.machine.log().first_seq());
                self.findings.expect(Swept, first == self.first, || {
                    format!("node {node} evicts the entries below {first} after {}", step.handling)
                });
            }
            _ => return,
        }
        self.follow(step);
    }

    /// After a sweep the log is within its limits, and would not be with one more entry.
    fn sweep(&mut self, step: &Step<'_>) {
        let first = step.machine.log().first_seq();
        let evicted = first.saturating_sub(self.first) as usize;
        if self.exceeds_limits(step, evicted) {
            self.wrong_sweep(step, "keeps", evicted);
        } else if evicted > 0 && !self.exceeds_limits(step, evicted - 1) {
            self.wrong_sweep(step, "evicts", evicted - 1);
        }
    }

    /// True if the entries from this position on exceed a limit of the retention.
    fn exceeds_limits(&self, step: &Step<'_>, position: usize) -> bool {
        let (limits, mut kept) = (step.config().retention, self.entries.iter().skip(position));
        kept.len() > limits.entries.unwrap_or(usize::MAX)
            || kept.clone().map(|known| known.bytes).sum::<u64>() > limits.bytes.unwrap_or(u64::MAX)
            || kept.any(|known| step.clock.since(known.since) > limits.age.unwrap_or(Duration::MAX))
    }

    fn wrong_sweep(&mut self, step: &Step<'_>, action: &str, position: usize) {
        let (seq, kept) = (self.first + position as u64, self.entries.iter().skip(position));
        self.findings.add(Swept, "", || {
            let Some(known) = kept.clone().next() else {
                return format!("node {} {action} entry {seq}, which it does not hold", step.node);
            };
            let origin = if known.recovered { "recovered at a restart" } else { "stored" };
            format!(
                "node {} {action} entry {seq}, {origin} {:?} ago (its clock reads {}); from there \
                 on it held {} entries, {} bytes; limits: {}",
                step.node,
                step.clock.since(known.since),
                step.clock,
                kept.len(),
                kept.map(|known| known.bytes).sum::<u64>(),
                describe(step.config().retention)
            )
        });
    }

    /// Removes skipped and truncated entries.
    fn cut(&mut self, step: &Step<'_>) {
        for action in &step.machine.trace().sync {
            match *action {
                SyncAction::Skipped { tail_before, tail_after, .. } if tail_after > tail_before => {
                    self.entries.clear();
                    self.first = tail_after;
                }
                SyncAction::Truncated { tail_after, .. } => {
                    self.entries.truncate(tail_after.saturating_sub(self.first) as usize);
                    self.first = self.first.min(tail_after);
                }
                _ => {}
            }
        }
    }

    /// Removes evicted entries, and adds new ones.
    fn follow(&mut self, step: &Step<'_>) {
        let log = step.machine.log();
        if self.entries.is_empty() {
            self.first = log.first_seq();
        }
        while self.first < log.first_seq() && self.entries.pop_front().is_some() {
            self.first += 1;
        }
        let next = self.first + self.entries.len() as u64;
        self.entries.extend(log.entries_from(next).map(|entry| {
            let bytes = entry.bytes.len() as u64;
            Known { since: step.clock, bytes, recovered: *step.handling == Handling::Start }
        }));
    }
}

fn describe(limits: Retention) -> String {
    let all = [
        limits.age.map(|most| format!("age {most:?}")),
        limits.entries.map(|most| format!("{most} entries")),
        limits.bytes.map(|most| format!("{most} bytes")),
    ];
    let set: Vec<String> = all.into_iter().flatten().collect();
    if set.is_empty() { "none".to_owned() } else { set.join(", ") }
}
