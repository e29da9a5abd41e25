//! The key `failover` of groups.

use stormglass_machine::NodeId;
use stormglass_process::Executable;

use super::bounds::TIMES;
use super::commands::Commands;
use super::node::change;
use super::placeholders::{Cluster, Member};
use super::values::{Table, Value};
use crate::change::Change;
use crate::platform::recipes::{RECIPES, Recipe};
use crate::platform::{Failover, Step, WITHIN};
use crate::tree::{Data, Tree};
use crate::{Error, Manifest};

/// The fast shutdown of PostgreSQL. At `SIGTERM` it would wait for its clients.
const SIGINT: i32 = 2;

/// Adds the standby to each group with a ready-made failover.
pub(super) fn add_standbys(tables: &mut Tree) -> Result<(), Error> {
    let Some(Data::Table(groups)) = tables.get_mut("nodes").map(|it| &mut it.data) else {
        return Ok(());
    };
    for (_, group) in groups {
        let Some(key) = group.get("failover").filter(|it| !it.is_table()) else { continue };
        if group.get("count").is_some_and(|it| it.scalar() != Some("1")) {
            return Err(key.origin.error(
                "a ready-made failover adds its own standby; remove `count`, or write the commands `demote` and `promote`",
            ));
        }
        let count = key.new_number(2);
        group.set("count", count);
    }
    Ok(())
}

/// Adds the failovers to a manifest that has its operators.
pub(super) fn complete(
    manifest: &mut Manifest,
    cluster: &Cluster,
    servers: &[(&str, Table)],
) -> Result<(), Error> {
    let mut ids = (0..).map(NodeId);
    for (position, (name, table)) in servers.iter().enumerate() {
        let nodes = Vec::from_iter(ids.by_ref().take(manifest.groups[position].nodes.len()));
        let Some(key) = table.get("failover") else { continue };
        super::deploy::check_members(manifest, key, &nodes)?;
        if table.read("once", Value::boolean)? == Some(true) {
            return Err(key.error("a node that runs once has no server; remove `once` or this key"));
        }
        let (steps, within) = match key.is_table() {
            true => {
                let own = key.table(&["demote", "promote", "within"])?;
                own.require("promote", "promote = \"COMMAND\", which makes a replica the primary")?;
                let [primary, next, ..] = nodes[..] else {
                    return Err(key.error("the group has no replica; raise its `count`"));
                };
                let mut add = |key, index: u32| {
                    own.read(key, |value| {
                        let place = Member { cluster, group: position, index };
                        let inner = &mut manifest.groups[position].nodes[index as usize].inner;
                        inner
                            .push(Commands { table, folder: &manifest.folder }.read(value, place)?);
                        Ok(inner.len() - 1)
                    })
                };
                let steps = vec![
                    Step::Demote { node: primary, command: add("demote", 0)?, restarts: false },
                    Step::Promote { node: next, command: add("promote", 1)? },
                ];
                (steps, own.read("within", |it| it.duration(TIMES))?.unwrap_or(WITHIN))
            }
            false => (ready_made(manifest, position, table, key, nodes[0])?, WITHIN),
        };
        for replica in &mut manifest.groups[position].nodes[1..] {
            change(replica, Change::new((), |it: Executable, ()| it.withdrawn()));
        }
        manifest.operators.platform.failovers.push(Failover {
            group: (*name).to_owned(),
            nodes,
            steps,
            within,
        });
    }
    Ok(())
}

fn ready_made(
    manifest: &mut Manifest,
    group: usize,
    table: &Table,
    key: &Value,
    primary: NodeId,
) -> Result<Vec<Step>, Error> {
    let (recipe, standby) = (key.one_of(&RECIPES)?, NodeId(primary.0 + 1));
    if let Some(equal) = table.get("equal") {
        return Err(
            equal.error("only one node of the group runs at first; remove this key or `failover`")
        );
    }
    let host = manifest.host(standby);
    let nodes =
        manifest.groups[group].nodes.first_chunk_mut::<2>().expect("it has got its standby");
    if recipe == Recipe::Postgres && table.get("stop_signal").is_none() {
        nodes.iter_mut().for_each(|it| change(it, Change::new(SIGINT, Executable::stop_signal)));
    }
    change(&mut nodes[1], Change::new((), |it: Executable, ()| it.twin()));
    manifest.operators.spares.insert(standby);
    recipe.steps(primary, nodes, &host).map_err(|problem| key.error(problem))
}
