//! A disk is full for a while.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{
    DiskState, Drawn, Entry, Episode, Episodes, Family, Fault, Fields, Onset, Size, Words,
    span_in_words,
};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::simpler::shorter;
use crate::decisions::span;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "full disk",
        what: "A disk is full for a while. Flushes fail, and a crash loses the unflushed records.",
        parameters: "node, at, lasts",
        dull: "lasts 0 s",
        only_finds: "a node that still rejects writes after space is free again",
        switch: |faults, on| faults.full_disk = on,
    }],
    drawn: Drawn::Episodes(|episodes| {
        episodes.several("full-disk", episodes.settings.faults.full_disk, Episodes::full_disk);
    }),
    recorded: |_| None,
    candidates,
};

/// A disk is full: each flush of new records fails until there is room again.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FullDisk {
    /// The node.
    pub node: NodeId,
    /// Time of the beginning, since the start.
    #[serde(with = "span")]
    pub at: Duration,
    /// Duration.
    #[serde(with = "span")]
    pub lasts: Duration,
}

impl Fault for FullDisk {
    fn onset(&self) -> Onset<'_> {
        let FullDisk { node, at, lasts } = *self;
        Onset::At(at, Episode::Disk { node, state: DiskState::Full, lasts })
    }

    fn fields(&mut self) -> Fields<'_> {
        let FullDisk { node, at, lasts } = self;
        Fields { at: Some(at), lasts: Some(lasts), node: Some(node), ..Fields::default() }
    }

    fn simpler(&self) -> Vec<Self> {
        let less = shorter(self.lasts).filter(|less| !less.is_zero());
        let mut simpler: Vec<_> = less.map(|lasts| FullDisk { lasts, ..*self }).collect();
        simpler.extend(shorter(self.at).map(|at| FullDisk { at, ..*self }));
        simpler
    }

    fn measure(&self, size: &mut Size) {
        size.time(self.lasts);
    }

    fn words(&self, names: &Names) -> Words {
        let FullDisk { node, lasts, .. } = self;
        let node = names.node(*node);
        Words::Episode {
            begins: format!("the disk of {node} is full for {}", span_in_words(*lasts)),
            ends: Some(format!("the disk of {node} has room again")),
        }
    }
}

impl Episodes<'_> {
    fn full_disk(&mut self) {
        let at = self.at();
        let (node, lasts) = (self.node(), self.span(at));
        self.plan.push(Deviation::FullDisk(FullDisk { node, at, lasts }));
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Flushing { node, at } = place else { return };
    if list.settings.faults.full_disk {
        for lasts in list.lengths_at(node, at) {
            list.add(Deviation::FullDisk(FullDisk { node, at, lasts }));
        }
    }
}
