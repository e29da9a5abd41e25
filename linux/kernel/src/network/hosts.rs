//! Names of hosts.

use std::net::IpAddr;
use std::sync::Arc;

use stormglass_machine::NodeId;

use super::Zone;
use super::address::{loopback, node_at, resolve};
use crate::Kernel;
use crate::internal::Family;

/// The fault families of lookups. The last one needs a node whose address has changed.
pub(super) const LOOKUP_FAULTS: [Family; 3] =
    [Family::SLOW_LOOKUP, Family::FAILING_LOOKUP, Family::STALE_LOOKUP];

/// The flags with which the resolver of functions opens `/etc/hosts`. It only meets the faults of lookups there, so the file
/// is not generated. Linux ignores `O_ASYNC` beside `O_PATH`, so no program passes both.
pub const O_LOOKUP: i32 = crate::files::O_PATH | 0o20000;

/// The entries of a list that have a name. Without optimisation, these patterns skip the others several times as fast as
/// an iterator and a comparison of texts.
fn entries_named<'l>(mut list: &'l [(String, NodeId)], name: &str) -> Vec<&'l (String, NodeId)> {
    const LOWER_CASE: u8 = 0x20;
    let mut found = Vec::new();
    let [.., last] = *name.as_bytes() else { return found };
    while let [entry, rest @ ..] = list {
        if let [.., other] = *entry.0.as_bytes()
            && other | LOWER_CASE == last | LOWER_CASE
            && entry.0.eq_ignore_ascii_case(name)
        {
            found.push(entry);
        }
        list = rest;
    }
    found
}

impl Kernel {
    /// Adds the names of groups and services.
    #[doc(hidden)]
    #[must_use]
    pub fn with_zone(mut self, zone: Arc<Zone>) -> Self {
        self.network.zone = zone;
        self
    }

    /// Sets the nodes that are [withdrawn](Zone::withdrawn). Their connections stay open.
    #[doc(hidden)]
    pub fn set_withdrawn(&mut self, nodes: &[NodeId]) {
        if self.network.zone.withdrawn != nodes {
            let zone = Arc::make_mut(&mut self.network.zone);
            (zone.withdrawn, zone.changes) = (nodes.to_vec(), zone.changes + 1);
        }
    }

    /// True if this is the host name of a withdrawn node.
    #[doc(hidden)]
    pub fn is_withdrawn(&self, host: &str) -> bool {
        let withdrawn = &self.network.zone.withdrawn;
        self.network.names.iter().any(|(name, node)| withdrawn.contains(node) && name == host)
    }

    /// False for the entry of a withdrawn node, if another node of the list serves its name.
    fn serves(&self, (name, node): &(String, NodeId), all: &[(String, NodeId)]) -> bool {
        let withdrawn = &self.network.zone.withdrawn;
        !withdrawn.contains(node) || all.iter().all(|it| it.0 != *name || withdrawn.contains(&it.1))
    }

    /// The content of `/etc/hosts`. Each change adds an empty line, since Go reads a file of the same size only once.
    pub(crate) fn hosts_file(&self) -> String {
        let lines = self.hosts().into_iter().map(|(name, ip)| format!("{ip} {name}\n"));
        String::from_iter(lines) + &"\n".repeat(self.network.zone.changes)
    }

    /// Gives nodes further names. Each resolves to the IPv4 address of its node.
    #[must_use]
    pub fn with_names(self, names: Vec<(String, NodeId)>) -> Self {
        self.with_shared_names(Arc::new(names))
    }

    /// Like [`with_names`](Kernel::with_names), with one list for all nodes.
    #[doc(hidden)]
    #[must_use]
    pub fn with_shared_names(mut self, names: Arc<Vec<(String, NodeId)>>) -> Self {
        self.network.names = names;
        self
    }

    /// Gives a node a further name, while programs run.
    #[doc(hidden)]
    pub fn add_name(&mut self, name: &str, node: NodeId) {
        Arc::make_mut(&mut self.network.names).insert(0, (name.to_owned(), node));
    }

    /// The canonical host name of a node, or else `node 3`.
    pub(super) fn name_of_node(&self, node: NodeId) -> String {
        let named = self.network.names.iter().find(|(_, named)| *named == node);
        named.map_or_else(|| format!("node {node}"), |(name, _)| name.clone())
    }

    /// All names that resolve, in the order of `/etc/hosts`. The first name of an address is its canonical one.
    pub fn hosts(&self) -> Vec<(String, IpAddr)> {
        let local = [("localhost", false), ("ip6-localhost", true)];
        let local = local.into_iter().map(|(name, is_v6)| (name.to_owned(), loopback(is_v6)));
        let nodes =
            self.named_nodes().filter(|(name, _)| self.extra_hosts().all(|it| it.0 != *name));
        let nodes = nodes.map(|(name, node)| (name, self.answered_ip(node, false)));
        local.chain(nodes).chain(self.extra_hosts()).collect()
    }

    /// All names of the nodes that this one reaches. A host name hides a group of the same name, and both hide `node-N`.
    pub(super) fn named_nodes(&self) -> impl Iterator<Item = (String, NodeId)> {
        let (own, members) = (&self.network.names, &self.network.zone.members);
        let has = |names: &[(String, NodeId)], name: &str| {
            entries_named(names, name).iter().any(|it| self.reaches(it.1))
        };
        let numbered = (0..self.nodes).map(|node| (format!("node-{node}"), NodeId(node)));
        let numbered = numbered.filter(move |(name, _)| !has(own, name) && !has(members, name));
        let members = members.iter().filter(move |it| !has(own, &it.0) && self.serves(it, members));
        own.iter().cloned().chain(numbered).chain(members.cloned()).filter(|it| self.reaches(it.1))
    }

    /// True if the name server knows more names than `/etc/hosts`.
    pub(crate) fn has_unlisted_names(&self) -> bool {
        !self.network.zone.unlisted.is_empty() || self.network.zone.outside.is_some()
    }

    /// The nodes that have a name.
    pub(super) fn nodes_named(&self, name: &str) -> Vec<NodeId> {
        let among = |names: &[(String, NodeId)]| {
            let named = entries_named(names, name).into_iter();
            Vec::from_iter(
                named.filter(|it| self.reaches(it.1) && self.serves(it, names)).map(|it| it.1),
            )
        };
        for names in [&*self.network.names, &self.network.zone.members, &self.network.zone.unlisted]
        {
            let nodes = among(names);
            if !nodes.is_empty() {
                return nodes;
            }
        }
        let numbered = resolve(name).filter(|_| name.starts_with("node-")).and_then(node_at);
        Vec::from_iter(numbered.filter(|it| it.0 < self.nodes && self.reaches(*it)))
    }

    /// The address of a host name, or of an address in digits. For a group it is that of the first member.
    pub fn look_up(&self, name: &str) -> Option<IpAddr> {
        self.look_up_all(name).first().copied()
    }

    /// The same with all members.
    #[doc(hidden)]
    pub fn look_up_all(&self, name: &str) -> Vec<IpAddr> {
        let name = name.to_ascii_lowercase();
        if let Some((_, address)) = self.extra_hosts().find(|it| it.0.eq_ignore_ascii_case(&name)) {
            return vec![address];
        }
        match &self.nodes_named(&name)[..] {
            [] if name == "ip6-localhost" => vec![loopback(true)],
            [] => {
                let own = resolve(&name).map(IpAddr::from).or_else(|| name.parse().ok());
                Vec::from_iter(own.or_else(|| self.outside_address(&name)))
            }
            nodes => nodes.iter().map(|node| self.answered_ip(*node, false)).collect(),
        }
    }

    /// The fault families that a lookup can meet.
    pub(crate) fn lookup_faults(&self) -> &'static [Family] {
        match self.has_moves() {
            true => &LOOKUP_FAULTS,
            false => &LOOKUP_FAULTS[..LOOKUP_FAULTS.len() - 1],
        }
    }
}
