//! The operations of protocols that share one route, and that report their errors under status 200.

use serde_json::Value;

use crate::flow::Step;
use crate::template::Place;
use crate::url;

/// The header with the id of a server action of Next.js.
pub(crate) const ACTION: &str = "next-action";

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Protocol {
    GraphQl,
    JsonRpc,
    Trpc,
    ServerAction,
}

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

    /// The first error that an answer reports.
    pub(crate) fn error_in(self, answer: &str) -> Option<String> {
        let root = match self {
            Self::ServerAction => result_of_action(answer)?,
            _ => serde_json::from_str(answer).ok()?,
        };
        let batch = root.as_array().map_or(std::slice::from_ref(&root), Vec::as_slice);
        let mut errors = batch
            .iter()
            .map(|it| if self == Self::GraphQl { &it["errors"][0] } else { &it["error"] });
        let error = errors.find(|it| match it {
            Value::String(text) => !["", "$undefined"].contains(&&**text),
            _ => !matches!(it, Value::Null | Value::Bool(false)),
        })?;
        let message = [error, &error["message"], &error["json"]["message"]]
            .into_iter()
            .find_map(Value::as_str);
        Some(message.map_or_else(|| error.to_string(), str::to_owned).chars().take(160).collect())
    }
}

/// The value that a server action of React has returned. Each line of its answer is `ID:JSON`, and line 0 refers to the
/// result. A thrown error has the mark `E`, and becomes the key `error`.
pub(crate) fn result_of_action(answer: &str) -> Option<Value> {
    let row = |id: &str| answer.lines().find_map(|it| it.strip_prefix(id)?.strip_prefix(':'));
    let root: Value = serde_json::from_str(row("0")?).ok()?;
    let result = row(root.get("a").or(root.get(0))?.as_str()?.strip_prefix("$@")?)?;
    match result.strip_prefix('E') {
        Some(thrown) => Some(serde_json::json!({ "error": thrown })),
        None => serde_json::from_str(result).ok(),
    }
}
