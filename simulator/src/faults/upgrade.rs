//! A node changes to another version of its program.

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
        name: "upgrade",
        what: "A node restarts with a newer or older version of its program. Needs `Scenario::versions`.",
        parameters: "node, at, version, downtime",
        dull: "the version that the node already runs",
        only_finds: "a field that has different units in two releases",
        switch: |faults, on| faults.upgrade = on,
    }],
    drawn: Drawn::Episodes(|episodes| {
        let allowed = episodes.settings.faults.upgrade && episodes.scenario.versions().len() > 1;
        episodes.several("upgrade", allowed, Episodes::upgrade);
    }),
    recorded: |_| None,
    candidates,
};

/// A node stops and starts again with another version of its program. One that is down already
/// starts as it would have, with that version. Has no effect if the scenario has no such version.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Upgrade {
    /// The node.
    pub node: NodeId,
    /// Time since the start.
    #[serde(with = "span")]
    pub at: Duration,
    /// Name of the version, one of [`Scenario::versions`](crate::Scenario::versions).
    pub version: String,
    /// Time until the node starts again.
    #[serde(with = "span")]
    pub down: Duration,
}

impl Fault for Upgrade {
    fn onset(&self) -> Onset<'_> {
        let Upgrade { node, at, ref version, down } = *self;
        Onset::At(at, Episode::Upgrade { node, version, down })
    }

    fn fields(&mut self) -> Fields<'_> {
        let Upgrade { node, at, version, down } = self;
        Fields {
            at: Some(at),
            lasts: Some(down),
            node: Some(node),
            name: Some(version),
            ..Fields::default()
        }
    }

    fn simpler(&self) -> Vec<Self> {
        let mut simpler: Vec<_> =
            shorter(self.down).map(|down| Upgrade { down, ..self.clone() }).collect();
        simpler.extend(shorter(self.at).map(|at| Upgrade { at, ..self.clone() }));
        simpler
    }

    fn measure(&self, size: &mut Size) {
        size.time(self.down);
    }

    fn words(&self, names: &Names) -> Words {
        let begins = format!("{} changes to version {}", names.node(self.node), self.version);
        Words::Episode { begins, ends: None }
    }
}

impl Episodes<'_> {
    /// Three in four nodes change to the newest version, the others to any.
    pub(crate) fn upgrade(&mut self) {
        let at = self.at();
        let node = self.node();
        let down = if self.rng.below(4) == 0 { Duration::ZERO } else { self.span(at) };
        let versions = self.scenario.versions();
        let version = match self.rng.below(4) {
            0 => *self.rng.pick(versions),
            _ => versions[versions.len() - 1],
        };
        let version = self.planner.name(version);
        self.plan.push(Deviation::Upgrade(Upgrade { node, at, version, down }));
    }
}

fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Version { node, version } = place else { return };
    if !list.settings.faults.upgrade {
        return;
    }
    // A crash that lasts longer is a candidate of its own.
    let down = Duration::ZERO;
    for at in list.times_at(node) {
        let version = version.to_owned();
        list.add(Deviation::Upgrade(Upgrade { node, at, version, down }));
    }
}
