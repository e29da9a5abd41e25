//! Opens logs with their scenarios, and names the files of new logs.

use std::path::{Path, PathBuf};

use stormglass_campaign::{Registry, Runnable, title};
use stormglass_replay::internal::KeptStart;
use stormglass_replay::{LogError, RawLog};

use crate::problem::Problem;
use crate::project;
use crate::replaced::{self, Kind};
use crate::session::Session;

/// A log and its scenario.
pub(crate) struct Opened {
    pub(crate) raw: RawLog,
    pub(crate) scenario: Box<dyn Runnable>,
    _start: Option<KeptStart>,
}

impl Opened {
    /// Reads a log and builds its scenario, with the planted bug that it names unless `healthy`.
    pub(crate) fn open(session: &Session, path: &Path, healthy: bool) -> Result<Opened, Problem> {
        Opened::among(session, session.registry, RawLog::open(path)?, healthy)
    }

    /// Like [`open`](Opened::open), with the scenarios of another registry.
    pub(crate) fn among(
        session: &Session,
        registry: &Registry,
        raw: RawLog,
        healthy: bool,
    ) -> Result<Opened, Problem> {
        let scenario = registry.of(&raw, healthy).map_err(|unknown| {
            let path = raw.path().display();
            #[cfg(feature = "scenarios")]
            if stormglass_scenarios::fabric::is_of_strategy(&raw.head().scenario) {
                let program = &session.program;
                let log = stormglass_campaign::internal::path_argument(raw.path());
                return Problem::new(format!(
                    "{path}: the log of a strategy; replay it with {program} prove STRATEGY.yaml \
                     --replay {log}"
                ));
            }
            if unknown.what != "scenario" {
                return Problem::new(format!("{path}: {}", session.unknown(unknown)));
            }
            let similar = match &unknown.close[..] {
                [] => String::new(),
                close => format!(" (did you mean {}?)", close.join(" or ")),
            };
            Problem::new(format!(
                "{path}: this program does not know the scenario {:?}{similar}; {}",
                unknown.name,
                project::advice(session, &raw)
            ))
        })?;
        Ok(Opened { _start: scenario.keep_start(&raw), raw, scenario })
    }

    /// The line that runs a subcommand on this log, or on another one of its scenario.
    pub(crate) fn command(&self, session: &Session, subcommand: &str, log: &Path) -> String {
        session.log_commands().line(subcommand, &self.raw.head().scenario, log)
    }

    /// Name of the scenario, with its planted bug.
    pub(crate) fn title(&self) -> String {
        let head = self.raw.head();
        title(&head.scenario, head.planted.as_deref())
    }
}

/// True if the extension is that of a log.
pub(crate) fn has_form(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "json" || extension == "bin")
}

/// Checks that a log can be written under this name, before any work is done.
pub(crate) fn check_name(path: &Path) -> Result<(), Problem> {
    if !has_form(path) {
        return Err(LogError::UnknownForm { path: path.to_owned() }.into());
    }
    replaced::check(path, Kind::Log, "--out")
}

/// The file `NAME.WHAT.json` beside the log `NAME.json`.
pub(crate) fn beside(log: &Path, what: &str) -> Result<PathBuf, Problem> {
    let stem = log.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    let stem = stem.strip_suffix(&format!(".{what}")).unwrap_or(&stem);
    let out = log.with_file_name(format!("{stem}.{what}.json"));
    if out == log {
        let path = log.display();
        return Err(Problem::new(format!(
            "{path}: would be overwritten; name a file with --out, this one to replace it"
        )));
    }
    Ok(out)
}
