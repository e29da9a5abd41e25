//! The table `[operators]`, and the keys `spare` and `equal` of groups.

use std::path::Path;
use std::time::Duration;

use stormglass_machine::NodeId;

use super::bounds::TIMES;
use super::commands::Commands;
use super::node;
use super::outline::{ANYTIME, CLIENT, FINALLY};
use super::placeholders::{Cluster, Member};
use super::values::{Table, Value};
use crate::Error;
use crate::manifest::{Group, Manifest, check_name};
use crate::operators::{Effect, Operator, Operators, Targets};

const KEYS: &[&str] = &["run", "in", "effect", "times", "within"];
const EFFECTS: [(&str, Effect); 4] = [
    ("restart", Effect::Restart),
    ("new disk", Effect::NewDisk),
    ("join", Effect::Join),
    ("leave", Effect::Leave),
];
const WITHIN: Duration = Duration::from_secs(10);

type Named<'m> = (&'m str, Table<'m>);

/// The table of each operator.
pub(super) fn tables<'m>(top: &Table<'m>, servers: &[Named]) -> Result<Vec<Named<'m>>, Error> {
    let table = |(name, value): (&'m str, Value<'m>)| {
        if !value.is_table() {
            return Err(value.error(
                "is no operator; write a table such as [operators.compact], with its `run`",
            ));
        }
        check_name(name).map_err(|remedy| value.error(remedy))?;
        if [CLIENT, ANYTIME, FINALLY].contains(&name) || servers.iter().any(|it| it.0 == name) {
            return Err(value.error("a group of nodes has this name; rename the operator"));
        }
        let is_inside = value.entry("in").is_some();
        let table = value.table(&if is_inside { KEYS.to_vec() } else { node::keys(KEYS) })?;
        if let Some(key) = table.get("effect").or(table.get("within")).filter(|_| !is_inside) {
            return Err(key.error_with(
                "only an operator inside a server has this key; add",
                "in = \"GROUP\"",
            ));
        }
        if table.get("effect").is_none() {
            table.require("run", "run = \"EXECUTABLE ARGUMENTS\"")?;
        }
        Ok((name, table))
    };
    top.read("operators", Value::entries)?.unwrap_or_default().into_iter().map(table).collect()
}

/// Gives the servers their inner commands.
struct Reader<'r> {
    groups: &'r mut [Group],
    servers: &'r [Named<'r>],
    cluster: &'r Cluster,
    folder: &'r Path,
}

/// Adds the operators to a manifest that has its groups.
pub(super) fn complete(
    manifest: &mut Manifest,
    cluster: &Cluster,
    servers: &[Named],
    tables: &[Named],
) -> Result<(), Error> {
    let has_load = manifest.clients.as_ref().is_some_and(|it| it.load.is_some());
    let mut reader =
        Reader { groups: &mut manifest.groups, servers, cluster, folder: &manifest.folder };
    let Operators { all, spares, compared, .. } = &mut manifest.operators;
    *all = tables
        .iter()
        .map(|(name, table)| reader.operator(name, table))
        .collect::<Result<_, _>>()?;
    let meets = |effect, node: &NodeId| {
        all.iter().any(|it| it.effect == Some(effect) && it.targets.contains_key(node))
    };
    for (name, table) in servers {
        let members = reader.targets(&[name], table.get("equal"))?;
        if let Some(count) = table.get("spare") {
            spares.extend(
                members.keys().rev().take(count.number(0..=members.len() as u32)? as usize),
            );
            if !spares.iter().all(|node| meets(Effect::Join, node)) {
                return Err(count.error_with(
                    &format!("nothing starts a spare node; add an operator in `{name}` with"),
                    "effect = \"join\"",
                ));
            }
        }
        match table.get("equal") {
            Some(key) if members.len() < 2 => {
                return Err(key.error("the group has only one node; raise its `count`"));
            }
            Some(key) if has_load => {
                return Err(
                    key.error("members never settle under `clients.load`; remove one of them")
                );
            }
            Some(_) => compared.push(((*name).to_owned(), members)),
            None => {}
        }
    }
    for (operator, (_, table)) in all.iter().zip(tables) {
        if let Some(key) = table.get("effect").filter(|_| has_load) {
            return Err(key.error(
                "the effect may keep a server down while the checker of `clients.load` runs; remove one of them",
            ));
        }
        let may_be_absent = |node| spares.contains(node) || meets(Effect::Leave, node);
        if operator.effect == Some(Effect::Join) && !operator.targets.keys().any(may_be_absent) {
            return Err(table.whole.error_with(
                "no node can join; add",
                "spare = 1 to its group, or an operator with effect = \"leave\"",
            ));
        }
    }
    Ok(())
}

impl Reader<'_> {
    fn operator(&mut self, name: &str, table: &Table) -> Result<Operator, Error> {
        let targets = match table.get("in") {
            None => self.targets(&[name], None)?,
            Some(list) => {
                // A node that runs once, or must end, has no server.
                let groups = self.groups.iter().zip(self.servers);
                let groups = groups.filter(|(group, (_, it))| {
                    it.get("once").is_none_or(|once| matches!(once.boolean(), Ok(false)))
                        && group.nodes[0].time_to_end.is_none()
                });
                let names = Vec::from_iter(
                    groups.flat_map(|(it, _)| [it.name.clone()].into_iter().chain(it.hosts())),
                );
                let names = Vec::from_iter(names.iter().map(|name| (&**name, &**name)));
                let chosen: Vec<_> =
                    list.items().iter().map(|it| it.one_of(&names)).collect::<Result<_, _>>()?;
                if chosen.is_empty() {
                    return Err(list.error("is empty; name a group or some hosts"));
                }
                self.targets(&chosen, table.get("run"))?
            }
        };
        let effect = table.read("effect", |it| it.one_of(&EFFECTS))?;
        let times = table.read("times", |it| it.number(1..=100))?;
        Ok(Operator {
            name: name.to_owned(),
            targets,
            effect,
            may_repeat: effect.is_none() && times.is_none(),
            times: times.unwrap_or(if effect.is_some() { 1 } else { 3 }),
            within: table.read("within", |it| it.duration(TIMES))?.unwrap_or(WITHIN),
        })
    }

    /// The nodes of these groups and hosts. Adds a command to each.
    fn targets(&mut self, names: &[&str], command: Option<&Value>) -> Result<Targets, Error> {
        let (mut targets, mut ids) = (Targets::new(), (0..).map(NodeId));
        for (group, members) in self.groups.iter_mut().enumerate() {
            let (hosts, Group { name, nodes, .. }) = (Vec::from_iter(members.hosts()), members);
            for ((node, index), id) in nodes.iter_mut().zip(0..).zip(&mut ids) {
                if !names.iter().any(|it| it == name || *it == hosts[index as usize]) {
                    continue;
                }
                targets.insert(id, command.map(|_| node.inner.len()));
                if let Some((command, (_, table))) = command.zip(self.servers.get(group)) {
                    let place = Member { cluster: self.cluster, group, index };
                    node.inner.push(Commands { table, folder: self.folder }.read(command, place)?);
                }
            }
        }
        Ok(targets)
    }
}
