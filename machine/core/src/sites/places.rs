//! Fault families whose places are too many to ask at each, such as the instructions of a program.
//!
//! The machine reads the seed or the list, counts the passes of the places that concern it, and reports each fault.

use alloc::collections::BTreeMap;
use core::fmt::{Debug, Display};
use core::panic::RefUnwindSafe;

use super::{FiredPoint, Rule, Sites};
use crate::NodeId;
use crate::internal::Point;

/// Describes one fault in a story. It is printed only there, so it may be slow.
#[doc(hidden)]
pub trait Account: Debug + Display + Sync + RefUnwindSafe {}

impl<T: Debug + Display + Sync + RefUnwindSafe> Account for T {}

#[doc(hidden)]
impl Sites {
    /// False after the fault phase.
    pub fn is_open(&self) -> bool {
        !self.is_closed && !self.is_paused
    }

    /// True if a list decides which calls fire.
    pub fn is_listed(&self) -> bool {
        matches!(self.rule, Rule::Listed(_))
    }

    /// The seed of a run in which random calls fire.
    pub fn seed(&self) -> Option<u64> {
        if let Rule::Drawn(seed) = self.rule { Some(seed) } else { None }
    }

    /// The names and the numbers of the listed calls of a node.
    pub fn listed(&self, node: NodeId) -> impl Iterator<Item = (&str, u32)> {
        let all = if let Rule::Listed(all) = &self.rule { Some(all) } else { None };
        all.into_iter().flatten().flat_map(move |(name, calls)| {
            calls.range((node, 0)..=(node, u32::MAX)).map(|(_, nth)| (name.as_str(), *nth))
        })
    }

    /// Number of passes of each place by a node in this run. They outlast its crashes.
    pub fn passes(&mut self, node: NodeId) -> &mut BTreeMap<u64, u32> {
        self.passes.entry(node).or_default()
    }

    /// Counts passes of the places of a family for reports. Returns the index of its site.
    pub fn count(&mut self, family: &Point, passes: u64) -> usize {
        let index = self.index_of(family);
        if self.sites[index].run != self.run {
            self.start(index, family);
        }
        self.sites[index].tally.reached += passes;
        index
    }

    /// Records a fault of a family. `point` describes its place, which the node has passed `nth` times before.
    pub fn report(
        &mut self,
        (family, point): (&Point, Point),
        (node, nth): (NodeId, u32),
        values: [u64; 4],
        account: &'static dyn Account,
    ) {
        let index = self.count(family, 0);
        self.fire(index, FiredPoint { node, nth, point, values, account: Some(account) });
    }
}
