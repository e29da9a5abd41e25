//! Placeholders such as `{index}` in the texts of a node.

use std::cell::Cell;

use stormglass_kernel::address_of;
use stormglass_machine::NodeId;

use crate::error::{excerpt, remedy};
use crate::placeholders::fill_with;
use crate::settings::{Setting, split};

/// Most bytes of all texts of all nodes, with their placeholders filled in.
const MOST_BYTES: usize = 16 << 20;

/// The groups that placeholders can name.
pub(super) struct Cluster {
    groups: Vec<Members>,
    settings: Vec<Setting>,
    bytes: Cell<usize>,
}

/// The nodes of a group.
pub(super) struct Members {
    pub(super) name: String,
    pub(super) hosts: Vec<String>,
    /// The text of its key `address`.
    pub(super) address: Option<String>,
}

/// The node whose texts are filled in.
#[derive(Clone, Copy)]
pub(super) struct Member<'c> {
    pub(super) cluster: &'c Cluster,
    /// Position of its group.
    pub(super) group: usize,
    /// Its number in the group.
    pub(super) index: u32,
}

impl Cluster {
    pub(super) fn new(groups: Vec<Members>, settings: Vec<Setting>) -> Self {
        Cluster { groups, settings, bytes: Cell::new(0) }
    }

    /// The hosts of `GROUP` or `GROUP:PORT`, separated by commas.
    fn hosts(&self, wanted: &str) -> Option<String> {
        let (name, port) = wanted.split_at(wanted.find(':').unwrap_or(wanted.len()));
        let group = self.groups.iter().find(|group| group.name == name)?;
        let is_valid = port.is_empty() || port[1..].parse::<u16>().is_ok();
        let hosts = group.hosts.iter().map(|host| format!("{host}{port}"));
        is_valid.then(|| Vec::from_iter(hosts).join(","))
    }

    /// Counts bytes against the limit.
    pub(super) fn spend(&self, bytes: usize) -> Result<(), String> {
        self.bytes.set(self.bytes.get() + bytes);
        match self.bytes.get() <= MOST_BYTES {
            true => Ok(()),
            false => Err("the texts of all nodes exceed 16 MiB; use fewer placeholders".to_owned()),
        }
    }
}

impl<'c> Member<'c> {
    pub(super) fn host(self) -> &'c str {
        &self.cluster.groups[self.group].hosts[self.index as usize]
    }

    /// Takes a text that has no placeholders.
    pub(super) fn keep(self, text: &str) -> Result<String, String> {
        self.cluster.spend(text.len()).map(|()| text.to_owned())
    }

    pub(super) fn fill(self, text: &str) -> Result<String, String> {
        self.cluster.spend(text.len())?;
        fill_with(text, |name| {
            let value = self.value(name).ok_or_else(|| self.unknown(name))?;
            self.cluster.spend(value.len()).map(|()| value)
        })
    }

    /// Like [`fill`](Member::fill), but keeps the placeholders of settings for each run.
    pub(super) fn fill_varying(self, mut text: &str) -> Result<String, String> {
        let mut filled = String::new();
        while let Some((before, _, placeholder, rest)) = split(text, &self.cluster.settings) {
            filled.extend([&self.fill(before)?, placeholder]);
            text = rest;
        }
        Ok(filled + &self.fill(text)?)
    }

    fn value(self, name: &str) -> Option<String> {
        let Members { hosts, address, .. } = &self.cluster.groups[self.group];
        Some(match name {
            "index" => self.index.to_string(),
            "count" => hosts.len().to_string(),
            "name" => self.host().to_owned(),
            "ip" if let Some(fixed) = address => fixed.replace("{index}", &self.index.to_string()),
            "ip" => {
                let earlier =
                    self.cluster.groups[..self.group].iter().map(|it| it.hosts.len() as u32);
                address_of(NodeId(earlier.sum::<u32>() + self.index)).to_string()
            }
            _ => self.cluster.hosts(name.strip_prefix("nodes.")?)?,
        })
    }

    fn unknown(self, name: &str) -> String {
        let groups = self.cluster.groups.iter().map(|group| format!("nodes.{}", group.name));
        let settings =
            self.cluster.settings.iter().map(|it| it.placeholder.replace(['{', '}'], ""));
        if settings.clone().any(|it| it == name) {
            return format!(
                "{{{name}}} varies by seed, and this text cannot; use it in the arguments of `run`, in `env`, or in the text of a file"
            );
        }
        let groups = Vec::from_iter(groups.chain(settings));
        let all = ["index", "count", "name", "ip"].into_iter().chain(groups.iter().map(|it| &**it));
        let (remedy, name) = (remedy(name, &Vec::from_iter(all)), excerpt(name, 60));
        format!("{{{name}}} is no placeholder ({{{{{name}}}}} keeps the braces); {remedy}")
    }
}
