//! The steps of a run as data for the script of its page.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::layout::{Content, Layout};
use crate::story::lines::{Form, sentence};
use crate::trace::entries::{Actor, EntryKind, Snapshot, Weight};
use crate::trace::words::clock;

/// Number of the latest steps that are all listed, whether they are drawn or not.
pub(super) const LISTED: usize = 5_000;

/// A step. The page lists it, and shows the details when it is selected.
#[derive(Serialize)]
pub(super) struct Step<'t> {
    number: usize,
    time: String,
    /// The time since the step before, if that is long.
    #[serde(skip_serializing_if = "Option::is_none")]
    idle: Option<String>,
    place: String,
    kind: &'static str,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    routine: bool,
    /// The lines that a program has printed.
    #[serde(skip_serializing_if = "Option::is_none")]
    printed: Option<&'t str>,
    name: &'t str,
    sentence: String,
    given: &'t str,
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    effects: &'t [String],
    #[serde(skip_serializing_if = "Option::is_none")]
    before: Option<[&'t str; 2]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    after: Option<[&'t str; 2]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<(usize, &'static str)>,
}

/// The steps that are drawn, or the other listed ones. These have states only if they change one.
pub(super) fn steps<'t>(layout: &Layout<'t>, are_drawn: bool) -> Vec<Step<'t>> {
    let (trace, whole) = (layout.trace, Form { full: true, ..Form::default() });
    let step = |number: usize| {
        let entry = trace.entry(number);
        let before = number.checked_sub(1).and_then(|before| trace.get(before));
        let idle = before.map(|before| entry.time.since(before.time));
        let state = |node: &'t Option<Snapshot>| {
            node.as_ref().filter(|_| are_drawn || entry.changes()).map(Snapshot::texts)
        };
        Step {
            number: number + 1,
            time: clock(entry.time),
            idle: idle.filter(|idle| layout.is_long(*idle)).map(|idle| format!("{idle:.1?}")),
            place: match entry.actor {
                Actor::Client(client) => format!("client {client}"),
                Actor::Node(node) => format!("node {node}"),
                Actor::Network => "the network".to_owned(),
            },
            kind: entry.kind.name(),
            routine: entry.weight == Weight::Quiet
                && entry.kind != EntryKind::Note
                && !layout.chain.has(number),
            printed: entry.printed(),
            name: &entry.name,
            sentence: sentence(entry, whole).trim_start().to_owned(),
            given: if are_drawn { &entry.text } else { "" },
            effects: if are_drawn { &entry.effects } else { &[] },
            before: state(&entry.before),
            after: state(&entry.after),
            cause: entry.cause.map(|cause| (cause.number + 1, cause.relation.text())),
        }
    };
    match are_drawn {
        true => trace.numbers().filter(|number| layout.is_drawn(*number)).map(step).collect(),
        false => undrawn(layout).into_iter().map(step).collect(),
    }
}

/// The latest steps that are not drawn. Of each earlier gap, the last change of each node.
fn undrawn(layout: &Layout<'_>) -> BTreeSet<usize> {
    let (trace, mut undrawn) = (layout.trace, BTreeSet::new());
    let first = trace.numbers().end.saturating_sub(LISTED);
    for row in &layout.rows {
        let Content::LeftOut(numbers) = &row.content else { continue };
        let earlier =
            (numbers.start..numbers.end.min(first)).filter(|it| trace.entry(*it).changes());
        let last_changes = BTreeMap::from_iter(earlier.map(|it| (trace.entry(it).actor, it)));
        undrawn.extend(last_changes.into_values().chain(numbers.start.max(first)..numbers.end));
    }
    undrawn
}
