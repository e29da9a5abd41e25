//! The keys of `[clients]` that describe the workload.

use std::sync::Arc;

use stormglass_checkers::internal::{Definition, NAMED, Named, Options};
use stormglass_checkers::{Data, Level};

use super::values::{Table, Value};
use crate::Error;
use crate::manifest::Clients;
use crate::workload::{Workload, type_of};

const MOST_OPERATIONS: u32 = 10_000;
/// Most requests per second of a steady load.
const MOST_LOAD: u32 = 1_000;
const MOST_CONCURRENCY: u32 = 64;
const MOST_KEYS: u32 = 10_000;
/// The default number of requests. With a checker, seeds draw up to four times as many.
const OPERATIONS: u32 = 30;
/// The default number of flows, each of which has several requests.
const FLOWS: u32 = 8;

pub(super) fn read(table: &Table) -> Result<Clients, Error> {
    let workload = workload(table)?;
    if let Some(load) = table.get("load").filter(|_| workload.listed.is_empty()) {
        return Err(load.error("a load consists of your own `requests`; add some, or remove it"));
    }
    let listed_type = |kind: &Value| match kind.string()? {
        name if workload.listed.iter().any(|it| type_of(it) == name) => Ok(name.to_owned()),
        _ => Err(kind.error("none of your own `requests` has this type; correct or remove it")),
    };
    let has_flows = super::flows::key(table).is_some();
    let operations = table.read("operations", |count| count.number(1..=MOST_OPERATIONS))?;
    let operations = operations.or(has_flows.then_some(FLOWS));
    let most = if workload.checker.is_some() { 4 * OPERATIONS } else { OPERATIONS };
    let http = table.read("http", Value::entries)?.unwrap_or_default();
    let without_declined = http.iter().filter(|(_, it)| it.entry("declined").is_none());
    Ok(Clients {
        without_declined: without_declined.map(|(kind, _)| (*kind).to_owned()).collect(),
        operations: operations.unwrap_or(most),
        fewest_operations: operations.unwrap_or(OPERATIONS),
        concurrency: table.read("concurrency", |it| it.number(1..=MOST_CONCURRENCY))?.unwrap_or(1),
        load: table.read("load", |rate| rate.number(1..=MOST_LOAD))?,
        may_fail: table.items("may_fail").iter().map(listed_type).collect::<Result<_, _>>()?,
        has_flows,
        workload,
    })
}

fn workload(table: &Table) -> Result<Workload, Error> {
    let names = Vec::from_iter(NAMED.iter().map(|it| (it.name, it)));
    let named = table.read("checker", |name| name.one_of(&names))?;
    let checker = named.map(|named| checker(table, named)).transpose()?;
    let mut workload = Workload { checker, listed: Vec::new() };
    let taken = workload.types();
    workload.listed = table.read("requests", |it| listed(it, &taken))?.unwrap_or_default();
    if let Some(http) = table.get("http") {
        let known = workload.types();
        super::http::complete(&mut workload.listed, http, &known)?;
    }
    let flow = |(name, _)| serde_json::json!({ "type": name, "number": "{number}" });
    workload.listed.extend(super::flows::named(table)?.into_iter().map(flow));
    if named.is_none() && workload.listed.is_empty() {
        let remedy = "checker = \"store\", or requests = [{ type = \"…\" }]";
        return Err(table.whole.error_with("the clients have no requests; add", remedy));
    }
    refuse_other_options(table, named.map_or(&[], |it| it.options))?;
    Ok(workload)
}

fn refuse_other_options(table: &Table, own: &[&str]) -> Result<(), Error> {
    let mut others = NAMED.iter().flat_map(|it| it.options).filter(|key| !own.contains(key));
    let Some((key, value)) = others.find_map(|key| Some((key, table.get(key)?))) else {
        return Ok(());
    };
    let owners = NAMED.iter().filter(|it| it.options.contains(key));
    let owners = Vec::from_iter(owners.map(|it| format!("{:?}", it.name))).join(" or ");
    Err(value.error(format!("only {}{owners} has this key; remove it", value.spell("checker = "))))
}

fn checker(table: &Table, named: &Named) -> Result<Arc<dyn Definition>, Error> {
    let levels = Vec::from_iter(Level::ALL.iter().map(|level| (level.name(), *level)));
    let kinds = [("lists", Data::Lists), ("registers", Data::Registers)];
    let extensions = Vec::from_iter(named.extensions.iter().map(|name| (*name, *name)));
    let supports = table.items("supports").into_iter().filter(|_| !extensions.is_empty());
    Ok((named.define)(&Options {
        level: table.read("level", |it| it.one_of(&levels))?.unwrap_or(Level::Serializable),
        data: table.read("data", |it| it.one_of(&kinds))?.unwrap_or(Data::Lists),
        keys: table.read("keys", |it| it.number(1..=MOST_KEYS))?.map(u64::from),
        supports: supports.map(|it| it.one_of(&extensions)).collect::<Result<_, _>>()?,
    }))
}

/// Reads the user's own requests. `taken` are the types of the checker.
fn listed(requests: &Value, taken: &[String]) -> Result<Vec<serde_json::Value>, Error> {
    let request = |request: &Value| {
        let json = request.json()?;
        match (json["type"].is_string(), json.get("msg_id")) {
            _ if taken.iter().any(|it| it == type_of(&json)) => {
                Err(request.error("the checker has requests of this type; give yours another one"))
            }
            (true, None) => Ok(json),
            (true, Some(_)) => Err(request.error("the simulator sets `msg_id`; remove it")),
            (false, _) => {
                Err(request.error_with("a request needs a type; write", "{ type = \"…\" }"))
            }
        }
    };
    match requests.items() {
        items if items.is_empty() => Err(requests.error_with("is empty; add", "{ type = \"…\" }")),
        items => items.iter().map(request).collect(),
    }
}
