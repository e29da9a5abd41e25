//! Assigns the steps of programs to the operations of clients for which they are made.
//!
//! A step belongs to the operation of the step that has sent its packet. So a request owns the queries that it causes,
//! and also the work of a worker that takes its job from a queue.

use std::collections::BTreeMap;
use std::time::Duration;

use super::entries::{Actor, EntryKind, Trace};

/// A server that wakes so soon after a packet still works on that. Later wakes are mostly its routine.
pub(crate) const SOON: Duration = Duration::from_millis(50);

impl Trace {
    /// Sets the owners of all entries, and finds the operations of checks.
    pub(super) fn assign_owners(&mut self) {
        let (mut latest_packets, mut latest_requests) = (BTreeMap::new(), BTreeMap::new());
        let ends = self.operations.iter().map(|it| (it.begins, it.ends.unwrap_or(usize::MAX)));
        let ends = BTreeMap::from_iter(ends);
        let mut operations = BTreeMap::new();
        for number in self.numbers() {
            let entry = self.entry(number);
            let inherited = self.cause(number).and_then(|cause| self.entry(cause).owner);
            let owner = match entry.kind {
                EntryKind::Client if entry.cause.is_none() => {
                    operations.insert(entry.actor, number);
                    Some(number)
                }
                EntryKind::Client => operations.get(&entry.actor).copied(),
                EntryKind::Timer if self.is_server(entry.actor) => {
                    latest_packets.get(&entry.actor).and_then(|&(time, owner)| {
                        (entry.time.since(time) <= SOON).then_some(owner)?
                    })
                }
                EntryKind::Start | EntryKind::Crash => None,
                // A timeout of a server does not end the operation of a client.
                EntryKind::Timer | EntryKind::Message if !self.is_server(entry.actor) => {
                    let open = |owner: &usize| ends.get(owner).is_some_and(|end| number < *end);
                    inherited.filter(open).or_else(|| *latest_requests.get(&entry.actor)?)
                }
                _ => inherited,
            };
            if entry.kind == EntryKind::Message {
                latest_packets.insert(entry.actor, (entry.time, owner));
            } else if entry.kind == EntryKind::Request {
                latest_requests.insert(entry.actor, owner);
            }
            self.get_mut(number).expect("it is kept").owner = owner;
        }
        let violating = self.violation.as_ref().and_then(|it| self.get(it.at?)?.owner);
        let recovery = self.recovery();
        let is_check = |begins: &usize| {
            let client = self.get(*begins).map(|entry| entry.actor);
            matches!(client, Some(Actor::Client(client)) if self.names.is_command(client))
                && (*begins >= recovery || Some(*begins) == violating)
        };
        self.checks = self.operations.iter().map(|it| it.begins).filter(is_check).collect();
    }

    /// The number of the entry with which the recovery phase begins, or else the end.
    pub(crate) fn recovery(&self) -> usize {
        let heal = self.numbers().find(|number| self.entry(*number).kind == EntryKind::Heal);
        heal.unwrap_or(self.numbers().end)
    }

    /// True for an entry of a check that judges the run, or of a server that answers its polls.
    pub(crate) fn is_of_check(&self, number: usize) -> bool {
        self.entry(number).owner.is_some_and(|owner| self.checks.contains(&owner))
    }

    /// True for such an entry between the start of the check and its verdict.
    pub(crate) fn is_poll(&self, number: usize) -> bool {
        let is_violating = self.violation.as_ref().is_some_and(|it| it.at == Some(number));
        self.is_of_check(number) && self.entry(number).is_step() && !is_violating
    }
}
