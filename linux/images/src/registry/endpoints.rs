//! The mirrors and the insecure registries in the configuration of Docker and Podman.

use std::fs;
use std::net::ToSocketAddrs as _;
use std::path::{Path, PathBuf};

use serde_json::Value;
use toml::de::{DeTable, DeValue};

use super::urls::{Network, address, parse};
use crate::Computer;
use crate::error::{Error, Result};
use crate::reference::{HUB, Reference};

/// A repository on a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// With its port, if it has one.
    pub(super) host: String,
    pub(super) repository: String,
    /// It may lack TLS, or a valid certificate.
    pub(super) is_insecure: bool,
}

impl Endpoint {
    #[doc(hidden)]
    pub fn at(location: &str, is_insecure: bool) -> Endpoint {
        let (scheme, location) = location.split_once("://").unwrap_or(("", location));
        let (host, repository) = location.split_once('/').unwrap_or((location, ""));
        Endpoint {
            host: host.to_owned(),
            repository: repository.to_owned(),
            is_insecure: is_insecure || scheme == "http",
        }
    }

    /// True if a network has one of the addresses of its host, as Docker decides it.
    fn is_in(&self, network: &Network) -> bool {
        let Ok(url) = parse(&format!("https://{}/", self.host)) else { return false };
        match address(&url) {
            Some(address) => network.contains(address),
            None => (url.host().unwrap_or_default(), 0)
                .to_socket_addrs()
                .is_ok_and(|mut all| all.any(|it| network.contains(it.ip()))),
        }
    }
}

impl Computer {
    /// A path below the folder in a variable.
    pub(super) fn below(&self, variable: &str, path: &str) -> Option<PathBuf> {
        Some(Path::new(self.variable(variable)?).join(path))
    }

    pub(super) fn of_user(&self, path: &str) -> Option<PathBuf> {
        self.below("XDG_CONFIG_HOME", path)
            .or_else(|| Some(self.below("HOME", ".config")?.join(path)))
    }

    pub(super) fn of_docker(&self, path: &str) -> Option<PathBuf> {
        self.below("DOCKER_CONFIG", path)
            .or_else(|| Some(self.below("HOME", ".docker")?.join(path)))
    }

    /// The places of a file of Docker: for the system's daemon, a rootless one, and Docker Desktop.
    pub(super) fn docker_paths(&self, name: &str) -> impl Iterator<Item = PathBuf> {
        let path = format!("docker/{name}");
        [Some(self.etc.join(&path)), self.of_user(&path), self.of_docker(name)]
            .into_iter()
            .flatten()
    }

    /// The places of a file of Podman: for the system, and for the user.
    pub(super) fn podman_paths(&self, name: &str) -> impl Iterator<Item = PathBuf> {
        let path = format!("containers/{name}");
        [self.etc.join(&path)].into_iter().chain(self.of_user(&path))
    }
}

/// The files of a folder that have this extension, in the order of their names.
pub(super) fn files(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut paths =
        Vec::from_iter(paths.filter(|path| path.extension() == Some(extension.as_ref())));
    paths.sort();
    paths
}

pub(super) fn invalid(file: &Path, problem: impl std::fmt::Display) -> Error {
    Error::new(format!("{problem}; correct that file")).about(file.display())
}

/// `null` if the file is empty or unreadable.
pub(super) fn json(file: &Path) -> Result<Value> {
    match fs::read(file).unwrap_or_default().trim_ascii() {
        [] => Ok(Value::Null),
        bytes => serde_json::from_slice(bytes).map_err(|error| invalid(file, error)),
    }
}

/// The mirrors of an image, and its registry.
pub fn of(computer: &Computer, name: &Reference) -> Result<(Vec<Endpoint>, Endpoint)> {
    let daemons: Vec<_> =
        computer.docker_paths("daemon.json").map(|it| json(&it)).collect::<Result<_>>()?;
    let listed = |key| {
        daemons.iter().filter_map(move |it| it[key].as_array()).flatten().filter_map(Value::as_str)
    };
    let of_hub =
        computer.variable("STORMGLASS_MIRROR").into_iter().chain(listed("registry-mirrors"));
    let mirror = |url: &str| {
        Endpoint::at(&format!("{}/{}", url.trim_end_matches('/'), name.repository), false)
    };
    let mut mirrors = Vec::from_iter(of_hub.filter(|_| name.registry == HUB).map(mirror));
    let (of_podman, mut registry) = of_podman(computer, name)?;
    mirrors.extend(of_podman);
    for endpoint in mirrors.iter_mut().chain([&mut registry]) {
        endpoint.is_insecure |= listed("insecure-registries").any(|it| match Network::parse(it) {
            Some(network) => endpoint.is_in(&network),
            None => Endpoint::at(it, true).host == endpoint.host,
        });
    }
    Ok((mirrors, registry))
}

/// Applies the table of `registries.conf` that has the longest prefix of the name.
fn of_podman(computer: &Computer, name: &Reference) -> Result<(Vec<Endpoint>, Endpoint)> {
    let whole = format!("{}/{}", name.registry, name.repository);
    let (mut longest, mut found) = (0, Ok((Vec::new(), Endpoint::at(&whole, false))));
    let main = computer.podman_paths("registries.conf").filter(|it| it.exists()).last();
    let further = computer.podman_paths("registries.conf.d").flat_map(|it| files(&it, "conf"));
    for file in main.into_iter().chain(further) {
        let content = fs::read_to_string(&file).unwrap_or_default();
        let top = DeTable::parse(&content).map_err(|error| invalid(&file, error.message()))?;
        for table in tables(&DeValue::Table(top.into_inner()), "registry") {
            let prefix = text(table, "prefix").or(text(table, "location")).unwrap_or_default();
            let is_in_domain =
                prefix.strip_prefix('*').is_some_and(|it| name.registry.ends_with(it));
            let matched = if is_in_domain { &name.registry } else { prefix };
            let rest =
                whole.strip_prefix(matched).filter(|it| it.is_empty() || it.starts_with('/'));
            let Some(rest) = rest.filter(|_| prefix.len() >= longest) else { continue };
            let endpoint = |it| {
                Endpoint::at(
                    &[text(it, "location").unwrap_or(matched), rest].concat(),
                    is(it, "insecure"),
                )
            };
            let serves = |mirror: &&DeValue| match (text(mirror, "pull-from-mirror"), &name.digest)
            {
                (only, Some(_)) => only != Some("tag-only"),
                (only, None) => only != Some("digest-only") && !is(table, "mirror-by-digest-only"),
            };
            longest = prefix.len();
            found = match is(table, "blocked") {
                true => Err(Error::new(format!(
                    "{} blocks its registry; use another image",
                    file.display()
                ))),
                false => Ok((
                    tables(table, "mirror").filter(serves).map(endpoint).collect(),
                    endpoint(table),
                )),
            };
        }
    }
    found
}

fn tables<'t, 'f>(table: &'t DeValue<'f>, key: &str) -> impl Iterator<Item = &'t DeValue<'f>> {
    table
        .get(key)
        .and_then(|it| it.get_ref().as_array())
        .into_iter()
        .flatten()
        .map(|it| it.get_ref())
}

fn text<'t>(table: &'t DeValue, key: &str) -> Option<&'t str> {
    table.get(key)?.get_ref().as_str().filter(|it| !it.is_empty())
}

fn is(table: &DeValue, key: &str) -> bool {
    table.get(key).and_then(|it| it.get_ref().as_bool()) == Some(true)
}
