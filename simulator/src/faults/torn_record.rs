//! A crash leaves half a record.

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{Change, Drawn, Entry, Family, Fault, Fields, Onset, Size, Words, ordinal};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::simpler::fewer;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "torn record",
        what: "A crash leaves half of an unflushed record, and none of the later ones.",
        parameters: "node, nth record",
        dull: "not torn",
        only_finds: "a torn record at the end of the log that is treated as corruption",
        switch: |faults, on| faults.torn_record = on,
    }],
    drawn: Drawn::Otherwise,
    recorded: |change| match *change {
        Change::TornRecord { node, nth } => Some(Deviation::TornRecord(TornRecord { node, nth })),
        _ => None,
    },
    candidates,
};

/// If this record is not durable yet when its node crashes, half of it is left, and the records
/// after it are lost. The restart finds a gap at the end.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TornRecord {
    /// The node.
    pub node: NodeId,
    /// Number of the record among those that this node has written in this run, from 0.
    pub nth: u32,
}

impl Fault for TornRecord {
    fn onset(&self) -> Onset<'_> {
        let TornRecord { node, nth } = *self;
        Onset::Event(Change::TornRecord { node, nth })
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields { node: Some(&mut self.node), nth: Some(&mut self.nth), ..Fields::default() }
    }

    fn simpler(&self) -> Vec<Self> {
        fewer(self.nth).map(|nth| TornRecord { nth, ..*self }).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.number(self.nth);
    }

    fn words(&self, names: &Names) -> Words {
        Words::Change(format!(
            "the {} record of {} is torn",
            ordinal(self.nth),
            names.node(self.node)
        ))
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Record { node, nth } = place else { return };
    if list.settings.faults.torn_record {
        list.add(Deviation::TornRecord(TornRecord { node, nth }));
    }
}
