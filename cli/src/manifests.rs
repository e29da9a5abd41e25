//! The manifests that a command names, directly or through a log.

use std::collections::BTreeSet;
use std::path::Path;

use serde::Serialize;
use stormglass_campaign::Registry;
use stormglass_campaign::internal::path_argument;
use stormglass_replay::internal::shown_line;

use crate::arguments::{Command, LogManifest};
use crate::problem::Problem;
use crate::session::folder;

#[cfg_attr(
    not(all(
        feature = "manifests",
        target_os = "linux",
        any(target_arch = "x86_64", target_arch = "aarch64"),
        target_env = "gnu"
    )),
    path = "manifests/unsupported.rs"
)]
mod supported;

pub(crate) use supported::{
    CachedText, Explainer, Manifest, accept, allow_pulls, confirm, draft, example, exec, explain,
    explain_all, findings, flow, images, show_preparations, test, try_out, with_scripts,
};

/// The first manifest of a repository.
pub(crate) struct Draft {
    pub(crate) text: String,
    /// Lines for the user.
    pub(crate) notes: Vec<String>,
    pub(crate) can_be_tried: bool,
    pub(crate) has_flows: bool,
}

/// Manifests and their scenarios.
pub(crate) struct Manifests {
    pub(crate) registry: Registry,
    /// Each with the argument that has named it.
    pub(crate) all: Vec<(String, Manifest)>,
    /// The names of the scenarios whose studies have deferred their scripts.
    pub(crate) without_scripts: BTreeSet<String>,
    /// The options by which the command has chosen the manifest of its log, if it has one.
    chosen_by: Option<String>,
}

/// The option that names a manifest, after a space.
pub(crate) fn manifest_option(file: &Path) -> String {
    format!(" --manifest {}", path_argument(file))
}

/// Repeats the options that have chosen the manifest of a log, each after a space.
pub(crate) fn options_of(LogManifest { manifest, trust_log, images }: &LogManifest) -> String {
    let mut options = manifest.as_deref().map(manifest_option).unwrap_or_default();
    options.extend(trust_log.then_some(" --trust-log"));
    options.extend(images.iter().flat_map(|which| [" --images ", which]));
    options
}

/// An image as reports name it.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) struct TestedImage {
    name: String,
    id: String,
    source: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    registry_digest: Option<String>,
    /// The source in words.
    #[serde(skip)]
    origin: &'static str,
}

impl TestedImage {
    /// The images of all manifests of a command, in the order of their names.
    pub(crate) fn all(manifests: Option<&Manifests>) -> Vec<TestedImage> {
        let all = manifests.iter().flat_map(|it| &it.all);
        Vec::from_iter(BTreeSet::from_iter(all.flat_map(|it| supported::tested_images(&it.1))))
    }

    /// A heading and a description for each image.
    pub(crate) fn properties(all: &[TestedImage]) -> Vec<(String, String)> {
        let property = |TestedImage { name, id, origin, .. }: &TestedImage| {
            (format!("image {}", shown_line(name)), format!("{id}, {origin}"))
        };
        all.iter().map(property).collect()
    }

    /// A line for each image.
    pub(crate) fn lines(all: &[TestedImage]) -> String {
        let line = |(name, value)| format!("  {name}: {value}\n");
        TestedImage::properties(all).into_iter().map(line).collect()
    }
}

/// True if an argument is the path of a manifest, and not the name of a scenario.
pub(crate) fn is_manifest(argument: &str) -> bool {
    let is_path = argument.contains(['.', '/']) && Path::new(argument).exists();
    is_path
        || [".toml", ".yaml", ".yml"].iter().any(|end| argument.to_ascii_lowercase().ends_with(end))
}

impl Manifests {
    /// Reads the manifests of a command, and prepares their scenarios. `None` if it has none.
    pub(crate) fn of(command: &Command) -> Result<Option<Manifests>, Problem> {
        let mut chosen_by = None;
        let mut of_log = |log: &Path, choice: &LogManifest| {
            chosen_by = Some(options_of(choice));
            of_log(log, choice)
        };
        let all = match command {
            Command::Run(it) => named(std::slice::from_ref(&it.scenario)),
            Command::Exhaust(it) => named(std::slice::from_ref(&it.scenario)),
            Command::Campaign(it) if !it.watch && it.may_defer_scripts() => {
                named(&it.scenarios).map(supported::deferring_scripts)
            }
            Command::Campaign(it) if !it.watch => named(&it.scenarios),
            Command::Test(it) if stormglass_campaign::is_worker() => supported::of_test(it),
            Command::Merge(it) => open(&it.manifest),
            Command::Worker(it) => open(&it.manifest),
            Command::Corpus(it) => open(&it.manifest),
            Command::Replay(it) => of_log(&it.log, &it.manifest),
            Command::Explain(it) => of_log(&it.log, &it.manifest),
            Command::Walk(it) => of_log(&it.log, &it.manifest),
            Command::Debug(it) => of_log(&it.log, &it.manifest),
            Command::Shrink(it) => of_log(&it.log, &it.manifest),
            Command::Convert(it) => of_log(&it.from, &it.manifest),
            // The log has its story, so reading it runs no command.
            Command::Story(it) if it.manifest.manifest.is_none() && !it.manifest.trust_log => {
                return Ok(None);
            }
            Command::Story(it) => of_log(&it.log, &it.manifest),
            _ => return Ok(None),
        };
        all.and_then(|all| match all.is_empty() {
            true => Ok(None),
            false => {
                let (registry, without_scripts) = supported::registry(&all)?;
                Ok(Some(Manifests { registry, all, without_scripts, chosen_by }))
            }
        })
    }

    /// The name of each scenario, with the options by which a further command finds the manifest for its logs.
    pub(crate) fn log_options(&self) -> impl Iterator<Item = (&str, String)> {
        self.all.iter().map(|(_, manifest)| {
            // A log names its manifest, but only as a file of the current folder.
            let is_here = folder(manifest.file()) == Path::new(".");
            let usual = || if is_here { String::new() } else { manifest_option(manifest.file()) };
            (manifest.name(), self.chosen_by.clone().unwrap_or_else(usual))
        })
    }

    /// The manifest of a scenario.
    pub(crate) fn called(&self, name: &str) -> Option<&Manifest> {
        self.all.iter().map(|it| &it.1).find(|it| it.name() == name)
    }

    /// The name of the scenario of the manifest that this argument has named.
    pub(crate) fn name_of(&self, argument: &str) -> Option<&str> {
        self.all.iter().find(|(named, _)| named == argument).map(|(_, manifest)| manifest.name())
    }
}

pub(crate) fn named(scenarios: &[String]) -> Result<Vec<(String, Manifest)>, Problem> {
    match scenarios.iter().find(|name| !is_manifest(name)) {
        None => open(scenarios),
        Some(name) if scenarios.iter().any(|other| is_manifest(other)) => {
            Err(Problem::new(format!(
                "{name}: manifests and other scenarios need campaigns of their own; name only one kind"
            )))
        }
        Some(_) => Ok(Vec::new()),
    }
}

fn open(files: &[impl AsRef<Path>]) -> Result<Vec<(String, Manifest)>, Problem> {
    let files = files.iter().map(AsRef::as_ref);
    files.map(|file| Ok((file.display().to_string(), supported::open(file)?))).collect()
}

/// The manifest of a log, if it has one.
pub(crate) fn of_log(log: &Path, choice: &LogManifest) -> Result<Vec<(String, Manifest)>, Problem> {
    // The command reports a log that cannot be read, or finds it elsewhere.
    let Ok(raw) = stormglass_replay::RawLog::open(log) else {
        return open(choice.manifest.as_slice());
    };
    let manifest = supported::of_log(&raw, choice)?;
    Ok(Vec::from_iter(manifest.map(|manifest| (log.display().to_string(), manifest))))
}
