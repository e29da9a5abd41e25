//! Differences from the fault-free run, each named by the event that it changes or by a time.

use std::fmt;
use std::time::Duration;

use stormglass_machine::NodeId;

pub use crate::faults::Deviation;
use crate::faults::{
    Change, DiskState, Episode, Fields, Handling, Impairment, Onset, Setting, Size, Words,
    parameters, span_in_words,
};
use crate::internal::Names;

/// Why a deviation makes no sense.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Nonsense(pub String);

impl Nonsense {
    /// Fails with the text of a rule, unless the rule holds.
    pub(crate) fn unless(holds: bool, rule: impl fmt::Display) -> Result<(), Nonsense> {
        if holds { Ok(()) } else { Err(Nonsense(rule.to_string())) }
    }
}

impl fmt::Display for Nonsense {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl<R> Deviation<R> {
    /// Number of nodes according to a list; `None` if it leaves that to the scenario.
    pub fn cluster_size(all: &[Self]) -> Option<u32> {
        all.iter().find_map(|deviation| match deviation {
            Deviation::Nodes { count } => Some(*count),
            _ => None,
        })
    }

    /// True if a list goes beyond what its scenario tolerates.
    pub fn goes_beyond(all: &[Self]) -> bool {
        all.iter().any(|deviation| matches!(deviation, Deviation::Beyond))
    }

    /// True for a [fact of the fault-free run](crate::Tuned::bound) that a checker needs. It is no cause of a failure.
    #[doc(hidden)]
    pub fn is_bound(&self) -> bool {
        matches!(self, Deviation::Knob(knob) if knob.is_bound())
    }

    /// The node whose durable data it destroys, if it does.
    pub(crate) fn destroys(&self) -> Option<NodeId> {
        self.onset()?.destroys()
    }

    /// Simpler faults to try in place of this one, boldest first; none if it is no fault.
    pub fn simpler(&self) -> Vec<Self> {
        let mut simpler = self.simpler_faults();
        if let Deviation::GrayFailure(gray) = self {
            simpler.splice(..0, gray.entirely().map(Deviation::Broken));
        }
        simpler
    }

    /// The same deviation for each of its links alone, if it affects several links of a cluster of
    /// `count` nodes.
    pub fn single_links(&self, count: u32) -> Vec<Self>
    where
        R: Clone,
    {
        let mut copy = self.clone();
        let Some(shape) = copy.fields().shape else { return Vec::new() };
        let alone = shape.single_links(count).into_iter().map(|link| {
            let mut alone = self.clone();
            if let Some(shape) = alone.fields().shape {
                *shape = link;
            }
            alone
        });
        alone.collect()
    }

    pub(crate) fn fields(&mut self) -> Fields<'_> {
        self.fault_mut().map(|fault| fault.fields()).unwrap_or_default()
    }

    /// Its effect on links, if it has one.
    #[inline]
    pub(crate) fn impairment(&self) -> Option<Impairment<'_>> {
        match self.onset()?.episode()? {
            Episode::Links(impairment) => Some(impairment),
            _ => None,
        }
    }

    /// Its effect on the disk of this node, if it has one.
    pub(crate) fn disk_state(&self, of: NodeId) -> Option<DiskState> {
        match self.onset()?.episode()? {
            Episode::Disk { node, state, .. } if node == of => Some(state),
            _ => None,
        }
    }

    /// The nodes that it keeps from healing at the end of the fault phase.
    pub(crate) fn outlasts(&self) -> Option<&[NodeId]> {
        match self.onset()? {
            Onset::Heal(nodes, _) => Some(nodes),
            _ => None,
        }
    }

    /// The node with the highest number among those that it affects; `None` if it names no node.
    pub fn last_node(&self) -> Option<NodeId> {
        match self {
            Deviation::Request { node, .. } => Some(*node),
            _ => self.onset()?.last_node(),
        }
    }

    /// When it takes effect, if it is named by a time.
    pub fn at(&self) -> Option<Duration> {
        match self {
            Deviation::Request { at, .. } => Some(*at),
            _ => match self.onset()? {
                Onset::At(at, _) => Some(at),
                _ => None,
            },
        }
    }

    /// The time at which it takes effect, if it is named by one.
    pub fn at_mut(&mut self) -> Option<&mut Duration> {
        if let Deviation::Request { at, .. } = self {
            return Some(at);
        }
        self.fields().at
    }

    /// Its duration, if it is an episode with an end. Of a crash: how long the nodes are down.
    pub fn lasts_mut(&mut self) -> Option<&mut Duration> {
        self.fields().lasts
    }

    /// Its beginning in words, if it is an episode.
    pub fn begins(&self) -> Option<String> {
        Some(self.episode_in_words(&Names::default())?.0)
    }

    /// Its end in words, if it is an episode with an end.
    pub fn ends(&self) -> Option<String> {
        self.episode_in_words(&Names::default())?.1
    }

    /// Its beginning and its end with these names, if it is an episode.
    #[doc(hidden)]
    pub fn episode_in_words(&self, names: &Names) -> Option<(String, Option<String>)> {
        match self.fault()?.words(names) {
            Words::Episode { begins, ends } => Some((begins, ends)),
            Words::Lasting(text) => Some((format!("but {text}"), None)),
            Words::Change(_) => None,
        }
    }

    /// Checks it against a cluster of `count` nodes, of which a scenario allows `most`.
    ///
    /// # Errors
    ///
    /// If a node does not exist, or a list or a number is not what it must be.
    pub fn check(&self, count: u32, most: u32) -> Result<(), Nonsense> {
        if let Some(node) = self.last_node().filter(|node| node.0 >= count) {
            return Err(Nonsense(format!(
                "node {node} does not exist: the cluster has the nodes 0 to {}",
                count - 1
            )));
        }
        match self {
            Deviation::Nodes { count } if *count > most => {
                Err(Nonsense(format!("{count} nodes are more than the scenario's {most}")))
            }
            _ => self.fault().map_or(Ok(()), |fault| fault.check()),
        }
    }
}

/// The effect of a machine that a deviation changes.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChangedEffect<'a> {
    /// The machine's node.
    pub node: NodeId,
    /// The sort of effect.
    pub sort: EffectSort,
    /// The kind of message or timer.
    pub kind: Option<&'a str>,
    /// The receiver of a message.
    pub to: Option<NodeId>,
    /// Its number among those of its kind.
    pub nth: u32,
}

/// The sorts of effects that deviations change.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EffectSort {
    /// A message is sent.
    Message,
    /// A timer is set.
    Timer,
    /// A flush begins.
    Flush,
    /// A record is written.
    Record,
}

/// What an episode does to the cluster while it lasts, as pictures show it.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Impact {
    /// Nodes are cut off from others, or gone for good.
    LinksCut,
    /// Messages take longer.
    LinksSlow,
    /// The node stands still.
    Paused(NodeId),
    /// The node's disk is full or slow.
    BadDisk(NodeId),
    /// The node's clocks are wrong.
    WrongClock(NodeId),
    /// The node has got an empty disk. This does not last.
    EmptyDisk(NodeId),
    /// The node runs another version. Its states say so.
    OtherVersion(NodeId),
}

/// For logs, pictures and the shrinker.
impl<R> Deviation<R> {
    /// The effect that it changes, if it is named by one.
    #[doc(hidden)]
    pub fn changed_effect(&self) -> Option<ChangedEffect<'_>> {
        let Onset::Event(change) = self.onset()? else { return None };
        let (sort, kind, nth) = match change {
            Change::Message { kind, nth, .. } => (EffectSort::Message, Some(kind), nth),
            Change::Timer { kind, nth, .. } => (EffectSort::Timer, Some(kind), nth),
            Change::Flush { nth, .. } => (EffectSort::Flush, None, nth),
            Change::Record { nth, .. } | Change::TornRecord { nth, .. } => {
                (EffectSort::Record, None, nth)
            }
            Change::ClientLink { .. } | Change::Site { .. } => return None,
        };
        Some(ChangedEffect { node: change.node()?, sort, kind, to: change.receiver(), nth })
    }

    /// The number of the event that it changes.
    #[doc(hidden)]
    pub fn nth_mut(&mut self) -> Option<&mut u32> {
        self.fields().nth
    }

    /// The kind of message or timer, or the name of a knob or a buggify point.
    #[doc(hidden)]
    pub fn name_mut(&mut self) -> Option<&mut String> {
        self.fields().name
    }

    /// The only node that it affects.
    #[doc(hidden)]
    pub fn node_mut(&mut self) -> Option<&mut NodeId> {
        if let Deviation::Request { node, .. } = self {
            return Some(node);
        }
        self.fields().node
    }

    /// The kind of message or timer, or the name of a knob or a buggify point, that a replay looks
    /// up.
    #[doc(hidden)]
    pub fn looked_up_name(&self) -> Option<&str> {
        match self.onset()? {
            Onset::Start(Setting::Knob(knob)) => Some(&knob.name),
            // Each value of a parameter would be another name.
            Onset::Event(Change::Site { site, .. }) if parameters(site).next().is_some() => None,
            Onset::Event(
                Change::Message { kind: name, .. }
                | Change::Timer { kind: name, .. }
                | Change::Site { site: name, .. },
            ) => Some(name),
            _ => None,
        }
    }

    /// True if a replay compares each message, flush or crash with it, so that many take long.
    #[doc(hidden)]
    pub fn slows_replays(&self) -> bool {
        let torn = |onset: &Onset<'_>| matches!(onset, Onset::Event(Change::TornRecord { .. }));
        let is_episode = |onset: &Onset<'_>| matches!(onset, Onset::At(..) | Onset::Heal(..));
        self.onset().is_some_and(|onset| torn(&onset) || is_episode(&onset))
    }

    /// True if it names this node. An episode of all nodes names none.
    #[doc(hidden)]
    pub fn names(&self, node: NodeId) -> bool {
        match self.onset() {
            Some(Onset::At(_, episode)) => episode.names(node),
            _ => self.last_node() == Some(node),
        }
    }

    /// True if nodes start again at its end.
    #[doc(hidden)]
    pub fn ends_with_starts(&self) -> bool {
        let episode = self.onset().and_then(Onset::episode);
        matches!(
            episode,
            Some(Episode::Crash(_) | Episode::ReplacedDisk { .. } | Episode::Upgrade { .. })
        )
    }

    /// What it does to the cluster, if it is an episode that a picture shows.
    #[doc(hidden)]
    pub fn impact(&self) -> Option<Impact> {
        Some(match self.onset()? {
            Onset::Start(Setting::Clock(clock)) => Impact::WrongClock(clock.node),
            Onset::Heal(_, Episode::Crash(_)) => Impact::LinksCut,
            Onset::At(_, episode) | Onset::Heal(_, episode) => match episode {
                Episode::Links(Impairment { handling: Handling::Lose, .. }) => Impact::LinksCut,
                Episode::Links(_) => Impact::LinksSlow,
                Episode::Disk { node, .. } => Impact::BadDisk(node),
                Episode::Pause { node, .. } => Impact::Paused(node),
                Episode::ClockStep { node, .. } => Impact::WrongClock(node),
                Episode::ReplacedDisk { node, .. } => Impact::EmptyDisk(node),
                Episode::Upgrade { node, .. } => Impact::OtherVersion(node),
                Episode::Crash(_) => return None,
            },
            Onset::Start(Setting::Knob(_) | Setting::KnownFailure) | Onset::Event(_) => {
                return None;
            }
        })
    }

    /// True if it is a fault of links that leaves out this link or this plane, among so many nodes.
    #[doc(hidden)]
    pub fn spares(&self, (from, to): (NodeId, NodeId), plane: &str, count: u32) -> bool {
        match self.onset().and_then(Onset::episode) {
            Some(Episode::Links(Impairment { links, plane: only, .. })) => {
                !links.cover(from, to, count) || only.is_some_and(|only| only != plane)
            }
            _ => false,
        }
    }

    /// The fault in words.
    #[doc(hidden)]
    pub fn fault_in_words(&self) -> Option<String> {
        self.fault_with_names(&Names::default())
    }

    /// The same with these names of nodes.
    #[doc(hidden)]
    pub fn fault_with_names(&self, names: &Names) -> Option<String> {
        Some(match (self.fault()?.words(names), self.at()) {
            (Words::Change(text) | Words::Lasting(text), _) => text,
            (Words::Episode { begins, ends: Some(_) }, Some(at)) => {
                format!("{begins}, from {}", span_in_words(at))
            }
            (Words::Episode { begins, ends: None }, Some(at)) => {
                format!("{begins} at {}", span_in_words(at))
            }
            (Words::Episode { begins, .. }, None) => begins,
        })
    }

    /// Adds its values to the size of a list.
    #[doc(hidden)]
    pub fn measure(&self, size: &mut Size) {
        if let Some(at) = self.at() {
            size.time(at);
        }
        if let Some(fault) = self.fault() {
            fault.measure(size);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::faults::Crash;

    #[test]
    fn nodes_that_do_not_exist_and_unsorted_lists_are_refused() {
        let crash = |nodes: &[u32]| {
            Deviation::<()>::Crash(Crash {
                nodes: nodes.iter().copied().map(NodeId).collect(),
                at: Duration::ZERO,
                after_effects: None,
                down: Duration::ZERO,
                lose: 0,
            })
        };
        assert_eq!(crash(&[0, 2]).check(3, 3), Ok(()));
        for nonsense in [crash(&[3]), crash(&[]), crash(&[1, 0]), Deviation::Nodes { count: 4 }] {
            assert!(nonsense.check(3, 3).is_err(), "{nonsense:?}");
        }
    }
}
