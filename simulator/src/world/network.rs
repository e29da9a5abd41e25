//! The links between nodes, and their current impairments.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};

use crate::decisions::Table;
use crate::decisions::deviation::Deviation;
use crate::faults::{Handling, Impairment, Links};

/// The impairments of links, as one list for cuts, clogs, throttles and those of single planes.
/// Whole links are not in it, so a message usually only tests one bit.
///
/// The arrival of a message is settled when it is sent. So no event ever moves in the queue,
/// waiting messages keep their order, and a clog delays only messages that are sent later, as a cut
/// does.
#[derive(Clone, Default)]
pub(crate) struct Network {
    /// The current impairments, oldest first.
    impaired: Vec<Current>,
    /// The links of all of them.
    any: LinkFilter,
    /// For each throttle and link, when it is free for the next message.
    free: Table<(usize, NodeId, NodeId), Time>,
}

/// An impairment that has begun, with a copy of the values that each message needs.
#[derive(Clone, Copy)]
struct Current {
    /// Its position in the plan.
    position: usize,
    links: LinkFilter,
    /// True if it affects all messages on all links of the filter.
    is_exact: bool,
    handling: Handling,
    /// Time of its end, unless the fault phase ends first.
    ends: Time,
    /// True if it outlasts the fault phase.
    for_ever: bool,
}

/// A superset of the links of an impairment, so that most messages need not look at the plan. It is exact in small
/// clusters, and has all links in others.
#[derive(Clone, Copy, Default)]
struct LinkFilter(u64);

impl LinkFilter {
    /// Size of the largest cluster with a bit for each link.
    const NODES: u32 = 8;

    fn of(impaired: Links<'_>, count: u32) -> Self {
        if count > Self::NODES {
            return LinkFilter(u64::MAX);
        }
        let links =
            (0..count).flat_map(|from| (0..count).map(move |to| (NodeId(from), NodeId(to))));
        let covered = links.filter(|(from, to)| impaired.cover(*from, *to, count));
        LinkFilter(covered.fold(0, |bits, (from, to)| bits | Self::bit(from, to)))
    }

    #[inline]
    fn bit(from: NodeId, to: NodeId) -> u64 {
        1 << (from.0 % Self::NODES * Self::NODES + to.0 % Self::NODES)
    }

    #[inline]
    fn has(self, from: NodeId, to: NodeId) -> bool {
        self.0 & Self::bit(from, to) != 0
    }
}

/// A message that is being sent.
#[derive(Clone, Copy)]
pub(crate) struct Sent {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) plane: &'static str,
    /// Time of arrival if the link is whole.
    pub(crate) arrives: Time,
    /// The base latency.
    pub(crate) latency: Duration,
    /// It is sent again once the link is whole.
    pub(crate) is_retransmitted: bool,
}

/// Time between a message and its first retransmission, as on Linux. Each further one takes twice as
/// long as the one before.
pub(crate) const FIRST_RETRANSMISSION: Duration = Duration::from_millis(200);

/// Time of arrival of the first copy of a message that arrives after `lost_until`, if its original
/// arrives at `first`.
pub(crate) fn retransmission(first: Time, lost_until: Time) -> Time {
    let (mut arrives, mut wait) = (first, FIRST_RETRANSMISSION);
    while arrives <= lost_until {
        arrives = arrives + wait;
        wait *= 2;
    }
    arrives
}

impl Network {
    /// True if no link is impaired.
    pub(crate) fn is_whole(&self) -> bool {
        self.impaired.is_empty()
    }

    /// False only if this link is whole.
    #[inline]
    pub(crate) fn may_impair(&self, from: NodeId, to: NodeId) -> bool {
        self.any.has(from, to)
    }

    /// Begins the impairment at a position of the plan.
    pub(crate) fn impair(&mut self, plan: &[Deviation], position: usize, count: u32) {
        let impairment = plan[position].impairment().expect("only links are impaired");
        let links = LinkFilter::of(impairment.links, count);
        self.impaired.push(Current {
            position,
            links,
            is_exact: count <= LinkFilter::NODES && impairment.plane.is_none(),
            handling: impairment.handling,
            ends: impairment.ends(Time::MAX),
            for_ever: impairment.lasts.is_zero(),
        });
        self.any.0 |= links.0;
    }

    /// The impairment that began first.
    pub(crate) fn oldest(&self) -> Option<usize> {
        self.impaired.first().map(|one| one.position)
    }

    /// The positions of the current impairments in the plan.
    pub(crate) fn current(&self) -> impl Iterator<Item = usize> {
        self.impaired.iter().map(|one| one.position)
    }

    /// True if this impairment has begun and not ended.
    pub(crate) fn is_impaired_by(&self, position: usize) -> bool {
        self.impaired.iter().any(|one| one.position == position)
    }

    /// Ends an impairment. False if it is over already.
    pub(crate) fn ends(&mut self, position: usize) -> bool {
        let before = self.impaired.len();
        self.impaired.retain(|one| one.position != position);
        self.any.0 = self.impaired.iter().fold(0, |bits, one| bits | one.links.0);
        self.impaired.len() < before
    }

    /// Makes all links whole.
    pub(crate) fn mend(&mut self) {
        self.impaired.clear();
        self.any = LinkFilter::default();
        self.free.clear();
    }

    /// True if the link is cut for all messages.
    pub(crate) fn is_cut(&self, plan: &[Deviation], from: NodeId, to: NodeId, count: u32) -> bool {
        self.has(plan, |Impairment { links, plane, handling, .. }| {
            matches!(handling, Handling::Lose) && plane.is_none() && links.cover(from, to, count)
        })
    }

    /// True if the link is slow or throttled, for all messages or for some.
    pub(crate) fn is_slow(&self, plan: &[Deviation], from: NodeId, to: NodeId, count: u32) -> bool {
        self.has(plan, |Impairment { links, handling, .. }| {
            matches!(handling, Handling::Delay(_) | Handling::Space(_))
                && links.cover(from, to, count)
        })
    }

    fn has(&self, plan: &[Deviation], is_such: impl Fn(Impairment<'_>) -> bool) -> bool {
        self.impaired.iter().any(|one| plan[one.position].impairment().is_some_and(&is_such))
    }

    /// Time of arrival of a message that is sent now; `None` if its link loses it.
    pub(crate) fn through(
        &mut self,
        plan: &[Deviation],
        sent: Sent,
        count: u32,
        heal: Time,
    ) -> Option<Time> {
        let Sent { from, to, plane, mut arrives, .. } = sent;
        let affects = |impairment: Impairment<'_>| {
            impairment.plane.is_none_or(|only| only == plane)
                && impairment.links.cover(from, to, count)
        };
        for one in self.impaired.iter().filter(|one| one.links.has(from, to)) {
            if !one.is_exact && !plan[one.position].impairment().is_some_and(affects) {
                continue;
            }
            // Messages that wait arrive when the impairment ends. The queue keeps their order.
            let ends = one.ends.min(heal);
            match one.handling {
                Handling::Lose if !sent.is_retransmitted => return None,
                Handling::Lose => {
                    arrives = arrives.max(retransmission(sent.arrives, ends + sent.latency));
                }
                Handling::Keep => arrives = arrives.max(ends),
                Handling::Delay(by) if one.for_ever => arrives = arrives + by,
                Handling::Delay(by) => arrives = (arrives + by).min(arrives.max(ends)),
                Handling::Space(every) => {
                    let free = self.free.entry((one.position, from, to)).or_default();
                    arrives = arrives.max((*free).min(ends));
                    *free = arrives + every;
                }
            }
        }
        Some(arrives)
    }
}
