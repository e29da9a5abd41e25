//! A record goes bad on the disk.

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{Change, Drawn, Entry, Family, Fault, Fields, Onset, Size, Words, ordinal};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::simpler::fewer;
use crate::internal::Names;
use crate::world::disk::RecordOutcome;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "rotten record",
        what: "A record is corrupted on the disk. The next start finds a gap.",
        parameters: "node, nth record",
        dull: "readable",
        only_finds: "a gap in the log that is ignored",
        switch: |faults, on| faults.rotten_record = on,
    }],
    drawn: Drawn::Records {
        stream: "rotten-record",
        allowed: |faults| faults.rotten_record,
        draw: |_| RecordOutcome::Rotten,
    },
    recorded: |change| match *change {
        Change::Record { node, nth, outcome: RecordOutcome::Rotten } => {
            Some(Deviation::RottenRecord(RottenRecord { node, nth }))
        }
        _ => None,
    },
    candidates,
};

/// A record cannot be read any more when its node starts again. Applied only as far as the scenario
/// tolerates it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RottenRecord {
    /// The node.
    pub node: NodeId,
    /// Number of the record among those that this node has written in this run, from 0.
    pub nth: u32,
}

impl Fault for RottenRecord {
    fn onset(&self) -> Onset<'_> {
        let RottenRecord { node, nth } = *self;
        Onset::Event(Change::Record { node, nth, outcome: RecordOutcome::Rotten })
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields { node: Some(&mut self.node), nth: Some(&mut self.nth), ..Fields::default() }
    }

    fn simpler(&self) -> Vec<Self> {
        fewer(self.nth).map(|nth| RottenRecord { nth, ..*self }).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.number(self.nth);
    }

    fn words(&self, names: &Names) -> Words {
        Words::Change(format!(
            "the {} record of {} is corrupted",
            ordinal(self.nth),
            names.node(self.node)
        ))
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::LosableRecord { node, nth } = place else { return };
    if list.settings.faults.rotten_record {
        list.add(Deviation::RottenRecord(RottenRecord { node, nth }));
    }
}
