//! Clients that wait for answers, and what passes between them and the nodes. Cold code: most
//! scenarios have no such clients.

use std::time::Duration;

use stormglass_machine::{Input, Machine, NodeId, RequestId, Time};

use super::Run;
use crate::decisions::{Decisions, Passage};
use crate::faults::{FIRST_LOAD_CLIENT, Fate, Way};
use crate::world::clients::{Answer, Attempt, ClientEvent, MOST_CLIENTS, Step};
use crate::world::operations::Operation;
use crate::world::queued::QueuedEvent;
use crate::{Event, Scenario};

impl<S: Scenario> Run<'_, '_, S> {
    #[cold]
    #[inline(never)]
    pub(super) fn operation_is_due(&mut self, position: usize) {
        if self.is_paced(position) {
            self.world.cluster.paced.waiting.push(position);
            self.pace();
        } else if !self.queue_last(position) {
            self.give_to_client(position);
        }
    }

    /// Begins an operation now, or once the client has completed the one before.
    pub(super) fn give_to_client(&mut self, position: usize) {
        let client = self.cluster.operation(position).client;
        // Higher numbers come only from logs of scenarios without such clients.
        if client < MOST_CLIENTS && self.world.cluster.clients.is_free_for(client, position) {
            self.begin_operation(client, position);
        }
    }

    /// Begins an operation. If the client skips it, begins its next one that is due.
    fn begin_operation(&mut self, client: u32, mut position: usize) {
        let made = loop {
            if !self.is_overdue(position)
                && let Some(made) = self.recalled(position)
            {
                break made;
            }
            let Some(next) = self.world.cluster.clients.end(client) else { return };
            position = next;
        };
        self.world.mark_requested(position);
        self.note_demand(position, made);
        self.invoke(made);
    }

    /// Begins the call for the request at a position.
    pub(super) fn invoke(&mut self, made: usize) {
        let Operation { client, nth, node, request } = self.cluster.operation(made);
        let (request, now) = (request.clone(), self.cluster.now);
        let what = ClientEvent::Invoked { request: &request };
        self.emit(Event::Client { client, nth, what });
        let seed = self.seed;
        let clients = &mut self.world.cluster.clients;
        clients.history_of(client).invoke(now, request);
        clients.begin(seed, made, Attempt { client, nth, attempt: 0 }, node);
        self.client_asks(client);
    }

    /// The position of the request that a client makes of a drawn one and its earlier answers. `None` if it
    /// skips the operation.
    fn recalled(&mut self, position: usize) -> Option<usize> {
        let cluster = &mut self.world.cluster;
        let Some(recall) = cluster.clients.policy().recall else { return Some(position) };
        let Operation { client, nth, node, request } = cluster.operation(position);
        let request = recall(request, cluster.clients.earlier(client))?;
        Some(cluster.made.add(Operation { client, nth, node, request }))
    }

    /// Sends the request of a client and starts its timeout.
    fn client_asks(&mut self, client: u32) {
        let clients = &mut self.world.cluster.clients;
        let (attempt, position, node) = clients.ask(client);
        let timeout = clients.timeout();
        let (position, gives_up) = (position as u32, self.cluster.now + timeout);
        let passage = Passage { attempt, way: Way::Request };
        let attempt = attempt.attempt;
        if let Some(arrives) = self.passes(passage) {
            let arrival = QueuedEvent::Ask { position, attempt, node };
            self.world.cluster.queue.push(arrives, arrival);
        }
        if !self.is_paced(position as usize) {
            self.world.cluster.queue.push(gives_up, QueuedEvent::Wake { position, attempt });
        }
    }

    /// Time of arrival of a client's request or of the answer to it; `None` if it is lost.
    fn passes(&mut self, passage: Passage) -> Option<Time> {
        let arrives = self.cluster.now + self.cluster.clients.latency();
        if !self.cluster.in_fault_phase() {
            return Some(arrives);
        }
        let fate = self.decisions.client_link(passage);
        let fate = fate.at_most(self.cluster.until_heal(arrives, Duration::MAX));
        if fate == Fate::Dull {
            return Some(arrives);
        }
        let Passage { attempt: Attempt { client, nth, .. }, way } = passage;
        self.emit(Event::Client { client, nth, what: ClientEvent::Fated { way, fate } });
        match fate {
            Fate::Delayed { by } => Some(arrives + by),
            Fate::Dropped => None,
            Fate::Dull | Fate::Duplicated { .. } | Fate::Corrupted { .. } => Some(arrives),
        }
    }

    /// Returns the request of a client that arrives at a node, if the node takes it now.
    #[cold]
    #[inline(never)]
    pub(super) fn request_arrives(
        &mut self,
        position: u32,
        attempt: u32,
        node: NodeId,
    ) -> Option<(NodeId, Input<S::Machine>)> {
        let cluster = &mut self.world.cluster;
        let slot = &mut cluster.nodes[node.index()];
        if !slot.takes_input() {
            slot.hold(QueuedEvent::Ask { position, attempt, node });
            return None;
        }
        let Operation { client, nth, request, .. } = cluster.operation(position as usize);
        let attempt = Attempt { client, nth, attempt };
        let request = cluster.clients.stamped(attempt, request);
        Some((node, Input::Request { id: attempt.id(), request }))
    }

    /// Sends an answer to a client.
    #[cold]
    #[inline(never)]
    pub(super) fn respond(&mut self, id: RequestId, response: <S::Machine as Machine>::Response) {
        let attempt = Attempt::of(id);
        let is_first = self.world.cluster.clients.is_first_answer(attempt);
        let arrives = match is_first {
            true => self.passes(Passage { attempt, way: Way::Answer }),
            false => self.cluster.clients.further_arrives(attempt, self.cluster.now),
        };
        if let Some(arrives) = arrives {
            let cluster = &mut self.world.cluster;
            let slot = cluster.clients.send(attempt, response, arrives, is_first);
            cluster.queue.push(arrives, QueuedEvent::Answer { slot });
        }
    }

    #[cold]
    #[inline(never)]
    pub(super) fn answer_arrives(&mut self, slot: u32) {
        let cluster = &mut self.world.cluster;
        let (now, count) = (cluster.now, cluster.count());
        let Answer { attempt, response, is_first, .. } = cluster.clients.receive(slot);
        if !is_first {
            return cluster.clients.answered_further(attempt, now, response);
        }
        let Some(open) = cluster.clients.awaiting(attempt) else { return };
        let (position, Attempt { client, nth, .. }) = (open.position, attempt);
        let what = ClientEvent::Answered { attempt: attempt.attempt, response: &response };
        self.emit(Event::Client { client, nth, what });
        let cluster = &mut self.world.cluster;
        let (policy, request) = (cluster.clients.policy(), cluster.operation(position).request);
        let (reply, repeats) = ((policy.reply)(request, &response), (policy.repeat)(request));
        let rules =
            self.world.scenario.hooks().last_requests().filter(|_| client >= FIRST_LOAD_CLIENT);
        if rules.is_some_and(|it| it.allows_error(request, &response)) {
            cluster.made.note_answer(client, now);
        }
        let step = cluster.clients.answered(attempt, (reply, repeats), (now, count));
        self.client_goes_on(attempt.client, step, Some((attempt, response)));
    }

    /// Lets the timeouts of the requests end at once that a node has given up in its step.
    #[inline(never)]
    pub(super) fn end_abandoned(&mut self, node: NodeId) {
        while let Some(id) = self.scenario.hooks().take_abandoned(&self.cluster, node) {
            let (attempt, cluster) = (Attempt::of(id), &mut self.world.cluster);
            if let Some(open) = cluster.clients.awaiting(attempt) {
                let (position, attempt) = (open.position as u32, attempt.attempt);
                cluster.queue.push(cluster.now, QueuedEvent::Wake { position, attempt });
            }
        }
    }

    /// Ends the pause or the timeout of a client, unless it has gone on since.
    #[cold]
    #[inline(never)]
    pub(super) fn wake_client(&mut self, position: u32, attempt: u32) {
        let cluster = &mut self.world.cluster;
        if !cluster.is_waited_for(position, attempt) {
            return;
        }
        let Operation { client, request, .. } = cluster.operation(position as usize);
        let (repeats, count) = ((cluster.clients.policy().repeat)(request), cluster.count());
        let step = cluster.clients.woken(client, repeats, count);
        self.client_goes_on(client, step, None);
    }

    fn client_goes_on(
        &mut self,
        client: u32,
        step: Step,
        answer: Option<(Attempt, <S::Machine as Machine>::Response)>,
    ) {
        let now = self.cluster.now;
        let Some(open) = self.cluster.clients.open(client) else { return };
        let (nth, position, attempt, node) =
            (open.nth, open.position as u32, open.attempt, open.node);
        let last = &mut self.world.cluster.clients.last;
        if let Some(index) = last.demand_of(client) {
            last.demands[index].answer = answer.as_ref().map(|(_, response)| response.clone());
        }
        let mut emit = |what| self.emit(Event::Client { client, nth, what });
        match (step, answer) {
            (Step::Wait, _) => return,
            (Step::Ask, _) => {
                emit(ClientEvent::AskedAgain { node });
                return self.client_asks(client);
            }
            (Step::Pause(until), _) => {
                let wake = QueuedEvent::Wake { position, attempt };
                return self.world.cluster.queue.push(until, wake);
            }
            (Step::Complete, Some((attempt, response))) => {
                emit(ClientEvent::Completed { response: &response });
                self.world.cluster.made.note_answer(client, now);
                self.world.cluster.clients.complete(attempt, now, response);
            }
            (Step::Complete, None) => unreachable!("only an answer completes an operation"),
            (Step::Fail, _) => {
                emit(ClientEvent::Failed);
                self.world.cluster.clients.history_of(client).fail(now);
            }
            (Step::GiveUp, _) => {
                emit(ClientEvent::GaveUp);
                self.world.cluster.clients.history_of(client).give_up(now);
            }
        }
        if !self.repeats(client, false) {
            self.next_operation(client);
        }
    }

    /// Ends the operation of a client, and begins those that have waited for it.
    pub(super) fn next_operation(&mut self, client: u32) {
        if let Some(next) = self.world.cluster.clients.end(client) {
            self.begin_operation(client, next);
        }
        if client < FIRST_LOAD_CLIENT {
            self.pace();
            self.release_last();
        }
    }
}
