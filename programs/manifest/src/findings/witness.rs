//! Writes the account of a run: the requests of users, and the work of the application for them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_decoders::secrets::masked;
use stormglass_findings::account::{Account, Act, ActId, Answer, Exception, Request};
use stormglass_http::{Response, ResponseReader, header};
use stormglass_kernel::{Packet, Segment};
use stormglass_machine::{Effect, Input, NodeId, Time};
use stormglass_process::internal::{NotedStep, Peers as _};
use stormglass_simulator::internal::steps::{Change, Meaning, Protocol, Status};
use stormglass_simulator::{ClientEvent, Cluster, Event, Watch};

use super::sources::Sources;
use crate::Manifest;
use crate::checkers::Node;
use crate::error::excerpt;
use crate::flows::Flows;
use crate::manifest::Role;
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::script::Action;

/// Most characters of a statement or an answer.
const LONGEST_TEXT: usize = 400;
const SELECT: &str = "SELECT ";
/// Most characters of a query before its table.
const LONGEST_COLUMNS: usize = 20;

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

fn one_line(text: &str) -> String {
    excerpt(&Vec::from_iter(masked(text).split_whitespace()).join(" "), LONGEST_TEXT)
}

/// Masks each string of a JSON text by itself, so that the text stays valid.
fn masked_json(mut rest: &str) -> String {
    let mut all = String::new();
    while let Some(start) = rest.find('"')
        && let mut strings =
            serde_json::Deserializer::from_str(&rest[start..]).into_iter::<String>()
        && let Some(Ok(text)) = strings.next()
    {
        all.extend([&rest[..start], &serde_json::Value::from(masked(&text)).to_string()]);
        rest = &rest[start + strings.byte_offset()..];
    }
    all + rest
}

fn is_query(statement: &str) -> bool {
    statement.get(..SELECT.len()).is_some_and(|it| it.eq_ignore_ascii_case(SELECT))
}

/// A query without a long list of columns, which would hide its table.
fn without_columns(mut statement: String) -> String {
    let from = statement.to_ascii_uppercase().find(" FROM ").filter(|it| *it > LONGEST_COLUMNS);
    if let Some(from) = from.filter(|_| is_query(&statement)) {
        statement.replace_range(SELECT.len()..from, "…");
    }
    statement
}

/// The content of a packet, without the quotes around it and around the names in a statement.
fn text_of(packet: &Packet, meaning: &Meaning) -> Option<String> {
    let (text, _) = packet.data_in_brief().filter(|(_, is_opaque)| !is_opaque)?;
    Some(match meaning.protocol {
        // Their names say more than their bytes.
        Protocol::Http2 | Protocol::Kafka => return None,
        Protocol::Postgres | Protocol::MySql => without_columns(text.replace(['"', '`'], "")),
        _ => text.strip_prefix('"').and_then(|it| it.strip_suffix('"')).unwrap_or(&text).to_owned(),
    })
}

/// The sweep counts a lock or an unknown function as a write. For a reader, a query still reads, and `COMMIT` commits.
fn settle_change(act: &mut Act) {
    let (reads, commits) = (is_query(&act.text), act.has_verb("COMMIT"));
    let meaning = &mut act.meaning;
    match meaning.change {
        Change::Pending | Change::Unknown if reads => {
            meaning.reads.append(&mut meaning.writes);
            meaning.change = Change::Nothing;
        }
        Change::Unknown if commits => meaning.change = Change::Durable,
        _ => {}
    }
}

/// The status of an answer, with its target or with a body that is no page.
pub(crate) fn answer_in_words(response: &Response) -> String {
    let kind = header(&response.headers, "content-type").unwrap_or_default();
    let body =
        response.text().ok().filter(|_| kind.contains("json") || kind.starts_with("text/plain"));
    let target = header(&response.headers, "location").map(|it| format!("to {it}"));
    one_line(&format!("{} {}", response.status, target.or(body).unwrap_or_default()))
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

    fn add_step(&mut self, cluster: &Cluster<Node>, node: NodeId, step: NotedStep) -> Option<()> {
        if let Some((_, packet)) = step.message.as_ref().filter(|it| it.1.is_reply()) {
            return self.add_reply(packet, &step);
        }
        let NotedStep {
            position,
            later,
            message,
            operation,
            name,
            calls,
            meaning,
            request,
            stacks,
        } = step;
        if self.stores.contains(&node) || cluster.time_in_recovery().is_some() {
            return None;
        }
        let unnamed = || Some(format!("a message to {}", self.group(message.as_ref()?.0)));
        let text = name.or(operation.words).or_else(unnamed)?;
        let mut act = Act {
            id: (self.inputs?, position),
            at: self.now,
            node: self.group(node),
            request: request.and_then(|it| self.requests.get(&it).copied()),
            key: operation.key,
            text: one_line(&text),
            meaning,
            ..Act::default()
        };
        if !stacks.is_empty() {
            act.stack = self.sources.likeliest(&stacks, &cluster.files(node)?);
        }
        let act = match (message, act.meaning.protocol, act.meaning.change) {
            (Some((to, packet)), ..) => self.add_message(act, to, &packet, calls)?,
            (None, Protocol::Sqlite, Change::Durable) => Act {
                text: format!("a commit to {}", act.meaning.writes.first()?),
                ended: Some(self.now),
                ..act
            },
            (None, Protocol::Sqlite, _) => return None,
            // A file that has lost its name leaves no data.
            (None, ..) if act.meaning.writes.contains("") => return None,
            (None, ..) => Act { ended: Some(self.now), ..act },
        };
        self.nodes.get_mut(&node)?.acts.push((self.account.acts.len(), later));
        self.account.acts.push(act);
        Some(())
    }

    /// Completes the next act, unless its message only continues an earlier one, or goes to the outside world.
    fn add_message(
        &mut self,
        mut act: Act,
        to: NodeId,
        packet: &Packet,
        calls: Vec<u32>,
    ) -> Option<Act> {
        let Segment::Data { connection, ref bytes, .. } = packet.segment else { return None };
        (act.server, act.connection) = (Some(self.group(to)), connection);
        let (line, position) = (self.lines.entry(connection).or_default(), self.account.acts.len());
        if self.manifest.node(to).0 == Role::Outside {
            line.call = Some(act);
            return None;
        } else if act.meaning.is_continuation {
            return None;
        }
        if matches!(
            act.meaning.protocol,
            Protocol::Postgres
                | Protocol::MySql
                | Protocol::Redis
                | Protocol::MongoDb
                | Protocol::Kafka
        ) {
            self.stores.insert(to);
        }
        // The execution of a prepared statement has only its values.
        let prepares = |it: &&Act| {
            let has_table = act.meaning.reads.iter().any(|table| it.text.contains(table));
            is_query(&act.text) && is_query(&it.text) && it.meaning.reads.is_empty() && has_table
        };
        let query = line.act.map(|it| &self.account.acts[it]).filter(prepares);
        act.text = match text_of(packet, &act.meaning) {
            Some(text) if text.contains(act.text.split(' ').next()?) => one_line(&text),
            Some(text) if let Some(query) = query => one_line(&format!("{}; {text}", query.text)),
            Some(text) => one_line(&format!("{} … {text}", act.text)),
            None => act.text,
        };
        settle_change(&mut act);
        self.contents.extend(act.is_write().then(|| (position, bytes.clone())));
        line.open.push((*line.act.insert(position), calls));
        Some(act)
    }

    fn add_reply(
        &mut self,
        packet: &Packet,
        NotedStep { meaning, calls, .. }: &NotedStep,
    ) -> Option<()> {
        let Segment::Data { connection, ref bytes, .. } = packet.segment else { return None };
        let is_refused = matches!(meaning.status, Some(Status::Refused | Status::Http(400..)));
        let line = self.lines.get_mut(&connection)?;
        let is_answered = |(_, own): &mut (usize, Vec<u32>)| {
            own.is_empty() || own.iter().any(|it| calls.contains(it))
        };
        for (position, own) in line.open.extract_if(.., is_answered) {
            // The loss of this answer hits its own call, although later ones may be open.
            if !own.is_empty() {
                line.act = Some(position);
            }
            let act = &mut self.account.acts[position];
            act.ended = Some(self.now);
            act.finds_nothing = meaning.has_no_rows;
            act.refusal =
                is_refused.then(|| one_line(&text_of(packet, meaning).unwrap_or_default()));
            self.contents.entry(position).and_modify(|it| it.extend(bytes));
        }
        Some(())
    }

    /// Adds the call that the outside world has just served, as its text and not as bytes of TLS.
    fn add_call(&mut self, cluster: &Cluster<Node>, node: NodeId) -> Option<()> {
        let (text, has_effect) = crate::outside::latest_call(cluster)?;
        let line = self.lines.get_mut(&self.nodes.get(&node)?.cause?.0)?;
        let change = if has_effect { Change::Durable } else { Change::Nothing };
        let (text, meaning) = (one_line(&text), Meaning { change, ..Meaning::default() });
        let key = stormglass_machine::internal::hash_of(text.split(['/', '@']).next());
        self.account.acts.push(Act {
            is_outside: true,
            key,
            text,
            meaning,
            ended: Some(self.now),
            ..line.call.take()?
        });
        line.act = Some(self.account.acts.len() - 1);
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
