//! Steps that a panic cuts short.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use stormglass_machine::{CaughtPanic, Machine as _, NodeId};

use super::Run;
use crate::checks::counter_kind::CounterKind;
use crate::{NO_PANIC, SIMULATED_CALLS, Scenario, checks::panic};

impl<S: Scenario> Run<'_, '_, S> {
    /// Handles events. If a step panics, first records the buggify points that have fired in it: a replay
    /// needs them to come to the same panic.
    #[inline(always)]
    pub(super) fn keeping_points<T>(&mut self, handle: impl FnOnce(&mut Self) -> T) -> T {
        catch_unwind(AssertUnwindSafe(|| handle(self))).unwrap_or_else(|panic| {
            self.record_points_of_unfinished_step();
            resume_unwind(panic)
        })
    }

    /// Handles the panics that a machine has caught in its step. True if one of them ends the run.
    #[cold]
    pub(super) fn ends_with_panic(&mut self, node: NodeId, first: CaughtPanic) -> bool {
        let mut next = Some(first);
        while let Some(caught) = next {
            let counter = match caught {
                CaughtPanic::Fatal { place, message } => {
                    self.fail_by_panic(&place, message, None);
                    return true;
                }
                CaughtPanic::Avoidable { place, message, hint } => {
                    self.fail_by_panic(&place, message, Some(hint));
                    return true;
                }
                CaughtPanic::Unsimulated { place, message, hint } => {
                    self.fail_by_panic(&place, message, Some(hint));
                    if let Some(failure) = &mut self.world.failure {
                        failure.property = SIMULATED_CALLS.to_owned();
                    }
                    return true;
                }
                CaughtPanic::MissingFeature(name) => {
                    Some(format!("missing features of Linux [{name}]"))
                }
                CaughtPanic::Tolerated { place, reason } => Some(
                    CounterKind::Tolerated { place: &panic::short(&place), reason }.to_string(),
                ),
                CaughtPanic::LastWords { place, message } => {
                    let (place, message) = (&panic::short(&place), &message);
                    Some(CounterKind::LastWords { place, message }.to_string())
                }
                _ => None,
            };
            if let Some(counter) = counter {
                *self.world.tolerated.entry(counter).or_default() += 1;
            }
            let machine = self.world.cluster.nodes[node.index()].machine.as_mut();
            next = machine.and_then(|machine| machine.take_panic());
        }
        false
    }

    /// Kills and restarts a node whose step has failed, if a listed defect explains that.
    #[cold]
    pub(super) fn restart_after_defect(&mut self, node: NodeId) {
        if let Some(down) = self.world.excuse() {
            self.world.effects.clear();
            let ended = self.go_down(node, down, 0);
            // The syncs of that step have returned.
            self.world.cluster.nodes[node.index()].disk.flush();
            self.crashed(node, ended);
        }
    }

    fn fail_by_panic(&mut self, place: &str, message: String, hint: Option<String>) {
        self.points_fired();
        let mut failure = panic::failure(place, message, self.events);
        failure.violation.hint = hint.filter(|_| failure.property == NO_PANIC).map(Into::into);
        self.world.failure = Some(failure);
    }

    /// Records the points, and reports them to the watch. The ghost state learns of whole steps only.
    #[cold]
    fn record_points_of_unfinished_step(&mut self) {
        while let Some(event) = self.record_next_point() {
            if let Some(watch) = &mut self.watch {
                watch.event(&self.world.cluster, event);
            }
        }
    }
}
