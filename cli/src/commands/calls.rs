//! `--calls`: the system calls of executables, before the usual output of `run` and `replay`.

use stormglass_replay::RawLog;

use crate::arguments::{Replay, Run};
use crate::exit::Exit;
use crate::manifests::Manifest;
use crate::problem::Problem;
use crate::session::Session;

pub(crate) fn of_seed(session: &mut Session, arguments: &Run) -> Result<Exit, Problem> {
    let manifest = manifest(session)?;
    manifest.calls_of_seed(arguments.seed, &mut |line| session.screen.text(line))?;
    super::run::run(session, arguments)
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
        None => {
            Err(Problem::new("--calls: only executables make calls; name a manifest or its log"))
        }
    }
}
