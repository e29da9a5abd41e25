//! Nodes that stay down or cut off after the fault phase.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, Rng};

use super::shape::{Handling, Impairment, Links};
use super::{
    Drawn, Entry, Episode, Episodes, Family, Fault, Fields, Nonsense, Onset, Size, Words,
    is_ascending,
};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity, subsets};
use crate::decisions::simpler::without_one;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "core",
        what: "After the fault phase only a core of the nodes recovers; the others stay down or cut off. \
               Needs `Scenario::core`.",
        parameters: "nodes; down or cut off",
        dull: "no nodes",
        only_finds: "a change that waits for all nodes instead of a majority",
        switch: |faults, on| faults.core = on,
    }],
    drawn: Drawn::Episodes(|episodes| episodes.broken()),
    recorded: |_| None,
    candidates,
};

/// Nodes that do not heal at the end of the fault phase.
///
/// This and [gray failures](super::GrayFailure) take effect in the order of the plan, as long as
/// the scenario's core is left. So neither the shrinker nor an old log can break more nodes than
/// the scenario allows.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Broken {
    /// The nodes, in ascending order.
    pub nodes: Vec<NodeId>,
    /// What is wrong with them.
    pub how: Breakage,
}

/// What is wrong with nodes that do not heal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Breakage {
    /// They are down, and never start again.
    Down,
    /// They run, and are cut off from all nodes but each other.
    CutOff,
}

impl Fault for Broken {
    fn onset(&self) -> Onset<'_> {
        let (at, lasts) = (Duration::ZERO, Duration::ZERO);
        let links = Links::Around(&self.nodes);
        let cut = Impairment { links, plane: None, at, lasts, handling: Handling::Lose };
        let episode = match self.how {
            Breakage::Down => Episode::Crash(&self.nodes),
            Breakage::CutOff => Episode::Links(cut),
        };
        Onset::Heal(&self.nodes, episode)
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields { nodes: Some(&mut self.nodes), ..Fields::default() }
    }

    fn check(&self) -> Result<(), Nonsense> {
        let is_list = !self.nodes.is_empty() && is_ascending(&self.nodes);
        Nonsense::unless(
            is_list,
            "the nodes that stay broken are a non-empty list in ascending order",
        )
    }

    fn simpler(&self) -> Vec<Self> {
        let fewer = without_one(&self.nodes).map(|nodes| Broken { nodes, ..self.clone() });
        // A node that is down has no events to read.
        let down =
            (self.how == Breakage::CutOff).then(|| Broken { how: Breakage::Down, ..self.clone() });
        fewer.chain(down).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.named(self.nodes.len());
        size.manner(u64::from(self.how == Breakage::CutOff));
    }

    fn words(&self, names: &Names) -> Words {
        let stays = if self.nodes.len() == 1 { "stays" } else { "stay" };
        let how = match self.how {
            Breakage::Down => "down",
            Breakage::CutOff => "cut off",
        };
        Words::Lasting(format!("{} {stays} {how} for ever", names.nodes(&self.nodes)))
    }
}

impl Episodes<'_> {
    /// In one of eight seeds, breaks as many nodes as the core can do without, or fewer.
    fn broken(&mut self) {
        let core = self.scenario.core(self.count).filter(|core| *core < self.count);
        let Some(core) = core.filter(|_| self.settings.faults.core) else { return };
        self.rng = Rng::new(self.seed, "swarm-core", 0);
        if self.rng.below(8) > 0 {
            return;
        }
        let mut nodes = self.all_nodes();
        self.rng.shuffle(&mut nodes);
        let without = 1 + self.rng.below(u64::from(self.count - core)) as usize;
        nodes.truncate(without);
        nodes.sort_unstable();
        let how = match self.rng.below(2) {
            0 => Breakage::Down,
            _ => Breakage::CutOff,
        };
        self.plan.push(Deviation::Broken(Broken { nodes, how }));
    }
}

/// Each set of nodes that the core can do without.
fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::OutsideCore { core } = place else { return };
    if !list.settings.faults.core {
        return;
    }
    for nodes in subsets(list.count, list.count.saturating_sub(core) as usize) {
        for how in [Breakage::Down, Breakage::CutOff] {
            list.add(Deviation::Broken(Broken { nodes: nodes.clone(), how }));
        }
    }
}
