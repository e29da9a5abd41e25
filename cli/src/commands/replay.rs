mod bisect;

use std::fmt::Write as _;

use serde::Serialize;
use stormglass_campaign::internal::{cut, phase};
use stormglass_campaign::{self as campaign, STEP_RETURNS, counted};
use stormglass_findings::output;
use stormglass_replay::internal::is_story;
use stormglass_replay::{Drift, Moved, RawLog, Step, StepNow, Unmatched, shown, write_line};

use super::story::is_of_manifest;
use crate::arguments::Replay;
use crate::exit::Exit;
use crate::log::Opened;
use crate::problem::Problem;
use crate::screen::lines;
use crate::session::Session;

#[derive(Serialize)]
struct Replayed<'r> {
    #[serde(flatten)]
    replay: &'r campaign::Replay,
    /// The run ends with a known defect.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    known: bool,
    /// The reason why a run that passes does not confirm a repair.
    #[serde(skip_serializing_if = "Option::is_none")]
    inconclusive: Option<&'r str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    story: Option<&'r [String]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    steps: Option<Vec<Step<'r>>>,
}

pub(crate) fn replay(session: &mut Session, arguments: &Replay) -> Result<Exit, Problem> {
    let mut log = match arguments.bisect.then(|| bisect::log(&arguments.log)).flatten() {
        Some(bytes) => {
            let raw = RawLog::parse(arguments.log.clone(), bytes)?;
            Opened::among(session, session.registry, raw, arguments.healthy)?
        }
        None => Opened::open(session, &arguments.log, arguments.healthy)?,
    };
    if arguments.as_written {
        log.raw.ignore_context();
    }
    replay_opened(session, &log, arguments)
}

pub(crate) fn replay_opened(
    session: &mut Session,
    log: &Opened,
    arguments: &Replay,
) -> Result<Exit, Problem> {
    let mut replay = log.scenario.replay(&log.raw)?;
    let has_summary = !arguments.bisect && !session.json && replay.verdict != "absent";
    let summary_if = |is_wanted| {
        if has_summary && is_wanted { log.scenario.summary(&log.raw) } else { Ok(None) }
    };
    if arguments.story {
        // A story takes only the irrelevant steps from a summary. That of a manifest has none.
        let irrelevant =
            summary_if(!is_of_manifest(&log.raw))?.map(|it| it.irrelevant).unwrap_or_default();
        replay.story = replay.timeline.story_without(&irrelevant, session.form(arguments.full));
    }
    let replayed = Replayed {
        replay: &replay,
        known: replay.timeline.is_known_defect(),
        inconclusive: replay.timeline.inconclusive().filter(|_| !arguments.healthy),
        story: arguments.story.then_some(&replay.story),
        steps: (arguments.story && session.json).then(|| replay.timeline.steps()),
    };
    // --repair plants the bug of the log, and does not know the scenarios of strategies.
    let repairable = !arguments.healthy && session.registry.of(&log.raw, false).is_ok();
    let again = log.command(session, "replay", &arguments.log);
    let repair = repairable.then(|| format!("{again} --repair"));
    session.print(&replayed, || verdict(log, &replayed, arguments));
    if !session.json {
        // The summary costs many runs, so the verdict does not wait for it.
        session.screen.flush();
        phase::begin("writes the summary");
        let manifest = session
            .manifests
            .and_then(|it| it.all.first())
            .filter(|_| has_summary && !arguments.story);
        let finding =
            manifest.and_then(|it| crate::manifests::explain(&it.1, &*log.scenario, &log.raw));
        let story = [("story", format!("{again} --story"))];
        let finding =
            finding.map(|it| output::text(&it, &story, session.width.unwrap_or(output::WIDTH)));
        let summary = summary_if(!arguments.story && finding.is_none())?;
        let summary = summary.map(|it| format!("  {}\n", it.lines(session.form(false)).join("\n")));
        session.screen.text(details(log, &replay, finding.or(summary), repair.as_deref()));
    }
    if replay.not_deterministic {
        return Ok(if arguments.bisect { Exit::CannotTell } else { Exit::Failed });
    }
    let reproduced = replay.verdict != "absent";
    Ok(match (arguments.bisect, replay.signature.is_some()) {
        (false, _) => Exit::of(reproduced),
        // Another failure came first and hides the bug.
        (true, true) if !reproduced => Exit::CannotTell,
        (true, _) => Exit::of(!reproduced),
    })
}

fn verdict(log: &Opened, replayed: &Replayed, arguments: &Replay) -> String {
    let mut text = lines(replayed.story.unwrap_or_default());
    let campaign::Replay { verdict, signature, chain, deviations, .. } = replayed.replay;
    let meaning = match *verdict {
        "exact" => "the very same run",
        "drifted" => "the same violation, but the run has changed since",
        _ if replayed.replay.property.as_deref() == Some(STEP_RETURNS) => {
            "the replay did not finish, so the violation may still be there"
        }
        _ if signature.is_some() => "another violation ends the run, and may hide this one",
        _ if arguments.healthy => "it does not happen without the planted bug",
        _ => "it no longer happens",
    };
    let title = match arguments.healthy {
        true => format!("{} without a planted bug", log.raw.head().scenario),
        false => log.title(),
    };
    let _ = match replayed.inconclusive {
        Some(reason) => write_line!(text, "inconclusive: all properties held, but {reason}"),
        None => writeln!(text, "{verdict}: {meaning}"),
    };
    if replayed.replay.not_deterministic {
        let _ = writeln!(
            text,
            "  but the run differs in another process: the machine is not deterministic; look for \
             static hash maps, addresses and process ids"
        );
    }
    let steps = replayed.replay.timeline.steps().last().map_or(0, |step| step.number);
    let (deviations, steps) =
        (counted(*deviations as u64, "deviation"), counted(steps as u64, "step"));
    let _ = write_line!(text, "  {title}, {deviations}, {steps}, run hash {chain}");
    text
}

/// The violation, and the differences from the log's run.
fn details(
    log: &Opened,
    replay: &campaign::Replay,
    summary: Option<String>,
    repair: Option<&str>,
) -> String {
    let (campaign::Replay { verdict, signature, .. }, mut text) = (replay, String::new());
    let _ = match signature {
        Some(_) if let Some(summary) = summary => write!(text, "{summary}"),
        Some(signature) => write_line!(text, "  VIOLATED: {signature}"),
        None => writeln!(text, "  all properties held"),
    };
    for line in replay.stack.iter().flat_map(|stack| stack.lines()) {
        let _ = write_line!(text, "{line}");
    }
    if *verdict == "absent" {
        let _ = write_line!(text, "  expected: {}", replay.expected);
    }
    // The first step that differs is more precise than the story, but that of a program shows only our own timers and packets.
    let step = replay.drift.step.as_ref().filter(|_| !log.raw.has_hosts());
    let line = replay.first_difference.as_ref().filter(|_| step.is_none());
    if let Some((then, now)) = line {
        let _ = writeln!(text, "  the first line of the story that differs:");
        let (then, now) = (shortened(then), shortened(now));
        let _ = writeln!(text, "    then {then}\n    now  {now}");
    } else if *verdict == "drifted"
        && replay.first_difference.is_none()
        && log.scenario.story(&log.raw).is_ok_and(|it| is_story(&it))
    {
        let _ = writeln!(text, "  the story is the same; the difference is in steps that it omits");
    }
    write_drift(&mut text, replay, step);
    if let Some(repair) = repair.filter(|_| *verdict != "exact") {
        let purpose = match *verdict {
            "drifted" => "to write a log that is exact again",
            _ => "to see if the bug is gone, or only missed by this run",
        };
        let _ = write_line!(text, "  {purpose}: {repair}");
    }
    text
}

/// At most so many deviations are listed.
const LISTED: usize = 8;

/// Describes how the run differs from that of the log: the first step that differs, deviations that
/// were matched by their position, and deviations without a match.
fn write_drift(text: &mut String, replay: &campaign::Replay, step: Option<&StepNow>) {
    let Drift { moved, unmatched, .. } = &replay.drift;
    if let Some(StepNow { alike, step, input, effects }) = step {
        let inputs = counted(*alike as u64, "input");
        let _ = match (step, input) {
            (Some(step), Some(input)) => {
                writeln!(
                    text,
                    "  the machines handle {inputs} as before; the next is now:\n    {step}  {}",
                    shortened(input)
                )
            }
            _ => writeln!(
                text,
                "  the machines handle {inputs} as before, and now there are no more"
            ),
        };
        for effect in effects.iter().take(LISTED) {
            let _ = write_line!(text, "        → {}", shortened(effect));
        }
    }
    if let Some(changed) = replay.drift.changed_inputs() {
        let _ = write_line!(text, "  {changed}");
    }
    let moved: Vec<_> = moved.iter().filter(|moved| moved.input().is_none()).collect();
    for Moved { then, now } in moved.iter().take(LISTED) {
        let (then, now) = (shown(then), shown(now));
        let _ = writeln!(text, "  adapted to this run: {then}\n    which is now: {now}");
    }
    // In an exact replay, they had no effect in the log's own run either.
    let unmatched = if replay.verdict == "exact" { &[] } else { &unmatched[..] };
    for Unmatched { deviation, hint } in unmatched.iter().take(LISTED) {
        let _ = writeln!(text, "  no match: {}\n    {}", shortened(deviation), shortened(hint));
    }
    for (all, what) in [(moved.len(), "adapted"), (unmatched.len(), "without a match")] {
        if let Some(more @ 1..) = all.checked_sub(LISTED) {
            let _ = writeln!(text, "  and {more} more {what}");
        }
    }
}

/// Longer lines of a log are cut off.
const WIDEST: usize = 300;

fn shortened(line: &str) -> String {
    cut(&shown(line), WIDEST)
}
