//! A record cannot be read at one start, and can at the next.

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{Change, Drawn, Entry, Family, Fault, Faults, Fields, Onset, Size, Words, ordinal};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::simpler::fewer;
use crate::internal::Names;
use crate::world::disk::RecordOutcome;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "read error",
        what: "A record is unreadable at one start, and readable at later ones.",
        parameters: "node, nth record",
        dull: "readable",
        only_finds: "a missing record that is rewritten, and counted twice when it is readable again",
        switch: |faults, on| {
            faults.read_error = on;
            faults.rotten_record |= on;
        },
    }],
    drawn: Drawn::Records { stream: "read-error", allowed, draw: |_| RecordOutcome::Misread },
    recorded: |change| match *change {
        Change::Record { node, nth, outcome: RecordOutcome::Misread } => {
            Some(Deviation::ReadError(ReadError { node, nth }))
        }
        _ => None,
    },
    candidates,
};

/// The first start after a record is durable cannot read it; later starts can.
///
/// A machine that refuses to start with the gap is started again a while later. Applied only as far
/// as the scenario tolerates it, since a gap at the end is cut off for good.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReadError {
    /// The node.
    pub node: NodeId,
    /// Number of the record among those that this node has written in this run, from 0.
    pub nth: u32,
}

/// Forbidden in a scenario that allows all faults but rotten records: it relies on what it reads.
fn allowed(faults: &Faults) -> bool {
    faults.rotten_record && faults.read_error
}

impl Fault for ReadError {
    fn onset(&self) -> Onset<'_> {
        let ReadError { node, nth } = *self;
        Onset::Event(Change::Record { node, nth, outcome: RecordOutcome::Misread })
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields { node: Some(&mut self.node), nth: Some(&mut self.nth), ..Fields::default() }
    }

    fn simpler(&self) -> Vec<Self> {
        fewer(self.nth).map(|nth| ReadError { nth, ..*self }).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.number(self.nth);
    }

    fn words(&self, names: &Names) -> Words {
        let (nth, node) = (ordinal(self.nth), names.node(self.node));
        Words::Change(format!("one start cannot read the {nth} record of {node}"))
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::LosableRecord { node, nth } = place else { return };
    if allowed(&list.settings.faults) {
        list.add(Deviation::ReadError(ReadError { node, nth }));
    }
}
