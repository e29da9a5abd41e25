//! A node gets an empty disk.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{Drawn, Entry, Episode, Episodes, Family, Fault, Fields, Onset, Size, Words};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::simpler::shorter;
use crate::decisions::span;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "replaced disk",
        what: "A node crashes and restarts with an empty disk.",
        parameters: "node, at, downtime",
        dull: "not replaced",
        only_finds: "an empty disk that is mistaken for a first start",
        switch: |faults, on| faults.replaced_disk = on,
    }],
    drawn: Drawn::Episodes(|episodes| {
        let allowed = episodes.settings.faults.replaced_disk;
        episodes.several("replaced-disk", allowed, Episodes::replaced_disk);
    }),
    recorded: |_| None,
    candidates,
};

/// A node crashes and starts again with an empty disk; one that has refused its disk starts again
/// with this one. Applied only as far as the scenario tolerates it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReplacedDisk {
    /// The node.
    pub node: NodeId,
    /// Time since the start.
    #[serde(with = "span")]
    pub at: Duration,
    /// Time until the node starts again. One that is down already starts as it would have.
    #[serde(with = "span")]
    pub down: Duration,
}

impl Fault for ReplacedDisk {
    fn onset(&self) -> Onset<'_> {
        let ReplacedDisk { node, at, down } = *self;
        Onset::At(at, Episode::ReplacedDisk { node, down })
    }

    fn fields(&mut self) -> Fields<'_> {
        let ReplacedDisk { node, at, down } = self;
        Fields { at: Some(at), lasts: Some(down), node: Some(node), ..Fields::default() }
    }

    fn simpler(&self) -> Vec<Self> {
        let mut simpler: Vec<_> =
            shorter(self.down).map(|down| ReplacedDisk { down, ..*self }).collect();
        simpler.extend(shorter(self.at).map(|at| ReplacedDisk { at, ..*self }));
        simpler
    }

    fn measure(&self, size: &mut Size) {
        size.time(self.down);
    }

    fn words(&self, names: &Names) -> Words {
        let begins = format!("the disk of {} is replaced by an empty one", names.node(self.node));
        Words::Episode { begins, ends: None }
    }
}

impl Episodes<'_> {
    fn replaced_disk(&mut self) {
        let Some(node) = self.victim() else { return };
        let at = self.at();
        let down = if self.rng.below(4) == 0 { Duration::ZERO } else { self.span(at) };
        self.plan.push(Deviation::ReplacedDisk(ReplacedDisk { node, at, down }));
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::LosableDisk(node) = place else { return };
    if !list.settings.faults.replaced_disk {
        return;
    }
    for at in list.times_at(node) {
        for down in list.downs(at) {
            list.add(Deviation::ReplacedDisk(ReplacedDisk { node, at, down }));
        }
    }
}
