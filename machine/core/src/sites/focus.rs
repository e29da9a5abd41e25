//! Restricts the random calls that fire to some families, and to some nodes.

use alloc::vec::Vec;

use super::{Rule, Sites};
use crate::internal::Point;
use crate::{FaultSwitch, NodeId};

/// The only families of a run. Each may have a probability in a million, in place of a random one.
pub(super) type Focus = Vec<(FaultSwitch, Option<u32>)>;

#[doc(hidden)]
impl Sites {
    /// Starts a run in which only choices and these families fire.
    pub fn draw_only(&mut self, seed: u64, focus: Focus) {
        self.begin(if focus.is_empty() { Rule::Choices(seed) } else { Rule::Drawn(seed) });
        self.focus = focus;
    }

    /// Limits the probabilities of families, in a million, for the run that has just started.
    pub fn limit(&mut self, ceilings: impl Iterator<Item = (FaultSwitch, u32)>) {
        self.ceilings.extend(ceilings);
    }

    /// Sets the probabilities of families, in a million, for the run that has just started. All other families fire as
    /// they would without them.
    pub fn add_families(&mut self, odds: impl Iterator<Item = (FaultSwitch, u32)>) {
        self.added.extend(odds);
    }

    /// Keeps a family from a node in all runs.
    pub fn spare(&mut self, node: NodeId, family: FaultSwitch) {
        self.spared.push((node, family.family));
    }

    /// True if a point may fire on a node in this run.
    pub fn allows_on(&self, node: NodeId, point: &Point) -> bool {
        self.allows(point)
            && !self.spares(node, point)
            && self.focused_odds(point) != Some(0)
            && self.ceiling(point) > 0
    }

    /// True if this run has only some families, and that of a point is among them.
    pub fn focuses_on(&self, point: &Point) -> bool {
        self.focus.iter().any(|(it, _)| it.family == point.family)
    }

    /// Number of calls of a family in all runs.
    pub fn calls_of(&self, family: FaultSwitch) -> u64 {
        let sites =
            self.allowed().filter(|it| it.point.family == family.family && !it.point.is_choice);
        sites.map(|site| site.tally.reached).sum()
    }

    pub(super) fn ceiling(&self, point: &Point) -> u32 {
        self.ceilings.iter().find(|(it, _)| it.family == point.family).map_or(u32::MAX, |it| it.1)
    }

    pub(super) fn spares(&self, node: NodeId, point: &Point) -> bool {
        self.spared.contains(&(node, point.family))
    }

    /// The probability of a point, if the focus of this run decides it.
    pub(super) fn focused_odds(&self, point: &Point) -> Option<u32> {
        match self.focus.iter().find(|(it, _)| it.family == point.family) {
            Some((_, odds)) => odds.map(|odds| odds.min(point.odds)),
            None => (!self.focus.is_empty()).then_some(0),
        }
    }
}
