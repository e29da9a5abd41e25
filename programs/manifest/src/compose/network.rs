//! The names, networks, addresses and ports of a service.

use stormglass_process::Executable;

use super::keys::refusal;
use super::service::Service;
use super::{Compose, ContainerNames, declared};
use crate::Error;
use crate::change::Change;
use crate::manifest::Group;
use crate::tree::Tree;

/// Stands for the real computer, which no node reaches. The address is reserved for documentation.
const GATEWAY: &str = "192.0.2.1";

/// Most derived names of a container. Their number is the product of two lists.
const MOST_DERIVED: usize = 100;

impl Compose {
    /// Lets `PROJECT-SERVICE-1` and `NAME.NETWORK` resolve. The project may have the name of its folder.
    pub(crate) fn name_containers(&self, groups: &mut [Group]) {
        for group in groups {
            let Some(names) = self.containers.get(&group.name) else { continue };
            for (node, number) in group.nodes.iter_mut().zip(1..) {
                let own = names.prefix.as_ref().map(|prefix| format!("{prefix}-{number}"));
                let qualified = names.shared.iter().chain(&own).flat_map(|name| {
                    names.networks.iter().map(move |network| format!("{name}.{network}"))
                });
                let all = own.clone().into_iter().chain(qualified).take(MOST_DERIVED);
                let aliases = all.map(|name| Change::new(name, Executable::unlisted_alias));
                node.options = [node.options.clone()].into_iter().chain(aliases).collect();
            }
        }
    }
}

impl Service<'_, '_> {
    /// Needs the aliases of the finished translation.
    pub(super) fn container_names(&self) -> Result<ContainerNames, Error> {
        let mut keys = Vec::from_iter(self.keys.entries_of("networks")?.iter().map(|it| &*it.0));
        if keys.is_empty() && self.keys.filled("network_mode").is_none() {
            keys.push("default");
        }
        let aliases = self.node.items_of("aliases").iter().filter_map(Tree::scalar);
        let is_named = self.keys.filled("container_name").is_some();
        Ok(ContainerNames {
            prefix: (!is_named).then(|| format!("{}-{}", self.project.name(), self.name)),
            shared: [self.name].into_iter().chain(aliases).map(str::to_owned).collect(),
            networks: keys.into_iter().map(|key| self.project.real_name("networks", key)).collect(),
        })
    }

    pub(super) fn network(&mut self) -> Result<(), Error> {
        self.names()?;
        self.networks()?;
        let mut hosts = Vec::new();
        for (name, addresses) in self.keys.entries_of("extra_hosts")? {
            let address =
                addresses.items().first().unwrap_or(addresses).text()?.trim_matches(['[', ']']);
            hosts.push((
                name,
                addresses.new_text(if address == "host-gateway" { GATEWAY } else { address }),
            ));
        }
        self.node.set("extra_hosts", self.keys.new_table(hosts));
        let ports = ["ports", "expose"].iter().flat_map(|key| self.keys.items_of(key));
        let ports: Result<Vec<_>, _> = ports.filter_map(|it| tcp_port(it).transpose()).collect();
        self.node.set("expose", self.keys.new_list(ports?));
        Ok(())
    }

    fn names(&mut self) -> Result<(), Error> {
        let mut aliases = Vec::from_iter(self.keys.filled("container_name").cloned());
        if let Some(host) = self.keys.filled("hostname") {
            self.node.set("host_name", host.to_text()?);
            if let Some(domain) = self.keys.filled("domainname") {
                aliases.push(domain.new_text(format!("{}.{}", host.text()?, domain.text()?)));
            }
        }
        for (_, network) in self.keys.entries_of("networks")? {
            aliases.extend_from_slice(network.items_of("aliases"));
        }
        for link in self.running.iter().flat_map(|(_, other)| other.items_of("links")) {
            let alias = link.text()?.split_once(':').filter(|(service, _)| *service == self.name);
            aliases.extend(alias.map(|(_, alias)| link.new_text(alias)));
        }
        let aliases: Result<Vec<_>, _> = aliases.iter().map(Tree::to_text).collect();
        self.node.set("aliases", self.keys.new_list(aliases?));
        Ok(())
    }

    fn networks(&mut self) -> Result<(), Error> {
        let mut names = Vec::new();
        for (name, network) in self.keys.entries_of("networks")? {
            network.check_keys("aliases ipv4_address ipv6_address link_local_ips mac_address driver_opts priority gw_priority interface_name")?;
            if name != "default" {
                declared(self.project.tree.entries_of("networks")?, "network", name, network)?;
            }
            for (key, value) in
                network.entries()?.iter().filter(|(key, _)| network.filled(key).is_some())
            {
                match &**key {
                    "aliases" => {}
                    "ipv4_address" if self.node.get("address").is_none() => {
                        self.node.set("address", value.to_text()?)
                    }
                    "ipv4_address" | "ipv6_address" | "link_local_ips" => {
                        return Err(refusal(value, "a fixed address besides one of IPv4", key));
                    }
                    _ => _ = self.notes.ignored.insert(format!("networks.{key}")),
                }
            }
            names.push(network.new_text(self.project.first_key("networks", name)));
        }
        if names.is_empty() {
            names.push(match self.keys.filled("network_mode") {
                Some(mode) if mode.text()? == "none" => {
                    mode.new_text(format!("only {}", self.name))
                }
                Some(mode) => mode.to_text()?,
                None => self.keys.new_text(self.project.first_key("networks", "default")),
            });
        }
        self.node.set("networks", self.keys.new_list(names));
        Ok(())
    }
}

/// The port in the container, or the first of a range. `None` for another protocol.
fn tcp_port(item: &Tree) -> Result<Option<Tree>, Error> {
    let text = if item.is_table() { item.require("target")? } else { item }.text()?;
    let (ports, protocol) =
        text.split_once('/').unwrap_or((text, item.text_of("protocol")?.unwrap_or("tcp")));
    let first =
        ports.rsplit(':').next().and_then(|range| range.split('-').next()?.parse::<u16>().ok());
    let port = first.ok_or_else(|| item.error("this is no port; write one such as \"8080:80\""))?;
    Ok(protocol.eq_ignore_ascii_case("tcp").then(|| item.new_number(port)))
}
