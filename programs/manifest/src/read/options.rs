//! The keys that stand for one option of `Programs`, `Settings` or `Executable`.
//!
//! A row has the name of a key, and a function that checks its value and returns its effect. No other file needs to
//! know the key. An effect on `Programs` is a [`ClusterOption`], which the scenario applies.

use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use stormglass_machine::NodeId;
use stormglass_process::internal::Url;
use stormglass_process::{CrashModel, Executable};
use stormglass_simulator::{AIMED_FAULTS, ClockStep, Settings};

use super::bounds::{LATENCIES, LONG_TIMES, MOST_NODES, TIMES};
use super::reader::{Reader, set};
use super::values::{Table, Value};
use super::{containers, limits};
use crate::Error;
use crate::change::Change;
use crate::manifest::FOLDER;
use crate::options::ClusterOption;

/// A key of the whole cluster. Its function also gets the servers by their host names.
pub(super) type ClusterKey<T> = (&'static str, fn(&Value, &[(&str, NodeId)]) -> Result<T, Error>);

/// A key of a node. Its function also gets the reader that fills in the node's placeholders.
pub(super) type NodeKey = (&'static str, fn(&Value, &Reader) -> Result<Change<Executable>, Error>);

/// The keys before the first table.
pub(super) const TOP: &[ClusterKey<ClusterOption>] = &[
    ("seeds_per_start", |it, _| it.number(1..=1_000_000).map(ClusterOption::SeedsPerStart)),
    ("snapshots", |it, _| it.boolean().map(ClusterOption::Snapshots)),
    ("start_date", |it, _| date(it).map(ClusterOption::StartDate)),
    ("warm_up", |it, _| {
        // No start takes so long, so a restart does not get this time again.
        let time = it.duration(LONG_TIMES)?;
        Ok(if TIMES.contains(&time) {
            ClusterOption::WarmUp(time)
        } else {
            ClusterOption::Age(time)
        })
    }),
    ("age", |it, _| it.duration(LONG_TIMES).map(ClusterOption::Age)),
];

/// The keys of `[faults]`.
pub(super) const FAULTS: &[ClusterKey<ClusterOption>] = &[
    ("faulty", |it, _| it.number(0..=MOST_NODES).map(ClusterOption::Faulty)),
    ("aimed", |it, _| {
        let switch = if it.boolean()? { AIMED_FAULTS.on() } else { AIMED_FAULTS.off() };
        Ok(ClusterOption::Switch(switch))
    }),
    ("wait_out_outages", |it, _| it.boolean().map(ClusterOption::WaitOutOutages)),
    ("learned_plan", |it, _| it.boolean().map(ClusterOption::LearnedPlan)),
    ("crash_model", |it, _| {
        let models = [("ext4", CrashModel::Ext4), ("posix", CrashModel::Posix)];
        it.one_of(&models).map(ClusterOption::CrashModel)
    }),
    ("grace_period", |it, _| it.duration(TIMES).map(ClusterOption::GracePeriod)),
    ("longest_stall", |it, _| {
        it.duration(Duration::ZERO..=*TIMES.end()).map(ClusterOption::LongestStall)
    }),
    ("idle_timeout", |it, _| it.duration(LONG_TIMES).map(ClusterOption::IdleTimeout)),
    ("loopback", |it, _| it.boolean().map(ClusterOption::Loopback)),
    ("ports", |it, _| ports(it).map(ClusterOption::Ports)),
    ("places", |it, _| it.boolean().map(ClusterOption::Places)),
    ("domains", domains),
    ("damage_files", damage_files),
];

/// The keys of `[faults]` that are fields of the settings.
pub(super) const SETTINGS: &[ClusterKey<Change<Settings>>] = &[
    ("sync_latency", |it, _| {
        set(it.duration(LATENCIES)?, |rest, flush| Settings { flush, ..rest })
    }),
    ("clock_step", |it, _| {
        set(it.duration(*TIMES.start()..=ClockStep::LARGEST)?, |mut settings: Settings, most| {
            settings.faults.clock_step = most * u32::from(!settings.faults.clock_step.is_zero());
            settings
        })
    }),
    ("max_events", |it, _| {
        set(u64::from(it.number(1..=u32::MAX)?), |rest, max_events| Settings { max_events, ..rest })
    }),
];

/// The keys of servers, clients and checks.
pub(super) const NODE: &[NodeKey] = &[
    ("root", |it, node| set(node.path(it, Path::is_dir, "folder")?, Executable::root)),
    ("user", |it, node| set(node.user(it)?, Executable::user)),
    ("working_folder", |it, node| {
        set(Path::new(FOLDER).join(node.text(it)?), Executable::working_folder)
    }),
    ("host_name", |it, node| set(node.text(it)?, Executable::host_name)),
    ("volumes", super::volumes::read),
    ("read_only", |it, _| set(it.boolean()?, Executable::read_only)),
    ("limits", |it, _| set(limits::read(it)?, Executable::limits)),
    ("work_takes_time", |it, _| set(it.boolean()?, Executable::work_takes_time)),
    ("sdk_library", |it, _| set(it.boolean()?, Executable::sdk_library)),
];

/// The keys of servers alone.
pub(super) const SERVER: &[NodeKey] = &[
    ("ready", ready),
    ("expose", |it, _| ports(it)?.into_iter().map(|port| set(port, Executable::expose)).collect()),
    ("post_start", containers::post_start),
    ("stop_signal", containers::stop_signal),
    ("aliases", containers::aliases),
    ("networks", containers::networks),
    ("address", |it, node| set(containers::address(it, node)?, Executable::address)),
    ("extra_hosts", containers::extra_hosts),
    ("services", services),
    ("new_address", |it, _| set(it.boolean()?, Executable::new_address)),
    ("recreate", |it, _| set(it.boolean()?, Executable::recreate)),
    ("depends_on", depends_on),
    ("once", |it, _| set(it.boolean()?, Executable::once)),
    ("cache", |it, _| set(it.boolean()?, Executable::cache)),
    ("python_lines", |it, _| set(it.boolean()?, Executable::python_lines)),
    ("restart", |it, _| set(it.boolean()?, Executable::restart)),
];

pub(super) fn names<F>(keys: &[(&'static str, F)]) -> Vec<&'static str> {
    keys.iter().map(|(name, _)| *name).collect()
}

/// The effect of those of the keys that a table has.
pub(super) fn read<T, All: FromIterator<T>, C: ?Sized, F>(
    table: Option<&Table>,
    keys: &[(&str, F)],
    context: &C,
) -> Result<All, Error>
where
    F: Fn(&Value, &C) -> Result<T, Error>,
{
    keys.iter().filter_map(|(name, read)| Some(read(table?.get(name)?, context))).collect()
}

fn ports(list: &Value) -> Result<Vec<u16>, Error> {
    list.items().iter().map(|port| Ok(port.number(1..=u16::MAX.into())? as u16)).collect()
}

/// A day, or a time in UTC.
fn date(value: &Value) -> Result<SystemTime, Error> {
    /// The beginning of 2200.
    const LATEST: Duration = Duration::from_secs(7_258_118_400);
    let text = value.scalar().unwrap_or_default();
    let time = if text.contains(':') { text } else { format!("{text}T00:00:00Z") };
    // The parser would overlook some offsets.
    let time = Some(time.trim_end_matches("+00:00")).filter(|it| it.matches(':').count() == 2);
    let date = time.and_then(|time| humantime::parse_rfc3339_weak(time).ok());
    date.filter(|date| *date <= UNIX_EPOCH + LATEST).ok_or_else(|| {
        value.error(
            "write a date from 1970 to 2199 in UTC, such as 2028-02-29 or 2038-01-19T03:14:00Z",
        )
    })
}

fn domains(list: &Value, servers: &[(&str, NodeId)]) -> Result<ClusterOption, Error> {
    let domain = |hosts: &Value| {
        if !hosts.is_array() || hosts.items().is_empty() {
            return Err(
                hosts.error(r#"a domain is a list of servers; write [["db-0", "api-0"], …]"#)
            );
        }
        hosts.items().iter().map(|host| host.one_of(servers)).collect()
    };
    list.items().iter().map(domain).collect::<Result<_, _>>().map(ClusterOption::Domains)
}

fn damage_files(table: &Value, servers: &[(&str, NodeId)]) -> Result<ClusterOption, Error> {
    if !table.is_table() {
        return Err(table.error_with("names no server; write", r#"{ db-0 = "/data" }"#));
    }
    let table = table.table(&Vec::from_iter(servers.iter().map(|(host, _)| *host)))?;
    let folders =
        servers.iter().flat_map(|(host, node)| table.items(host).into_iter().map(|it| (*node, it)));
    let damage =
        |(node, folder): (NodeId, Value)| Ok((node, Path::new(FOLDER).join(folder.string()?)));
    folders.map(damage).collect::<Result<_, _>>().map(ClusterOption::DamageFiles)
}

/// The conditions of a ready node. Its `command` is read with the node's other commands.
fn ready(value: &Value, node: &Reader) -> Result<Change<Executable>, Error> {
    let table = value.table(&["port", "output", "url", "command"])?;
    let ports = table.read("port", ports)?.unwrap_or_default();
    let output = table.read("output", |it| set(node.text(it)?, Executable::ready_after))?;
    let url = table.read("url", |it| {
        let url = node.text(it)?;
        Url::parse(&url).map_err(|problem| it.error(problem))?;
        set(url, Executable::ready_at_url)
    })?;
    if ports.is_empty() && output.is_none() && url.is_none() && table.get("command").is_none() {
        return Err(value.error_with("is empty; write", "{ port = 80 } or { output = \"…\" }"));
    }
    let ports = ports.into_iter().map(|port| Change::new(port, Executable::ready_at));
    Ok(ports.chain(output).chain(url).collect())
}

/// A list of groups, or a table with the condition of each.
fn depends_on(value: &Value, node: &Reader) -> Result<Change<Executable>, Error> {
    let groups = node.top.read("nodes", Value::entries)?.unwrap_or_default();
    let groups = Vec::from_iter(groups.iter().map(|(name, _)| (*name, (*name).to_owned())));
    if !value.is_table() {
        return value
            .items()
            .iter()
            .map(|it| set(it.one_of(&groups)?, Executable::depends_on))
            .collect();
    }
    value.table(&Vec::from_iter(groups.iter().map(|(name, _)| *name)))?;
    let conditions: [(_, fn(_, String) -> _); 2] =
        [("ready", Executable::depends_on), ("started", Executable::starts_after)];
    value
        .entries()?
        .into_iter()
        .map(|(group, it)| set(group.to_owned(), it.one_of(&conditions)?))
        .collect()
}

fn services(table: &Value, _: &Reader) -> Result<Change<Executable>, Error> {
    if !table.is_table() {
        return Err(table.error_with("names no service; write", "{ peers = 2380 }"));
    }
    let service = |(name, port): (&str, Value)| {
        if !(1..63).contains(&name.len())
            || !name.chars().all(|it| it.is_ascii_alphanumeric() || it == '-')
        {
            return Err(
                port.error("is no name of a service; use up to 62 letters, digits and hyphens")
            );
        }
        set(
            (name.to_owned(), port.number(1..=u16::MAX.into())? as u16),
            |node: Executable, (name, port)| node.service(name, port),
        )
    };
    table.entries()?.into_iter().map(service).collect()
}
