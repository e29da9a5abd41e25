//! The keys `must_recover` and `health`. The defaults of a check are those of the node's image, and then Docker's.

use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_process::Executable;

use super::bounds::TIMES;
use super::commands::Commands;
use super::placeholders::{Cluster, Member};
use super::values::{Table, Value};
use crate::change::Change;
use crate::manifest::{Command, Node};
use crate::operators::HealthCheck;
use crate::{Error, Manifest};

/// The usual interval and timeout.
const USUAL: Duration = Duration::from_secs(30);
const RETRIES: u32 = 3;

/// Most time in which a node must become healthy, unless `checks.within` is longer.
const LONGEST: Duration = Duration::from_mins(10);

/// Adds the checkers of single servers to a manifest that has its groups.
pub(super) fn complete(
    manifest: &mut Manifest,
    cluster: &Cluster,
    servers: &[(&str, Table)],
    faults: Option<&Table>,
) -> Result<(), Error> {
    let (hosts, damaged) = (manifest.hosts(), faults.and_then(|it| it.get("damage_files")));
    let mut ids = (0..).map(NodeId);
    for (group, (_, table)) in servers.iter().enumerate() {
        for ((node, index), id) in manifest.groups[group].nodes.iter_mut().zip(0..).zip(&mut ids) {
            // A server may refuse to start with damaged files.
            let is_spared = table.read("once", Value::boolean)? == Some(true)
                || node.time_to_end.is_some()
                || table.get("allow_exit").is_some_and(|it| !it.is_literal())
                || damaged.is_some_and(|it| it.entry(&hosts[id.index()]).is_some());
            if table.read("must_recover", Value::boolean)?.unwrap_or(!is_spared) {
                manifest.operators.recovering.insert(id);
            }
            let commands = Commands { table, folder: &manifest.folder };
            let Some((command, mut check)) =
                read(node, commands, Member { cluster, group, index })?
            else {
                continue;
            };
            check.within = check.within.max(manifest.phases.check);
            if table.get("ready").is_none() {
                node.ready = Some(command.clone());
                let limits = Change::new(check, |node: Executable, it| {
                    node.ready_within(it.within, it.timeout)
                });
                node.options = [node.options.clone(), limits].into_iter().collect();
            }
            node.inner.push(command);
            manifest.operators.healthy.insert(id, check);
        }
    }
    Ok(())
}

fn read(
    node: &Node,
    commands: Commands,
    place: Member,
) -> Result<Option<(Command, HealthCheck)>, Error> {
    let key = commands.table.get("health");
    let is_on = key.and_then(|it| it.boolean().ok());
    let runs_once = commands.table.read("once", Value::boolean)? == Some(true);
    if is_on == Some(false) || runs_once || node.time_to_end.is_some() {
        return Ok(None);
    }
    let keys = &["command", "interval", "timeout", "retries", "start_period"];
    let table = key.filter(|_| is_on.is_none()).map(|it| it.table(keys)).transpose()?;
    let get = |key| table.as_ref()?.get(key);
    let of_image = node.image.as_ref().and_then(|image| image.config().health.as_ref());
    let command = match (get("command"), of_image.filter(|it| !it.command.is_empty()), key) {
        (Some(command), ..) => commands.read(command, place)?,
        (None, Some(health), _) => Command { words: health.command.clone(), ..node.run.clone() },
        // Compose files share the times among all services.
        (None, None, Some(key)) if key.is_literal() && key.is_table() => return Ok(None),
        (None, None, Some(key)) if key.is_literal() => {
            return Err(key.error(
                "neither that service nor its image has a health check; add a `healthcheck` to it",
            ));
        }
        (None, None, Some(key)) => {
            return Err(
                key.error_with("no image brings a health check; write", "{ command = \"…\" }")
            );
        }
        (None, None, None) => return Ok(None),
    };
    let time = |key, of_image: Option<Duration>, usual| {
        get(key).map_or(Ok(of_image.unwrap_or(usual).min(LONGEST)), |it| it.duration(TIMES))
    };
    let interval = time("interval", of_image.and_then(|it| it.interval), USUAL)?;
    let timeout = time("timeout", of_image.and_then(|it| it.timeout), USUAL)?;
    let start = time("start_period", of_image.and_then(|it| it.start_period), Duration::ZERO)?;
    let retries = get("retries").map(|it| it.number(1..=u32::MAX)).transpose()?;
    let retries = retries.or(of_image.and_then(|it| it.retries)).unwrap_or(RETRIES);
    // A try that begins in the start period does not count, and each try may hang.
    let uncounted = if start.is_zero() { start } else { start + timeout };
    let within = LONGEST.min(uncounted + (interval + timeout) * retries);
    Ok(Some((command, HealthCheck { command: node.inner.len(), timeout, within })))
}
