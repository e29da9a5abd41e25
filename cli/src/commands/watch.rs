//! `campaign --watch`: runs the campaign again after each change of the project.
//!
//! Each round is a child process, so it reads the manifest anew, and an error in that file ends only the round.

mod files;

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;
use stormglass_campaign::internal::unlisted;
use stormglass_replay::RawLog;

use self::files::{Project, Stamps};
use crate::arguments::Campaign;
use crate::exit::Exit;
use crate::log::has_form;
use crate::manifests::is_manifest;
use crate::problem::Problem;
use crate::session::Session;

pub(crate) fn watch(session: &mut Session, arguments: &Campaign) -> Result<Exit, Problem> {
    let manifest = match &arguments.scenarios[..] {
        _ if session.json => {
            return Err(Problem::new("--watch: prints many reports; leave out --json"));
        }
        [one] if is_manifest(one) && Path::new(one).is_file() => Path::new(one),
        _ => {
            return Err(Problem::new("--watch: needs one manifest or Compose file; name its path"));
        }
    };
    let out = &arguments.reporting.out;
    let project = Project::of(manifest, out).ok_or_else(|| {
        Problem::new("--watch: each replay log would count as a change; give --out another folder")
    })?;
    session.interrupt.heed();
    let mut watcher =
        Watcher { session, manifest, out, project, failures: Vec::new(), tested: None };
    loop {
        match watcher.round().err().unwrap_or_else(|| watcher.wait()) {
            Stop::Changed(file) => watcher.print(&format!("\n{} has changed", file.display())),
            Stop::Interrupted => return Ok(Exit::Interrupted),
            Stop::Failed(error) => {
                return Err(Problem::new(format!("--watch: cannot run a round: {error}")));
            }
        }
    }
}

/// True for the log of a warning or of a known defect, which must not keep the next campaign from running.
fn is_known(log: &Path) -> bool {
    let log = std::fs::read(log).ok().and_then(|it| serde_json::from_slice::<Value>(&it).ok());
    log.is_some_and(|log| log["expected"]["cause"].as_str().is_some_and(|it| unlisted(it) != it))
}

/// The reasons for which a round ends.
enum Stop {
    Changed(PathBuf),
    Interrupted,
    Failed(std::io::Error),
}

struct Watcher<'w, 't> {
    session: &'w mut Session<'t>,
    manifest: &'w Path,
    out: &'w Path,
    project: Project,
    /// The replay logs of the last campaign that has written any.
    failures: Vec<PathBuf>,
    /// The manifest's content in the last round.
    tested: Option<Vec<u8>>,
}

impl Watcher<'_, '_> {
    fn round(&mut self) -> Result<(), Stop> {
        // A new manifest may accept the failures.
        let tested = std::fs::read(self.manifest).ok();
        if tested != self.tested {
            (self.tested, self.failures) = (tested, Vec::new());
        }
        for log in self.failures.clone().iter().filter(|it| it.exists()) {
            let (option, manifest) = ("--manifest".as_ref(), self.manifest.as_os_str());
            if self.run(&["replay".as_ref(), option, manifest, "--".as_ref(), log.as_os_str()])? {
                self.print("the last failure still happens");
                return Ok(());
            }
        }
        let line = self.session.line.iter().map(OsString::as_os_str);
        let line = line.map(|it| if it == "--watch" { "--watched".as_ref() } else { it });
        let before = Stamps::of(self.out, &|_| false);
        self.run(&Vec::from_iter(line))?;
        let mut logs = Stamps::of(self.out, &|_| false).differences(&before);
        logs.retain(|file| has_form(file) && RawLog::open(file).is_ok() && !is_known(file));
        if !logs.is_empty() {
            self.failures = logs;
        }
        Ok(())
    }

    /// Runs this program with other arguments. Returns true if it succeeds.
    fn run(&mut self, arguments: &[&OsStr]) -> Result<bool, Stop> {
        let mut command = Command::new(std::env::current_exe().map_err(Stop::Failed)?);
        #[cfg(unix)]
        std::os::unix::process::CommandExt::arg0(
            &mut command,
            std::env::args_os().next().unwrap_or_default(),
        );
        command
            .args(arguments)
            .stdin(Stdio::null())
            .env("STORMGLASS_PARENT", std::process::id().to_string());
        let mut child = command.spawn().map_err(Stop::Failed)?;
        loop {
            if let Some(status) = child.try_wait().map_err(Stop::Failed)? {
                return Ok(status.success());
            }
            if let Some(stop) = self.poll() {
                // Its runs would mix the old and the new files, so it must report nothing.
                child.kill().and_then(|()| child.wait()).map_err(Stop::Failed)?;
                return Err(stop);
            }
        }
    }

    fn wait(&mut self) -> Stop {
        self.print("waits for a change; Ctrl-C ends it");
        loop {
            if let Some(stop) = self.poll() {
                return stop;
            }
        }
    }

    fn poll(&mut self) -> Option<Stop> {
        let change = self.project.poll().map(Stop::Changed);
        self.session.interrupt.is_raised().then_some(Stop::Interrupted).or(change)
    }

    fn print(&mut self, text: &str) {
        self.session.screen.text(text);
        self.session.screen.flush();
    }
}
