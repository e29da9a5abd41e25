//! The faults that single nodes may meet, and the most nodes that may be out at a time.
//!
//! Plans obey both. A run checks outages again, since the shrinker moves them, and a crash within a step has no fixed time.

use std::ops::Range;
use std::time::Duration;

use stormglass_machine::internal::mix;
use stormglass_machine::{FaultSwitch, Machine, NodeId, Sites};

use super::Strategy;
use crate::any::AnyScenario;
use crate::faults::{Fate, Fields, Shape};
use crate::{Cluster, Deviation, Faults};

/// Those faults of a scenario that one node may meet.
#[derive(Clone, Debug, Hash)]
pub struct NodeFaults {
    /// `crash` stands for all families that crash nodes.
    pub faults: Faults,
    /// The declared families that spare it.
    pub spared: Vec<FaultSwitch>,
}

impl NodeFaults {
    /// The default of servers.
    pub const ALL: NodeFaults = NodeFaults { faults: Faults::ALL, spared: Vec::new() };

    /// The default of clients and judges, which belong to the test.
    pub const OF_TEST: NodeFaults = NodeFaults {
        faults: Faults {
            crash: false,
            upgrade: false,
            full_disk: false,
            failing_flush: false,
            ..Faults::ALL
        },
        spared: Vec::new(),
    };
}

/// A way in which a node is out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outage {
    /// A kill. A bound of crashes also counts power failures.
    Crash,
    /// A crash that loses the page cache.
    PowerFailure,
    /// The node stands still.
    Pause,
}

impl Outage {
    pub(crate) fn of_crash(lose: u32) -> Outage {
        if lose > 0 { Outage::PowerFailure } else { Outage::Crash }
    }
}

/// The most nodes of a group that are out at a time.
#[derive(Clone, Debug, Hash)]
pub struct Bound {
    /// The numbers of the nodes.
    pub nodes: Range<u32>,
    /// The outages that count.
    pub outage: Outage,
    /// The most nodes.
    pub most: u32,
}

impl Bound {
    fn counts(&self, node: NodeId, outage: Outage) -> bool {
        self.nodes.contains(&node.0)
            && (outage == self.outage
                || (self.outage, outage) == (Outage::Crash, Outage::PowerFailure))
    }
}

/// The limits of all nodes.
#[derive(Clone, Debug, Default, Hash)]
pub struct Limits {
    /// By the numbers of the nodes.
    pub nodes: Vec<NodeFaults>,
    /// All of them hold.
    pub bounds: Vec<Bound>,
    /// The longest pause of a node, and the longest delay of a timer or a flush.
    pub longest_stall: Option<Duration>,
    /// The longest random delay of a message.
    pub longest_delay: Option<Duration>,
}

impl Limits {
    /// The built-in families that a node may meet.
    pub fn of(&self, node: NodeId) -> &Faults {
        self.nodes.get(node.index()).map_or(&Faults::ALL, |it| &it.faults)
    }

    /// Keeps the declared families from the nodes that they spare.
    pub(crate) fn spare(&self, sites: &mut Sites) {
        for (node, id) in self.nodes.iter().zip(0..) {
            node.spared.iter().for_each(|family| sites.spare(NodeId(id), *family));
        }
    }

    /// True if a deviation strikes only nodes that may meet it.
    pub fn allows(&self, deviation: &Deviation) -> bool {
        let mut narrowed = deviation.clone();
        self.narrow(&mut narrowed) && narrowed == *deviation
    }

    /// The length of a stall. One beyond the bound gets any length within it, so that the lengths stay spread.
    pub(crate) fn stall(&self, drawn: Duration) -> Duration {
        let Some(longest) = self.longest_stall.filter(|it| drawn > *it) else { return drawn };
        let micros = mix(drawn.as_nanos() as u64).checked_rem(longest.as_micros() as u64);
        Duration::from_micros(micros.map_or(0, |it| it + 1))
    }

    /// Shortens a stall to its bound. False if nothing is left.
    fn narrow_stall(&self, deviation: &mut Deviation) -> bool {
        let length = match deviation {
            _ if self.longest_stall.is_none() => return true,
            Deviation::Pause(pause) => &mut pause.lasts,
            Deviation::SlowDisk(disk) => &mut disk.slow,
            Deviation::Timer(timer) => &mut timer.late,
            Deviation::Flush(flush) => &mut flush.slow,
            _ => return true,
        };
        *length = self.stall(*length);
        !length.is_zero()
    }

    /// Removes the nodes and links that a deviation must spare, and shortens a stall. False if nothing is left.
    pub(crate) fn narrow(&self, deviation: &mut Deviation) -> bool {
        match deviation {
            Deviation::Crash(crash) => {
                crash.nodes.retain(|node| self.of(*node).crash);
                if crash.nodes.iter().any(|node| !self.of(*node).lose_unflushed) {
                    crash.lose = 0;
                }
                let (outage, mut out) = (Outage::of_crash(crash.lose), Vec::new());
                crash.nodes.retain(|node| {
                    let fits = self.has_room(*node, outage, out.iter().copied());
                    out.extend(fits.then_some((*node, outage)));
                    fits
                });
                return !crash.nodes.is_empty();
            }
            Deviation::Clock(clock) => {
                let faults = self.of(clock.node);
                clock.ahead_ns *= i64::from(!faults.clock_offset.is_zero());
                clock.drift_ppm *= i32::from(faults.clock_drift_ppm > 0);
                return (clock.ahead_ns, clock.drift_ppm) != (0, 0);
            }
            Deviation::Message(it) => return self.allows_fate(it.from, it.to, it.fate),
            // Its name does not show its family.
            Deviation::Site(it) => {
                return self.nodes.get(it.node.index()).is_none_or(|node| node.spared.is_empty());
            }
            _ => {}
        }
        let Some(family) = switch_of(deviation) else { return true };
        let is_left = self.narrow_stall(deviation);
        let Fields { node, shape, .. } = deviation.fields();
        is_left
            && node.is_none_or(|node| family(self.of(*node)))
            && shape.is_none_or(|shape| self.narrow_links(shape, family))
    }

    /// Keeps the links whose ends both allow a family.
    fn narrow_links(&self, shape: &mut Shape, family: fn(&Faults) -> bool) -> bool {
        if self.nodes.iter().all(|node| family(&node.faults)) {
            return true;
        }
        let (kept, spared): (Vec<_>, Vec<_>) = shape
            .links(self.nodes.len() as u32)
            .into_iter()
            .partition(|(from, to)| family(self.of(*from)) && family(self.of(*to)));
        let has_links = !kept.is_empty();
        if !spared.is_empty() {
            *shape = Shape::Links(kept);
        }
        has_links
    }

    pub(crate) fn allows_fate(&self, from: NodeId, to: NodeId, fate: Fate) -> bool {
        [self.of(from), self.of(to)].into_iter().all(|faults| faults.has_fate(fate))
    }

    /// True if a crash may tear a record. That is a power failure for the files, so a bound must have counted it as one.
    pub(crate) fn may_tear(&self, node: NodeId, lose: u32) -> bool {
        let is_bounded =
            |it: &Bound| it.outage == Outage::PowerFailure && it.nodes.contains(&node.0);
        self.of(node).torn_record && (lose > 0 || !self.bounds.iter().any(is_bounded))
    }

    /// True if the bounds allow an outage beside these others.
    fn has_room(
        &self,
        node: NodeId,
        outage: Outage,
        out: impl Iterator<Item = (NodeId, Outage)> + Clone,
    ) -> bool {
        self.bounds.iter().filter(|bound| bound.counts(node, outage)).all(|bound| {
            let is_out =
                |other: &NodeId| out.clone().any(|it| it.0 == *other && bound.counts(it.0, it.1));
            let others = bound.nodes.clone().map(NodeId).filter(|other| *other != node);
            others.filter(is_out).count() < bound.most as usize
        })
    }
}

/// The switch of a deviation's family, if the values of the deviation do not matter for it.
fn switch_of(deviation: &Deviation) -> Option<fn(&Faults) -> bool> {
    Some(match deviation {
        Deviation::Timer(_) => |it| it.late_timer,
        Deviation::Flush(_) => |it| it.slow_flush,
        Deviation::Cut(_) => |it| it.cut,
        Deviation::Pause(_) => |it| it.pause,
        Deviation::Clog(_) => |it| it.clog,
        Deviation::Throttle(_) => |it| it.throttle,
        Deviation::Plane(_) => |it| it.plane,
        Deviation::SlowLink(_) => |it| it.slow_link,
        Deviation::ClockStep(_) => |it| !it.clock_step.is_zero(),
        Deviation::FailingFlush(_) | Deviation::FailedWriteBack(_) => |it| it.failing_flush,
        Deviation::FullDisk(_) => |it| it.full_disk,
        Deviation::SlowDisk(_) => |it| it.slow_disk,
        Deviation::Upgrade(_) => |it| it.upgrade,
        _ => return None,
    })
}

impl Faults {
    /// True if they allow a crash that loses so many records.
    pub(crate) fn has_crash(&self, lose: u32) -> bool {
        self.crash && (lose == 0 || self.lose_unflushed)
    }

    pub(crate) fn has_family_of(&self, deviation: &Deviation) -> bool {
        match deviation {
            Deviation::Crash(crash) => self.has_crash(crash.lose),
            Deviation::Message(message) => self.has_fate(message.fate),
            _ => switch_of(deviation).is_none_or(|is_on| is_on(self)),
        }
    }

    fn has_fate(&self, fate: Fate) -> bool {
        match fate {
            Fate::Dull => true,
            Fate::Delayed { .. } => self.delay,
            Fate::Dropped => self.drop,
            Fate::Duplicated { .. } => self.duplicate,
            Fate::Corrupted { .. } => self.corrupt,
        }
    }
}

impl Deviation {
    /// True if its family is switched on, also for its nodes. Otherwise only an aim or a restart of the scenario may
    /// have it, with a length and nodes on which the code can rely.
    #[doc(hidden)]
    pub fn is_switched_on(&self, scenario: &dyn AnyScenario) -> bool {
        scenario.settings().faults.has_family_of(self)
            && scenario.hooks().strategy().is_none_or(|it| it.limits.allows(self))
    }
}

#[doc(hidden)]
impl<M: Machine> Cluster<M> {
    /// True if the bounds allow an outage of a node now.
    pub fn admits(&self, strategy: &Strategy, node: NodeId, outage: Outage) -> bool {
        let current = self.outages.iter().filter(|(.., until)| *until >= self.now);
        strategy.limits.has_room(node, outage, current.map(|it| (it.0, it.1)))
    }

    /// The time until the next crashed node starts, or the next impairment of links ends. Zero if there is neither.
    pub fn rest_of_outage(&self) -> Duration {
        let down = self.outages.iter().filter(|(node, ..)| !self.is_up(*node));
        let of_nodes = down.map(|(.., ready)| ready.since(self.now + self.time_to_start));
        let impairments = self.network.current().filter_map(|it| self.plan[it].impairment());
        let of_links = impairments.map(|it| it.ends(self.heal).since(self.now));
        of_nodes.chain(of_links).min().unwrap_or_default().min(self.heal.since(self.now))
    }

    /// Counts an outage for the bounds. A crash lasts until the node has had its time to get ready.
    pub(crate) fn note_outage(&mut self, node: NodeId, outage: Outage, lasts: Duration) {
        let start = if outage == Outage::Pause { Duration::ZERO } else { self.time_to_start };
        let until = self.now + lasts + start;
        // A node that is struck again before it is ready has not recovered from the earlier outage.
        self.outages.retain(|it| it.2 >= self.now);
        self.outages.iter_mut().filter(|it| it.0 == node).for_each(|it| it.2 = it.2.max(until));
        self.outages.push((node, outage, until));
    }
}
