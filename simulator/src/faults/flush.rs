//! A flush is slow.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{
    Change, Drawn, Entry, Family, Fault, Fields, Onset, Size, Words, ordinal, span_in_words,
};
use crate::Deviation;
use crate::decisions::FlushOutcome;
use crate::decisions::candidates::{Flush, Listing, Opportunity};
use crate::decisions::simpler::{fewer, shorter};
use crate::decisions::span;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "slow flush",
        what: "A flush takes longer; the node waits for it.",
        parameters: "node, nth; delay",
        dull: "0 s",
        only_finds: "a watchdog that mistakes a slow disk for a hung process",
        switch: |faults, on| faults.slow_flush = on,
    }],
    drawn: Drawn::Otherwise,
    recorded: |change| match *change {
        Change::Flush { node, nth, outcome: FlushOutcome { slow, .. } } if !slow.is_zero() => {
            Some(Deviation::Flush(SlowFlush { node, nth, slow }))
        }
        _ => None,
    },
    candidates,
};

/// A flush takes longer than the base latency of the disk; the node waits for it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SlowFlush {
    /// The node.
    pub node: NodeId,
    /// Number of the flush on this node, from 0.
    pub nth: u32,
    /// Additional duration.
    #[serde(with = "span")]
    pub slow: Duration,
}

impl Fault for SlowFlush {
    fn onset(&self) -> Onset<'_> {
        let SlowFlush { node, nth, slow } = *self;
        let outcome = FlushOutcome { slow, ..FlushOutcome::default() };
        Onset::Event(Change::Flush { node, nth, outcome })
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields { node: Some(&mut self.node), nth: Some(&mut self.nth), ..Fields::default() }
    }

    fn simpler(&self) -> Vec<Self> {
        let less = shorter(self.slow).filter(|slow| !slow.is_zero());
        let less = less.map(|slow| SlowFlush { slow, ..*self });
        less.chain(fewer(self.nth).map(|nth| SlowFlush { nth, ..*self })).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.number(self.nth);
        size.time(self.slow);
    }

    fn words(&self, names: &Names) -> Words {
        let (nth, node, by) = (ordinal(self.nth), names.node(self.node), span_in_words(self.slow));
        Words::Change(format!("the {nth} flush of {node} takes {by} longer"))
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Flush(&Flush { at, node, nth }) = place else { return };
    if list.settings.faults.slow_flush {
        for slow in list.delays_at(node, at + list.settings.flush) {
            list.add(Deviation::Flush(SlowFlush { node, nth, slow }));
        }
    }
}
