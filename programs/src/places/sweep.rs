//! Lists the steps of a swept run with the faults that fit them, and breaks the one that the sweep has chosen.

use std::time::Duration;

use stormglass_kernel::calls::Sysno;
use stormglass_kernel::internal::preemption::PreemptionPoint;
use stormglass_kernel::internal::{Class, Family};
use stormglass_kernel::{Action, Kernel};
use stormglass_machine::internal::Point;
use stormglass_machine::{NodeId, Sites};
use stormglass_simulator::internal::strategy::Class as PlaceClass;
use stormglass_simulator::internal::strategy::places::{Aiming, Harm, Pass};
use stormglass_simulator::internal::strategy::sweep::{Visit, Way};

use super::Places;
use super::faults::{Act, Fault};

/// The milliseconds for which a sync holds its thread: the most that its fault allows.
const SYNC_HOLD: u64 = 100;
/// The seconds for which a provider holds its answer: the most that its fault allows.
const LATEST_ANSWER: u64 = 120;

/// The system calls that change the names or the locks of files. Another thread may act between a check and such a call.
/// These are names, since not every processor has each call.
const ON_NAMES: [&str; 13] = [
    "flock",
    "link",
    "linkat",
    "mkdir",
    "mkdirat",
    "rename",
    "renameat",
    "renameat2",
    "rmdir",
    "symlink",
    "symlinkat",
    "unlink",
    "unlinkat",
];
/// The calls that change or lock their contents. They have other uses, too, so they count only in a step that changes a file.
const ON_CONTENTS: [&str; 7] =
    ["fcntl", "ftruncate", "open", "openat", "pwrite64", "write", "writev"];

impl Places {
    /// Lists the system calls of a step before which the sweep holds the thread, while a second request runs.
    pub(super) fn list_calls(&self, node: NodeId, sites: &mut Sites) -> Option<()> {
        let is_listing = sites.aims()?.sweep.as_ref()?.lists_calls();
        (is_listing && self.allows(node, Family::HOLD_AT_CALL, sites)).then_some(())?;
        let changes_file = self.passes.iter().any(|(_, act, _)| matches!(act, Act::File(_)));
        let all = ON_NAMES.map(|it| (it, true)).into_iter();
        for (name, is_step) in all.chain(ON_CONTENTS.map(|it| (it, changes_file))) {
            let Ok(call) = name.parse::<Sysno>().map(|it| it.id() as u32) else { continue };
            let place = PreemptionPoint::before(call.into()).key();
            let count = sites.passes(node).get(&place).copied().unwrap_or(0);
            let aims = sites.aims()?;
            for nth in aims.sweep.as_mut()?.new_passes(node, call, count).filter(|_| is_step) {
                let pass = self.pass(aims, PlaceClass::Call, ("calls", name), self.cause);
                aims.list_call((node, self.now), pass, call, nth);
            }
        }
        Some(())
    }

    /// Counts a step that is no action. Returns its fault, if it gets one.
    fn sweep_step(
        &self,
        (node, pass): (NodeId, Pass),
        ways: &[Option<Way>],
        sites: &mut Sites,
    ) -> Option<Way> {
        let aims = sites.aims()?;
        match aims.sweep.as_mut().map(|tracker| tracker.visit(self.now, pass)) {
            Some(Visit::Break(fault)) => {
                return Some(fault.way).filter(|way| ways.contains(&Some(*way)));
            }
            Some(Visit::List) => {
                aims.list_step((node, self.now), pass, ways.iter().flatten().copied().collect());
            }
            Some(Visit::Skip) | None => {}
        }
        None
    }

    /// The fault of arriving data. The reset of a request comes before its effect, and that of an answer after it.
    /// A crash is that of the worker that has read the data.
    pub(super) fn sweep_arrival(
        &self,
        (node, pass): (NodeId, Pass),
        is_stream: bool,
        kernel: &Kernel,
        sites: &mut Sites,
    ) -> Option<Family> {
        let (reset, kill) = (Family::CONNECTION_RESET, Family::KILLED_WORKER);
        let error = (is_stream && self.allows(node, reset, sites)).then_some(Way::Error);
        let stop = self.allows(node, Family::GRACEFUL_STOP, sites).then_some(Way::Stop);
        let crash = (is_stream && kernel.has_workers() && self.allows(node, kill, sites))
            .then_some(Way::Crash);
        let way = self.sweep_step((node, pass), &[error, stop, crash], sites)?;
        Some(if way == Way::Crash { kill } else { reset })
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
            (Family::LATE_ANSWER, _) => (Way::Error, point.aimed_with(LATEST_ANSWER)),
            (_, Class::Error) => (Way::Error, *point),
            (Family::SLOW_SYNC, _) => {
                (Way::Hold(Duration::from_millis(SYNC_HOLD)), point.aimed_with(SYNC_HOLD))
            }
            _ => return None,
        };
        (sites.allows_on(step.0, point) && self.sweep_step(step, &[Some(way)], sites).is_some())
            .then_some(fault)
    }

    /// The milliseconds until the node gets its signal to stop, if the sweep wants that soon.
    pub(crate) fn swept_stop(&self, node: NodeId, sites: Option<&mut Sites>) -> Option<u64> {
        let aims = sites.filter(|_| self.is_swept)?.aims()?;
        let delay = aims.sweep.as_mut()?.stop(node, self.now)?;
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
    // A sync that has nothing to write is no action, so its position may be the end.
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
