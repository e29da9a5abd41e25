//! Knows the times at which faults may have disturbed a run.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_kernel::internal::{Family, NamedFault};
use stormglass_machine::{NodeId, Time};
use stormglass_simulator::{ClientEvent, Cluster, Event, Fate};

use super::races::Stall;
use crate::requests::{Node, Request};

/// The families that neither fail nor delay anything, and so excuse no error.
const HARMLESS: [Family; 6] = [
    Family::SPLIT_SEGMENT,
    Family::SHORT_READ,
    Family::SHORT_WRITE,
    Family::THREAD_ORDER,
    Family::RANDOM_CHOICE,
    Family::SHARED_PORT,
];

/// Only a stalled disk holds a thread for longer.
const LONGEST_BRIEF_HOLD: Duration = Duration::from_secs(1);

/// The faults of a run so far.
#[derive(Default)]
pub(super) struct Faults {
    /// Their number.
    pub(super) count: u64,
    pub(super) stall: Stall,
    /// The latest of their known ends.
    until: Time,
    /// A link, a disk or a node is out of order.
    has_outage: bool,
    /// The nodes whose graceful stop has begun.
    stopping: BTreeSet<NodeId>,
    /// An operator, a test command, or a step of a deploy or failover has run. The end of its effects is unknown.
    is_operated: bool,
    /// Number of the connections that faults have killed, and that have not excused an error yet.
    pub(super) dead_connections: u32,
}

impl Faults {
    pub(super) fn observe(
        &mut self,
        warm_up: Duration,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) {
        let now = cluster.now();
        match event {
            Event::Fated { fate: Fate::Delayed { by }, from, to, .. } => {
                self.note_stall(now, by, Some([from, to]))
            }
            Event::Fated { fate: Fate::Duplicated { by }, .. }
            | Event::HeldUp { by, .. }
            | Event::Late { by, .. }
            | Event::Slow { by, .. } => self.note(now + by),
            Event::Fated { .. } | Event::CutOff { .. } | Event::Disk { .. } => self.note(now),
            Event::Misbehaved { node, site } => self.note_family(node, site, cluster),
            Event::Started { node } => {
                self.stopping.remove(&node);
                self.has_outage = cluster.has_outage();
                if cluster.crashes(node) > 0 {
                    self.note(now + warm_up);
                }
            }
            Event::Struck(_) | Event::Ended(_) | Event::Crashed { .. } => {
                self.has_outage = cluster.has_outage();
                // Knobs and the settings of clocks take effect at the start.
                if now > Time::ZERO {
                    self.note(now);
                }
            }
            Event::Healed if self.has_outage => {
                self.has_outage = cluster.has_outage();
                self.note(now);
            }
            Event::Client { what: ClientEvent::Invoked { request }, .. } => match request {
                Request::Operator(_) | Request::Command(_) | Request::Step(_) => {
                    self.is_operated = true;
                    self.note(now);
                }
                Request::Check if cluster.time_in_recovery().is_none() => self.note(now),
                _ => {}
            },
            _ => {}
        }
    }

    fn note_family(&mut self, node: NodeId, site: &str, cluster: &Cluster<Node>) {
        let (now, hold) = (cluster.now(), Duration::from_millis(cluster.value_of_fault()));
        match NamedFault::read(site).map(|it| it.family) {
            Some(family) if HARMLESS.contains(&family) => return,
            // Only the preemptions of threads have no family.
            None if hold > LONGEST_BRIEF_HOLD => return self.note(now + hold),
            None | Some(Family::SLOW_SYNC) => return self.note_stall(now, Duration::ZERO, None),
            Some(Family::GRACEFUL_STOP) => drop(self.stopping.insert(node)),
            // No packet shows its end.
            Some(Family::CONNECTION_FORGOTTEN) => self.dead_connections += 1,
            _ => {}
        }
        self.note(now);
    }

    fn note_stall(&mut self, now: Time, by: Duration, link: Option<[NodeId; 2]>) {
        let stall = self.stall.with(now, by, link);
        self.note(now + by);
        self.stall = stall;
    }

    /// Notes a fault that ends at a time.
    pub(super) fn note(&mut self, end: Time) {
        self.stall = Stall::Worse;
        (self.count, self.until) = (self.count + 1, self.until.max(end));
    }

    /// True if a fault may have lasted until a time, or until less than `margin` before it.
    pub(super) fn reach(&self, time: Time, margin: Duration) -> bool {
        self.has_outage
            || !self.stopping.is_empty()
            || self.is_operated
            || self.count > 0 && time <= self.until + margin
    }
}
