//! The keys that refer to both the servers and the workload: HTTP requests, the checkers of work, and the history.

use std::path::Path;
use std::time::Duration;

use stormglass_process::Executable;

use super::bounds::MOST_NODES;
use super::http::{self, Hosts};
use super::values::{Table, Value};
use super::{flows, work};
use crate::automatic::Mode;
use crate::change::Change;
use crate::flows::CHECKER;
use crate::manifest::{Content, Role};
use crate::placeholders::fill_with;
use crate::{Error, Manifest};

/// The keys of `[clients]` that concern its process.
const PROCESS_KEYS: &[&str] = &["run", "prepare", "depends_on"];

/// The default times of the fault phase and of a client's patience grow by this for each step of the longest flow.
const STEP: Duration = Duration::from_secs(1);
/// The part of that patience that leaves room for retries and for work in the background.
const RETRIES: Duration = Duration::from_secs(10);

/// The `run` of a group, or the `http` or the flows that take its place.
pub(super) fn run<'t, 'm>(table: &'t Table<'m>) -> Result<&'t Value<'m>, Error> {
    if let (Some(true), Some(ready)) = (table.read("once", Value::boolean)?, table.get("ready")) {
        return Err(
            ready.error("a node that runs once is ready when it has ended; remove this key")
        );
    }
    flows::named(table)?;
    let Some(http) = table.get("http").or(flows::key(table)) else {
        let example = if table.get("url").is_some() {
            "it, or http.TYPE = \"METHOD /path\", or flows = [\"FILE.har\"]"
        } else {
            "run = \"EXECUTABLE ARGUMENTS\""
        };
        return table.require("run", example).or_else(|error| table.get("image").ok_or(error));
    };
    match super::node::keys(PROCESS_KEYS)
        .iter()
        .filter(|key| **key != "faults")
        .find_map(|key| table.get(key))
    {
        Some(key) => {
            Err(key
                .error(format!("HTTP clients have no process; remove it or `{}`", http.last_key())))
        }
        None if flows::key(table).is_some() => Ok(http),
        None => http.entries().map(|_| http),
    }
}

/// The default number of clients: two, or one for each node of the group of their `url`.
pub(super) fn usual_clients(servers: &[(&str, Table)], clients: &Table) -> u32 {
    let host = clients.get("url").and_then(|url| url.string().ok()?.split(['/', ':']).nth(3));
    let group = servers.iter().find(|(name, _)| Some(*name) == host);
    group.and_then(|(_, it)| it.get("count")?.number(2..=MOST_NODES).ok()).unwrap_or(2)
}

/// Adds these keys to a manifest that has all others.
pub(super) fn complete(
    manifest: &mut Manifest,
    servers: &[(&str, Table)],
    clients: Option<&Table>,
    [checks, faults]: [Option<&Table>; 2],
) -> Result<(), Error> {
    if let Some(path) = checks.and_then(|checks| checks.get("history")) {
        add_history(manifest, path)?;
    }
    let work = checks.map(|checks| checks.items("work")).unwrap_or_default();
    let workload = manifest.clients.as_ref().map(|clients| &clients.workload);
    if let Some(work) = work.first().filter(|_| workload.is_none_or(|it| it.listed.is_empty())) {
        return Err(work.error("no request asks for work; add [clients] with requests of your own"));
    }
    if let Some(work) = work.first().filter(|_| clients.and_then(flows::key).is_some()) {
        return Err(
            work.error("the automatic checks find the lost work of flows; remove this table")
        );
    }
    let Some((clients, workload)) = clients.zip(workload) else { return Ok(()) };
    let reader = http::Reader { clients, hosts: &hosts(manifest, servers) };
    manifest.http =
        clients.read("http", |it| reader.endpoints(it, &Vec::from_iter(workload.examples())))?;
    for table in &work {
        manifest.work.push(work::work(table, &workload.listed, reader)?.into());
    }
    manifest.flows = flows::read(reader, &manifest.folder)?;
    let flows = manifest.flows.iter().flat_map(|it| it.all());
    let lengths =
        flows.map(|it| it.steps().iter().map(|it| STEP + 2 * it.wait()).sum::<Duration>());
    if let Some(longest) = lengths.max() {
        let (phases, automatic) = (&mut manifest.phases, &mut manifest.checks.automatic);
        if clients.get("patience").is_none() {
            phases.patience = RETRIES + longest;
        }
        if faults.is_none_or(|it| it.get("lasts").is_none()) {
            phases.faults += longest;
        }
        if automatic.mode == Mode::Warn {
            automatic.mode = Mode::Fail;
        }
    } else if let Some(key) = checks.and_then(|it| it.get("stores").or(it.get("ignore"))) {
        return Err(
            key.error("only the data of flows are compared; add `clients.flows`, or remove it")
        );
    }
    await_ports(manifest, servers);
    Ok(())
}

fn add_history(manifest: &mut Manifest, value: &Value) -> Result<(), Error> {
    let path = value.string()?;
    if !path.starts_with('/') || Path::new(path).file_name().is_none() {
        return Err(value
            .error("write the whole path of a file in the node, such as \"/tmp/history.jsonl\""));
    }
    let group =
        manifest.groups.iter_mut().find(|it| it.role == Role::Finally && it.name != CHECKER);
    for node in &mut group.ok_or_else(|| value.error("no command reads it; add `finally`"))?.nodes {
        node.files.push((path.to_owned(), Content::Text(String::new())));
    }
    manifest.checks.history = Some(path.to_owned());
    Ok(())
}

fn hosts(manifest: &Manifest, servers: &[(&str, Table)]) -> Hosts {
    let mut all = Hosts::new();
    for (group, (_, table)) in manifest.groups.iter().zip(servers) {
        let further = [table.items("host_name"), table.items("aliases")].concat();
        for (index, host) in group.hosts().enumerate() {
            let value =
                |name: &str| Ok(if name == "index" { index.to_string() } else { host.clone() });
            let further =
                further.iter().filter_map(|name| fill_with(name.string().ok()?, value).ok());
            all.extend(further.chain([host.clone()]).map(|name| (name.to_lowercase(), vec![name])));
        }
        // A server may check the header `Host`, so a name stays as it is written.
        let hosts =
            if group.nodes.len() == 1 { vec![group.name.clone()] } else { group.hosts().collect() };
        all.insert(group.name.to_lowercase(), hosts);
    }
    // A client keeps to its server, so that must be a member in each seed.
    let mut absent = Vec::from_iter(manifest.operators.maybe_absent());
    absent.retain(|node| {
        !manifest.operators.platform.failovers.iter().any(|it| it.nodes.contains(node))
    });
    let absent = Vec::from_iter(absent.into_iter().map(|node| manifest.host(node)));
    all.values_mut().for_each(|hosts| hosts.retain(|host| !absent.contains(host)));
    all
}

/// Lets each server without `ready` be ready when it listens at the ports of the clients' URLs.
fn await_ports(manifest: &mut Manifest, servers: &[(&str, Table)]) {
    for (group, _) in
        manifest.groups.iter_mut().zip(servers).filter(|(_, (_, it))| it.get("ready").is_none())
    {
        for (host, node) in Vec::from_iter(group.hosts()).iter().zip(&mut group.nodes) {
            let endpoints = manifest.http.iter().flat_map(|all| all.values());
            let urls = endpoints.chain(manifest.flows.iter().map(|it| &it.site)).map(|it| &it.url);
            let ports = urls.filter(|url| [host, &group.name].contains(&&url.host));
            let ready = ports.map(|url| Change::new(url.port, Executable::ready_at));
            node.options = ready.chain([node.options.clone()]).collect();
        }
    }
}
