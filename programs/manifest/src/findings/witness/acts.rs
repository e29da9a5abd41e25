//! Adds the work of the application to an account: its statements, writes and outside calls, with their replies.

use stormglass_findings::account::Act;
use stormglass_kernel::{Packet, Segment};
use stormglass_machine::NodeId;
use stormglass_process::internal::{NotedStep, Peers as _};
use stormglass_simulator::Cluster;
use stormglass_simulator::internal::steps::{Change, Meaning, Protocol, Status};

use super::Witness;
use super::words::{is_query, one_line, text_of};
use crate::manifest::Role;
use crate::requests::Node;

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

impl Witness<'_> {
    pub(super) fn add_step(
        &mut self,
        cluster: &Cluster<Node>,
        node: NodeId,
        step: NotedStep,
    ) -> Option<()> {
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
    pub(super) fn add_call(&mut self, cluster: &Cluster<Node>, node: NodeId) -> Option<()> {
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
