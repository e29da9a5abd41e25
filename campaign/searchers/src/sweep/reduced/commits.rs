//! The commits that a database server shows by its syncs.
//!
//! The text of a statement does not tell if a function writes, or how often a procedure commits. But a server syncs its log for
//! each commit, before it replies.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_machine::NodeId;
use stormglass_simulator::internal::steps::{Action, Change, Protocol, Step};

use super::trace::{Exchange, exchanges, has_commits, request_of, within_transactions};

/// The changes of files that a server makes for one request.
#[derive(Default)]
pub(super) struct Changes {
    positions: Vec<usize>,
    /// For each synced file, the position of the first write before each of its syncs.
    rounds: Vec<Vec<usize>>,
}

impl Changes {
    /// Number of the commits. A commit may sync one of its files twice, but not all of them.
    pub(super) fn commits(&self) -> usize {
        self.rounds.iter().map(Vec::len).min().unwrap_or(0)
    }

    /// The positions of the writes that begin a further commit.
    pub(super) fn later_commits(&self) -> BTreeSet<usize> {
        self.rounds.iter().flat_map(|rounds| &rounds[1..]).copied().collect()
    }
}

/// The requests of a list to database servers.
pub(super) struct Servers<'s> {
    steps: &'s [Step],
    requests: Vec<Exchange>,
    /// Each pooler with each of its servers.
    forwards: BTreeSet<(NodeId, NodeId)>,
}

impl<'s> Servers<'s> {
    pub(super) fn new(steps: &'s [Step]) -> Self {
        let mut requests = exchanges(steps);
        requests.retain(|it| has_commits(&steps[it.sent]));
        let link = |it: &Exchange| Some((steps[it.sent].id.node, server_of(steps, it)?));
        Servers { steps, forwards: requests.iter().filter_map(link).collect(), requests }
    }

    /// The changes between the arrival of a request and the end of its reply. `None` if it has no reply.
    pub(super) fn changes(&self, request: &Exchange) -> Option<Changes> {
        let (server, (start, end)) = (server_of(self.steps, request)?, span(request)?);
        let (mut positions, mut unsynced) = (Vec::new(), BTreeMap::new());
        let mut rounds = BTreeMap::<_, Vec<usize>>::new();
        for (position, step) in (start..end).map(|it| (it, &self.steps[it])) {
            let is_own = step.id.node == server || self.forwards.contains(&(server, step.id.node));
            if !is_own || !step.action.is_on_file() {
                continue;
            }
            positions.push(position);
            let file = (step.id.node, &step.meaning.writes);
            if step.action == Action::WritesFile {
                unsynced.entry(file).or_insert(position);
            } else if let Some(first) = unsynced.remove(&file)
                && step.action == Action::ChangesFile
            {
                rounds.entry(file).or_default().push(first);
            }
        }
        Some(Changes { positions, rounds: rounds.into_values().collect() })
    }

    /// True if no other request that may commit is at the same server meanwhile.
    pub(super) fn is_alone(&self, request: &Exchange) -> bool {
        let overlaps = |other: &Exchange| {
            let spans = span(request).zip(span(other));
            spans.is_some_and(|(own, its)| own.0 < its.1 && its.0 < own.1)
        };
        let mut rivals = self.effects_at(server_of(self.steps, request));
        !rivals.any(|other| other.sent != request.sent && overlaps(other))
    }

    /// True if a server syncs for any request, so that its commits can be seen.
    pub(super) fn shows_commits(&self, server: NodeId) -> bool {
        self.effects_at(Some(server)).filter_map(|it| self.changes(it)).any(|it| it.commits() > 0)
    }

    fn effects_at(&self, server: Option<NodeId>) -> impl Iterator<Item = &Exchange> {
        self.requests.iter().filter(move |it| {
            self.steps[it.sent].meaning.is_effect() && server_of(self.steps, it) == server
        })
    }

    /// The changes of the requests, as their server shows them. Each has the position of its step.
    fn observed_changes(&self) -> Vec<(usize, Change)> {
        let open = within_transactions(self.steps, &self.requests);
        let all = Vec::from_iter(self.requests.iter().map(|it| (it, self.changes(it))));
        let writing = all.iter().filter(|(request, changes)| {
            let has_written = changes.as_ref().is_some_and(|it| !it.positions.is_empty());
            has_written && self.steps[request.sent].meaning.is_effect()
        });
        let writing = BTreeSet::from_iter(writing.map(|(it, _)| server_of(self.steps, it)));
        let observed = |(request, changes): &(&Exchange, Option<Changes>)| {
            let (meaning, is_open) =
                (&self.steps[request.sent].meaning, open.contains(&request.sent));
            let is_empty = changes.as_ref().is_some_and(|it| it.positions.is_empty())
                && writing.contains(&server_of(self.steps, request));
            let has_committed =
                || changes.as_ref().is_some_and(|it| it.commits() > 0) && self.is_alone(request);
            let change = match (meaning.change, meaning.protocol) {
                (Change::Unknown, _) if is_empty => Change::Pending,
                (Change::Unknown, _) if !is_open => Change::Durable,
                // A procedure of MySQL may commit the transaction of its caller.
                (Change::Unknown, Protocol::MySql) if has_committed() => Change::Durable,
                (Change::Nothing, Protocol::Postgres | Protocol::MySql)
                    if !is_open && has_committed() =>
                {
                    Change::Durable
                }
                _ => return None,
            };
            Some((request.sent, change))
        };
        all.iter().filter_map(observed).collect()
    }
}

fn server_of(steps: &[Step], request: &Exchange) -> Option<NodeId> {
    Some(request_of(&steps[request.sent])?.peer)
}

/// The positions of the arrival of a request and of the end of its reply.
fn span(request: &Exchange) -> Option<(usize, usize)> {
    request.received.zip(request.concluded)
}

/// True for `CALL` and `DO`, the only statements of SQL that can commit more than once.
pub(super) fn runs_procedure(step: &Step) -> bool {
    let verb = step.object.split(' ').next().unwrap_or_default();
    matches!(step.meaning.protocol, Protocol::Postgres | Protocol::MySql)
        && ["CALL", "DO"].iter().any(|it| it.eq_ignore_ascii_case(verb))
}

/// Corrects the changes that the decoders have given the requests to databases. A read for which the server syncs is a commit.
/// An unknown statement for which it changes no file, while it does for others, has changed nothing.
///
/// Returns the positions of the steps that show the commits.
pub(super) fn settle(steps: &mut [Step]) -> BTreeSet<usize> {
    for (position, change) in Servers::new(steps).observed_changes() {
        steps[position].meaning.change = change;
    }
    let servers = Servers::new(steps);
    let effects = servers.requests.iter().filter(|it| steps[it.sent].meaning.is_effect());
    effects.filter_map(|it| servers.changes(it)).flat_map(|it| it.positions).collect()
}
