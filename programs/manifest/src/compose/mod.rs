//! Translates Compose files into the tables of a manifest, which the reader of manifests then checks.
//!
//! Each value keeps the place from which it follows, so all errors point into the user's files.

mod edit;
mod images;
mod keys;
mod long_form;
mod mounts;
mod network;
mod notes;
mod project;
mod scalars;
mod service;
mod translation;
mod variables;
mod words;
mod yaml;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use stormglass_process::internal::Key;

pub(crate) use self::translation::tables;
use crate::Error;
use crate::error::{excerpt, remedy};
use crate::tree::{QUOTED, Tree};

/// Largest Compose file, in bytes.
pub(crate) const LARGEST: usize = 256 << 10;
pub(crate) const TOO_LARGE: &str = "a Compose file has at most 256 KiB; split it with `include`";

/// The documents of any file of YAML.
pub(crate) fn yaml_documents(file: &Path, text: &str) -> Result<Vec<Tree>, Error> {
    yaml::parse(file, text, &mut yaml::Budget::default())
}

/// The files that `docker compose` looks for, in its order.
pub(crate) const USUAL_FILES: [&str; 4] =
    ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

/// The same for the file that overrides one of those.
const OVERRIDE_FILES: [&str; 4] = [
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
];

/// The Compose files of a manifest.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Compose {
    pub(crate) files: Vec<PathBuf>,
    /// The names of the services that run.
    pub(crate) services: Vec<String>,
    /// The command that builds the image, for each service whose image the project builds.
    builds: BTreeMap<String, String>,
    /// The services that a `volumes_from` names.
    lenders: Vec<String>,
    containers: BTreeMap<String, ContainerNames>,
    notes: Vec<String>,
    /// The key of all their values, with the variables filled in.
    values: Key,
}

/// The parts of the names that Docker derives for the containers of a service.
#[derive(Clone, Debug, Hash)]
struct ContainerNames {
    /// `PROJECT-SERVICE`, unless the service has a `container_name`.
    prefix: Option<String>,
    /// The name of the service, and its aliases.
    shared: Vec<String>,
    /// The real names of its networks, such as `PROJECT_default`.
    networks: Vec<String>,
}

pub(crate) fn is_compose(file: &Path) -> bool {
    file.extension()
        .is_some_and(|it| it.eq_ignore_ascii_case("yaml") || it.eq_ignore_ascii_case("yml"))
}

/// The name of a file, and that of the override file which `docker compose` would add to it.
pub(crate) fn with_override(name: &str, folder: &Path) -> Vec<String> {
    let mut names = OVERRIDE_FILES.into_iter().filter(|_| USUAL_FILES.contains(&name));
    let found = names.find(|it| folder.join(it).is_file());
    [name].into_iter().chain(found).map(str::to_owned).collect()
}

/// Lays keys of a manifest over others. Tables merge, except for those of single mounts and files.
pub(crate) fn lay_over(earlier: &mut Tree, later: Tree) -> Result<(), Error> {
    for (key, value) in later.entries()? {
        match earlier.get_mut(key) {
            Some(table) if table.is_table() && value.is_table() && !key.starts_with('/') => {
                lay_over(table, value.clone())?
            }
            _ => earlier.set(key, value.clone()),
        }
    }
    Ok(())
}

/// The service, volume or other resource to which a value refers.
fn declared<'t>(
    all: &'t [(String, Tree)],
    kind: &str,
    name: &str,
    at: &Tree,
) -> Result<&'t Tree, Error> {
    all.iter().find(|(known, _)| known == name).map(|(_, resource)| resource).ok_or_else(|| {
        let names = Vec::from_iter(all.iter().map(|(known, _)| &**known));
        let other =
            if all.is_empty() { String::new() } else { format!(", or {}", remedy(name, &names)) };
        at.error(format!(
            "there is no {kind} `{}`; add it to the top-level `{kind}s`{other}",
            excerpt(name, QUOTED)
        ))
    })
}
