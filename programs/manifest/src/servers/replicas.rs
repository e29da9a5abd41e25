//! The key `replica_of`, which makes a ready-made server a read replica of another group.

use std::collections::BTreeMap;

use stormglass_machine::NodeId;

use crate::Error;
use crate::error::{excerpt, remedy};
use crate::manifest::{Group, check_name};
use crate::tree::{Data, QUOTED, Tree};

const KEY: &str = "replica_of";

/// The part of a group in a replication.
pub(super) enum Part {
    Primary,
    /// Each replica of MySQL needs an `id` of its own.
    Replica {
        primary: String,
        id: String,
    },
}

/// Checks each `replica_of`, and lets the replica wait for its primary. Returns the parts by the positions of their groups.
pub(super) fn connect(groups: &mut [(String, Tree)]) -> Result<BTreeMap<usize, Part>, Error> {
    let mut parts = BTreeMap::new();
    for position in 0..groups.len() {
        let Some(key) = groups[position].1.get(KEY).cloned() else { continue };
        let primary = find_primary(groups, &groups[position].1, &key)?;
        let options = groups[primary].1.get("server_options").cloned();
        let replica = &mut groups[position].1;
        // PostgreSQL refuses a replica with lower limits than its primary has.
        if let (Some(options), None) = (options, replica.get("server_options")) {
            replica.set("server_options", options);
        }
        let mut awaited = replica.take("depends_on").unwrap_or_else(|| key.clone());
        match &mut awaited.data {
            Data::Table(_) => awaited.set(key.text()?, key.origin.with(Data::Text("ready".into()))),
            Data::List(names) => names.push(key.clone()),
            _ => awaited = awaited.origin.with(Data::List(vec![awaited.clone(), key.clone()])),
        }
        replica.set("depends_on", awaited);
        let id = format!("{}{{index}}", 100 + position);
        parts.insert(position, Part::Replica { primary: key.text()?.to_owned(), id });
        parts.insert(primary, Part::Primary);
    }
    Ok(parts)
}

fn find_primary(groups: &[(String, Tree)], replica: &Tree, key: &Tree) -> Result<usize, Error> {
    let name = key.text()?;
    let server = replica.get("server").and_then(Tree::scalar);
    let Some(server @ ("postgres" | "mysql")) = server else {
        return Err(key.error("only ready-made PostgreSQL and MySQL have replicas; set `server` to \"postgres\" or \"mysql\""));
    };
    let position = groups.iter().position(|it| it.0 == name).ok_or_else(|| {
        let remedy = remedy(name, &Vec::from_iter(groups.iter().map(|it| &*it.0)));
        key.error(format!("there is no group `{}`; {remedy}", excerpt(name, QUOTED)))
    })?;
    let primary = &groups[position].1;
    check_name(name).map_err(|remedy| primary.error(remedy))?;
    Err(key.error(if primary.get("server").and_then(Tree::scalar) != Some(server) {
        format!("{name} runs another server; name a group with server = \"{server}\"")
    } else if primary.get(KEY).is_some() {
        format!("{name} is a replica itself; name the primary")
    } else if primary.get("count").is_some_and(|it| it.scalar() != Some("1")) {
        format!("a primary is a single node; remove the `count` of {name}")
    } else if primary.get("failover").or(replica.get("failover")).is_some() {
        "a read replica takes no part in a failover; remove this key or `failover`".to_owned()
    } else {
        return Ok(position);
    }))
}

/// The primary of each node that is a read replica.
pub(crate) fn primaries(tables: &Tree, groups: &[Group]) -> BTreeMap<NodeId, NodeId> {
    let names = groups.iter().flat_map(|group| group.nodes.iter().map(|_| &*group.name));
    let nodes = Vec::from_iter(names.zip((0..).map(NodeId)));
    BTreeMap::from_iter(nodes.iter().filter_map(|(group, node)| {
        let primary = tables.get("nodes")?.get(group)?.get(KEY)?.scalar()?;
        Some((*node, nodes.iter().find(|it| it.0 == primary)?.1))
    }))
}
