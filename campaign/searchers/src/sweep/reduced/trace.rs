//! Reads a list of steps as the statements and the durable effects of an application.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_simulator::internal::steps::{
    Action, Actor, Change, Passage, Protocol, Status, Step, Way,
};

use super::commits;
use crate::System;
use crate::sweep::lists::samples;

/// A poll belongs to the work that follows it within this time, since it has taken the job.
const BURST: Duration = Duration::from_millis(100);

/// The idle system makes a step of a rare job at most so often.
const RARE: u32 = 8;

/// A request to another node with its reply, as positions in the list.
#[derive(Clone, Copy)]
pub(super) struct Exchange {
    pub(super) sent: usize,
    pub(super) received: Option<usize>,
    pub(super) replied: Option<usize>,
    pub(super) answered: Option<usize>,
    /// The last message of a reply that has several, such as the result of a statement that has sent a notice.
    pub(super) concluded: Option<usize>,
}

/// The kinds of work, by their consequences.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Kind {
    /// A request of a client of the test.
    Request,
    /// A read, a change that can still be undone, or a request to another node of the application.
    Statement,
    /// A commit of a database server.
    Commit,
    /// A write to another store, or a message that may be one.
    Write,
    /// A call to the outside world.
    Call,
    /// A commit of an embedded database.
    EmbeddedCommit,
    /// A lasting change of any other file.
    File,
}

/// One piece of work of the application.
#[derive(Clone, Copy)]
pub(super) struct Item {
    pub(super) kind: Kind,
    /// The position of the step that does it: a message, a change of a file, or the first call of the outside world.
    pub(super) position: usize,
    /// A change of a file has none.
    pub(super) exchange: Option<Exchange>,
}

impl Kind {
    pub(super) fn is_effect(self) -> bool {
        !matches!(self, Kind::Request | Kind::Statement)
    }
}

/// True if one input of a node has caused both steps.
pub(super) fn share_input(one: &Step, other: &Step) -> bool {
    (one.id.node, one.at) == (other.id.node, other.at)
}

pub(super) fn has_commits(step: &Step) -> bool {
    matches!(step.meaning.protocol, Protocol::Postgres | Protocol::MySql | Protocol::MongoDb)
}

fn is_of_database(step: &Step) -> bool {
    has_commits(step) || matches!(step.meaning.protocol, Protocol::Redis | Protocol::Kafka)
}

fn passage(step: &Step) -> Option<Passage> {
    step.action.passage().filter(|it| it.connection.is_some())
}

/// The passage of a step that begins a request.
pub(super) fn request_of(step: &Step) -> Option<Passage> {
    let is_sent = matches!(step.action, Action::Sends(_)) && !step.meaning.is_continuation;
    passage(step).filter(|it| is_sent && !it.is_reply)
}

/// True if the clients speak only HTTP, to an application that has a database.
pub(in crate::sweep) fn has_stock_database(steps: &[Step]) -> bool {
    let mut of_clients = steps
        .iter()
        .filter(|it| it.actor == Actor::Client)
        .filter_map(|it| request_of(it).map(|_| it.meaning.protocol));
    let servers = || steps.iter().filter(|it| it.actor == Actor::Server);
    let is_single = BTreeSet::from_iter(servers().map(|it| it.id.node)).len() == 1;
    let uses_database = |it: &Step| {
        request_of(it).is_some() && is_of_database(it)
            || is_single && it.meaning.protocol == Protocol::Sqlite
    };
    of_clients.all(|it| it == Protocol::Http) && servers().any(uses_database)
}

pub(super) fn exchanges(steps: &[Step]) -> Vec<Exchange> {
    let (mut arrivals, mut replies) = (BTreeMap::new(), BTreeMap::<_, Vec<usize>>::new());
    for (position, step) in steps.iter().enumerate() {
        let Some(it) = passage(step) else { continue };
        match step.action {
            Action::Receives(_) => {
                _ = arrivals.insert((it.connection, it.is_reply, it.position), position)
            }
            _ if it.is_reply => replies.entry(it.connection).or_default().push(position),
            _ => {}
        }
    }
    let arrival = |of: usize| {
        let it = passage(&steps[of])?;
        arrivals.get(&(it.connection, it.is_reply, it.position)).copied()
    };
    let exchange = |(sent, step): (usize, &Step)| {
        let (connection, received) = (request_of(step)?.connection, arrival(sent));
        let later = replies
            .get(&connection)
            .zip(received)
            .map_or(&[][..], |(all, received)| &all[all.partition_point(|it| *it < received)..]);
        let replied = later.first().copied();
        let rest = later.iter().skip(1).take_while(|it| follows_reply(**it, steps));
        let concluded = rest.copied().filter(|it| is_requested(&steps[*it])).last().or(replied);
        Some(Exchange { sent, received, replied, answered: replied.and_then(arrival), concluded })
    };
    steps.iter().enumerate().filter_map(exchange).collect()
}

/// True if no new request has arrived on the connection of a reply since its previous one.
fn follows_reply(position: usize, steps: &[Step]) -> bool {
    let end = |step: &Step| Some((step.id.node, passage(step)?.connection));
    let mut earlier = steps[..position].iter().rev().filter(|it| end(it) == end(&steps[position]));
    let previous =
        earlier.find(|it| matches!(it.action, Action::Sends(_)) || !it.meaning.is_continuation);
    previous.is_some_and(|it| matches!(it.action, Action::Sends(_)))
}

/// False for a notice or a notification.
fn is_requested(Step { meaning, .. }: &Step) -> bool {
    meaning.protocol == Protocol::Unknown || meaning.status.is_some() || meaning.is_continuation
}

/// The positions at which the messages of a reply are sent.
pub(super) fn replies(exchange: &Exchange, steps: &[Step]) -> impl Iterator<Item = usize> {
    let connection = passage(&steps[exchange.sent]).map(|it| it.connection);
    let all =
        exchange.replied.zip(exchange.concluded).into_iter().flat_map(|(first, last)| first..=last);
    all.filter(move |it| {
        matches!(steps[*it].action, Action::Sends(it) if it.is_reply && Some(it.connection) == connection)
    })
}

/// The position at which a message arrives.
pub(super) fn arrival(sent: usize, steps: &[Step]) -> Option<usize> {
    let identity = |it: Passage| (it.connection, it.is_reply, it.position);
    let own = identity(passage(&steps[sent])?);
    (sent..steps.len())
        .find(|it| matches!(steps[*it].action, Action::Receives(it) if identity(it) == own))
}

/// The positions of the messages that leave their transaction open. Only its last message can commit it.
pub(super) fn within_transactions(steps: &[Step], exchanges: &[Exchange]) -> BTreeSet<usize> {
    let mut latest = BTreeMap::new();
    let previous = |it: &Exchange| {
        let step = &steps[it.sent];
        latest.insert((passage(step)?.connection, step.meaning.transaction?), it.sent)
    };
    exchanges.iter().filter_map(previous).collect()
}

/// The nodes that only keep data for the application. Their own files and calls get no faults.
fn stores(steps: &[Step]) -> BTreeSet<NodeId> {
    let requests = || steps.iter().filter_map(|it| Some((it, request_of(it)?.peer)));
    let callers = BTreeSet::from_iter(requests().map(|(it, _)| it.id.node));
    let is_store = |(step, peer): &(&Step, NodeId)| {
        let is_opaque = step.meaning.protocol.is_opaque() && !callers.contains(peer);
        step.actor == Actor::Server && (is_of_database(step) || is_opaque)
    };
    let of_clients = requests().filter(|(it, _)| it.actor == Actor::Client);
    let fronts = BTreeSet::from_iter(of_clients.map(|(_, peer)| peer));
    let outside = steps.iter().filter(|it| it.actor == Actor::Outside).map(|it| it.id.node);
    let others = BTreeSet::from_iter(outside.chain(fronts));
    requests().filter(is_store).map(|(_, peer)| peer).filter(|it| !others.contains(it)).collect()
}

/// [Settles](commits::settle) the commits of databases. It then removes the steps of stores on their own files, apart from those of
/// the commits and the [samples], and the steps on data that the test ignores.
pub(in crate::sweep) fn drop_needless(steps: &mut Vec<Step>, system: &System) {
    let of_commits = commits::settle(steps);
    let (stores, samples) = (stores(steps), samples(steps, system));
    let is_inner = |it: &Step| stores.contains(&it.id.node) && it.action.passage().is_none();
    let mut needed = samples
        .into_iter()
        .enumerate()
        .map(|(nth, is_sample)| is_sample || of_commits.contains(&nth));
    steps.retain(|it| needed.next() == Some(true) || !is_inner(it));
    steps.retain(|it| !system.workload.ignored.has_step(it));
}

/// The work in a list of steps, in its order.
pub(super) fn items(steps: &[Step], system: &System) -> Vec<Item> {
    let (stores, samples, exchanges) = (stores(steps), samples(steps, system), exchanges(steps));
    let outside = steps.iter().find(|it| it.actor == Actor::Outside).map(|it| it.id.node);
    let open = within_transactions(steps, &exchanges);
    let of_exchange = |it: &Exchange| {
        let (step, peer) = (&steps[it.sent], passage(&steps[it.sent])?.peer);
        // A durable write may precede the beginning of a transaction in one message.
        let is_open = open.contains(&it.sent) && step.meaning.change != Change::Durable;
        let is_refused =
            it.replied.is_some_and(|it| steps[it].meaning.status == Some(Status::Refused));
        let kind = match step.meaning.protocol {
            _ if step.actor == Actor::Client => Kind::Request,
            _ if Some(peer) == outside || stores.contains(&step.id.node) => return None,
            _ if !stores.contains(&peer) || !step.meaning.is_effect() || is_open || is_refused => {
                Kind::Statement
            }
            _ if has_commits(step) => Kind::Commit,
            // Most messages of an unknown protocol are reads.
            protocol if protocol.is_opaque() && !samples[it.sent] => Kind::Statement,
            _ => Kind::Write,
        };
        Some(Item { kind, position: it.sent, exchange: Some(*it) })
    };
    let mut all = Vec::from_iter(exchanges.iter().filter_map(of_exchange));
    all.extend(calls(steps, &exchanges));
    all.extend(files(steps, &samples).filter(|it| !stores.contains(&steps[it.position].id.node)));
    all.sort_by_key(|it| it.position);
    all
}

/// The outside world asks for its faults when it has read a whole call.
fn calls(steps: &[Step], exchanges: &[Exchange]) -> Vec<Item> {
    let is_call = |it: &Step| it.actor == Actor::Outside && it.action == Action::Calls;
    let firsts = (1..steps.len()).filter(|it| is_call(&steps[*it]) && !is_call(&steps[it - 1]));
    let item = |position: usize| {
        let is_cause = |it: &&Exchange| {
            it.received.is_some_and(|it| it < position && steps[it].actor == Actor::Outside)
        };
        Item { kind: Kind::Call, position, exchange: exchanges.iter().rfind(is_cause).copied() }
    };
    firsts.map(item).collect()
}

fn files(steps: &[Step], samples: &[bool]) -> impl Iterator<Item = Item> {
    // A file that a later request removes is no temporary one.
    let path = |it: &'_ Step| {
        ((it.id.node, it.request), it.meaning.writes.first().cloned().unwrap_or_default())
    };
    let mut histories = BTreeMap::<_, Vec<Action>>::new();
    let on_files = || steps.iter().enumerate().filter(|(_, it)| it.action.is_on_file());
    on_files().for_each(|(_, it)| histories.entry(path(it)).or_default().push(it.action));
    // SQLite syncs the folder of its journal.
    let of_sqlite = on_files().filter(|it| it.1.meaning.protocol == Protocol::Sqlite);
    let folders = BTreeSet::from_iter(
        of_sqlite.filter_map(|it| Some(it.1.meaning.writes.first()?.rsplit_once('/')?.0)),
    );
    on_files().filter_map(move |(position, step)| {
        let own @ (_, name) = &path(step);
        let is_temporary = name.is_empty()
            || folders.contains(&**name)
            || matches!(
                histories[own][..],
                [Action::WritesFile | Action::ChangesFile, .., Action::RemovesFile]
            );
        let kind = match (step.meaning.protocol, step.meaning.change) {
            (Protocol::Sqlite, Change::Durable) => Kind::EmbeddedCommit,
            (Protocol::Sqlite, _) => return None,
            _ if is_temporary || !samples[position] || step.actor != Actor::Server => return None,
            _ => Kind::File,
        };
        Some(Item { kind, position, exchange: None })
    })
}

/// Removes the work that the `idle` system does, too, such as polls and heartbeats.
pub(super) fn drop_housekeeping(
    items: &mut Vec<Item>,
    steps: &[Step],
    idle: &[Step],
    system: &System,
) {
    let count = |all: &[Step]| {
        let mut passes = BTreeMap::<_, u32>::new();
        all.iter()
            .for_each(|it| *passes.entry((it.id.key, system.is_late(it.at))).or_default() += 1);
        passes
    };
    let (own, usual) = (count(steps), count(idle));
    let is_novel = |item: &Item| {
        let step = &steps[item.position];
        let kind @ (key, is_late) = (step.id.key, system.is_late(step.at));
        match (usual.get(&kind), usual.get(&(key, !is_late))) {
            (None, None) => true,
            _ if step.request.is_some() => true,
            // A rare job may do its work with the statements of its own bookkeeping.
            (passes, _) => {
                item.kind.is_effect() && passes <= Some(&RARE) && Some(&own[&kind]) > passes
            }
        }
    };
    let node = |item: &Item| steps[item.position].id.node;
    let takes_job = |nth: usize| {
        let (item, next) =
            (&items[nth], items[nth + 1..].iter().find(|it| node(it) == node(&items[nth])));
        let follows = |it: &Item| {
            let end = item.exchange.and_then(|it| it.answered).unwrap_or(item.position);
            is_novel(it) && steps[it.position].at <= steps[end].at + BURST
        };
        item.kind.is_effect() && next.is_some_and(follows)
    };
    let mut kept =
        Vec::from_iter((0..items.len()).map(|nth| is_novel(&items[nth]) || takes_job(nth)))
            .into_iter();
    items.retain(|_| kept.next() == Some(true));
}

/// The first step of a node after a position that can have a fault of this kind.
pub(super) fn next_with(steps: &[Step], (node, after): (NodeId, usize), way: Way) -> Option<usize> {
    (after + 1..steps.len()).find(|it| steps[*it].id.node == node && steps[*it].ways.contains(&way))
}
