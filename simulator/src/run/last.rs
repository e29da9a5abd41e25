//! Orders and repeats the [last requests](crate::internal::LastRequests) of a run.

use std::time::Duration;

use stormglass_history::CallId;
use stormglass_machine::{NodeId, Time};

use super::Run;
use crate::faults::{FIRST_LOAD_CLIENT, RequestOf};
use crate::internal::{Demand, FollowUp};
use crate::world::operations::Operation;
use crate::world::queued::QueuedEvent;
use crate::{Scenario, Violation};

/// Interval at which a delayed request, or the delayed end of the run, is considered again.
const POLL: Duration = Duration::from_millis(100);

/// The operations that no plan lists have numbers from this one on. No plan is as long.
const FIRST_UNPLANNED: u32 = 1 << 31;

impl<S: Scenario> Run<'_, '_, S> {
    /// The planned time of a request, if it is a last one.
    fn time_of_last(&self, position: usize) -> Option<Time> {
        let begin = self.usual_begin()?;
        let is_early = |at: Time| self.cluster.timing.is_prompt && at > self.cluster.heal;
        Some(Time::ZERO + self.cluster.plan.get(position)?.at()?)
            .filter(|at| *at >= begin || is_early(*at))
    }

    /// The time of the first last request, unless it is early.
    fn usual_begin(&self) -> Option<Time> {
        Some(self.scenario.hooks().last_requests()?.begin() + self.cluster.extension())
    }

    /// Lets a last request wait for its turn. False for other requests.
    pub(super) fn queue_last(&mut self, position: usize) -> bool {
        let Some(at) = self.time_of_last(position) else { return false };
        self.world.cluster.clients.last.is_early |= Some(at) < self.usual_begin();
        self.world.cluster.clients.last.queued.push_back((at, position));
        self.release_last();
        true
    }

    /// Passes the last requests whose turn has come to their clients.
    pub(super) fn release_last(&mut self) {
        let Some(rules) = self.world.scenario.hooks().last_requests() else { return };
        while let Some(&(at, position)) = self.cluster.clients.last.queued.front() {
            let (clients, now) = (&self.cluster.clients, self.cluster.now);
            if clients.last.turn != Some(at) {
                if clients.last.unmet.is_some() || !clients.are_idle() {
                    return;
                }
                if rules.have_sufficed(&self.ghost) {
                    return self.world.cluster.clients.last.queued.clear();
                }
                if self.awaits_programs(QueuedEvent::FollowUp(None)) {
                    return;
                }
                if rules.delays(&self.ghost, now, Some(self.cluster.operation(position).request)) {
                    return self.world.cluster.queue.push(now + POLL, QueuedEvent::FollowUp(None));
                }
            }
            let last = &mut self.world.cluster.clients.last;
            last.turn = Some(at);
            last.queued.pop_front();
            self.give_to_client(position);
        }
    }

    /// True for an earlier request of the plan that has not begun within the recovery phase.
    pub(super) fn is_overdue(&self, position: usize) -> bool {
        self.scenario.hooks().last_requests().is_some()
            && self.cluster.now > self.planned_end()
            && position < self.cluster.plan.len()
            && self.time_of_last(position).is_none()
    }

    /// Notes if the request at `made` must succeed. Its client has made it of the one at `position`.
    pub(super) fn note_demand(&mut self, position: usize, made: usize) {
        let Some(rules) = self.world.scenario.hooks().last_requests() else { return };
        let Operation { client, node, request, .. } = self.cluster.operation(made);
        let is_last = self.time_of_last(position).is_some();
        if client < FIRST_LOAD_CLIENT
            && rules.demands(&self.cluster, request, is_last)
            && self.cluster.core().any(|healed| healed == node)
        {
            let first = CallId(self.cluster.history().calls().len() as u32);
            let demand = Demand { client, node, first, is_last, answer: None };
            self.world.cluster.clients.last.demands.push(demand);
        }
    }

    /// Repeats the request of a client if it has yet to succeed. False if the client is free for its next one.
    pub(super) fn repeats(&mut self, client: u32, has_paused: bool) -> bool {
        let Some(rules) = self.world.scenario.hooks().last_requests() else { return false };
        let cluster = &mut self.world.cluster;
        let Some(index) = cluster.clients.last.demand_of(client) else { return false };
        match rules.follow_up(cluster, &cluster.clients.last.demands[index]) {
            FollowUp::Ask(_, node, request) if has_paused => {
                self.invoke_unplanned(client, node, request);
                return true;
            }
            FollowUp::Ask(pause, ..) => {
                cluster.clients.rest(client);
                cluster.queue.push(cluster.now + pause, QueuedEvent::FollowUp(Some(client)));
                return true;
            }
            FollowUp::Unmet(property, violation) => {
                let violation = Violation { stands_for: Some(property), ..violation };
                cluster.clients.last.unmet.get_or_insert(violation);
            }
            FollowUp::Met => {}
        }
        if cluster.clients.last.demands.remove(index).is_last {
            // Properties at the end may rely on a quiet cluster.
            let quiet = cluster.clients.timeout().min(self.world.settings.calm / 2);
            cluster.clients.last.until = cluster.now + quiet;
        }
        false
    }

    /// Begins the call for a request that the plan lacks.
    pub(super) fn invoke_unplanned(&mut self, client: u32, node: NodeId, request: RequestOf<S>) {
        let cluster = &mut self.world.cluster;
        let nth = FIRST_UNPLANNED + cluster.history().calls().len() as u32;
        let made = cluster.made.add(Operation { client, nth, node, request });
        self.invoke(made);
    }

    /// Ends the pause of a client, or that of a delayed request.
    #[cold]
    #[inline(never)]
    pub(super) fn follow_up(&mut self, client: Option<u32>) {
        match client {
            Some(client) if self.repeats(client, true) => {}
            Some(client) => self.next_operation(client),
            None => self.release_last(),
        }
    }

    /// True if an event must wait for programs that have yet to end. It is then queued again, unless the run fails.
    fn awaits_programs(&mut self, event: QueuedEvent<S::Machine>) -> bool {
        let world = &mut *self.world;
        match world.scenario.hooks().await_programs(world) {
            Ok(None) => false,
            Ok(Some(time)) => {
                world.cluster.queue.push(time, event);
                true
            }
            Err((property, violation)) => {
                if !world.cluster.beyond && world.scenario.recoverable(world) {
                    world.fail(property, *violation);
                }
                world.failure.is_some()
            }
        }
    }

    /// Moves the end of the run if programs or the last requests need more time.
    #[cold]
    #[inline(never)]
    pub(super) fn delays_end(&mut self) -> bool {
        if self.awaits_programs(QueuedEvent::End) {
            return self.failure.is_none();
        }
        let Some(rules) = self.world.scenario.hooks().last_requests() else { return false };
        let (last, now) = (&self.cluster.clients.last, self.cluster.now);
        let is_open = last.turn.is_some() && !self.cluster.clients.are_idle();
        let is_busy =
            is_open || !last.queued.is_empty() || !last.demands.is_empty() || now < last.until;
        let delays = is_busy && last.unmet.is_none() || rules.delays(&self.ghost, now, None);
        if delays {
            self.world.cluster.queue.push(now + POLL, QueuedEvent::End);
        }
        delays
    }
}
