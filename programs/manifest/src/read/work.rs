//! The table `[checks.work]`.

use std::time::Duration;

use serde_json::json;

use super::bounds::LONG_TIMES;
use super::http;
use super::values::{Table, Value};
use crate::Error;
use crate::http::placeholders::fill;
use crate::json::plain;
use crate::placeholders::fill_with;
use crate::work::{Source, Work};

const KEYS: &[&str] = &["request", "id", "done", "exactly_once", "within"];
const COMMAND_KEYS: &[&str] = &["command", "value", "where"];
const DONE: &str = "done = \"GET /done\" or done = { command = \"…\" }";

/// Queues commonly take up to a minute to notice that a worker has died with a job.
const WITHIN: Duration = Duration::from_secs(120);

/// The command of each checker's node, or its `done` if it has none.
pub(super) fn commands<'m>(checks: &Table<'m>) -> Result<Vec<Value<'m>>, Error> {
    let command = |work: &Value<'m>| {
        let done = work.table(KEYS)?.require("done", DONE)?.clone();
        match done.entry("command") {
            Some(_) => done.table(COMMAND_KEYS)?.require("command", DONE).cloned(),
            None => Ok(done),
        }
    };
    checks.items("work").iter().map(command).collect()
}

/// Reads a checker of some of the `listed` requests.
pub(super) fn work(
    value: &Value,
    listed: &[serde_json::Value],
    reader: http::Reader,
) -> Result<Work, Error> {
    let table = value.table(KEYS)?;
    let kinds = Vec::from_iter(
        listed.iter().filter_map(|it| it["type"].as_str()).map(|it| (it, it.to_owned())),
    );
    let request =
        table.require("request", "request = \"TYPE\", for the requests that ask for the work")?;
    let types: Vec<_> =
        request.items().iter().map(|kind| kind.one_of(&kinds)).collect::<Result<_, _>>()?;
    if types.is_empty() {
        return Err(request.error("is empty; name a type of your requests"));
    }
    let id = table
        .require("id", "id = \"{number}\", or id = \"{answer.id}\" if the server chooses it")?;
    for request in listed.iter().filter(|it| types.iter().any(|kind| it["type"] == **kind)) {
        check_id(id.string()?, request.clone()).map_err(|problem| id.error(problem))?;
    }
    let done = table.require("done", DONE)?;
    let mut conditions = Vec::new();
    if let Some(wanted) = done.entry("where") {
        add_conditions("", &wanted, &mut conditions)?;
    }
    let (source, exists) = (source(done, reader)?, done.entry("exists"));
    if let Some(exists) = exists.as_ref().filter(|_| !matches!(source, Source::Each(_))) {
        return Err(exists.error("is for a request with {id}; remove it"));
    }
    Ok(Work {
        types,
        id: id.string()?.to_owned(),
        source,
        value: done.entry("value").as_ref().map(http::path).transpose()?.unwrap_or_default(),
        conditions,
        needs_only_existence: exists.map_or(Ok(false), |it| it.boolean())?,
        is_exactly_once: table.read("exactly_once", Value::boolean)?.unwrap_or(false),
        within: table.read("within", |time| time.duration(LONG_TIMES))?.unwrap_or(WITHIN),
    })
}

fn check_id(id: &str, mut request: serde_json::Value) -> Result<(), String> {
    request["answer"] = serde_json::Value::Null;
    let has_number = fill(id, &request, plain)?.contains("{number}");
    let has_answer = fill_with(id, |name| Ok(format!("\0{name}.")))?.contains("\0answer.");
    (has_number || has_answer).then_some(()).ok_or_else(|| {
        "is the same for all requests; use a field that has {number}, or one of the answer, such as \"{answer.id}\"".to_owned()
    })
}

fn source(done: &Value, reader: http::Reader) -> Result<Source, Error> {
    if done.entry("command").is_some() {
        return Ok(Source::Command);
    }
    if done.string().is_ok_and(|text| !text.starts_with(char::is_uppercase)) {
        return Err(done.error_with("write", DONE));
    }
    let endpoint =
        reader.endpoint(done, &[http::KEYS, &["where", "exists", "command"]].concat())?;
    endpoint.request(0, &json!({ "id": "" })).map_err(|problem| done.error(problem))?;
    let needs_id = endpoint.request(0, &json!({})).is_err();
    Ok(if needs_id { Source::Each(endpoint) } else { Source::List(endpoint) })
}

fn add_conditions(path: &str, table: &Value, all: &mut Vec<(String, String)>) -> Result<(), Error> {
    for (name, value) in table.entries()? {
        match value.is_table() {
            true => add_conditions(&format!("{path}{name}."), &value, all)?,
            false => all.push((format!("{path}{name}"), value.scalar()?)),
        }
    }
    Ok(())
}
