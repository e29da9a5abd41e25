//! The violation at the end of a trace, and the entries that it concerns.

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::{Failure, NO_PANIC, bounds_events};

use super::entries::{Actor, EntryKind, Trace, Violated};
use super::words;

/// The nodes of a cluster that a text names as `node 3`, in order.
///
/// A user's property reports nothing but a text, so only a scan can find its nodes. They choose and order the steps and
/// states that are shown, and never decide a verdict.
fn named_nodes(text: &str, count: u32) -> Vec<Actor> {
    let words = Vec::from_iter(text.split(|letter: char| !letter.is_alphanumeric()));
    let numbers =
        words.windows(2).filter(|pair| pair[0] == "node").flat_map(|pair| pair[1].parse());
    numbers.filter(|node| *node < count).map(Actor::Node).collect()
}

/// True if a text has this host name, other than as a part of a longer one.
fn has_host(text: &str, host: &str) -> bool {
    let is_of_name = |letter: char| letter.is_alphanumeric() || matches!(letter, '-' | '_');
    text.match_indices(host).any(|(at, _)| {
        !text[..at].ends_with(is_of_name) && !text[at + host.len()..].starts_with(is_of_name)
    })
}

impl Trace {
    /// True if the first line of the violation has the number of this node, or its host name if it is a server.
    pub(crate) fn violation_names(&self, node: u32) -> bool {
        let actor = Actor::Node(node);
        let host = self.names.get(NodeId(node)).filter(|_| self.is_server(actor));
        self.violation.as_ref().is_some_and(|it| {
            it.nodes.contains(&actor) || host.is_some_and(|host| has_host(&it.detail[0], host))
        })
    }

    /// The violated property with its cause. For a manifest, the node that fails stands in place of Rust's panics.
    pub(crate) fn headline(&self) -> Option<String> {
        let violation = self.violation.as_ref()?;
        Some(match (&violation.panic, violation.at.and_then(|number| self.get(number))) {
            (Some(place), Some(step)) if self.of_manifest => {
                format!("{} keeps running [{place}]", step.subject)
            }
            _ => violation.signature.clone(),
        })
    }

    /// True if the run has violated a liveness property, and so has no violating step.
    pub(crate) fn is_stuck(&self) -> bool {
        self.violation.as_ref().is_some_and(|violation| violation.at.is_none())
    }

    /// The first node that the violation of a liveness property names.
    pub(crate) fn stuck_node(&self) -> Option<Actor> {
        self.violation.as_ref().filter(|_| self.is_stuck())?.nodes.first().copied()
    }

    /// Sets the end of the run and its violation. `at_an_event` is true if the last event violated
    /// the property.
    pub(super) fn ends(&mut self, failure: Option<&Failure>, at_an_event: bool, end: Time) {
        self.end = end;
        self.messages.sort_by_key(|message| (message.sent, message.due));
        self.violation = failure.map(|failure| {
            let detail: Vec<_> = failure.violation.detail.lines().map(words::as_it_is).collect();
            let calls = failure.violation.calls.iter().map(|call| self.outcome(call.index()));
            let calls: Vec<_> = calls.collect();
            let wrong = calls.first().copied().flatten();
            Violated {
                is_known: failure.violation.known,
                nodes: named_nodes(detail.first().map_or("", |line| line), self.nodes),
                cycle: failure.violation.cycle.clone(),
                cuts_short: bounds_events(&failure.property),
                panic: (failure.property == NO_PANIC)
                    .then(|| words::as_it_is(&failure.signature().cause)),
                signature: words::as_it_is(&failure.signature().to_string()),
                detail: if detail.is_empty() { vec![String::new()] } else { detail },
                at: wrong.or_else(|| self.last_checked().filter(|_| at_an_event)),
                contradicts: calls.into_iter().skip(1).flatten().collect(),
            }
        });
    }

    /// The entry in which a client learned the outcome of an operation, or else the one in which it
    /// began. `None` if that entry is no longer kept.
    fn outcome(&self, operation: usize) -> Option<usize> {
        let operation = self.operations.get(operation)?;
        let number = operation.ends.unwrap_or(operation.begins);
        self.get(number).map(|_| number)
    }

    /// The last entry after which properties are checked, if it happened at the end of the run.
    fn last_checked(&self) -> Option<usize> {
        let last = self.numbers().rev().find(|number| {
            let entry = self.entry(*number);
            entry.is_step() || matches!(entry.kind, EntryKind::Continue | EntryKind::Crash)
        })?;
        (self.entry(last).time == self.end).then_some(last)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_words_name_nodes_of_the_cluster() {
        let text = "inode 1 of node 2 (node 0), node 7, node 1x, node -1, node";
        assert_eq!(named_nodes(text, 3), [Actor::Node(2), Actor::Node(0)]);
    }

    #[test]
    fn only_whole_host_names_count() {
        let text = "db-10 and my-db-2 cannot reach http://db-3:80 or db-4.";
        let hosts = ["db", "db-1", "db-2", "db-3", "db-4", "db-10"];
        assert_eq!(hosts.map(|host| has_host(text, host)), [false, false, false, true, true, true]);
    }
}
