//! Manifests on a computer that runs executables.

mod doctor;
mod exec;
mod explained;
mod explainer;
mod flow;
mod images;
mod test;

use std::collections::BTreeSet;
use std::hash::Hash;
use std::path::Path;
use std::time::Duration;

use stormglass_campaign::internal::phase;
use stormglass_campaign::{Registry, Runnable};
pub(crate) use stormglass_manifest::Manifest;
use stormglass_manifest::internal::{CacheEntry, Key, Pinned, Sources, computer};
use stormglass_manifest::{Error, Source};
use stormglass_replay::RawLog;

pub(crate) use self::doctor::findings;
pub(crate) use self::exec::exec;
pub(crate) use self::explained::{accept, confirm, explain, explain_all};
pub(crate) use self::explainer::Explainer;
pub(crate) use self::flow::flow;
pub(crate) use self::images::{allow_pulls, images, tested_images};
pub(crate) use self::test::{of_test, test};
use crate::arguments::LogManifest;
use crate::manifests::Draft;
use crate::platform::UNDER_EMULATION;
use crate::problem::Problem;

/// The time of a study after which a campaign begins without its scripts. They take about as long again, and a deferral
/// repeats that much of the study.
const LONG_STUDY: Duration = Duration::from_secs(60);

/// Keeps the lines of a node's output apart.
impl From<Error> for Problem {
    fn from(error: Error) -> Problem {
        let text = error.to_string();
        let (line, details) = text.split_once('\n').unwrap_or((&text, ""));
        Problem::with_details(line, details)
    }
}

/// A text in the cache, which depends on no files beyond its inputs.
pub(crate) struct CachedText(CacheEntry);

impl CachedText {
    pub(crate) fn of(kind: &str, inputs: impl Hash) -> CachedText {
        CachedText(CacheEntry::of(kind, Key::of(inputs)))
    }

    pub(crate) fn read(&self) -> Option<String> {
        Some(self.0.read()?.0)
    }

    pub(crate) fn write(&self, text: &str) {
        self.0.write(&text, &Sources::default());
    }
}

/// Lets this process say which part of a preparation it waits for.
pub(crate) fn show_preparations() {
    stormglass_manifest::internal::observe_activities(phase::interrupt);
}

pub(super) fn open(file: &Path) -> Result<Manifest, Problem> {
    Ok(Manifest::open(file)?)
}

pub(super) fn of_log(log: &RawLog, choice: &LogManifest) -> Result<Option<Manifest>, Problem> {
    let generated_for = test::project_of(log);
    let source = match (&choice.manifest, &generated_for) {
        (Some(file), _) => Source::File(file),
        (None, Some(project)) => Source::Log(project),
        (None, None) if choice.trust_log => Source::Log(Path::new(".")),
        (None, None) => Source::Folder(Path::new("")),
    };
    let pinned = match choice.images.as_deref() {
        None => Pinned::Dependencies,
        Some("log") => Pinned::All,
        Some(_) => Pinned::None,
    };
    let manifest = Manifest::of_log_with(log, source, pinned)?;
    if choice.images.is_none() && !stormglass_campaign::is_worker() {
        manifest.iter().flat_map(Manifest::images).for_each(images::note_if_replaced);
    }
    Ok(manifest)
}

/// Prepares the scenarios, and counts their manifests to the build. Also returns the names of those that lack their scripts.
pub(super) fn registry(
    all: &[(String, Manifest)],
) -> Result<(Registry, BTreeSet<String>), Problem> {
    // Otherwise each run would fail at its start, as if the tested system had a bug.
    if !stormglass_campaign::is_worker() {
        computer::probe()
            .map_err(|error| Problem::with_details(error.to_string(), UNDER_EMULATION))?;
    }
    let (mut registry, mut fingerprints) = (Registry::new(), Vec::new());
    let mut without_scripts = BTreeSet::new();
    for (file, manifest) in all {
        let name = manifest.name();
        if registry.entries().iter().any(|entry| entry.name == name) {
            let problem = format!("{file}: another manifest is called {name:?}, too; rename one");
            return Err(Problem::new(problem));
        }
        let (listed, is_deferred) = manifest.listed_with_deferral()?;
        registry = registry.with_list(vec![listed]);
        without_scripts.extend(is_deferred.then(|| name.to_owned()));
        fingerprints.push(manifest.fingerprint());
    }
    fingerprints.sort();
    stormglass_campaign::internal::extend_build(fingerprints.concat().as_bytes());
    Ok((registry, without_scripts))
}

/// Lets the long studies of these manifests leave out their scripts.
pub(super) fn deferring_scripts(all: Vec<(String, Manifest)>) -> Vec<(String, Manifest)> {
    all.into_iter().map(|(file, it)| (file, it.deferring_scripts(Some(LONG_STUDY)))).collect()
}

/// Prepares the scenario of a manifest with its whole study.
pub(crate) fn with_scripts(manifest: &Manifest) -> Result<Box<dyn Runnable>, Problem> {
    let registry = Registry::new().with_list(vec![manifest.deferring_scripts(None).listed()?]);
    Ok(registry.entries()[0].build(None).expect("only a planted bug can be unknown"))
}

pub(crate) fn example(name: &str) -> Result<Vec<(&'static str, String)>, Problem> {
    Ok(stormglass_manifest::example(name)?)
}

pub(crate) fn draft(folder: &Path, servers: &[String]) -> Result<Draft, Problem> {
    let stormglass_manifest::internal::Draft { text, notes, can_be_tried, has_flows } =
        stormglass_manifest::internal::draft(folder, servers)?;
    Ok(Draft { text, notes, can_be_tried, has_flows })
}

/// Runs a manifest once without faults, and returns its problems.
pub(crate) fn try_out(file: &Path) -> Result<Vec<String>, Problem> {
    computer::probe().map_err(|error| Problem::new(error.to_string()))?;
    Ok(stormglass_manifest::internal::try_out(file)?)
}
