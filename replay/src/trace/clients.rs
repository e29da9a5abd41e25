//! Requests and answers between nodes and clients that wait for answers.

use std::collections::BTreeMap;

use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_simulator::internal::Names;
use stormglass_simulator::{Attempt, ClientEvent, Deviation, Fate, Way};

use super::entries::{
    Actor, Cause, Delivery, Entry, EntryKind, Lasting, Message, Operation, Relation, Span, Trace,
    Weight,
};
use super::words::{briefly, in_full, span};
use crate::trace::untyped::Untyped;

/// The requests and answers in flight, each with its attempt.
#[derive(Default)]
pub(super) struct Conversations {
    clients: BTreeMap<u32, Client>,
    requests: Vec<(Attempt, Message)>,
    answers: Vec<(Attempt, Message)>,
}

/// A client that has sent a request.
struct Client {
    /// Its latest entry.
    latest: usize,
    /// The latest attempt at its latest operation.
    attempt: Attempt,
    /// It no longer waits for an answer.
    is_done: bool,
}

impl Conversations {
    /// A client sends a request, to this node if that is known.
    fn asks(&mut self, attempt: Attempt, number: usize, node: Option<NodeId>, kind: String) {
        self.clients.insert(attempt.client, Client { latest: number, attempt, is_done: false });
        let to = node.map_or(Actor::Network, |node| Actor::Node(node.0));
        let from = Actor::Client(attempt.client);
        self.requests.push((attempt, Message::new(from, to, kind, number)));
    }

    /// A node receives a request.
    pub(super) fn taken(&mut self, id: RequestId, node: NodeId, number: usize) -> Option<Message> {
        let attempt = Attempt::of(id);
        let position = self.requests.iter().position(|(of, _)| *of == attempt)?;
        let (_, message) = self.requests.swap_remove(position);
        Some(Message { to: Actor::Node(node.0), received: Some(number), ..message })
    }

    /// A node answers. Only the first answer to an attempt is sent.
    pub(super) fn respond(
        &mut self,
        id: RequestId,
        node: NodeId,
        (number, now): (usize, Time),
        kind: String,
    ) {
        let attempt = Attempt::of(id);
        let to = Actor::Client(attempt.client);
        let message = Message::new(Actor::Node(node.0), to, kind, number);
        let is_first = !self.answers.iter().any(|(of, _)| *of == attempt);
        let delivery = match is_first && self.awaits(attempt) {
            true => Delivery::OnTime,
            false => Delivery::Missed,
        };
        self.answers.push((attempt, Message { due: now, delivery, ..message }));
    }

    /// True if a client waits for the answer to this attempt.
    fn awaits(&self, Attempt { client, nth, attempt }: Attempt) -> bool {
        self.clients.get(&client).is_some_and(|client| {
            !client.is_done && client.attempt.nth == nth && attempt <= client.attempt.attempt
        })
    }

    /// A client stops waiting. It misses all answers in flight.
    fn done(&mut self, client: u32) {
        if let Some(client) = self.clients.get_mut(&client) {
            client.is_done = true;
        }
        let answers = self.answers.iter_mut().filter(|(of, _)| of.client == client);
        answers.filter(|(_, message)| message.delivery != Delivery::Lost).for_each(
            |(_, message)| {
                message.delivery = Delivery::Missed;
            },
        );
    }

    /// The latest request or answer of a client is late or lost, as this entry says.
    fn set_fate(&mut self, client: u32, way: Way, fate: Fate, number: usize) {
        let all = match way {
            Way::Request => &mut self.requests,
            Way::Answer => &mut self.answers,
        };
        let mut of_client = all.iter_mut().rev().filter(|(of, _)| of.client == client);
        if let Some((_, message)) = of_client.next() {
            message.noted = Some(number);
            message.delivery = match fate {
                Fate::Dropped => Delivery::Lost,
                _ => Delivery::Late,
            };
        }
    }

    /// A client receives an answer.
    fn answered(&mut self, attempt: Attempt, number: usize) -> Option<Message> {
        let is_it = |(of, message): &(Attempt, Message)| {
            *of == attempt && message.delivery != Delivery::Lost
        };
        let position = self.answers.iter().position(is_it)?;
        let (_, message) = self.answers.remove(position);
        Some(Message { received: Some(number), ..message })
    }

    /// Ends the run and returns the remaining messages. A node that was down after a request was
    /// sent has missed it.
    pub(super) fn end(self, spans: &[Span]) -> impl Iterator<Item = Message> {
        let was_down = |node: Actor, since: usize| {
            let mut down = spans.iter().filter(|span| span.state == Lasting::Down);
            down.any(|span| span.actor == node && span.to.is_none_or(|to| to > since))
        };
        let all = self.requests.into_iter().chain(self.answers);
        all.map(move |(_, message)| {
            let delivery = match message.delivery {
                known @ (Delivery::Lost | Delivery::Missed) => known,
                _ if was_down(message.to, message.sent) => Delivery::Missed,
                _ => Delivery::InFlight,
            };
            Message { delivery, ..message }
        })
    }
}

impl Trace {
    fn latest_operation(&mut self, client: u32) -> Option<&mut Operation> {
        self.operations.iter_mut().rfind(|operation| operation.client == client)
    }

    /// The latest operation of a client ends in this entry.
    fn ended(&mut self, client: u32, number: usize) {
        if let Some(operation) = self.latest_operation(client) {
            operation.ends = Some(number);
        }
    }
}

impl Conversations {
    /// A client sends a request, gets an answer or gives up.
    pub(super) fn event(
        &mut self,
        trace: &mut Trace,
        deviations: &[Deviation<()>],
        now: Time,
        (client, nth): (u32, u32),
        event: ClientEvent<'_, Untyped<'_>>,
    ) {
        let asking = self.clients.get(&client);
        let latest = asking.map(|client| (client.latest, client.attempt.attempt));
        let follows = latest.map(|(number, _)| Cause { number, relation: Relation::Follows });
        let number = trace.numbers().end;
        let (label, rest) = in_words(&trace.names, client, &event);
        let mut retries = None;
        let (weight, cause) = match event {
            ClientEvent::Invoked { request } => {
                trace.operations.push(Operation { client, nth, begins: number, ends: None });
                let attempt = Attempt { client, nth, attempt: 0 };
                let node = first_node(deviations, client, nth);
                self.asks(attempt, number, node, briefly(request, "request"));
                (Weight::Deviates, None)
            }
            ClientEvent::AskedAgain { node } => {
                let attempt = latest.map_or(0, |(_, attempt)| attempt) + 1;
                let attempt = Attempt { client, nth, attempt };
                self.asks(attempt, number, Some(node), "again".to_owned());
                retries = trace.latest_operation(client).map(|operation| operation.begins);
                (Weight::Quiet, follows)
            }
            ClientEvent::Fated { way, fate } => {
                self.set_fate(client, way, fate, number);
                (Weight::Deviates, follows)
            }
            ClientEvent::Answered { attempt, .. } => {
                let attempt = Attempt { client, nth, attempt };
                let answer = self.answered(attempt, number);
                let relation = Relation::Answered;
                let cause = answer.as_ref().map(|answer| Cause { number: answer.sent, relation });
                trace.messages.extend(answer);
                (Weight::Matters, cause)
            }
            ClientEvent::Completed { .. } => {
                self.done(client);
                // The entry of the answer comes just before.
                if let Some((number, _)) = latest {
                    trace.ended(client, number);
                    if let Some(entry) = trace.get_mut(number) {
                        entry.text.push_str(&rest);
                    }
                }
                return;
            }
            ClientEvent::Failed | ClientEvent::GaveUp => {
                self.done(client);
                trace.ended(client, number);
                (Weight::Matters, follows)
            }
        };
        let text = format!("{label}{rest}");
        let entry = Entry::new(now, Actor::Client(client), EntryKind::Client, text)
            .by(trace.names.client(client));
        trace.push(Entry { label, cause, retries, weight, ..entry });
        if let Some(client) = self.clients.get_mut(&client)
            && !matches!(event, ClientEvent::Fated { .. })
        {
            client.latest = number;
        }
    }
}

/// The sentence for an event of a client in two parts: the label by which such events are counted, and the rest.
fn in_words(names: &Names, client: u32, event: &ClientEvent<'_, Untyped<'_>>) -> (String, String) {
    let is_command = names.is_command(client);
    match *event {
        ClientEvent::Invoked { .. } if is_command => ("begins".into(), String::new()),
        ClientEvent::Invoked { request } if names.is_platform(client) => {
            (format!("begins {}", in_full(request)), String::new())
        }
        ClientEvent::Invoked { request } => {
            // The label has the user's value up to its first field.
            let value = in_full(request);
            let (head, fields) = value.split_at(value.find([',', ':']).unwrap_or(value.len()));
            (format!("requests {head}"), fields.into())
        }
        ClientEvent::AskedAgain { node } => {
            (format!("retries on {}", names.node(node)), String::new())
        }
        ClientEvent::Fated { way, fate } => {
            let label = match way {
                Way::Request => "sends a request",
                Way::Answer => "is sent an answer",
            };
            let fault = match fate {
                Fate::Delayed { by } => format!(", which is delayed by {}", span(by)),
                _ => ", which is lost".into(),
            };
            (label.into(), fault)
        }
        ClientEvent::Answered { response, .. } => {
            let label = if is_command { "ends" } else { "is answered" };
            (label.into(), format!(": {}", in_full(response)))
        }
        // It continues the sentence of the answer.
        ClientEvent::Completed { .. } => (String::new(), ", and is done".into()),
        ClientEvent::Failed => ("learns that its request has failed".into(), String::new()),
        // A command runs on after the timeout of clients.
        ClientEvent::GaveUp if is_command => ("has not ended yet".into(), String::new()),
        ClientEvent::GaveUp => ("gives up".into(), ", with an unknown outcome".into()),
    }
}

/// The node that gets the first attempt of an operation, by the list of deviations.
fn first_node(deviations: &[Deviation<()>], client: u32, nth: u32) -> Option<NodeId> {
    deviations.iter().find_map(|deviation| match deviation {
        Deviation::Request { client: of, nth: number, node, .. } => {
            (*of == client && *number == nth).then_some(*node)
        }
        _ => None,
    })
}
