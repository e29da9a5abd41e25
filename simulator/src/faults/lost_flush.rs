//! A flush is acknowledged, and nothing is durable.

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{Change, Drawn, Entry, Family, Fault, Fields, Onset, Size, Words, ordinal};
use crate::Deviation;
use crate::decisions::FlushOutcome;
use crate::decisions::candidates::{Flush, Listing, Opportunity};
use crate::decisions::simpler::fewer;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "lost flush",
        what: "A flush reports success, but its records are not durable until a later flush. A crash \
               loses them.",
        parameters: "node, nth",
        dull: "not lost",
        only_finds: "a leader that assumes that a follower never loses acknowledged entries",
        switch: |faults, on| faults.lost_flush = on,
    }],
    drawn: Drawn::Flushes {
        stream: "lost-flush",
        allowed: |faults| faults.lost_flush,
        destroys: true,
        draw: |_| FlushOutcome { lost: true, ..FlushOutcome::default() },
    },
    recorded: |change| match *change {
        Change::Flush { node, nth, outcome: FlushOutcome { lost: true, .. } } => {
            Some(Deviation::LostFlush(LostFlush { node, nth }))
        }
        _ => None,
    },
    candidates,
};

/// A disk says that it has flushed, and has not. Its records are durable once a later flush is
/// done; a crash before that loses them. Applied only as far as the scenario tolerates it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LostFlush {
    /// The node.
    pub node: NodeId,
    /// Number of the flush on this node, from 0.
    pub nth: u32,
}

impl Fault for LostFlush {
    fn onset(&self) -> Onset<'_> {
        let LostFlush { node, nth } = *self;
        let outcome = FlushOutcome { lost: true, ..FlushOutcome::default() };
        Onset::Event(Change::Flush { node, nth, outcome })
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields { node: Some(&mut self.node), nth: Some(&mut self.nth), ..Fields::default() }
    }

    fn simpler(&self) -> Vec<Self> {
        fewer(self.nth).map(|nth| LostFlush { nth, ..*self }).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.number(self.nth);
    }

    fn words(&self, names: &Names) -> Words {
        let (nth, node) = (ordinal(self.nth), names.node(self.node));
        Words::Change(format!("the {nth} flush of {node} reports success and writes nothing"))
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::LosableFlush(&Flush { node, nth, .. }) = place else { return };
    if list.settings.faults.lost_flush {
        list.add(Deviation::LostFlush(LostFlush { node, nth }));
    }
}
