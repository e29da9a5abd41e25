//! The output of a campaign with a ledger.

use std::path::Path;

use serde::Serialize;
use stormglass_campaign::Gap;
use stormglass_nightly::{Morning, Night, Overview};
use stormglass_replay::{shown, write_new, write_whole};

use super::output::Scoped;
use super::search::Results;
use crate::arguments::Reporting;
use crate::exit::Exit;
use crate::manifests::TestedImage;
use crate::problem::Problem;
use crate::session::Session;

#[derive(Serialize)]
struct Json<'j> {
    sentence: String,
    passed: bool,
    valid: bool,
    page: &'j Path,
    #[serde(flatten)]
    morning: &'j Morning,
    scenarios: Vec<Scoped<'j>>,
}

pub(super) fn report(
    session: &mut Session,
    mut night: Night,
    arguments: &Reporting,
    results: Results,
) -> Result<Exit, Problem> {
    for (_, manifest) in session.manifests.iter().flat_map(|manifests| &manifests.all) {
        night.add_manifest(manifest.name(), manifest.file());
    }
    let (mut morning, mut ledger) = night.end(&results.reports, arguments.bisect_with.as_deref());
    morning.canary = results.canary;
    morning.warnings.extend(results.warnings);
    let (mut scopes, mut gaps) = (super::junit::gaps(&results.reports), Vec::new());
    for report in &results.reports {
        let (name, scope) = (&report.scenario, report.scope());
        morning.warnings.extend(scope.gaps.iter().map(|gap| format!("{name}: {}", gap.text)));
        let lines = report.whole_scope();
        scopes.extend(lines.lines().map(|it| (format!("scope of {name}"), it.trim().to_owned())));
        if !session.json && !scope.to_string().is_empty() {
            session.screen.text(format!("{name}\n{scope}"));
        }
        gaps.extend(scope.gaps);
    }
    gaps.sort_by_key(|gap| gap.kind);
    let commands = &session.log_commands();
    if !session.json {
        session.screen.text(morning.text_with(commands));
    }
    let page = arguments.out.join(format!("report-{}.html", morning.date));
    let overview = Overview::record(&morning, &results.reports, &mut ledger);
    let page = &write_new(&page, morning.page(commands, Some(&overview)).as_bytes())?;
    if let Some(path) = &arguments.junit {
        let images = TestedImage::properties(&TestedImage::all(session.manifests));
        write_whole(path, morning.junit_with(commands, &[images, scopes].concat()).as_bytes())?;
    }
    if arguments.github {
        super::github::annotate(
            &morning.annotations_with(commands),
            &morning.job_summary_with(commands),
        )?;
    }
    // Last, since a failure is new only once.
    let (passed, valid) = (morning.has_passed(), morning.is_valid());
    if valid {
        ledger.save()?;
    }
    let (sentence, scenarios) =
        (morning.sentence(), results.reports.iter().map(Scoped::of).collect());
    let json = Json { sentence, passed, valid, page, morning: &morning, scenarios };
    session.print(&json, || {
        let page = page.display();
        match (passed, Gap::first_of(&gaps)) {
            (false, _) => format!("\nFAILED: {page}"),
            (true, None) => format!("\npassed: {page}"),
            (true, Some(gap)) => format!("\npassed, but {}: {page}", shown(&gap)),
        }
    });
    Ok(session.exit(passed, morning.failures.iter().any(|failure| failure.status.is_worse())))
}
