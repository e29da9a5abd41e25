//! Nodes crash, and start again.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, Rng, Time};

use super::{
    Drawn, Entry, Episode, Episodes, Family, Fault, Fields, Nonsense, Onset, Size, Words,
    is_ascending, span_in_words,
};
use crate::Deviation;
use crate::decisions::candidates::{ALL_RECORDS, Listing, Opportunity, Step};
use crate::decisions::simpler::{fewer, shorter, without_one};
use crate::decisions::span;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[
        Family {
            name: "crash",
            what: "Nodes crash at a given time or between two effects of a step, and restart.",
            parameters: "nodes, at, number of effects before the crash, downtime",
            dull: "no nodes",
            only_finds: "a promise that is sent before it is durable",
            switch: |faults, on| faults.crash = on,
        },
        Family {
            name: "lose unflushed",
            what: "A crash loses the latest records that were not flushed.",
            parameters: "number of records",
            dull: "0",
            only_finds: "a record that is announced before it is flushed",
            switch: |faults, on| faults.lose_unflushed = on,
        },
        Family {
            name: "blackout",
            what: "All nodes crash at once.",
            parameters: "as for a crash",
            dull: "no nodes",
            only_finds: "data that is replicated in memory and never written to a disk",
            switch: |faults, on| faults.blackout = on,
        },
    ],
    drawn: Drawn::Otherwise,
    recorded: |_| None,
    candidates,
};

/// Nodes crash, and start again.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Crash {
    /// The nodes, in ascending order.
    pub nodes: Vec<NodeId>,
    /// Time since the start.
    #[serde(with = "span")]
    pub at: Duration,
    /// If given, each node crashes not at that time, but in its first step from then on that has
    /// more effects than this, after this many of them. The step has no number: other deviations
    /// would shift it.
    #[serde(default)]
    pub after_effects: Option<u32>,
    /// Time until the nodes start again.
    #[serde(with = "span")]
    pub down: Duration,
    /// Number of its latest records that each node loses, of those not flushed yet: none if only
    /// the process dies and the page cache survives, some in a power failure.
    pub lose: u32,
}

impl Crash {
    /// Draws the number of records that a crash loses.
    pub(super) fn lost_records(rng: &mut Rng) -> u32 {
        [0, 1, 2, 1_000][rng.below(4) as usize]
    }
}

impl Fault for Crash {
    fn onset(&self) -> Onset<'_> {
        Onset::At(self.at, Episode::Crash(&self.nodes))
    }

    fn fields(&mut self) -> Fields<'_> {
        let Crash { nodes, at, down, .. } = self;
        Fields { at: Some(at), lasts: Some(down), nodes: Some(nodes), ..Fields::default() }
    }

    fn check(&self) -> Result<(), Nonsense> {
        let is_list = !self.nodes.is_empty() && is_ascending(&self.nodes);
        Nonsense::unless(is_list, "the nodes of a crash are a non-empty list in ascending order")
    }

    fn simpler(&self) -> Vec<Self> {
        let mut simpler: Vec<_> =
            without_one(&self.nodes).map(|nodes| Crash { nodes, ..self.clone() }).collect();
        if let Some(after) = self.after_effects {
            let earlier = std::iter::once(None).chain(fewer(after).map(Some));
            simpler.extend(earlier.map(|after_effects| Crash { after_effects, ..self.clone() }));
        }
        simpler.extend(fewer(self.lose).map(|lose| Crash { lose, ..self.clone() }));
        simpler.extend(shorter(self.down).map(|down| Crash { down, ..self.clone() }));
        simpler.extend(shorter(self.at).map(|at| Crash { at, ..self.clone() }));
        simpler
    }

    fn measure(&self, size: &mut Size) {
        size.named(self.nodes.len());
        size.manner(u64::from(self.after_effects.is_some()));
        size.number(self.after_effects.unwrap_or(0));
        size.number(self.lose);
        size.time(self.down);
    }

    fn words(&self, names: &Names) -> Words {
        let Crash { nodes, at, after_effects, down, lose } = self;
        let verb = if nodes.len() == 1 { "crashes" } else { "crash" };
        let nodes = names.nodes(nodes);
        let cause = if *lose > 0 { " in a power failure" } else { "" };
        let when = match after_effects {
            None => format!("at {}", span_in_words(*at)),
            Some(effects) => {
                let noun = if *effects == 1 { "effect" } else { "effects" };
                format!("after {effects} {noun} of a step from {} on", span_in_words(*at))
            }
        };
        Words::Change(format!("{nodes} {verb}{cause} {when}, for {}", span_in_words(*down)))
    }
}

impl Episodes<'_> {
    pub(super) fn crash(&mut self) {
        let nodes = if self.rng.below(4) == 0 { self.side() } else { self.one_node() };
        let after_effects = match self.rng.below(2) {
            0 => None,
            _ => Some(self.rng.below(8) as u32),
        };
        self.crash_of(nodes, after_effects);
    }

    pub(crate) fn blackout(&mut self) {
        let nodes = self.all_nodes();
        self.crash_of(nodes, None);
    }

    pub(super) fn crash_of(&mut self, nodes: Vec<NodeId>, after_effects: Option<u32>) {
        let at = self.at();
        // One in four starts again at once.
        let down = if self.rng.below(4) == 0 { Duration::ZERO } else { self.span(at) };
        self.crash_at(nodes, at, after_effects, down);
    }

    pub(super) fn crash_at(
        &mut self,
        nodes: Vec<NodeId>,
        at: Duration,
        after_effects: Option<u32>,
        down: Duration,
    ) {
        let lose = match self.settings.faults.lose_unflushed {
            true => Crash::lost_records(&mut self.rng),
            false => 0,
        };
        self.plan.push(Deviation::Crash(Crash { nodes, at, after_effects, down, lose }));
    }
}

/// Each node before each of its steps, and after each effect of it; and all nodes before each step.
fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Steps(steps) = place else { return };
    let faults = &list.settings.faults;
    if !faults.crash {
        return;
    }
    // Of several steps at one moment, the one with the most effects stands for all. A crash within
    // a step must have been armed before.
    let mut points = BTreeSet::new();
    for Step { at, node, effects, needs_power } in steps {
        let after = (0..*effects).map(Some).chain([None]);
        let losses = 0..=u32::from(faults.lose_unflushed && *needs_power);
        let armed = list.armed_before(*node, *at);
        points.extend(after.flat_map(|after| {
            let at = if after.is_some() { armed } else { *at };
            losses.clone().map(move |lose| (at, *node, after, lose * ALL_RECORDS))
        }));
    }
    for (at, node, after, lose) in points {
        add(list, vec![node], at.since(Time::ZERO), after, lose);
    }
    if faults.blackout {
        let lose = if faults.lose_unflushed { ALL_RECORDS } else { 0 };
        for at in list.times() {
            let all = (0..list.count).map(NodeId).collect();
            add(list, all, at, None, lose);
        }
    }
}

fn add(
    list: &mut Listing<'_>,
    nodes: Vec<NodeId>,
    at: Duration,
    after_effects: Option<u32>,
    lose: u32,
) {
    for down in list.downs(at) {
        let nodes = nodes.clone();
        list.add(Deviation::Crash(Crash { nodes, at, after_effects, down, lose }));
    }
}
