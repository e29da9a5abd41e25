//! The errors of a build that cannot run executables.

use std::path::{Path, PathBuf};

use stormglass_campaign::Registry;
use stormglass_replay::RawLog;

use crate::arguments::{Exec, Images, LogManifest};
use crate::exit::Exit;
use crate::manifests::TestedImage;
use crate::problem::Problem;
use crate::session::Session;

/// There is none in this build.
pub(crate) enum Manifest {}

impl Manifest {
    pub(super) fn name(&self) -> &str {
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

fn unsupported(subject: &Path) -> Problem {
    let remedy = match cfg!(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu")) {
        true => "this program cannot run executables; use the installed command stormglass",
        false => {
            "executables run only on x86-64 Linux with glibc; here, `story LOG` and the page show a failure, \
             and a guest of `qemu-system-x86_64 -accel tcg -cpu max,-smap,-la57` replays it (docs/guide/install.md)"
        }
    };
    Problem::new(format!("{}: {remedy}", subject.display()))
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

pub(super) fn registry(_: &[(String, Manifest)]) -> Result<Registry, Problem> {
    Ok(Registry::new())
}

pub(crate) fn example(name: &str) -> Result<Vec<(&'static str, String)>, Problem> {
    Err(unsupported(Path::new(name)))
}

pub(crate) fn draft(folder: &Path, _: &[String]) -> Result<(String, Vec<String>), Problem> {
    Err(unsupported(folder))
}

pub(crate) fn allow_pulls() {}

pub(super) fn tested_images(_: &Manifest) -> Vec<TestedImage> {
    Vec::new()
}

pub(crate) fn images(_: &mut Session, _: &Images) -> Result<Exit, Problem> {
    Err(unsupported(Path::new("images")))
}

pub(crate) fn exec(_: &mut Session, arguments: &Exec) -> Result<Exit, Problem> {
    Err(unsupported(&arguments.log))
}
