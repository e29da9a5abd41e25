//! The reaction of an application to an error. Two errors with the same reaction leave the same data.

use std::collections::BTreeSet;

use stormglass_machine::NodeId;
use stormglass_machine::internal::hash_of;
use stormglass_simulator::internal::steps::{Action, Actor, Protocol, Status, Step, Way};

/// The place of an error in the work of an application.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Site {
    /// The type of request, and the clients' message for which the node works.
    pub(super) request: (Option<u32>, Option<u32>),
    /// The node that has sent the statement, and its receiver.
    pub(super) link: (NodeId, NodeId),
    /// Number of the earlier effects of that work.
    pub(super) effects: usize,
    pub(super) way: Way,
    /// The key of the statement's arrival.
    pub(super) statement: u64,
    pub(super) phase: Phase,
}

/// The state of a connection at a statement. A pool has other code for the errors of each, and so may leak in only one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Phase {
    Connecting,
    OutsideTransaction,
    BeginningTransaction,
    WithinTransaction,
}

impl Phase {
    /// That of the last of these steps, which sends a statement.
    pub(super) fn of(steps: &[Step]) -> Option<Phase> {
        let (own, earlier) = steps.split_last()?;
        let (passage, transaction) = (own.action.passage()?, own.meaning.transaction);
        let is_of_connection =
            |it: &&Step| it.action.passage().is_some_and(|it| it.connection == passage.connection);
        let previous = earlier.iter().rfind(is_of_connection).and_then(|it| it.meaning.transaction);
        Some(match transaction {
            None if passage.position == 0 => Phase::Connecting,
            None => Phase::OutsideTransaction,
            _ if transaction == previous => Phase::WithinTransaction,
            _ => Phase::BeginningTransaction,
        })
    }

    fn has_transaction(self) -> bool {
        matches!(self, Phase::BeginningTransaction | Phase::WithinTransaction)
    }
}

/// The behaviour after an error, up to the next answer that a client gets.
pub(super) struct Reaction {
    status: Option<Status>,
    /// The digest of the further effects.
    effects: u64,
    /// The application has sent the statement again.
    has_retried: bool,
}

fn is_answer(step: &Step) -> bool {
    step.actor == Actor::Client
        && matches!(step.action, Action::Receives(_))
        && step.meaning.status.is_some()
}

fn is_effect(step: &Step) -> bool {
    let is_own = match step.action {
        Action::Sends(passage) => !passage.is_reply,
        action => action.is_on_file() && step.meaning.protocol == Protocol::Sqlite,
    };
    is_own && step.actor == Actor::Server && step.meaning.is_effect()
}

/// True if the steps after an error have an effect. It removes the other steps, and those with the keys of the `idle` system.
pub(super) fn has_effect(steps: &mut Vec<Step>, idle: &BTreeSet<u64>) -> bool {
    steps.retain(|it| is_effect(it) && !idle.contains(&it.id.key));
    !steps.is_empty()
}

impl Reaction {
    /// Reads the steps after an error, and removes the others. Those with the keys of the `idle` system do not count.
    pub(super) fn of(steps: &mut Vec<Step>, site: &Site, idle: &BTreeSet<u64>) -> Reaction {
        let is_retry = |it: &Step| it.id.key == site.statement;
        steps.retain(|it| {
            is_answer(it) || is_retry(it) || is_effect(it) && !idle.contains(&it.id.key)
        });
        let effects =
            steps.iter().filter(|it| is_effect(it)).map(|it| (it.place, &it.meaning.writes));
        Reaction {
            status: steps.iter().find(|it| is_answer(it)).and_then(|it| it.meaning.status),
            effects: hash_of(BTreeSet::from_iter(effects)),
            has_retried: steps.iter().any(is_retry),
        }
    }

    /// The digest of the errors for which one whole run can stand. An application that ignores an error goes on without the
    /// result of its statement, so each such statement counts by itself.
    pub(super) fn class(&self, site: &Site) -> u64 {
        let Site { request, link, effects, way, statement, phase } = site;
        let is_success = matches!(self.status, Some(Status::Http(..400)));
        match (is_success, self.has_retried) {
            // The request has then done all that it does without the error.
            (true, true) if !phase.has_transaction() => hash_of((request, link, way)),
            (true, false) => hash_of((request, link, way, statement, self.effects)),
            _ => hash_of((request, link, way, effects, self.status, self.effects)),
        }
    }

    /// The digest of the errors that probably take the same path through a pool of connections, and so leak alike.
    pub(super) fn path(&self, site: &Site) -> u64 {
        let is_success = matches!(self.status, Some(Status::Http(..400)));
        hash_of((site.link, site.phase, is_success))
    }
}
