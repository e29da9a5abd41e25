use std::time::Duration;

use stormglass_machine::{Machine, Time};
use stormglass_simulator::{
    ClientEvent, Clients, Cluster, Event, Reply, Scenario, Verdict, World, ensure,
};

/// The operations of the clients, for the property that they complete after the faults.
#[derive(Clone, Debug, Default)]
pub struct Operations {
    /// The clients that wait, each with the time since when.
    open: Vec<(u32, Time)>,
    /// Time of the latest completion.
    completed: Time,
    /// The operations that began after the faults and did not complete: the time from the end of the faults to each.
    lost: Vec<Duration>,
}

impl Operations {
    #[inline]
    pub fn observe<M: Machine>(&mut self, cluster: &Cluster<M>, event: &Event<'_, M>) {
        if let Event::Client { client, what, .. } = event {
            self.client(*client, what, cluster);
        }
    }

    /// Like [`observe`](Operations::observe), for a workload in which only reads are repeated. Other
    /// operations may fail.
    #[inline]
    pub fn observe_reads<M: Machine>(
        &mut self,
        cluster: &Cluster<M>,
        event: &Event<'_, M>,
        is_read: fn(&M::Request) -> bool,
    ) {
        let Event::Client { what, .. } = event else { return };
        if !matches!(what, ClientEvent::Invoked { request } if !is_read(request)) {
            self.observe(cluster, event);
        }
    }

    fn client<M: Machine>(
        &mut self,
        client: u32,
        event: &ClientEvent<'_, M>,
        cluster: &Cluster<M>,
    ) {
        let completed = match event {
            ClientEvent::Invoked { .. } => return self.open.push((client, cluster.now())),
            ClientEvent::Completed { .. } => true,
            ClientEvent::Failed | ClientEvent::GaveUp => false,
            _ => return,
        };
        let Some(position) = self.open.iter().position(|(open, _)| *open == client) else { return };
        let (_, since) = self.open.swap_remove(position);
        if completed {
            self.completed = cluster.now();
        } else if let Some(recovered) = cluster.time_in_recovery()
            && !cluster.repeats_after_error(client)
        {
            self.lost.extend(recovered.checked_sub(cluster.now().since(since)));
        }
    }

    /// Operations complete one after another, with at most half of the time for recovery between
    /// them. None of those that began after the faults has failed. A node may have started with the last fault,
    /// so they count from one [warm-up](Scenario::warm_up) later.
    pub fn verdict<S: Scenario>(&self, world: &World<'_, S>, recovery: Duration) -> Verdict {
        let is_late = |since: Time| world.now().since(since) > recovery / 2;
        let waits = |(_, since): &&(u32, Time)| is_late(*since) && is_late(self.completed);
        if let Some((client, since)) = self.open.iter().find(waits) {
            return Err(format!("client {client} waits since {since}").into());
        }
        let lost = self.lost.iter().filter(|after| **after >= world.scenario().warm_up()).count();
        ensure(lost == 0, || format!("{lost} operations failed after the faults"))
    }
}

/// Number of clients of a ready-made scenario.
pub const CLIENTS: u32 = 3;

/// Clients that retry idempotent requests until the cluster has recovered.
pub fn patient<M: Machine>(reply: fn(&M::Request, &M::Response) -> Reply) -> Clients<M> {
    Clients::new(reply).repeat(|_| true).attempts(64).pause(Duration::from_millis(100))
}
