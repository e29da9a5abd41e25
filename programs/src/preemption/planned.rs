//! Arms the [planned holds](PlannedHold) of a schedule one after another, and asks for the fault that follows each.
//!
//! Several nodes may have the same hold, since the searcher does not know which of them is the leader then. The first node that passes
//! the caller notes a try in the aims, which all nodes share. That disarms the hold on the others.

use stormglass_kernel::internal::preemption::{ArmedHold, Plan, PreemptionPoint};
use stormglass_machine::Sites;
use stormglass_simulator::internal::execution::{FaultAfterHold, Holds, PlannedHold};
use stormglass_simulator::internal::strategy::places::{Aiming, Aims, Moment, Strike};

use super::{NextHold, Preemptor};

impl Preemptor {
    /// The planned holds of the node that can still occur, each with its position.
    fn pending<'a>(&'a self, aims: &'a Aims) -> impl Iterator<Item = (usize, PlannedHold)> + 'a {
        let has_occurred = |hold: &PlannedHold| aims.tries > 0 && aims.outage.start >= hold.from;
        aims.holds.iter().enumerate().filter_map(move |(position, (node, holds))| match holds {
            Holds::AtCaller(it) if *node == self.node && self.elapsed < it.until => {
                (!has_occurred(it)).then_some((position, *it))
            }
            _ => None,
        })
    }

    pub(super) fn find_next_hold(&self, sites: &mut Sites) -> Option<NextHold> {
        let (position, hold) = self.pending(sites.aims()?).next()?;
        Some(NextHold { position, is_armed: hold.from <= self.elapsed })
    }

    fn is_armed(&self, position: usize) -> bool {
        self.next_hold == Some(NextHold { position, is_armed: true })
    }

    /// Gives a plan the pending holds that the scenario allows.
    pub(super) fn add_planned_holds(&self, plan: &mut Plan, sites: &mut Sites) {
        let pending = sites.aims().map_or_else(Vec::new, |it| self.pending(it).collect());
        let longest = u64::try_from(self.limits.longest_hold.as_millis()).unwrap_or(u64::MAX);
        for (number, PlannedHold { caller, milliseconds, .. }) in pending {
            let place = PreemptionPoint::of_key(caller.place);
            if !self.may_hold_at(place, sites) {
                continue;
            }
            plan.awaited.insert(place);
            if self.is_armed(number) {
                let milliseconds = longest.min(milliseconds.into());
                plan.armed =
                    Some(ArmedHold { number, place, caller: caller.context, milliseconds });
            }
        }
    }

    /// Asks for the fault of the armed hold, after a preemption. A schedule with planned holds has no other preemptions.
    pub(super) fn follow_planned_hold(&self, sites: &mut Sites) -> Option<()> {
        let aims = sites.aims()?;
        let (_, hold) = self.pending(aims).next().filter(|it| self.is_armed(it.0))?;
        aims.note_try(0, self.elapsed..self.elapsed);
        let FaultAfterHold { harm, delay, lasts } = hold.fault?;
        let strike = Strike { place: 0, harm, moment: Moment::After(delay), lasts: Some(lasts) };
        aims.allows(self.node, harm).then(|| aims.strikes.push(strike))
    }
}
