//! Lists the groups of a manifest with their sizes, which the placeholders of each node need.

use std::path::Path;

use super::bounds::MOST_NODES;
use super::commands::Commands;
use super::placeholders::Members;
use super::values::{Table, Value};
use super::{application, flows, work};
use crate::Error;
use crate::flows::CHECKER;
use crate::manifest::{Role, hosts_of};

/// The groups of the nodes of clients and checks.
pub(super) const CLIENT: &str = "client";
pub(super) const ANYTIME: &str = "anytime";
pub(super) const FINALLY: &str = "finally";

/// A group whose nodes have not been read yet.
pub(super) struct Outline<'t, 'm> {
    pub(super) name: &'m str,
    pub(super) role: Role,
    pub(super) table: &'t Table<'m>,
    /// The command of each node.
    pub(super) commands: Vec<Value<'m>>,
}

impl Outline<'_, '_> {
    /// True if it is a service with the name of another group, or of one of its hosts.
    fn may_take(&self, group: &str) -> bool {
        let further = [self.table.items("host_name"), self.table.items("aliases")].concat();
        let mut names = further.iter().filter_map(|it| it.string().ok()).chain([self.name]);
        self.table.whole.is_literal()
            && names.any(|it| it.split('-').next().is_some_and(|it| it.eq_ignore_ascii_case(group)))
    }

    pub(super) fn members(&self) -> Members {
        let hosts =
            hosts_of(self.name, self.commands.len(), self.table.whole.is_literal()).collect();
        let address = self.table.get("address").and_then(|it| it.scalar().ok());
        Members { name: self.name.to_owned(), hosts, address }
    }
}

pub(super) fn outlines<'t, 'm>(
    servers: &'t [(&'m str, Table<'m>)],
    clients: Option<&'t Table<'m>>,
    checks: Option<&'t Table<'m>>,
    operators: &'t [(&'m str, Table<'m>)],
    folder: &Path,
) -> Result<Vec<Outline<'t, 'm>>, Error> {
    let mut outlines = Vec::new();
    let flows = clients.and_then(|table| Some((table, flows::key(table)?)));
    let clients =
        clients.map(|it| (CLIENT, Role::Client, it, application::usual_clients(servers, it)));
    let servers = servers.iter().map(|(name, table)| (*name, Role::Server, table, 1));
    for (name, role, table, usual) in servers.chain(clients) {
        let count = table.read("count", |count| count.number(1..=MOST_NODES))?.unwrap_or(usual);
        let run = application::run(table)?;
        outlines.push(Outline { name, role, table, commands: vec![run.clone(); count as usize] });
    }
    let automatic = checks.map(|it| it.read("automatic", Value::boolean)).transpose()?.flatten();
    if let Some((table, key)) = flows.filter(|_| automatic != Some(false)) {
        let commands = vec![key.clone()];
        outlines.push(Outline { name: CHECKER, role: Role::Finally, table, commands });
    }
    for (name, role) in [(ANYTIME, Role::Anytime), (FINALLY, Role::Finally)] {
        let work = checks.filter(|_| role == Role::Finally).map(work::commands).transpose()?;
        let outline = checks.map(|table| Outline {
            name,
            role,
            table,
            commands: [Commands { table, folder }.of(name), work.unwrap_or_default()].concat(),
        });
        outlines.extend(outline.filter(|outline| !outline.commands.is_empty()));
    }
    for (name, table) in operators.iter().filter(|(_, table)| table.get("in").is_none()) {
        let commands = Vec::from_iter(table.get("run").cloned());
        outlines.push(Outline { name, role: Role::Operator, table, commands });
    }
    for (usual, other) in [
        (CLIENT, "stormglass-client"),
        (ANYTIME, "stormglass-anytime"),
        (FINALLY, "stormglass-finally"),
    ] {
        if outlines.iter().any(|it| it.may_take(usual)) {
            outlines
                .iter_mut()
                .filter(|it| it.role != Role::Server && it.name == usual)
                .for_each(|it| it.name = other);
        }
    }
    let mut all =
        outlines.iter().flat_map(|outline| outline.commands.iter().map(|_| outline.table));
    match all.nth(MOST_NODES as usize) {
        None => Ok(outlines),
        Some(table) => Err(table.whole.error(format!(
            "there are more than {MOST_NODES} nodes, with those of clients and checks; lower a `count`"
        ))),
    }
}
