//! A flush fails, and only the page cache keeps the records.

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, Rng};

use super::{
    Change, Drawn, Entry, Family, Fault, Faults, Fields, Nonsense, Onset, Size, Words, ordinal,
};
use crate::Deviation;
use crate::decisions::FlushOutcome;
use crate::decisions::candidates::{Flush, Listing, Opportunity};
use crate::decisions::simpler::fewer;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "failed write-back",
        what: "A flush fails and leaves its records only in the page cache. The next start reads and \
               rewrites them, and that flush may fail, too. A power failure loses the unwritten records.",
        parameters: "node, nth; number of failures in a row",
        dull: "0 flushes",
        only_finds: "a failed flush at startup that is retried without rewriting the data",
        switch: |faults, on| {
            faults.failed_write_back = on;
            faults.failing_flush |= on;
        },
    }],
    drawn: Drawn::Flushes { stream: "write-back", allowed, destroys: false, draw },
    recorded: |change| match *change {
        Change::Flush { node, nth, outcome: FlushOutcome { cached: times @ 1.., .. } } => {
            Some(Deviation::FailedWriteBack(FailedWriteBack { node, nth, times }))
        }
        _ => None,
    },
    candidates,
};

/// The most flushes that fail in a row.
const MOST_TIMES: u32 = 1_000;

/// A flush fails with an input/output error, and its records stay in the page cache, marked as
/// written.
///
/// A process that stops reads them at its next start. Its driver writes them again and flushes,
/// which may fail as well. If the machine has a failed flush tried again, that succeeds without
/// writing anything: the records are there until a [crash](super::Crash) that loses records, a
/// power failure. Later flushes do not write them either; the next start does.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FailedWriteBack {
    /// The node.
    pub node: NodeId,
    /// Number of the first flush of this node that fails, from 0.
    pub nth: u32,
    /// Number of flushes that fail in a row, those at the next starts included.
    pub times: u32,
}

/// Forbidden in a scenario that allows all faults but failing flushes: it relies on flushes.
fn allowed(faults: &Faults) -> bool {
    faults.failing_flush && faults.failed_write_back
}

fn draw(rng: &mut Rng) -> FlushOutcome {
    FlushOutcome { cached: 1 << rng.below(4), ..FlushOutcome::default() }
}

impl Fault for FailedWriteBack {
    fn onset(&self) -> Onset<'_> {
        let FailedWriteBack { node, nth, times: cached } = *self;
        let outcome = FlushOutcome { cached, ..FlushOutcome::default() };
        Onset::Event(Change::Flush { node, nth, outcome })
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields { node: Some(&mut self.node), nth: Some(&mut self.nth), ..Fields::default() }
    }

    fn check(&self) -> Result<(), Nonsense> {
        let fits = self.times <= MOST_TIMES;
        Nonsense::unless(fits, format_args!("at most {MOST_TIMES} flushes fail in a row"))
    }

    fn simpler(&self) -> Vec<Self> {
        let times = fewer(self.times).filter(|times| *times > 0);
        let times = times.map(|times| FailedWriteBack { times, ..*self });
        times.chain(fewer(self.nth).map(|nth| FailedWriteBack { nth, ..*self })).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.number(self.nth);
        size.number(self.times);
    }

    fn words(&self, names: &Names) -> Words {
        let starts = match self.times {
            0 | 1 => String::new(),
            2 => ", and so does that of the next start".to_owned(),
            times => format!(", and so do those of the next {} starts", times - 1),
        };
        let (nth, node) = (ordinal(self.nth), names.node(self.node));
        Words::Change(format!("the {nth} flush of {node} fails{starts}"))
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Flush(&Flush { node, nth, .. }) = place else { return };
    if allowed(&list.settings.faults) {
        // Once would be the same as a failing flush that loses nothing.
        list.add(Deviation::FailedWriteBack(FailedWriteBack { node, nth, times: 2 }));
    }
}
