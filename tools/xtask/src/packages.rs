//! The packages of the workspace, with the inputs of their tests.
//!
//! The built programs stand for all code, also for the files of `include_str!` and `#[path]`. The linker drops unused functions,
//! so a program stays the same if it calls none of the changed ones. The other inputs are the files that tests read while they run.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use serde::Deserialize;

use crate::Result;
use crate::checks::FILE;
use crate::mirror::{Mirror, command};
use crate::passes::Inputs;
use crate::process::output;

/// The file in which nextest lists the test programs of the build.
pub const BINARIES: &str = "target/binaries.json";

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
}

#[derive(Deserialize)]
struct Package {
    id: String,
    name: String,
    manifest_path: PathBuf,
    targets: Vec<Target>,
}

#[derive(Deserialize)]
struct Target {
    name: String,
    kind: Vec<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Binaries {
    rust_binaries: BTreeMap<String, Binary>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Binary {
    package_id: String,
    binary_path: PathBuf,
}

impl Package {
    fn folder(&self) -> &Path {
        self.manifest_path.parent().expect("a file is in a folder")
    }

    /// Pathspecs for the package's folder without the packages below it.
    fn own_files(&self, all: &[Package]) -> Vec<String> {
        let nested =
            all.iter().filter(|it| it.id != self.id && it.folder().starts_with(self.folder()));
        let excluded = nested.map(|it| format!(":^{}", it.folder().display()));
        excluded.chain([self.folder().display().to_string()]).collect()
    }

    /// The commands and examples, which tests may start.
    fn executables(&self, build: &Path) -> impl Iterator<Item = PathBuf> {
        self.targets.iter().filter_map(move |target| match target.kind.first()?.as_str() {
            "bin" => Some(build.join(&target.name)),
            "example" => Some(build.join("examples").join(&target.name)),
            _ => None,
        })
    }
}

/// The inputs of each package with tests, by its name. `reads` has the files outside of the packages' folders.
pub fn inputs(
    mirror: &Mirror,
    reads: &BTreeMap<String, Vec<String>>,
) -> Result<BTreeMap<String, Inputs>> {
    let listing = ["metadata", "--no-deps", "--format-version=1"];
    let Metadata { packages } =
        serde_json::from_str(&output(command("cargo", mirror.root()).args(listing))?)?;
    if let Some(name) = reads.keys().find(|name| packages.iter().all(|it| it.name != **name)) {
        return Err(format!("{FILE}: `{name}` is no package; correct `reads`").into());
    }
    let binaries: Binaries = serde_json::from_slice(&fs::read(mirror.root().join(BINARIES))?)?;
    let mut inputs = BTreeMap::new();
    for package in &packages {
        let tests = binaries.rust_binaries.values().filter(|it| it.package_id == package.id);
        let mut programs = Vec::from_iter(tests.map(|it| it.binary_path.clone()));
        if programs.is_empty() {
            continue;
        }
        programs.extend(package.executables(&mirror.root().join("target/full")));
        let own = package.own_files(&packages);
        let files = Vec::from_iter([&own].into_iter().chain(reads.get(&package.name)));
        inputs.insert(package.name.clone(), Inputs::of(mirror, &package.name, &files, &programs)?);
    }
    Ok(inputs)
}
