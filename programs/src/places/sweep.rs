//! Lists the steps of a swept run with the faults that fit them, and breaks the one that the sweep has chosen.

use std::time::Duration;

use stormglass_kernel::internal::{Class, Family};
use stormglass_kernel::{Action, Kernel};
use stormglass_machine::internal::Point;
use stormglass_machine::{NodeId, Sites};
use stormglass_simulator::internal::strategy::places::{Aiming, Harm, Pass};
use stormglass_simulator::internal::strategy::sweep::{Visit, Way};

use super::Places;
use super::faults::{Act, Fault};

/// The milliseconds for which a sync holds its thread: the most that its fault allows.
const SYNC_HOLD: u64 = 100;

impl Places {
    /// Counts a step that is no action. Returns true if it gets the first of these faults.
    fn sweep_step(
        &self,
        (node, pass): (NodeId, Pass),
        ways: &[Option<Way>],
        sites: &mut Sites,
    ) -> bool {
        let Some(aims) = sites.aims() else { return false };
        match aims.sweep.as_mut().map(|tracker| tracker.visit(self.now, pass)) {
            Some(Visit::Break(fault)) => return ways[0] == Some(fault.way),
            Some(Visit::List) => {
                aims.list_step((node, self.now), pass, ways.iter().flatten().copied().collect());
            }
            Some(Visit::Skip) | None => {}
        }
        false
    }

    /// The fault of arriving data. The reset of a request comes before its effect, and that of an answer after it.
    pub(super) fn sweep_arrival(
        &self,
        (node, pass): (NodeId, Pass),
        is_stream: bool,
        sites: &mut Sites,
    ) -> Option<Family> {
        let reset = Family::CONNECTION_RESET;
        let error = (is_stream && self.allows(node, reset, sites)).then_some(Way::Error);
        let stop = self.allows(node, Family::GRACEFUL_STOP, sites).then_some(Way::Stop);
        self.sweep_step((node, pass), &[error, stop], sites).then_some(reset)
    }

    /// The fault of a call, if it gets this one. Other faults of timing are left to seeds, which combine many of them.
    pub(super) fn sweep_call(
        &self,
        step: (NodeId, Pass),
        point: &Point,
        sites: &mut Sites,
    ) -> Option<Point> {
        let family = Family::ALL.iter().find(|it| it.row().point.shares_family(point))?;
        let (way, fault) = match (family, family.row().class) {
            (_, Class::Error) => (Way::Error, *point),
            (Family::SLOW_SYNC, _) => {
                (Way::Hold(Duration::from_millis(SYNC_HOLD)), point.aimed_with(SYNC_HOLD))
            }
            _ => return None,
        };
        (sites.allows_on(step.0, point) && self.sweep_step(step, &[Some(way)], sites))
            .then_some(fault)
    }

    /// The milliseconds until the node gets its signal to stop, if the sweep wants that within a time.
    pub(crate) fn swept_stop(
        &self,
        node: NodeId,
        within: Duration,
        sites: Option<&mut Sites>,
    ) -> Option<u64> {
        let aims = sites.filter(|_| self.is_swept)?.aims()?;
        let delay = aims.sweep.as_mut()?.stop(node, self.now, within)?;
        aims.note_try(0, self.now..self.now);
        Some(delay.as_millis() as u64)
    }

    /// Counts the actions of a step. Returns the pass that gets a fault, by its position, and that fault.
    pub(super) fn sweep_actions(
        &self,
        kernel: &Kernel,
        sites: &mut Sites,
    ) -> Option<(usize, Fault)> {
        for (nth, &(pass, act, position)) in self.passes.iter().enumerate() {
            let faults = |sites: &mut Sites| {
                let all = self.faults(kernel, (act, position), sites);
                swept_faults(&all, act, kernel.pending_actions(), position, self.has_written)
            };
            match sites.aims()?.sweep.as_mut()?.visit(self.now, pass) {
                Visit::Skip => {}
                Visit::List => {
                    let ways = faults(sites).into_iter().map(|(way, _)| way).collect();
                    sites.aims()?.list_step((kernel.node(), self.now), pass, ways);
                }
                Visit::Break(chosen) => {
                    let mut of_way = faults(sites).into_iter().filter(|it| it.0 == chosen.way);
                    return Some((nth, of_way.nth(chosen.nth)?.1));
                }
            }
        }
        None
    }
}

/// Those of the faults of an action whose effects differ from each other, and from those of the actions around it.
///
/// A kill after an action is one before the next. Only after the last message of a step does a power failure follow, so
/// that the node loses what it has just confirmed.
fn swept_faults(
    all: &[Fault],
    act: Act,
    actions: &[Action],
    position: usize,
    has_written: bool,
) -> Vec<(Way, Fault)> {
    let receiver =
        |action: &Action| if let Action::Send { to, .. } = action { Some(*to) } else { None };
    let is_first_to = |to| actions[..position].iter().all(|it| receiver(it) != Some(to));
    // The sync of a clean file has no action, so its position may follow the last one.
    let is_last_message = actions.iter().skip(position + 1).all(|it| receiver(it).is_none());
    let way_of = |fault: Fault| match (fault, act) {
        // It holds all messages of the step to that node.
        (Fault::Before(Harm::Delay(to)), _) => is_first_to(to).then_some(Way::Delay(to)),
        (Fault::AfterStep(Harm::Isolation), _) => Some(Way::Silence),
        (Fault::Before(Harm::Crash(_)) | Fault::Cached(_) | Fault::Overtakes(_), _) => {
            Some(Way::Crash)
        }
        (Fault::After(Harm::POWER_FAILURE), Act::Sending) => {
            (is_last_message && has_written).then_some(Way::Crash)
        }
        (Fault::After(Harm::KILL), _) => {
            let is_last = position + 1 == actions.len();
            (is_last && !(has_written && matches!(act, Act::Sending))).then_some(Way::Crash)
        }
        _ => None,
    };
    let distinct = super::distinct(all).into_iter();
    distinct.filter_map(|fault| Some((way_of(fault)?, fault))).collect()
}
