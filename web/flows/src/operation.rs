//! The operations of protocols whose requests share one route.

use crate::protocol::Protocol;
use crate::step::Step;
use crate::template::Place;
use crate::url;

/// The header with the id of a server action of Next.js.
pub(crate) const ACTION: &str = "next-action";

fn field<'s>(step: &'s Step, key: &str) -> Option<&'s str> {
    let is_field = |place| matches!(place, Place::Body | Place::Query);
    let slot = step.slots().find(|it| it.key == key && is_field(it.place))?;
    Some(&*slot.value).filter(|it| *it != "null")
}

fn is_in_name(letter: char) -> bool {
    letter.is_alphanumeric() || "_./-".contains(letter)
}

/// Whether a document of GraphQL is a mutation, and its name or its first field.
fn graphql(step: &Step) -> Option<(bool, &str)> {
    let (head, fields) = field(step, "query")?.split_once('{')?;
    let mut words = head.split(['(', '@']).next()?.split_whitespace();
    let kind =
        Some(words.next().unwrap_or("query")).filter(|it| ["query", "mutation"].contains(it))?;
    let name = words.next().or(fields.trim_start().split(|it| !is_in_name(it)).next())?;
    (!name.is_empty()).then_some((kind == "mutation", name))
}

pub(crate) fn is_query(step: &Step) -> bool {
    graphql(step).is_some_and(|(is_mutation, _)| !is_mutation)
}

impl Protocol {
    /// The protocol of a request to a target, and the name of its operation if its label lacks that.
    pub(crate) fn of(step: &Step, target: &str) -> Option<(Self, Option<String>)> {
        let has = |name: &str| step.headers.iter().any(|it| it.0.eq_ignore_ascii_case(name));
        let (parent, last) = url::path(target).rsplit_once('/').unwrap_or_default();
        let (protocol, name) = match field(step, "operationName").or(graphql(step).map(|it| it.1)) {
            Some(name) => (Self::GraphQl, Some(name)),
            None if field(step, "jsonrpc").is_some() => (Self::JsonRpc, field(step, "method")),
            None if has(ACTION) => (Self::ServerAction, None),
            None if parent.contains("/trpc") || has("trpc-accept") => {
                (Self::Trpc, last.split(',').next().filter(|it| !step.label.contains(it)))
            }
            None => return None,
        };
        let name = name.filter(|it| (1..=80).contains(&it.len()) && it.chars().all(is_in_name));
        Some((protocol, name.map(str::to_owned)))
    }
}

impl Step {
    /// Whether it is a read, or a query of GraphQL.
    pub fn is_query(&self) -> bool {
        self.is_safe() || crate::operation::is_query(self)
    }
}
