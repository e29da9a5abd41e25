//! Lets a replay follow the [anchors](crate::decisions::anchors) of its faults.

use stormglass_machine::{NodeId, Time};

use super::Run;
use crate::Scenario;
use crate::decisions::Decider;
use crate::decisions::anchors::Occasion;

impl<S: Scenario> Run<'_, '_, S> {
    /// Numbers the faults of a node that may occur now.
    #[inline(always)]
    pub(super) fn follow_anchors<'e>(
        &mut self,
        node: NodeId,
        occasion: impl FnOnce() -> Occasion<'e, S::Machine>,
    ) where
        S::Machine: 'e,
    {
        if matches!(&self.decisions, Decider::Replay(replay) if replay.anchoring.is_some()) {
            self.number_faults(node, &occasion());
        }
    }

    #[cold]
    fn number_faults(&mut self, node: NodeId, occasion: &Occasion<'_, S::Machine>) {
        let (info, cluster) = (self.world.scenario.hooks().program_info(), &self.world.cluster);
        let now = cluster.now.since(Time::ZERO);
        if let Decider::Replay(replay) = &mut self.decisions
            && let Some(mut anchoring) = replay.anchoring.take()
        {
            let step = (node, now, matches!(occasion, Occasion::Sending(..)));
            anchoring.begin_step(replay, step, &|| occasion.likeness(info, cluster));
            replay.anchoring = Some(anchoring);
        }
    }
}
