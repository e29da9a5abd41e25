//! The errors of a build that cannot run executables.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hash;
use std::path::{Path, PathBuf};

use stormglass_campaign::internal::{Diagnoser, Diagnosis, Job, Spec};
use stormglass_campaign::{Registry, Runnable, Tested, quoted};
use stormglass_findings::Finding as Explained;
use stormglass_replay::{AnyWorld, RawLog};

use crate::arguments::{Accept, Confirm, Exec, Flow, Images, LogManifest, Test};
use crate::commands::doctor::{Finding, State};
use crate::exit::Exit;
use crate::manifests::{Draft, TestedImage};
use crate::platform::Platform;
use crate::problem::Problem;
use crate::session::Session;

/// There is none in this build.
#[derive(Hash)]
pub(crate) enum Manifest {}

impl Manifest {
    pub(crate) fn name(&self) -> &str {
        match *self {}
    }

    pub(crate) fn has_flows(&self) -> bool {
        match *self {}
    }

    pub(crate) fn file(&self) -> &Path {
        match *self {}
    }

    pub(crate) fn notes(&self) -> Vec<String> {
        match *self {}
    }

    pub(crate) fn copy_files(
        &self,
        _: &RawLog,
        _: &str,
        _: Option<usize>,
        _: &Path,
    ) -> Result<Vec<PathBuf>, Problem> {
        match *self {}
    }

    pub(crate) fn calls_of_seed(&self, _: u64, _: &mut dyn FnMut(&str)) -> Result<(), Problem> {
        match *self {}
    }

    pub(crate) fn calls_of_log(&self, _: &RawLog, _: &mut dyn FnMut(&str)) -> Result<(), Problem> {
        match *self {}
    }
}

/// This build has no cache.
pub(crate) struct CachedText;

impl CachedText {
    pub(crate) fn of(_: &str, _: impl Hash) -> CachedText {
        CachedText
    }

    pub(crate) fn read(&self) -> Option<String> {
        None
    }

    pub(crate) fn write(&self, _: &str) {}
}

fn unsupported(subject: &Path) -> Problem {
    let arguments = Vec::from_iter(std::env::args_os().skip(1).map(|it| quoted(it.as_ref())));
    let (reason, remedy) = Platform::THIS.refusal(&arguments.join(" "));
    Problem::with_details(format!("{}: {reason}", subject.display()), &remedy)
}

pub(crate) fn findings() -> Vec<Finding> {
    let (reason, remedy) = Platform::THIS.refusal("campaign stormglass.toml");
    vec![Finding::lacks(State::Failed, "executables", reason, remedy)]
}

pub(super) fn open(file: &Path) -> Result<Manifest, Problem> {
    Err(unsupported(file))
}

pub(super) fn of_log(log: &RawLog, _: &LogManifest) -> Result<Option<Manifest>, Problem> {
    match log.input("manifest") {
        Ok(Some(_)) => Err(unsupported(log.path())),
        _ => Ok(None),
    }
}

pub(super) fn registry(_: &[(String, Manifest)]) -> Result<(Registry, BTreeSet<String>), Problem> {
    Ok((Registry::new(), BTreeSet::new()))
}

pub(super) fn deferring_scripts(all: Vec<(String, Manifest)>) -> Vec<(String, Manifest)> {
    all
}

pub(crate) fn with_scripts(manifest: &Manifest) -> Result<Box<dyn Runnable>, Problem> {
    match *manifest {}
}

pub(crate) fn example(name: &str) -> Result<Vec<(&'static str, String)>, Problem> {
    Err(unsupported(Path::new(name)))
}

pub(crate) fn draft(folder: &Path, _: &[String]) -> Result<Draft, Problem> {
    Err(unsupported(folder))
}

pub(crate) fn try_out(file: &Path) -> Result<Vec<String>, Problem> {
    Err(unsupported(file))
}

pub(crate) fn allow_pulls() {}

pub(crate) fn show_preparations() {}

pub(super) fn tested_images(_: &Manifest) -> Vec<TestedImage> {
    Vec::new()
}

pub(crate) fn images(_: &mut Session, _: &Images) -> Result<Exit, Problem> {
    Err(unsupported(Path::new("images")))
}

pub(crate) fn test(_: &mut Session, _: &Test) -> Result<Exit, Problem> {
    Err(unsupported(Path::new("test")))
}

pub(super) fn of_test(_: &Test) -> Result<Vec<(String, Manifest)>, Problem> {
    Err(unsupported(Path::new("test")))
}

pub(crate) fn exec(_: &mut Session, arguments: &Exec) -> Result<Exit, Problem> {
    Err(unsupported(&arguments.log))
}

pub(crate) fn accept(_: &mut Session, arguments: &Accept) -> Result<Exit, Problem> {
    Err(unsupported(&arguments.manifest))
}

pub(crate) fn flow(_: &mut Session, arguments: &Flow) -> Result<Exit, Problem> {
    Err(unsupported(&arguments.manifest))
}

pub(crate) fn confirm(_: &mut Session, arguments: &Confirm) -> Result<Exit, Problem> {
    Err(unsupported(&arguments.log))
}

pub(crate) fn explain(manifest: &Manifest, _: &dyn Runnable, _: &RawLog) -> Option<Explained> {
    match *manifest {}
}

pub(crate) struct Explainer<'e> {
    pub(crate) manifest: &'e Manifest,
}

impl<'e> Explainer<'e> {
    pub(crate) fn new(manifest: &'e Manifest, _: Tested<'e>) -> Self {
        Explainer { manifest }
    }

    pub(crate) fn with_scenario(&self, _: Tested<'e>) -> Self {
        match *self.manifest {}
    }
}

impl Diagnoser for Explainer<'_> {
    fn diagnose(&self, _: &Path) -> Option<Diagnosis> {
        match *self.manifest {}
    }

    fn jobs_in(
        &self,
        _: &BTreeSet<String>,
        _: &dyn AnyWorld,
        _: &Spec<'_>,
    ) -> BTreeMap<Job, String> {
        match *self.manifest {}
    }
}

pub(crate) fn explain_all(
    explainer: &Explainer<'_>,
    _: &dyn Runnable,
    _: &mut [Explained],
    _: (&Path, bool),
) {
    match *explainer.manifest {}
}
