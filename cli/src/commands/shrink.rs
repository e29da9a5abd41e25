use std::path::{Path, PathBuf};

use serde::Serialize;
use serde_json::json;
use stormglass_campaign::{self as campaign, Proof, Proving, counted};
use stormglass_replay::{free_name, numbered};
use stormglass_shrinker::Budget;

use crate::arguments::Shrink;
use crate::exit::Exit;
use crate::log::{Opened, beside, check_name};
use crate::problem::Problem;
use crate::screen::lines;
use crate::session::Session;

#[derive(Serialize)]
struct Shrunk<'r> {
    #[serde(flatten)]
    shrink: &'r campaign::Shrink,
    out: &'r Path,
}

pub(crate) fn shrink(session: &mut Session, arguments: &Shrink) -> Result<Exit, Problem> {
    let mut log = Opened::open(session, &arguments.log, false)?;
    let mut continues = String::new();
    let out = match &arguments.out {
        Some(out) => out.clone(),
        None => {
            let wanted = beside(&arguments.log, "shrunk")?;
            let there = numbered(&wanted).take_while(|path| path.exists());
            let before = |path: PathBuf| Some((shrunk_before(session, &log, &path)?, path));
            match there.filter_map(before).next() {
                Some((earlier, path)) => {
                    log = earlier;
                    continues = format!("continued from {}: ", path.display());
                    path
                }
                None => free_name(&wanted),
            }
        }
    };
    check_name(&out)?;
    let keep_going = session.keep_going();
    let budget = Budget::new(arguments.runs).keep_going(&keep_going);
    let prove = arguments.prove.then(|| Proving {
        budget: Budget::new(arguments.prove_runs).keep_going(&keep_going),
        within_events: arguments.within,
        to_the_end: true,
        progress: session.progress,
    });
    let shrunk =
        log.scenario.shrink_on(arguments.jobs, &log.raw, (budget, prove), &out, session.progress);
    let Some(mut shrink) = shrunk? else {
        session.print(&json!({ "verdict": "absent" }), || {
            "absent: it no longer happens, so there is nothing to shrink".to_owned()
        });
        return Ok(Exit::Failed);
    };
    shrink.story = session.fitted_story(&*log.scenario, &out, &shrink.story);
    let replay = log.command(session, "replay", &out);
    let shrunk = Shrunk { shrink: &shrink, out: &out };
    session.print(&shrunk, || text(&shrink, &continues, &replay));
    Ok(session.exit(true, false))
}

/// An earlier result for the same log, from which shrinking can continue.
fn shrunk_before(session: &Session, log: &Opened, out: &Path) -> Option<Opened> {
    let earlier = Opened::open(session, out, false).ok()?;
    let expected = |log: &Opened| log.scenario.expected(&log.raw).ok();
    let same = earlier.raw.head() == log.raw.head() && expected(&earlier)? == expected(log)?;
    let fails =
        |log: &Opened| log.scenario.replay(&log.raw).is_ok_and(|now| now.verdict != "absent");
    (same && fails(&earlier)).then_some(earlier)
}

fn text(shrink: &campaign::Shrink, continues: &str, replay: &str) -> String {
    let campaign::ShrunkSize { before, after, attempts, elapsed_s, minimal } = shrink.size;
    let minimal = if minimal { "minimal" } else { "not yet minimal" };
    let proof = shrink.proof.as_ref().map(|proof| proven(proof, after.deviations));
    format!(
        "{}{continues}{} and {} shrunk to {} and {} in {}, {elapsed_s:.2} s: \
         {minimal}\n{}  {replay}\n",
        lines(&shrink.story),
        counted(before.deviations as u64, "deviation"),
        counted(before.events, "event"),
        after.deviations,
        after.events,
        counted(attempts, "run"),
        proof.unwrap_or_default(),
    )
}

/// Describes the proof for a shrunk log with so many deviations.
fn proven(proof: &Proof, deviations: usize) -> String {
    if deviations == 0 {
        return "it fails without deviations: no log is smaller\n".to_owned();
    }
    let &Proof { none_below, none_sooner, candidates, runs, within_events, elapsed_s } = proof;
    let known = match none_below {
        0 => "nothing is known about smaller logs".to_owned(),
        1 => "the fault-free run does not fail in this way".to_owned(),
        _ => format!("no list of fewer than {none_below} candidates fails in this way"),
    };
    let proven = match none_below == deviations {
        true if none_sooner => ", and none of the same length fails sooner: proven optimal",
        true => ": proven optimal in deviations",
        false => "",
    };
    format!(
        "{known} within {within_events} events{proven}\n  {}, {}, {elapsed_s:.2} s\n",
        counted(candidates, "candidate"),
        counted(runs, "different run"),
    )
}
