//! Writes the account of a run: the requests of users, and the work of the application for them.

mod acts;
mod words;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_findings::account::{Account, Act, ActId, Answer, Exception, Request};
use stormglass_http::ResponseReader;
use stormglass_kernel::{Packet, Segment};
use stormglass_machine::{Effect, Input, NodeId, Time};
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::script::Action;
use stormglass_process::internal::{NotedStep, Peers as _};
use stormglass_simulator::{ClientEvent, Cluster, Event, Watch};

pub(crate) use self::words::answer_in_words;
use self::words::{masked_json, one_line};
use super::sources::Sources;
use crate::Manifest;
use crate::flows::Flows;
use crate::manifest::Role;
use crate::requests::Node;

pub(crate) struct Witness<'m> {
    pub(super) manifest: &'m Manifest,
    flows: &'m Flows,
    studied: String,
    /// The acts whose stacks it must note.
    asked: BTreeSet<ActId>,
    pub(super) account: Account,
    pub(super) now: Duration,
    /// Number of the inputs since the first request.
    inputs: Option<u64>,
    pub(super) nodes: BTreeMap<NodeId, Latest>,
    pub(super) lines: BTreeMap<u32, Line>,
    /// The position of each request, by its number at the wiretap.
    requests: BTreeMap<u32, usize>,
    /// The nodes of databases. Their own work is no part of the account.
    stores: BTreeSet<NodeId>,
    /// The bytes of each write and of its answer.
    pub(super) contents: BTreeMap<usize, Vec<u8>>,
    sources: Sources<'m>,
}

/// The latest input of a node.
#[derive(Default)]
pub(super) struct Latest {
    /// The connection of its data, with true for an answer.
    pub(super) cause: Option<(u32, bool)>,
    /// Its acts, each with the number of the later effects.
    pub(super) acts: Vec<(usize, usize)>,
    /// Number of its sends, writes and flushes that have not happened yet.
    pub(super) left: usize,
}

/// A connection.
#[derive(Default)]
pub(super) struct Line {
    /// The acts without a reply, each with the numbers of its calls.
    open: Vec<(usize, Vec<u32>)>,
    /// The latest act.
    pub(super) act: Option<usize>,
    /// The request of a user, and the bytes of its answer so far.
    pub(super) request: Option<usize>,
    answer: (Vec<u8>, ResponseReader),
    /// The latest message to the outside world. It becomes an act if it completes a call.
    call: Option<Act>,
}

fn is_of_kernel(effect: &Effect<Node>) -> bool {
    matches!(effect, Effect::Send { .. } | Effect::Write(_) | Effect::Checkpoint(_) | Effect::Flush)
}

/// True for PostgreSQL's `CancelRequest`, which a driver sends when its timeout for statements has ended.
fn is_cancellation(packet: &Packet) -> bool {
    matches!(&packet.segment, Segment::Data { bytes, .. } if matches!(bytes[..], [0, 0, 0, _, 4, 210, 22, 46, ..]))
}

impl<'m> Witness<'m> {
    pub(crate) fn new(manifest: &'m Manifest, questions: &str, studied: &str) -> Option<Self> {
        let (account, now, inputs, nodes, lines, requests, stores, contents) = Default::default();
        let (flows, asked) = (manifest.flows.as_deref()?, serde_json::from_str(questions).ok()?);
        let (studied, sources) = (masked_json(studied), Sources::new(&manifest.folder));
        Some(Witness {
            manifest,
            flows,
            studied,
            asked,
            account,
            now,
            inputs,
            nodes,
            lines,
            requests,
            stores,
            contents,
            sources,
        })
    }

    pub(super) fn group(&self, node: NodeId) -> String {
        self.manifest.group_of(node).name.clone()
    }

    fn input(&mut self, cluster: &Cluster<Node>, node: NodeId, input: &Input<Node>) {
        let number = *self.inputs.insert(self.inputs.unwrap_or(0) + 1);
        let asked = self.asked.range((number, 0)..(number + 1, 0)).map(|it| it.1);
        cluster.machine(node).note_steps(asked.collect());
        let mut latest = Latest::default();
        if let Input::Message { from, message } = input {
            if let Segment::Data { connection, .. } = message.segment {
                latest.cause = Some((connection, message.is_reply()));
            }
            if self.manifest.node(node).0 == Role::Client {
                self.read_answer(message);
            }
            if self.manifest.node(*from).0 == Role::Client {
                self.read_hang_up(cluster, *from, message);
            }
            if is_cancellation(message) && !self.account.faults.is_empty() {
                self.account.cancellations.insert((self.group(*from), self.group(node)));
            }
        }
        self.nodes.insert(node, latest);
    }

    /// Notes that a client closes the connection of an open request, if its script tells it to.
    fn read_hang_up(
        &mut self,
        cluster: &Cluster<Node>,
        client: NodeId,
        packet: &Packet,
    ) -> Option<()> {
        let (Segment::End { connection, .. } | Segment::Reset(connection)) = &packet.segment else {
            return None;
        };
        let request = &mut self.account.requests[self.lines.get(connection)?.request?];
        cluster.read_notes(client, &mut |it| {
            let scripted = it.downcast_ref::<Ledger>().and_then(|it| it.scripted.as_ref());
            let hangs_up = scripted.is_some_and(|it| it.script.second.contains(&Action::HangUp));
            request.is_abandoned |= hangs_up && request.answer.is_none();
        });
        Some(())
    }

    fn read_answer(&mut self, packet: &Packet) -> Option<()> {
        let (connection, bytes) = match &packet.segment {
            Segment::Data { connection, bytes, .. } => (connection, &bytes[..]),
            Segment::End { connection, .. } | Segment::Reset(connection) => (connection, &[][..]),
            _ => return None,
        };
        let Line { request, answer: (all, reader), .. } = self.lines.get_mut(connection)?;
        let request =
            Some(&mut self.account.requests[(*request)?]).filter(|it| it.answer.is_none())?;
        all.extend(bytes);
        request.answer =
            match reader.read(all, request.label.starts_with("HEAD "), bytes.is_empty()) {
                Ok(Some(it)) => Some(Answer {
                    at: self.now,
                    status: Some(it.status),
                    text: answer_in_words(&it),
                }),
                Ok(None) if !bytes.is_empty() => None,
                _ => Some(broken(self.now)),
            };
        Some(())
    }

    fn stepped(&mut self, cluster: &Cluster<Node>, node: NodeId, effects: &[Effect<Node>]) {
        let (steps, printed) = cluster.get(node).map(Node::take_steps).unwrap_or_default();
        self.nodes.entry(node).or_default().left =
            effects.iter().filter(|it| is_of_kernel(it)).count();
        match self.manifest.node(node).0 {
            Role::Client => steps.iter().for_each(|it| _ = self.add_request(cluster, node, it)),
            Role::Server => {
                self.add_exception(cluster, node, &steps, &printed);
                steps.into_iter().for_each(|it| _ = self.add_step(cluster, node, it))
            }
            Role::Outside => _ = self.add_call(cluster, node),
            _ => {}
        }
        self.read_error(cluster, node, &printed);
    }

    /// Adds the exception that a node prints in an input, if that input works for exactly one request.
    fn add_exception(
        &mut self,
        cluster: &Cluster<Node>,
        node: NodeId,
        steps: &[NotedStep],
        printed: &[String],
    ) -> Option<()> {
        let (text, callers) = super::exceptions::among(printed)?;
        let request_of = |step: &NotedStep| {
            let Segment::Data { connection, .. } = step.message.as_ref()?.1.segment else {
                return None;
            };
            let answered = self.lines.get(&connection).and_then(|it| it.request);
            answered.or_else(|| self.requests.get(&step.request?).copied())
        };
        let requests = BTreeSet::from_iter(steps.iter().filter_map(request_of));
        let request = *requests.first().filter(|_| requests.len() == 1)?;
        let stack = self.sources.frames(&callers, &cluster.files(node)?);
        self.account.requests[request].exceptions.push(Exception { text: one_line(text), stack });
        Some(())
    }

    /// A driver of Node.js may send a statement long after its call. The error that it gets then has the stack of that call.
    fn read_error(
        &mut self,
        cluster: &Cluster<Node>,
        node: NodeId,
        printed: &[String],
    ) -> Option<()> {
        let (fault, group) =
            (self.account.faults.last().filter(|_| !printed.is_empty())?, self.group(node));
        let act = Some(&mut self.account.acts[fault.act?]).filter(|it| it.node == group)?;
        if self.asked.contains(&act.id) && self.now <= fault.at + self.manifest.phases.latency {
            self.sources.add_printed(&mut act.stack, printed, &cluster.files(node)?);
        }
        Some(())
    }

    fn add_request(
        &mut self,
        cluster: &Cluster<Node>,
        node: NodeId,
        step: &NotedStep,
    ) -> Option<()> {
        let Segment::Data { connection, nth: 0, .. } = step.message.as_ref()?.1.segment else {
            return None;
        };
        let mut latest = None;
        cluster.read_notes(node, &mut |it| {
            let Some(Ledger { latest: Some((id, number)), scripted, .. }) = it.downcast_ref()
            else {
                return;
            };
            // The replay of a further item has a number of its own.
            latest =
                Some((*id, *number, scripted.as_ref().map_or(*number, |it| it.user_of(*number))));
        });
        let ((id, number, user), position) = (latest?, self.account.requests.len());
        self.requests.insert(step.request?, position);
        self.lines.entry(connection).or_default().request = Some(position);
        let is_open = |it: &Request| (it.user, it.step) == (user, id.step) && it.answer.is_none();
        self.account.requests.push(Request {
            flow: self.flows.listed[id.flow].name().to_owned(),
            step: id.step,
            number: self.flows.number(id),
            label: self.flows.operation(id),
            user,
            is_double_click: user == number && self.account.requests.iter().any(is_open),
            is_abandoned: false,
            is_final: cluster.time_in_recovery().is_some(),
            sent: self.now,
            answer: None,
            exceptions: Vec::new(),
        });
        Some(())
    }
}

pub(super) fn broken(at: Duration) -> Answer {
    Answer { at, status: None, text: "a broken connection".to_owned() }
}

impl Watch<Node> for Witness<'_> {
    fn event(&mut self, cluster: &Cluster<Node>, event: Event<'_, Node>) {
        self.now = cluster.now().since(Time::ZERO);
        match event {
            Event::Client { what: ClientEvent::Invoked { .. }, .. } => {
                _ = self.inputs.get_or_insert(0)
            }
            _ if self.inputs.is_none() => {}
            Event::Input { node, input } => self.input(cluster, node, input),
            Event::Stepped { node, effects } => self.stepped(cluster, node, effects),
            Event::Effect { node, effect } if is_of_kernel(effect) && cluster.is_up(node) => {
                self.nodes.entry(node).and_modify(|it| it.left = it.left.saturating_sub(1));
            }
            _ => _ = self.add_fault(cluster, event),
        }
    }
}

impl stormglass_simulator::internal::Witness<Node> for Witness<'_> {
    fn account(&mut self, cluster: &Cluster<Node>) -> String {
        self.place_faults();
        self.account.residue = self.residue(cluster);
        serde_json::to_string(&(&self.account, &self.studied)).expect("plain data can be encoded")
    }
}
