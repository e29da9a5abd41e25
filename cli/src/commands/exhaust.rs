use std::fmt::Write as _;

use serde::Serialize;
use stormglass_campaign::{Certificate, Gap, SmallWorld, counted, title};
use stormglass_shrinker::Budget;

use crate::arguments::Exhaust;
use crate::exit::Exit;
use crate::problem::Problem;
use crate::session::{Session, is_many};

#[derive(Serialize)]
struct Output<'r> {
    scenario: &'r str,
    planted: Option<&'r str>,
    seed: u64,
    faults: usize,
    until_s: f64,
    /// All lists were run, and none failed.
    passed: bool,
    #[serde(flatten)]
    certificate: &'r Certificate,
}

pub(crate) fn exhaust(session: &mut Session, arguments: &Exhaust) -> Result<Exit, Problem> {
    let Exhaust { ref scenario, faults, until, seed, ref out, .. } = *arguments;
    if is_many(scenario) {
        return Err(Problem::new("exhaust takes one scenario; name it in full"));
    }
    let entry = session.scenario(scenario)?;
    let planted = arguments.planted.as_deref();
    let built = session.build(entry, planted)?;
    Session::probe_logs(out, "--out")?;
    let mut world = SmallWorld::new(faults, until);
    world.families.clone_from(&arguments.families);
    (world.requests, world.seed, world.progress) = (arguments.requests, seed, session.progress);
    let keep_going = session.keep_going();
    let certificate = &world
        .exhaust(&*built, Budget::new(arguments.runs).keep_going(&keep_going), out)
        .map_err(|error| Problem::new(format!("{scenario}: {error}")))?;
    let (passed, until_s) = (certificate.none_below > faults, until.as_secs_f64());
    let output = Output { scenario, planted, seed, faults, until_s, passed, certificate };
    let text = text(session, entry.name, &output);
    session.print(&output, || text);
    Ok(session.exit(passed, certificate.counterexample.is_some()))
}

/// `name` is that of the scenario, also if the command has named its manifest.
fn text(session: &Session, name: &str, output: &Output) -> String {
    let Output { seed, until_s, certificate, .. } = *output;
    let faults = |count: usize| counted(count as u64, "fault");
    let verdict = match (&certificate.counterexample, certificate.none_below) {
        (Some(_), 0) => "FAILED without faults".to_owned(),
        (Some(_), count) => format!("FAILED with {}, and not with fewer", faults(count)),
        (None, 0) => "no list was run".to_owned(),
        (None, count) => format!("no failing run with at most {}", faults(count - 1)),
    };
    let gap = Gap::first_of(&certificate.gaps).map(|gap| format!(", but {gap}"));
    let verdict = verdict + &gap.unwrap_or_default();
    let families = Vec::from_iter(certificate.families.iter().map(String::as_str));
    let mut text = format!(
        "{}: {verdict}\n  faults: the candidates of the first {until_s} s: {}\n  \
         cluster: {}, {} and the random numbers of seed {seed}\n  {}, {}, {:.2} s\n",
        title(output.scenario, output.planted),
        if families.is_empty() { "none".to_owned() } else { families.join(", ") },
        counted(certificate.nodes.into(), "node"),
        counted(certificate.requests as u64, "request"),
        counted(certificate.lists, "list"),
        counted(certificate.runs, "different run"),
        certificate.elapsed_s,
    );
    for gap in &certificate.gaps {
        let _ = writeln!(text, "  WARNING: {gap}");
    }
    if certificate.known > 0 && certificate.counterexample.is_some() {
        let known = counted(certificate.known, "run");
        let _ = writeln!(text, "  {known} ended early with a known defect");
    }
    if let Some(found) = &certificate.counterexample {
        let summary = found.summary.lines(session.form(false)).join("\n");
        let shrink = session.log_commands().line("shrink", name, &found.log);
        let _ = writeln!(text, "{summary}\n  {shrink}");
    } else if !output.passed {
        let _ = writeln!(
            text,
            "  not finished with {}: raise --runs or --for, or choose fewer --families or an earlier --until",
            faults(certificate.none_below)
        );
    }
    text
}
