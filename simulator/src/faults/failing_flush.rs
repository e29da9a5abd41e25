//! A flush fails.

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, Rng};

use super::{Change, Drawn, Entry, Family, Fault, Fields, Nonsense, Onset, Size, Words, ordinal};
use crate::Deviation;
use crate::decisions::FlushOutcome;
use crate::decisions::candidates::{ALL_RECORDS, Flush, Listing, Opportunity};
use crate::decisions::simpler::fewer;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "failing flush",
        what: "A flush fails. The machine retries it, or stops and restarts.",
        parameters: "node, nth; number of failures, number of unflushed records that are lost",
        dull: "0 times",
        only_finds: "a retried flush whose success is trusted, although the data is lost",
        switch: |faults, on| faults.failing_flush = on,
    }],
    drawn: Drawn::Flushes {
        stream: "failing-flush",
        allowed: |faults| faults.failing_flush,
        destroys: false,
        draw,
    },
    recorded: |change| match *change {
        Change::Flush { node, nth, outcome: FlushOutcome { fails: times @ 1.., lose, .. } } => {
            Some(Deviation::FailingFlush(FailingFlush { node, nth, times, lose }))
        }
        _ => None,
    },
    candidates,
};

/// The most failures of one flush.
const MOST_TIMES: u32 = 1_000;

/// A flush fails with an input/output error, a few times in a row.
///
/// Some of the unflushed records are gone. A process that stops starts again without them. A
/// process that tries again is told in the end that the flush succeeded, because the operating
/// system has forgotten the records. No later flush writes them: the next start finds a gap.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FailingFlush {
    /// The node.
    pub node: NodeId,
    /// Number of the flush on this node, from 0. Further attempts do not count.
    pub nth: u32,
    /// Number of failures.
    pub times: u32,
    /// Number of the latest unflushed records that are gone.
    pub lose: u32,
}

fn draw(rng: &mut Rng) -> FlushOutcome {
    let fails = 1 << rng.below(4);
    let lose = [0, 1, 2, 1_000][rng.below(4) as usize];
    FlushOutcome { fails, lose, ..FlushOutcome::default() }
}

impl Fault for FailingFlush {
    fn onset(&self) -> Onset<'_> {
        let FailingFlush { node, nth, times: fails, lose } = *self;
        let outcome = FlushOutcome { fails, lose, ..FlushOutcome::default() };
        Onset::Event(Change::Flush { node, nth, outcome })
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields { node: Some(&mut self.node), nth: Some(&mut self.nth), ..Fields::default() }
    }

    fn check(&self) -> Result<(), Nonsense> {
        let fits = self.times <= MOST_TIMES;
        Nonsense::unless(fits, format_args!("a flush fails at most {MOST_TIMES} times"))
    }

    fn simpler(&self) -> Vec<Self> {
        let times = fewer(self.times).filter(|times| *times > 0);
        let mut simpler: Vec<_> = times.map(|times| FailingFlush { times, ..*self }).collect();
        simpler.extend(fewer(self.lose).map(|lose| FailingFlush { lose, ..*self }));
        simpler.extend(fewer(self.nth).map(|nth| FailingFlush { nth, ..*self }));
        simpler
    }

    fn measure(&self, size: &mut Size) {
        [self.nth, self.times, self.lose].into_iter().for_each(|number| size.number(number));
    }

    fn words(&self, names: &Names) -> Words {
        let (nth, node) = (ordinal(self.nth), names.node(self.node));
        let times = match self.times {
            1 => String::new(),
            times => format!(" {times} times"),
        };
        Words::Change(format!("the {nth} flush of {node} fails{times}"))
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Flush(&Flush { node, nth, .. }) = place else { return };
    let faults = &list.settings.faults;
    if !faults.failing_flush {
        return;
    }
    let losses: &[u32] = if faults.lose_unflushed { &[0, ALL_RECORDS] } else { &[0] };
    for &lose in losses {
        list.add(Deviation::FailingFlush(FailingFlush { node, nth, times: 1, lose }));
    }
}
