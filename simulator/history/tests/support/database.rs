//! Histories of a simulated database with concurrent transactions.

use std::collections::BTreeMap;

use stormglass_history::ClientId;
use stormglass_history::isolation::{Level, Step, TransactionHistory};

use super::rng::TestRng;

/// The steps of transactions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Data {
    Lists,
    Registers,
    /// Each write of a register follows a read of it.
    Updates,
}

#[derive(Clone, Copy, Debug)]
pub struct Database {
    /// The level that the database implements: at least read committed.
    pub level: Level,
    pub data: Data,
    pub transactions: usize,
    pub clients: usize,
    /// Number of keys in use at a time. A new key replaces one that has got 32 writes.
    pub keys: usize,
    pub most_steps: usize,
    /// Share of transactions whose outcome the client does not learn, in thousandths.
    pub unknown: usize,
}

/// The committed values of each key, each with the number of its commit.
type Versions = BTreeMap<u64, Vec<(usize, u64)>>;

struct Open {
    steps: Vec<Step>,
    done: usize,
    /// Number of commits that its snapshot has.
    snapshot: usize,
    results: Vec<Vec<u64>>,
    /// Keys that it has read after an own write, each with its number of committed values.
    pinned: Vec<(u64, usize)>,
}

impl Database {
    /// Ten clients with up to four steps on ten keys at a time.
    pub fn large(level: Level, data: Data, transactions: usize) -> Database {
        Database { level, data, transactions, clients: 10, keys: 10, most_steps: 4, unknown: 10 }
    }

    pub fn history(&self, rng: &mut TestRng) -> TransactionHistory {
        let (mut history, mut versions) = (TransactionHistory::new(), Versions::new());
        let mut open: Vec<Option<Open>> = (0..self.clients).map(|_| None).collect();
        let (mut writes, mut commits) = (vec![0; self.keys], 0);
        while history.calls().len() < self.transactions || open.iter().any(Option::is_some) {
            let position = rng.below(self.clients);
            let (client, slot) = (ClientId(position as u32), &mut open[position]);
            match slot {
                None if history.calls().len() < self.transactions => {
                    let steps = self.draw(&mut writes, rng);
                    history.invoke(client, 0, steps.clone()).expect("the client is idle");
                    let age =
                        if self.level == Level::StrictSerializable { 0 } else { rng.below(3) };
                    let snapshot = commits - age.min(commits);
                    *slot =
                        Some(Open { steps, done: 0, snapshot, results: vec![], pinned: vec![] });
                }
                None => {}
                Some(open) if open.done < open.steps.len() => self.step(open, &versions),
                Some(_) => {
                    let open = slot.take().expect("it is open");
                    let commit = self.may_commit(&open, &versions) && !rng.per_mille(50);
                    commits += usize::from(commit);
                    for step in open.steps.iter().filter(|_| commit) {
                        let values = versions.entry(*step.key()).or_default();
                        values.extend(step.value().map(|value| (commits, *value)));
                    }
                    let ended = match (rng.per_mille(self.unknown), commit) {
                        (true, _) => history.unknown(client, 0),
                        (false, true) => history.complete(client, 0, open.results),
                        (false, false) => history.fail(client, 0),
                    };
                    ended.expect("the call is open");
                }
            }
        }
        history
    }

    fn draw(&self, writes: &mut [u64], rng: &mut TestRng) -> Vec<Step> {
        let mut steps = Vec::new();
        for _ in 0..=rng.below(self.most_steps) {
            let slot = rng.below(self.keys);
            let (key, value) =
                (writes[slot] / 32 * self.keys as u64 + slot as u64, writes[slot] % 32);
            let is_write = rng.below(2) == 0;
            writes[slot] += u64::from(is_write);
            match self.data {
                _ if !is_write => steps.push(Step::Read(key)),
                Data::Lists => steps.push(Step::Append(key, value)),
                Data::Registers => steps.push(Step::Write(key, value)),
                Data::Updates => steps.extend([Step::Read(key), Step::Write(key, value)]),
            }
        }
        steps
    }

    fn step(&self, open: &mut Open, versions: &Versions) {
        open.done += 1;
        let Step::Read(key) = open.steps[open.done - 1] else { return };
        let committed = versions.get(&key).map_or(&[][..], Vec::as_slice);
        let is_visible = |commit| self.level == Level::ReadCommitted || commit <= open.snapshot;
        let visible = committed.iter().filter(|(commit, _)| is_visible(*commit));
        let mut values: Vec<u64> = visible.map(|(_, value)| *value).collect();
        let own = open.steps[..open.done].iter().filter(|step| *step.key() == key);
        for value in own.filter_map(Step::value) {
            open.pinned.push((key, committed.len()));
            values.push(*value);
        }
        if self.data != Data::Lists {
            values.drain(..values.len().saturating_sub(1));
        }
        open.results.push(values);
    }

    fn may_commit(&self, open: &Open, versions: &Versions) -> bool {
        let last = |step: &Step| versions.get(step.key()).and_then(|values| values.last());
        let is_unchanged = |step: &Step| last(step).is_none_or(|(it, _)| *it <= open.snapshot);
        let mut writes = open.steps.iter().filter(|step| step.value().is_some());
        match self.level {
            Level::ReadCommitted => {
                let length = |key| versions.get(key).map_or(0, Vec::len);
                open.pinned.iter().all(|(key, pinned)| length(key) == *pinned)
            }
            Level::SnapshotIsolation => writes.all(is_unchanged),
            _ => writes.next().is_none() || open.steps.iter().all(is_unchanged),
        }
    }
}
