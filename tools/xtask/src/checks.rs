//! The content of `.ci/checks.toml`, whose comments explain the keys.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use serde::Deserialize;

use crate::Result;

pub const FILE: &str = ".ci/checks.toml";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Checks {
    pub prepare: String,
    pub env: BTreeMap<String, String>,
    pub reads: BTreeMap<String, Vec<String>>,
    pub lints: Vec<Check>,
    pub tests: Vec<Check>,
    pub shards: Vec<Check>,
}

/// A script for Bash.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Check {
    pub name: String,
    pub run: String,
    /// Git pathspecs. The daily command runs the check if one of these files has changed.
    #[serde(default)]
    pub inputs: Vec<String>,
}

impl Checks {
    pub fn read(checkout: &Path) -> Result<Checks> {
        let text = fs::read_to_string(checkout.join(FILE)).map_err(|it| format!("{FILE}: {it}"))?;
        Ok(toml::from_str(&text).map_err(|error| format!("{FILE}: {error}"))?)
    }

    pub fn shard_names(&self) -> Vec<&str> {
        self.shards.iter().map(|shard| shard.name.as_str()).collect()
    }

    /// The shards with these names.
    pub fn named(&self, names: &[String]) -> Result<Vec<&Check>> {
        let known = self.shard_names().join(", ");
        let find = |name: &String| {
            let shard = self.shards.iter().find(|shard| shard.name == *name);
            shard.ok_or_else(|| format!("{FILE} has no shard `{name}`; use one of {known}").into())
        };
        names.iter().map(find).collect()
    }
}
