//! The requests of a steady load.

use stormglass_machine::Rng;

use super::Run;
use crate::Scenario;
use crate::faults::FIRST_LOAD_CLIENT;
use crate::world::clients::MOST_CLIENTS;
use crate::world::operations::Operation;
use crate::world::queued::QueuedEvent;

impl<S: Scenario> Run<'_, '_, S> {
    /// Draws the nth request of the load, and schedules the next one. Returns its position.
    ///
    /// Each has random numbers of its own, so it is the same whatever else happens in the run.
    #[cold]
    #[inline(never)]
    pub(super) fn next_of_load(&mut self, nth: u32) -> Option<usize> {
        let (client, rng) = (FIRST_LOAD_CLIENT + nth, &mut Rng::new(self.seed, "load", nth.into()));
        let (node, request) = self.scenario.load_request(nth, self.cluster.count(), rng)?;
        let cluster = &mut self.world.cluster;
        assert!(node.0 < cluster.count(), "the load asks node {node}, which does not exist");
        if client + 1 < MOST_CLIENTS {
            cluster.queue.push(cluster.now + cluster.made.gap?, QueuedEvent::Load { nth: nth + 1 });
        }
        cluster.made.note_load(cluster.now, node);
        Some(cluster.made.add(Operation { client, nth: 0, node, request }))
    }
}
