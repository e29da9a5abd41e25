//! Runs a strategy of the fabric as a cluster and reports on its guarantees.

mod keys;

use std::fmt::Write as _;
use std::path::Path;

use serde::{Deserialize as _, Serialize};
use serde_path_to_error::Track;
use serde_saphyr::UserMessageFormatter;
use stormglass_campaign::internal::path_argument;
use stormglass_campaign::{Options, counted};
use stormglass_fabric::strategy::FabricStrategy;
use stormglass_replay::{RawLog, YAML, check_kind, read_text, shown};
use stormglass_scenarios::fabric::{
    Guarantee, Measured, Proof, is_of_strategy, prove as run, worlds,
};

use self::keys::Keys;
use super::replay::replay_opened;
use crate::arguments::{Prove, Replay};
use crate::exit::Exit;
use crate::log::Opened;
use crate::problem::Problem;
use crate::session::Session;

#[derive(Serialize)]
struct Verdict<'p> {
    verdict: &'static str,
    #[serde(flatten)]
    proof: &'p Proof,
}

pub(crate) fn prove(session: &mut Session, arguments: &Prove) -> Result<Exit, Problem> {
    let strategy = read(&arguments.strategy)?;
    if let Some(log) = &arguments.replay {
        let raw = RawLog::open(log)?;
        if !is_of_strategy(&raw.head().scenario) {
            let (path, program, again) = (log.display(), &session.program, path_argument(log));
            return Err(Problem::new(format!(
                "{path}: not the log of a strategy; replay it with {program} replay {again}"
            )));
        }
        let opened = Opened::among(session, &worlds(&strategy), raw, false)?;
        let replay = Replay { log: log.clone(), story: arguments.story, ..Replay::default() };
        return replay_opened(session, &opened, &replay);
    }
    // Logs of different strategies would have the same names, so each strategy gets a folder.
    let out = arguments.out.join(arguments.strategy.file_stem().unwrap_or_default());
    Session::probe_logs(&out, "--out")?;
    let options = Options {
        out,
        progress: session.progress,
        shrink_attempts: SHRINK_ATTEMPTS,
        stop: session.interrupt.heed(),
        ..Options::new(arguments.seeds.clone())
    };
    let proof = run(&strategy, &options).map_err(|error| {
        let path = arguments.strategy.display();
        Problem::new(format!("{path}: {error}; try it with fewer"))
    })?;
    let again = format!("{} prove {}", session.program, path_argument(&arguments.strategy));
    session.print(&Verdict { verdict: proof.verdict(), proof: &proof }, || text(&proof, &again));
    let failed = proof.unrunnable.is_some() || !proof.failures.is_empty();
    Ok(session.exit(proof.kept, failed))
}

/// Runs for shrinking one failure. They are few, since a bad strategy fails in many ways.
const SHRINK_ATTEMPTS: u64 = 500;
/// More bytes than any strategy has, so that a wrong file is not read into memory.
const LONGEST: u64 = 1 << 20;

fn read(path: &Path) -> Result<FabricStrategy, Problem> {
    let advice = "name a file with a strategy, in YAML";
    let advised = |error| Problem::new(format!("{error}; {advice}"));
    let refused = |error: String| Problem::new(format!("{}{error}; {advice}", path.display()));
    let text = read_text(path, YAML, LONGEST).map_err(advised)?;
    let mut track = Track::new();
    let strategy = serde_saphyr::with_deserializer_from_str(&text, |deserializer| {
        FabricStrategy::deserialize(serde_path_to_error::Deserializer::new(
            deserializer,
            &mut track,
        ))
    });
    if strategy.is_err() {
        check_kind(path, &text, YAML).map_err(advised)?;
    }
    // An unknown key comes first: it is often the reason why another one is missing.
    let keys = serde_saphyr::from_str::<Keys>(&text);
    let unknown = keys.as_ref().ok().and_then(|keys| keys.first_unknown(strategy.as_ref().ok()));
    if let Some(unknown) = unknown {
        return Err(Problem::new(format!("{}:{unknown}", path.display())));
    }
    strategy.and_then(|strategy| keys.map(|_| strategy)).map_err(|error| {
        let message = error.without_snippet().render_with_formatter(&UserMessageFormatter);
        let field = match track.path().to_string().as_str() {
            "." | "?" => String::new(),
            path => format!("{path}: "),
        };
        let Some(place) = error.location() else { return refused(format!(": {field}{message}")) };
        let (line, column) = (place.line(), place.column());
        let message = message.trim_end_matches(&format!(" at line {line}, column {column}"));
        refused(format!(":{line}:{column}: {field}{message}"))
    })
}

/// `again` is the command for the same strategy.
fn text(proof: &Proof, again: &str) -> String {
    let mut text = String::new();
    let _ = writeln!(text, "{}: {}", shown(&proof.strategy), proof.verdict());
    let refused = proof.refused.as_deref().unwrap_or("no objection");
    let _ = writeln!(text, "  check of the original: {refused}");
    let strict = match proof.incoherent.is_empty() {
        true => "no objection".to_owned(),
        false => proof.incoherent.join("; "),
    };
    let _ = writeln!(text, "  strict check:          {strict}");
    if let Some(why) = &proof.unrunnable {
        let _ = writeln!(text, "  not run:               {why}");
        return text;
    }
    for (name, kept) in [
        ("never split-brain:    ", &proof.never_split_brain),
        ("always resolves:      ", &proof.always_resolves),
    ] {
        if let Some(kept) = kept {
            let _ = writeln!(text, "  {name} {}", guarantee(kept));
        }
    }
    let _ = writeln!(text, "  runs:                  {}", proof.seeds_run);
    if !proof.times.is_empty() {
        let _ = writeln!(
            text,
            "  measured times (usual, longest), with the settings that they depend on:"
        );
    }
    for one in &proof.times {
        let _ = writeln!(text, "    {}", measured(one));
    }
    for found in &proof.failures {
        let _ = writeln!(
            text,
            "  VIOLATED: {} in {}, first in seed {}",
            found.signature,
            counted(found.count, "seed"),
            found.seed
        );
        let _ = writeln!(text, "    {}", shown(&found.detail));
        if let (Some(log), Some(deviations)) = (&found.log, found.deviations) {
            let deviations = counted(deviations as u64, "deviation");
            let _ = writeln!(text, "    shrunk to {deviations}: {}", log.display());
            let _ = writeln!(text, "    {again} --replay {} --story", path_argument(log));
        }
        for line in found.story.iter().take(STORY) {
            let _ = writeln!(text, "      {}", shown(line));
        }
        if found.story.len() > STORY {
            let more = counted((found.story.len() - STORY) as u64, "line");
            let _ = writeln!(text, "      ... and {more} more");
        }
    }
    text
}

/// At most so many lines of a story are printed.
const STORY: usize = 12;

fn guarantee(guarantee: &Guarantee) -> String {
    match guarantee.held {
        true => "held".to_owned(),
        false => format!("VIOLATED: {}", guarantee.violated.join(", ")),
    }
}

fn measured(one: &Measured) -> String {
    let bound = one.bound_s.map_or(String::new(), |bound| format!(", within {bound:.3} s"));
    format!(
        "{:34} {:.3} s, {:.3} s ({}); {}{bound}",
        one.what,
        one.usual_s,
        one.most_s,
        counted(one.count, "time"),
        one.configured
    )
}
