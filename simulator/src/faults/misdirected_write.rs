//! A record is written in the place of another.

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, Rng};

use super::{Change, Drawn, Entry, Family, Fault, Fields, Onset, Size, Words, ordinal};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::simpler::fewer;
use crate::internal::Names;
use crate::world::disk::RecordOutcome;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "misdirected write",
        what: "A record overwrites an earlier one, and neither can be read.",
        parameters: "node, nth record; distance to the overwritten record",
        dull: "distance 0",
        only_finds: "two copies of a record that are stored next to each other",
        switch: |faults, on| faults.misdirected_write = on,
    }],
    drawn: Drawn::Records {
        stream: "misdirected",
        allowed: |faults| faults.misdirected_write,
        draw,
    },
    recorded: |change| match *change {
        Change::Record { node, nth, outcome: RecordOutcome::Misdirected { back } } => {
            Some(Deviation::MisdirectedWrite(MisdirectedWrite { node, nth, back }))
        }
        _ => None,
    },
    candidates,
};

/// A record lands in the place of an earlier one, so that neither is where it belongs. Applied only
/// as far as the scenario tolerates it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MisdirectedWrite {
    /// The node.
    pub node: NodeId,
    /// Number of the record among those that this node has written in this run, from 0.
    pub nth: u32,
    /// Distance from its own place to that of the earlier record. If no record is there any more,
    /// nothing is overwritten.
    pub back: u32,
}

/// Short distances are as likely as long ones.
fn draw(rng: &mut Rng) -> RecordOutcome {
    let longest = 1 << rng.below(7);
    RecordOutcome::Misdirected { back: 1 + rng.below(longest) as u32 }
}

impl Fault for MisdirectedWrite {
    fn onset(&self) -> Onset<'_> {
        let MisdirectedWrite { node, nth, back } = *self;
        let outcome = RecordOutcome::Misdirected { back };
        Onset::Event(Change::Record { node, nth, outcome })
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields { node: Some(&mut self.node), nth: Some(&mut self.nth), ..Fields::default() }
    }

    fn simpler(&self) -> Vec<Self> {
        let nearer = fewer(self.back).filter(|back| *back > 0);
        let nearer = nearer.map(|back| MisdirectedWrite { back, ..*self });
        nearer.chain(fewer(self.nth).map(|nth| MisdirectedWrite { nth, ..*self })).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.number(self.nth);
        size.number(self.back);
    }

    fn words(&self, names: &Names) -> Words {
        let (nth, node, back) = (ordinal(self.nth), names.node(self.node), self.back);
        Words::Change(format!("the {nth} record of {node} overwrites the one {back} before it"))
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::LosableRecord { node, nth } = place else { return };
    if list.settings.faults.misdirected_write {
        list.add(Deviation::MisdirectedWrite(MisdirectedWrite { node, nth, back: 1 }));
    }
}
