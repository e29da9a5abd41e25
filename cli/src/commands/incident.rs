use std::fmt::Write as _;
use std::ops::Range;
use std::path::Path;

use serde::Serialize;
use stormglass_campaign::internal::cancel;
use stormglass_campaign::{
    self as campaign, Entry, IncidentReplay, OtherPath, RecordedNode, Recordings, ShrunkSize,
    counted,
};
use stormglass_replay::{Step, Timeline, free_name, shown, write_line};
use stormglass_shrinker::Budget;

use crate::arguments::{Incident, Seeds};
use crate::exit::Exit;
use crate::log::{Opened, check_name};
use crate::problem::Problem;
use crate::screen::lines;
use crate::session::Session;

#[derive(Serialize)]
struct Output<'r> {
    scenario: &'r str,
    #[serde(flatten)]
    replay: &'r IncidentReplay,
    #[serde(skip_serializing_if = "Option::is_none")]
    story: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    steps: Option<Vec<Step<'r>>>,
    /// The violations of the runs with other faults.
    #[serde(skip_serializing_if = "Option::is_none")]
    futures: Option<Vec<Future>>,
    /// Number of those runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    seeds_run: Option<u64>,
    /// The search for a log, if a property was violated.
    #[serde(skip_serializing_if = "Option::is_none")]
    search: Option<Search<'r>>,
}

/// A violation after the recordings, with other faults.
#[derive(Serialize)]
struct Future {
    signature: String,
    /// Number of seeds.
    seeds: u64,
    /// The first of them.
    first: u64,
}

/// The search for a run of the simulator that fails in the same way.
#[derive(Serialize)]
struct Search<'r> {
    runs: u64,
    #[serde(flatten)]
    size: Option<ShrunkSize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    out: Option<&'r Path>,
    /// The reasons for the violation, as text.
    #[serde(skip)]
    reasons: Vec<String>,
}

pub(crate) fn incident(session: &mut Session, arguments: &Incident) -> Result<Exit, Problem> {
    let (entry, recordings) = scenario(session, arguments.scenario.as_deref())?;
    // Also checks the name of the bug.
    session.build(entry, arguments.planted.as_deref())?;
    let mut bugs = entry.bugs.iter().map(|bug| bug.name);
    let planted = bugs.find(|name| Some(*name) == arguments.planted.as_deref());
    let out = arguments.out.clone().unwrap_or_else(|| free_name(Path::new("incident.json")));
    check_name(&out)?;
    let opened = recordings.open(planted, &arguments.folders).map_err(Problem::new)?;
    let replay = opened.replay();
    let keep_going = session.keep_going();
    let held = replay.signature.is_none() && replay.diverges.is_none();
    let seeds = arguments.seeds.filter(|_| held).map(Seeds::range);
    let run = |seeds: Range<u64>| futures(&*opened, seeds.take_while(|_| keep_going()));
    let (futures, seeds_run) = seeds.map(run).unzip();
    let search = match replay.signature {
        None => None,
        Some(_) => {
            let budget = Budget::new(arguments.runs).keep_going(&keep_going);
            let (runs, size) =
                cancel::catch(|| opened.find_log(budget, &out)).unwrap_or(Ok((0, None)))?;
            let out = size.is_some().then_some(&*out);
            let reasons = out.map(|out| reasons(session, out)).transpose()?.unwrap_or_default();
            Some(Search { runs, size, out, reasons })
        }
    };
    let timeline = replay.timeline.as_ref().filter(|_| arguments.story);
    let output = Output {
        scenario: entry.name,
        replay,
        story: timeline.map(|timeline| timeline.story(session.form(arguments.full))),
        steps: timeline.filter(|_| session.json).map(Timeline::steps),
        futures,
        seeds_run,
        search,
    };
    let program = session.program.clone();
    session.print(&output, || text(&output, &program));
    let held = held && output.futures.iter().flatten().next().is_none();
    Ok(session.exit(held, !held))
}

/// Continues the recorded run with the faults of each seed. Returns the violations and the number of seeds.
fn futures(
    incident: &dyn campaign::Incident,
    seeds: impl Iterator<Item = u64>,
) -> (Vec<Future>, u64) {
    let (mut futures, mut count) = (Vec::<Future>::new(), 0);
    for seed in seeds {
        let Some(violation) = cancel::catch(|| incident.run_on(seed)) else { break };
        count += 1;
        let Some(signature) = violation else { continue };
        let signature = signature.to_string();
        match futures.iter_mut().find(|future| future.signature == signature) {
            Some(future) => future.seeds += 1,
            None => futures.push(Future { signature, seeds: 1, first: seed }),
        }
    }
    (futures, count)
}

/// The scenario of this name, or the only one that reads recordings.
fn scenario<'t>(
    session: &Session<'t>,
    name: Option<&str>,
) -> Result<(&'t Entry, &'t dyn Recordings), Problem> {
    let reads = |entry: &'t Entry| Some((entry, &**entry.recordings.as_ref()?));
    if let Some(name) = name {
        let entry = session.scenario(name)?;
        return reads(entry).ok_or_else(|| {
            Problem::new(format!(
                "{name}: it reads no recordings; add them with Registry::with_recordings"
            ))
        });
    }
    let all: Vec<_> = session.registry.entries().iter().filter_map(reads).collect();
    match all[..] {
        [only] => Ok(only),
        [] => Err(Problem::new(
            "no scenario of this program reads recordings; write a program with yours, and add them \
             with Registry::with_recordings",
        )),
        _ => {
            let names: Vec<_> = all.iter().map(|(entry, _)| entry.name).collect();
            Err(Problem::new(format!(
                "several scenarios read recordings; select one with --scenario: {}",
                names.join(", ")
            )))
        }
    }
}

/// The reasons why the run of a new log fails.
fn reasons(session: &Session, log: &Path) -> Result<Vec<String>, Problem> {
    let log = Opened::open(session, log, false)?;
    let summary = cancel::catch(|| log.scenario.summary(&log.raw)).unwrap_or(Ok(None))?;
    Ok(summary.map(|summary| summary.reasons(session.form(false))).unwrap_or_default())
}

fn text(output: &Output, program: &str) -> String {
    let mut text = lines(output.story.as_deref().unwrap_or_default());
    let IncidentReplay { nodes, steps, duration_s, diverges, signature, later, detail, .. } =
        output.replay;
    if let Some(other) = diverges {
        write_other(&mut text, other);
        return text;
    }
    let (count, steps) = (counted(nodes.len() as u64, "node"), counted(*steps, "step"));
    let _ = writeln!(text, "replayed exactly: {count}, {steps} in {duration_s:.3} s");
    nodes.iter().for_each(|node| write_node(&mut text, node));
    let Some(signature) = signature else {
        text.push_str("all properties held\n");
        if let Some(futures) = &output.futures {
            write_futures(&mut text, futures, output.seeds_run.unwrap_or_default());
        }
        return text;
    };
    let mut details = detail.as_deref().unwrap_or_default().lines();
    let detail = details.next().unwrap_or_default();
    let _ = match later {
        false => write_line!(text, "VIOLATED: {signature}: {detail}"),
        true => write_line!(
            text,
            "all properties held so far; VIOLATED when the nodes run on in the simulator without \
             faults: {signature}: {detail}"
        ),
    };
    for line in details {
        let _ = write_line!(text, "    {line}");
    }
    let Some(search) = &output.search else { return text };
    let runs = counted(search.runs, "run");
    let (Some(size), Some(out)) = (&search.size, search.out) else {
        let _ = writeln!(
            text,
            "no run of the simulator fails in the same way, in {runs}; more --runs may find one"
        );
        return text;
    };
    let _ = writeln!(
        text,
        "found in {runs}, and shrunk from {} to {}: a log that fails in the simulator alone",
        counted(size.before.deviations as u64, "deviation"),
        size.after.deviations,
    );
    text += &lines(&search.reasons);
    let _ = writeln!(text, "  {program} explain {}", campaign::internal::path_argument(out));
    text
}

fn write_futures(text: &mut String, futures: &[Future], seeds_run: u64) {
    if futures.is_empty() {
        let seeds = counted(seeds_run, "seed");
        let _ = writeln!(text, "and still hold if the nodes continue with the faults of {seeds}");
    }
    for Future { signature, seeds, first } in futures {
        let seeds = counted(*seeds, "seed");
        let _ =
            write_line!(text, "with the faults of {seeds}, {first} first, VIOLATED: {signature}");
    }
}

fn write_node(text: &mut String, node: &RecordedNode) {
    let RecordedNode { node, steps, processes, from_start, torn } = node;
    let _ = write!(text, "  node {node}: {}", counted(*steps, "step"));
    if *processes > 1 {
        let _ = write!(text, " of {processes} processes");
    }
    if !from_start {
        text.push_str(", without its beginning");
    }
    if let Some((_, bytes)) = torn {
        let _ = write!(text, ", and {} of a torn entry", counted(*bytes as u64, "byte"));
    }
    text.push('\n');
}

fn write_other(text: &mut String, other: &OtherPath) {
    let OtherPath { node, step, input, effects } = other;
    let _ = writeln!(
        text,
        "diverges: in step {step} of node {node}, this build does not do what was recorded\n  \
         {}\n  now:",
        shown(input)
    );
    for effect in effects {
        let _ = write_line!(text, "    {effect}");
    }
    if effects.is_empty() {
        text.push_str("    no effects\n");
    }
    text.push_str("  replay it with a build of the recorded version\n");
}
