use std::fmt::Write as _;
use std::path::Path;

use serde::Serialize;
use stormglass_campaign::internal::FreshSeeds;
use stormglass_campaign::{self as campaign, Options, counted, rarest_failure};
use stormglass_replay::{Verdict, free_name, without_copy};

use crate::arguments::Replay;
use crate::exit::Exit;
use crate::log::{Opened, beside, check_name};
use crate::problem::Problem;
use crate::screen::lines;
use crate::session::Session;

const EXACT: &str = Verdict::Exact.name();

#[derive(Serialize)]
struct Repaired<'r> {
    #[serde(flatten)]
    repair: &'r campaign::Repair,
    /// The seeds that were run, since no similar log fails.
    #[serde(skip_serializing_if = "Option::is_none")]
    seeds: Option<FreshSeeds>,
    /// File of the new log.
    #[serde(skip_serializing_if = "Option::is_none")]
    out: Option<&'r Path>,
    #[serde(skip_serializing_if = "Option::is_none")]
    story: Option<&'r [String]>,
    /// Ended by Ctrl-C.
    interrupted: bool,
}

pub(crate) fn repair(session: &mut Session, arguments: &Replay) -> Result<Exit, Problem> {
    let log = Opened::open(session, &arguments.log, arguments.healthy)?;
    let wanted = match &arguments.out {
        Some(out) => out.clone(),
        None => beside(&arguments.log, "repaired")?,
    };
    let mut out = arguments.out.clone().unwrap_or_else(|| free_name(&wanted));
    check_name(&out)?;
    // The other half is for fresh seeds.
    let (stop, half) = (session.interrupt.heed(), session.limit.map(|time| time / 2));
    let countdown = campaign::Countdown::new("repair", arguments.runs, session.progress);
    let keep_going = |tried: u64| {
        countdown.show(tried);
        tried < arguments.runs && !half.is_reached()
    };
    let mut repair = log.scenario.repair(&log.raw, &keep_going, &out)?;
    drop(countdown);
    let mut seeds = None;
    if !repair.repaired && repair.verdict != EXACT {
        let (runs, time_limit) = (arguments.runs, session.limit.left());
        let options = Options { time_limit, stop, shrink_attempts: runs, ..Options::new(0..runs) };
        let countdown = campaign::Countdown::new("fresh seeds", runs, session.progress);
        let (files, progress) = ((&log.raw, &*out), |run| countdown.show(run));
        seeds = Some(FreshSeeds::search(&*log.scenario, files, &options, &mut repair, &progress)?);
    }
    if repair.repaired {
        out = without_copy(&wanted, out);
        repair.story = session.fitted_story(&*log.scenario, &out, &repair.story);
    }
    let repaired = Repaired {
        repair: &repair,
        seeds,
        out: repair.repaired.then_some(&out),
        story: arguments.story.then_some(&repair.story),
        interrupted: session.interrupt.is_raised(),
    };
    let replay = log.command(session, "replay", &out);
    session.print(&repaired, || text(&repaired, &replay));
    match repair.repaired || repair.verdict == EXACT {
        true => Ok(Exit::Fine),
        // After Ctrl-C, an untried log may still fail.
        false => Ok(session.exit(false, false)),
    }
}

fn text(repaired: &Repaired, replay: &str) -> String {
    let mut text = lines(repaired.story.unwrap_or_default());
    let campaign::Repair { verdict, tried, exhausted, deviations, .. } = repaired.repair;
    let tried = counted(*tried, "run");
    let seeds = repaired.seeds.unwrap_or_default();
    let place = seeds.failing_seed.map_or(tried.clone(), |seed| format!("seed {seed}"));
    let _ = match (repaired.out, seeds.failing_seed) {
        _ if *verdict == EXACT => writeln!(text, "exact: nothing to repair"),
        (Some(_), _) => writeln!(
            text,
            "repaired: it was {verdict}; found in {place}: a log of {} that fails today in \
             the same way\n  {replay}",
            counted(deviations.unwrap_or_default() as u64, "deviation"),
        ),
        (None, Some(seed)) => writeln!(
            text,
            "not repaired, but the bug is still there: a campaign with --seeds {seed}..{} shows it",
            seed + 1
        ),
        (None, _) if repaired.interrupted => {
            writeln!(text, "interrupted: no similar log fails so far, in {tried}")
        }
        (None, None) => {
            let all = if *exhausted { "; all were tried" } else { "" };
            writeln!(text, "absent: no similar log fails, in {tried}{all}\n  {}", conclusion(seeds))
        }
    };
    text
}

/// The verdict on a bug that no fresh seed has shown.
fn conclusion(seeds: FreshSeeds) -> String {
    let run = counted(seeds.run, "fresh seed");
    match seeds.other_failures {
        _ if seeds.probably_fixed => format!(
            "{run} passed. The bug is probably fixed, or rarer than 1 seed in {}",
            rarest_failure(seeds.run)
        ),
        0 => format!("{run} passed: too few to call the bug fixed; raise --runs or --for"),
        others => format!(
            "{others} of {run} failed in another way, which may hide the bug; a campaign shows how"
        ),
    }
}
