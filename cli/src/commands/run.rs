use std::fmt::Write as _;
use std::time::Duration;

use serde::Serialize;
use stormglass_campaign::internal::{SeedPlan, path_argument};
use stormglass_campaign::{self as campaign, Scope, counted};
use stormglass_replay::internal::span_in_words;
use stormglass_replay::{Step, Timeline, write_line};

use crate::arguments::Run;
use crate::exit::Exit;
use crate::manifests::{TestedImage, is_manifest};
use crate::problem::Problem;
use crate::screen::lines;
use crate::session::{Session, is_many};

#[derive(Serialize)]
struct Output<'r> {
    #[serde(flatten)]
    run: &'r campaign::Run,
    #[serde(skip_serializing_if = "Scope::is_empty")]
    scope: Scope,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    images: &'r [TestedImage],
    #[serde(skip_serializing_if = "Option::is_none")]
    plan: Option<SeedPlan>,
    #[serde(skip_serializing_if = "Option::is_none")]
    steps: Option<Vec<Step<'r>>>,
}

pub(crate) fn run(session: &mut Session, arguments: &Run) -> Result<Exit, Problem> {
    if is_many(&arguments.scenario) {
        return Err(Problem::new("run takes one scenario; campaign takes several"));
    }
    let entry = session.scenario(&arguments.scenario)?;
    let scenario = session.build(entry, arguments.planted.as_deref())?;
    let (mut run, mut scope) = scenario.run_with_scope(arguments.seed, arguments.story);
    // One seed meets few findings.
    scope.unused_accepts.clear();
    entry.name.clone_into(&mut run.scenario);
    if let Some(timeline) = &run.timeline {
        run.story = timeline.story(session.form(arguments.full));
    }
    let program = session.program.clone();
    let steps = run.timeline.as_ref().filter(|_| session.json).map(Timeline::steps);
    let (plan, images) = (scenario.seed_plan(arguments.seed), &TestedImage::all(session.manifests));
    let output = Output { run: &run, scope, images, plan, steps };
    session.print(&output, || text(&output, arguments, &program));
    Ok(Exit::of(run.passed || run.known))
}

fn text(Output { run, scope, images, .. }: &Output, arguments: &Run, program: &str) -> String {
    let mut text = lines(&run.story);
    let campaign::Run { scenario, seed, events, simulated_s, chain, deviations, .. } = run;
    let mut detail = run.detail.as_deref().unwrap_or_default().lines();
    let verdict = match &run.signature {
        None => scope.pass(),
        Some(signature) => {
            let how = if run.known { "known defect" } else { "VIOLATED" };
            format!("{how}: {signature}: {}", detail.next().unwrap_or_default())
        }
    };
    let _ = write_line!(text, "{scenario}, seed {seed}: {verdict}");
    for line in detail {
        let _ = write_line!(text, "    {line}");
    }
    let _ = writeln!(
        text,
        "  {}, {}, {} simulated, run hash {chain}",
        counted(*deviations as u64, "deviation"),
        counted(*events, "event"),
        span_in_words(Duration::from_nanos((simulated_s * 1e9).round() as u64)),
    );
    text += &scope.to_string();
    text += &TestedImage::lines(images);
    if run.signature.is_some() && *seed < u64::MAX {
        let scenario = match is_manifest(&arguments.scenario) {
            true => path_argument(arguments.scenario.as_ref()),
            false => campaign::quoted(scenario.as_ref()),
        };
        let mut more = String::new();
        if let Some(bug) = &arguments.planted {
            let _ = write!(more, " --planted {}", campaign::quoted(bug.as_ref()));
        }
        if run.known {
            more.push_str(" --strict");
        }
        let _ = write_line!(
            text,
            "  to shrink it and write its log: {program} campaign {scenario} --seeds {seed}..{}{more}",
            seed + 1,
        );
    }
    text
}
