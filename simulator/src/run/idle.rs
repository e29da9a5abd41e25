//! Lets a machine that gets no input ask for its faults.
//!
//! Such a question is no event of the run. The machine makes a step only if a fault occurs.

use stormglass_machine::{Env, Input, Machine, NodeId};

use super::Run;
use crate::Scenario;
use crate::decisions::Decisions;
use crate::world::queued::QueuedEvent;

impl<S: Scenario> Run<'_, '_, S> {
    /// Schedules the next question of a node that is up, if its machine has any.
    #[inline]
    pub(super) fn schedule_idle(&mut self, node: NodeId) {
        let cluster = &mut self.world.cluster;
        let slot = &cluster.nodes[node.index()];
        if let Some(interval) = slot.machine.as_ref().and_then(Machine::idle_interval)
            && let time = cluster.now.max(cluster.warm) + interval
            && time < cluster.heal
        {
            let boot = slot.boot;
            cluster.queue.push(time, QueuedEvent::Idle { node, boot });
        }
    }

    /// Lets the machine ask. Returns its input if a fault occurs.
    #[cold]
    pub(super) fn ask_idle(&mut self, node: NodeId, boot: u32) -> Option<Input<S::Machine>> {
        if self.cluster.nodes[node.index()].boot != boot {
            return None;
        }
        self.schedule_idle(node);
        let cluster = &mut self.world.cluster;
        let now = cluster.now;
        let slot = Some(&mut cluster.nodes[node.index()]).filter(|slot| slot.takes_input())?;
        let (local, wall, mut effects) =
            (slot.clock.monotonic(now), slot.clock.wall(now), Vec::new());
        let env = Env::new(node, local, wall, &mut slot.rng, &mut effects);
        let timer = slot.machine.as_mut()?.idles(&mut env.with_sites(self.decisions.sites()))?;
        Some(Input::Timer(timer))
    }
}
