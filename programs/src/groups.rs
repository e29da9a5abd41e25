//! Groups of nodes that run the same program, their versions and their names.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use stormglass_kernel::internal::Zone;
use stormglass_machine::NodeId;

use crate::executable::Temporary;
use crate::node::Tunables;
use crate::preparation::Unprepared;
use crate::{Executable, Node};

/// Returns the program of a node.
pub(crate) type Describe = Arc<dyn Fn(Node) -> Executable + Send + Sync>;

/// Nodes that run the same program.
pub(crate) struct Group {
    pub(crate) name: &'static str,
    count: u32,
    pub(crate) is_service: bool,
    /// The time after the faults within which its nodes must end, if they must.
    pub(crate) time_to_end: Option<Duration>,
    /// The programs, by the version of the scenario from which on they run.
    pub(crate) versions: BTreeMap<usize, Describe>,
}

impl Group {
    pub(crate) fn new(name: &'static str, count: u32, describe: Describe) -> Group {
        Group {
            name,
            count,
            is_service: false,
            time_to_end: None,
            versions: [(0, Temporary::of_test().give(describe))].into(),
        }
    }

    /// One of its nodes, if the `first` has this number.
    fn node(&self, first: u32, id: NodeId) -> Node {
        Node { id, group: self.name, first, count: self.count, is_service: self.is_service }
    }

    /// The program of one of its nodes in a version.
    pub(crate) fn program(&self, node: Node, version: usize, knobs: &Tunables) -> Executable {
        let (_, describe) = self.versions.range(..=version).next_back().expect("there is a first");
        let program = knobs.show_to(|| describe(node));
        if self.time_to_end.is_some() { program.ending() } else { program }
    }

    /// The programs of one of its nodes in all versions, the oldest first.
    pub(crate) fn programs(&self, node: Node, knobs: &Tunables) -> Vec<Executable> {
        self.versions.keys().map(|version| self.program(node, *version, knobs)).collect()
    }
}

/// The nodes of all groups, in the order of their numbers.
pub(crate) fn nodes_of(groups: &[Group]) -> impl Iterator<Item = (&Group, Node)> {
    let mut next = 0;
    groups.iter().flat_map(move |group| {
        let first = group.node(next, NodeId(next));
        next += group.count;
        first.all().map(move |node| (group, node))
    })
}

/// The node with a number, unless it is that of a client.
pub(crate) fn node_at(mut groups: &[Group], id: NodeId) -> Option<(&Group, Node)> {
    let mut first = 0;
    while let [group, rest @ ..] = groups {
        if id.0 < first + group.count {
            return Some((group, group.node(first, id)));
        }
        (groups, first) = (rest, first + group.count);
    }
    None
}

/// The names by which nodes are found, besides `node-0` and the like.
#[derive(Clone, Default, Hash)]
pub(crate) struct Names {
    pub(crate) hosts: Arc<Vec<(String, NodeId)>>,
    pub(crate) zone: Arc<Zone>,
    /// The nodes that come back with a new address.
    pub(crate) moving: Vec<NodeId>,
}

impl Names {
    /// Adds the names of a node: the host names of its programs, its usual name, and those of its group and its
    /// services.
    pub(crate) fn add(&mut self, node: Node, programs: &[Executable]) -> Result<(), Unprepared> {
        let zone = Arc::make_mut(&mut self.zone);
        zone.members
            .extend((node.count > 1 && node.is_named()).then(|| (node.group.to_owned(), node.id)));
        zone.services
            .extend(programs[0].services.iter().map(|(name, port)| (name.clone(), node.id, *port)));
        if programs[0].has_all_other_names() {
            zone.outside = Some(node.id);
        }
        self.moving.extend(programs[0].changes_address.then_some(node.id));
        let chosen = programs.iter().filter_map(|program| program.host_name.clone());
        // Containers may have equal host names.
        let shared = chosen.clone().filter(|name| node.is_service && name != "localhost");
        for alias in shared.chain(programs[0].topology.aliases.clone()).map(|name| (name, node.id))
        {
            check_host_name(&alias.0)?;
            if !zone.members.contains(&alias) {
                zone.members.push(alias);
            }
        }
        programs[0].topology.add_to(zone, node)?;
        let of_group = (node.count == 1 && node.is_named()).then(|| node.group.to_owned());
        for name in chosen.filter(|_| !node.is_service).chain([node.name()]).chain(of_group) {
            check_host_name(&name)?;
            let same = self.hosts.iter().find(|(other, _)| other.eq_ignore_ascii_case(&name));
            let address = same.map(|(_, other)| stormglass_kernel::address_of(*other));
            match address.or_else(|| stormglass_kernel::resolve(&name).filter(|_| !node.is_service))
            {
                None => Arc::make_mut(&mut self.hosts).push((name, node.id)),
                Some(address) if address == node.ip() => {}
                Some(address) => {
                    return Err(format!(
                        "{name:?} is the name of {address} and of {}: rename one of them",
                        node.ip()
                    )
                    .into());
                }
            }
        }
        Ok(())
    }
}

/// Checks the form of a host name.
///
/// # Errors
///
/// The problem and its remedy.
pub fn check_host_name(name: &str) -> Result<(), String> {
    let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "-_.".contains(letter);
    if !(1..=64).contains(&name.len()) || !name.chars().all(is_allowed) {
        return Err(format!(
            "{name:?} is no host name: use up to 64 letters, digits, hyphens, underscores and dots"
        ));
    }
    Ok(())
}

/// A node, and its programs in all versions.
pub(crate) type Versions = (Node, Vec<Executable>);
