//! Replays the log of a finding with today's code.

use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use stormglass_campaign::{Options, Runnable, Signature};
use stormglass_replay::{LogError, RawLog, Verdict, free_name};

use crate::finding::signature_of;

/// Number of similar logs that are tried if that of an open finding passes.
const SIMILAR: u64 = 2_000;

/// The result of a replay.
pub(crate) enum Recheck {
    /// This log fails: that of the ledger, or a similar one. The signature of a panic changes with its line.
    Fails { log: PathBuf, signature: Signature },
    /// Neither the log nor a similar one fails.
    Passes,
    /// No log fails, but the run no longer meets a fault of the log, for this reason. Only new seeds can tell.
    Inconclusive(String),
    /// The replay says nothing, for this reason.
    Undecided(String),
}

impl Recheck {
    /// Replays a log. With `repair`, also tries similar ones.
    pub(crate) fn of(
        scenario: &dyn Runnable,
        log: Option<PathBuf>,
        repair: bool,
        options: &Options,
    ) -> Recheck {
        let Some(log) = log else { return Recheck::Undecided("it has no log".to_owned()) };
        replay(scenario, &log, repair, options).unwrap_or_else(|error| {
            Recheck::Undecided(format!("its log cannot be replayed: {error}"))
        })
    }
}

fn replay(
    scenario: &dyn Runnable,
    path: &Path,
    repair: bool,
    options: &Options,
) -> Result<Recheck, LogError> {
    let log = RawLog::open(path)?;
    let replayed = scenario.replay(&log)?;
    let today = replayed.property.zip(replayed.signature);
    let today = today.map(|(property, text)| signature_of(&property, &text));
    if let Some(signature) = today.clone().filter(|_| replayed.verdict != Verdict::Absent.name()) {
        return Ok(Recheck::Fails { log: path.to_owned(), signature });
    }
    if replayed.not_deterministic {
        return Ok(Recheck::Undecided("the run of its log differs in another process".to_owned()));
    }
    let name = Path::new(path.file_name().unwrap_or_default()).with_extension("repaired.json");
    let repaired = free_name(&options.out.join(name));
    let keep_going = |tried| tried < SIMILAR && !options.stop.load(Ordering::Relaxed);
    if repair && scenario.repair(&log, &keep_going, &repaired)?.repaired {
        return replay(scenario, &repaired, false, options);
    }
    Ok(match (today, replayed.timeline.inconclusive()) {
        (Some(other), _) => Recheck::Undecided(format!("its log now violates: {other}")),
        (None, Some(reason)) => Recheck::Inconclusive(format!("its log is inconclusive: {reason}")),
        (None, None) => Recheck::Passes,
    })
}
