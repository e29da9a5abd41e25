//! `--calls`: the system calls of executables, before the usual output of `run` and `replay`.

use stormglass_replay::RawLog;

use crate::arguments::{Command, Replay, Run};
use crate::exit::Exit;
use crate::manifests::{self, Manifest};
use crate::problem::Problem;
use crate::session::Session;

pub(crate) fn of_seed(session: &mut Session, arguments: &Run) -> Result<Exit, Problem> {
    let manifest = manifest(session)?;
    manifest.calls_of_seed(arguments.seed, &mut |line| session.screen.text(line))?;
    super::run::run(session, arguments)
}

/// Repeats a preparation that has failed, and prints its calls, if the command asks for calls.
pub(crate) fn of_failed_start(session: &mut Session, command: &Command) -> Result<(), Problem> {
    let all = match command {
        Command::Run(it) if it.calls => manifests::named(std::slice::from_ref(&it.scenario))?,
        Command::Replay(it) if it.calls => manifests::of_log(&it.log, &it.manifest)?,
        _ => return Ok(()),
    };
    for (_, manifest) in all {
        let traced = manifest.calls_of_seed(0, &mut |line| session.screen.text(line));
        // The error comes after its calls.
        session.screen.flush();
        traced?;
    }
    Ok(())
}

pub(crate) fn of_log(session: &mut Session, arguments: &Replay) -> Result<Exit, Problem> {
    let (log, manifest) = (RawLog::open(&arguments.log)?, manifest(session)?);
    manifest.calls_of_log(&log, &mut |line| session.screen.text(line))?;
    super::replay::replay(session, arguments)
}

fn manifest<'t>(session: &Session<'t>) -> Result<&'t Manifest, Problem> {
    match session.manifests.and_then(|read| read.all.first()) {
        _ if session.json => Err(Problem::new("--calls: prints text; remove --json")),
        Some((_, manifest)) => Ok(manifest),
        None => Err(Problem::new(
            "--calls: only executables make system calls; name a manifest, or one of its replay logs",
        )),
    }
}
