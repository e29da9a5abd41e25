//! Reads the text of a manifest, and checks it.

mod aims;
mod antithesis;
mod application;
mod bounds;
mod clients;
mod commands;
mod containers;
pub(crate) mod deploy;
pub(crate) mod env_file;
mod failover;
mod fault_names;
mod faults;
mod file;
mod flows;
mod group_faults;
mod health;
mod http;
mod image;
mod known;
pub(crate) mod limits;
mod node;
mod operators;
mod options;
mod outline;
mod outside;
mod placeholders;
mod reader;
pub(crate) mod recording;
mod rules;
mod settings;
mod steps;
mod uploads;
mod values;
mod volumes;
mod words;
mod work;

use std::path::{Path, PathBuf};
use std::time::Duration;

use stormglass_findings::Damage;
use stormglass_machine::NodeId;

use self::bounds::{LATENCIES, LONG_TIMES, TIMES};
use self::options::names;
use self::outline::{ANYTIME, CLIENT, FINALLY, Outline, outlines};
use self::placeholders::{Cluster, Member};
use self::reader::Reader;
use self::values::{Table, Value};
use crate::automatic::{Automatic, Mode};
use crate::flows::CHECKER;
use crate::images::Images;
use crate::manifest::{Checks, Group, Manifest, Phases, check_name};
use crate::tree::Tree;
use crate::{Error, compose};

// The keys that need more than a row in `options.rs`.
const KEYS: &[&str] = &[
    "name",
    "env",
    "env_file",
    "nodes",
    "clients",
    "checks",
    "operators",
    "outside",
    "deploy",
    "settings",
    "faults",
    "known",
    "draft",
    "compose",
    "profiles",
    "antithesis",
];
const SERVER_KEYS: &[&str] = &[
    "count",
    "run",
    "prepare",
    "upgrade",
    "spare",
    "equal",
    "health",
    "must_recover",
    "labels",
    "failover",
    "server",
    "server_options",
    "replica_of",
];
const CLIENT_KEYS: &[&str] = &[
    "count",
    "run",
    "prepare",
    "checker",
    "level",
    "data",
    "keys",
    "supports",
    "concurrency",
    "requests",
    "may_fail",
    "operations",
    "load",
    "patience",
    "depends_on",
    "url",
    "headers",
    "http",
    "flows",
    "flow",
];
const CHECK_KEYS: &[&str] = &[
    "finally",
    "anytime",
    "times",
    "within",
    "sometimes",
    "allow_assertions",
    "work",
    "history",
    "automatic",
    "accept",
    "fail_on",
    "stores",
    "ignore",
];
const FAULT_KEYS: &[&str] =
    &["lasts", "recovery", "latency", "on", "off", "only", "at_most", "aim"];

/// `file` is its name in errors, and `file_name` the one in its folder.
pub(crate) fn manifest(
    file: &Path,
    file_name: &str,
    text: &str,
    folder: PathBuf,
    images: Images,
) -> Result<Manifest, Error> {
    let (mut tables, compose) = compose::tables(file, file_name, text, &folder)?;
    compose.iter().try_for_each(|it| it.consult_images(&mut tables, &folder, images))?;
    crate::servers::expand(&mut tables)?;
    failover::add_standbys(&mut tables)?;
    let read = |tables: &Tree| {
        of_tables((file, file_name, text), tables, compose.clone(), folder.clone(), images)
    };
    let mut manifest = read(&tables)?;
    deploy::add_old_side(&mut manifest, &tables, images, read)?;
    Ok(manifest)
}

fn of_tables(
    (file, file_name, text): (&Path, &str, &str),
    tables: &Tree,
    compose: Option<compose::Compose>,
    folder: PathBuf,
    images: Images,
) -> Result<Manifest, Error> {
    let top = top(tables)?;
    let name = top.require("name", "name = \"orders\" as the first line")?;
    let servers = servers(&top)?;
    let clients = top.read("clients", |table| table.table(&node::keys(CLIENT_KEYS)))?;
    let checks = top.read("checks", |table| table.table(&node::keys(CHECK_KEYS)))?;
    let fault_keys = [FAULT_KEYS, &names(options::FAULTS), &names(options::SETTINGS)].concat();
    let faults = top.read("faults", |table| table.table(&fault_keys))?;
    let (clients, checks, faults) = (clients.as_ref(), checks.as_ref(), faults.as_ref());
    let (operators, varied) = (operators::tables(&top, &servers)?, settings::read(&top)?);
    let outlines = outlines(&servers, clients, checks, &operators, &folder)?;
    let cluster = &Cluster::new(outlines.iter().map(Outline::members).collect(), varied.clone());
    let mut groups = groups(&outlines, cluster, &top, &folder, images)?;
    compose.iter().for_each(|it| it.name_containers(&mut groups));
    let set_up = antithesis::detect(&top, &servers, &groups, &folder)?;
    let (allowed, switches) =
        faults::of_cluster(faults, set_up.as_ref().map(|it| it.faults()).transpose()?)?;
    let hosts = Vec::from_iter(groups[..servers.len()].iter().flat_map(Group::hosts));
    let hosts = &Vec::from_iter(hosts.iter().map(String::as_str).zip((0..).map(NodeId)))[..];
    let options = [
        options::read(Some(&top), options::TOP, hosts)?,
        options::read(faults, options::FAULTS, hosts)?,
        vec![aims::read(faults, &servers)?],
        vec![group_faults::limits(&outlines, faults, (&allowed, &switches))?],
    ];
    let known = known::read(&top, &groups)?;
    let mut manifest = Manifest {
        file: file.to_owned(),
        file_name: file_name.to_owned(),
        compose,
        named_files: Vec::new(),
        installations: Default::default(),
        text: text.to_owned(),
        name: check_name(name.string()?).map_err(|remedy| name.error(remedy))?.to_owned(),
        replicas: crate::servers::primaries(tables, &groups),
        groups,
        folder,
        clients: clients.map(clients::read).transpose()?,
        http: None,
        flows: None,
        work: Vec::new(),
        outside: None,
        checks: checks.map(self::checks).transpose()?.unwrap_or_default(),
        operators: Default::default(),
        varied,
        known,
        is_draft: top.read("draft", Value::boolean)?.unwrap_or(false),
        defers_scripts_after: None,
        set_up: None,
        phases: phases(&top, clients, checks, faults)?,
        faults: allowed,
        switches,
        options: options.concat(),
        settings: options::read(faults, options::SETTINGS, hosts)?,
    };
    operators::complete(&mut manifest, cluster, &servers, &operators)?;
    failover::complete(&mut manifest, cluster, &servers)?;
    health::complete(&mut manifest, cluster, &servers, faults)?;
    application::complete(&mut manifest, &servers, clients, [checks, faults])?;
    deploy::complete(&mut manifest, &top, &servers)?;
    faults::choose_procedures(&mut manifest.operators.platform, faults)?;
    set_up.map(|it| it.complete(&mut manifest, &servers, faults)).transpose()?;
    outside::complete(&mut manifest, &top)?;
    Ok(Manifest { named_files: manifest.checksums(), ..manifest })
}

/// The tables of a manifest or of a Compose file, as JSON. It needs no image.
///
/// # Errors
///
/// If the file cannot be translated.
pub fn tables_of(file: &Path) -> Result<serde_json::Value, Error> {
    let text = env_file::text_of(file, compose::LARGEST, compose::TOO_LARGE)?;
    let whole = std::path::absolute(file).unwrap_or_default();
    let name = whole.file_name().unwrap_or_default().to_string_lossy();
    Value::root(&compose::tables(file, &name, &text, whole.parent().unwrap_or(file))?.0).json()
}

/// The values of a file of TOML, except for the findings that it accepts.
pub(crate) fn without_accepted(file: &Path, text: &str) -> Option<String> {
    let mut values = Value::root(&Tree::of_toml(file, text).ok()?).json().ok()?;
    values["checks"]["accept"].take();
    Some(values.to_string())
}

fn top(tables: &Tree) -> Result<Table<'_>, Error> {
    let top = Value::root(tables).table(&[KEYS, &names(options::TOP)].concat())?;
    match top.get("compose").or(top.get("profiles")) {
        Some(key) => Err(key.error(
            "this key belongs in a stormglass.toml that names its Compose files with `compose`",
        )),
        None => Ok(top),
    }
}

fn servers<'m>(top: &Table<'m>) -> Result<Vec<(&'m str, Table<'m>)>, Error> {
    const EXAMPLE: &str = "a group such as [nodes.api], with its `run`";
    let nodes = top.require("nodes", EXAMPLE)?;
    let keys = node::keys(&[SERVER_KEYS, &names(options::SERVER), rules::SERVER_KEYS].concat());
    let group = |(name, group): (&'m str, Value<'m>)| {
        if !group.is_table() {
            return Err(group.error(format!("is no group; put it into {EXAMPLE}")));
        }
        if group.is_literal() {
            return Ok((name, group.table(&keys)?));
        }
        if [CLIENT, ANYTIME, FINALLY, CHECKER].contains(&name) {
            return Err(group.error("the nodes of [clients] or [checks] have this name; rename it"));
        }
        Ok((check_name(name).map_err(|remedy| group.error(remedy))?, group.table(&keys)?))
    };
    match nodes.entries()? {
        groups if groups.is_empty() => Err(nodes.error(format!("is empty; add {EXAMPLE}"))),
        groups => groups.into_iter().map(group).collect(),
    }
}

fn groups(
    outlines: &[Outline],
    cluster: &Cluster,
    top: &Table,
    folder: &Path,
    images: Images,
) -> Result<Vec<Group>, Error> {
    let group = |(group, Outline { name, role, table, commands }): (usize, &Outline)| {
        let nodes = (0..).zip(commands).map(|(index, run)| {
            Reader { place: Member { cluster, group, index }, folder, top, images }.node(table, run)
        });
        Ok(Group { name: (*name).to_owned(), role: *role, nodes: nodes.collect::<Result<_, _>>()? })
    };
    outlines.iter().enumerate().map(group).collect()
}

fn checks(table: &Table) -> Result<Checks, Error> {
    let messages = |key| {
        table
            .items(key)
            .iter()
            .map(|it| it.string().map(str::to_owned))
            .collect::<Result<Vec<_>, _>>()
    };
    let (mut sometimes, allowed_assertions) =
        (messages("sometimes")?, messages("allow_assertions")?);
    sometimes.sort();
    sometimes.dedup();
    let times = table.read("times", |times| times.number(1..=100))?;
    let mode = match table.read("automatic", Value::boolean)? {
        Some(true) => Mode::Fail,
        Some(false) => Mode::Off,
        None => Mode::Warn,
    };
    let fail_on = table.read("fail_on", |it| it.one_of(&Damage::ALL.map(|it| (it.name(), it))))?;
    let fail_on = fail_on.filter(|it| *it != Damage::Error);
    let automatic = Automatic { mode, accepted: messages("accept")?, fail_on };
    Ok(Checks {
        times: times.unwrap_or(Checks::default().times),
        sometimes,
        allowed_assertions,
        history: None,
        automatic,
        stores: flows::stores(table)?,
        ignored: messages("ignore")?,
    })
}

fn phases(
    top: &Table,
    clients: Option<&Table>,
    checks: Option<&Table>,
    faults: Option<&Table>,
) -> Result<Phases, Error> {
    let time = |table: Option<&Table>, key, allowed, usual| {
        let value = table.and_then(|table| table.get(key));
        value.map_or(Ok(Duration::from_millis(usual)), |value| value.duration(allowed))
    };
    let warm_up = time(Some(top), "warm_up", LONG_TIMES, 0)?;
    if let Some(age) = top.get("age").filter(|_| warm_up > *TIMES.end()) {
        return Err(age.error("cannot stand beside a `warm_up` of more than one hour, which is an age, too; remove one"));
    }
    Ok(Phases {
        latency: time(faults, "latency", LATENCIES, 10)?,
        warm_up: warm_up + time(Some(top), "age", LONG_TIMES, 0)?,
        faults: time(faults, "lasts", LONG_TIMES, 10_000)?,
        recovery: time(faults, "recovery", TIMES, 5_000)?,
        patience: time(clients, "patience", TIMES, 3_000)?,
        check: time(checks, "within", TIMES, 30_000)?,
    })
}
