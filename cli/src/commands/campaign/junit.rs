//! JUnit reports, which CI servers read: one test case per campaign.

use stormglass_campaign::internal::LogCommands;
use stormglass_campaign::internal::junit::{Case, Status, Suite, xml};
use stormglass_campaign::{Gap, Report, title};

use super::findings::Findings;
use super::search::Results;
use crate::manifests::TestedImage;

/// The report of these campaigns, and of those that were not begun.
pub(super) fn report(
    Results { reports, findings, unbegun, .. }: &Results,
    images: &[TestedImage],
    commands: &LogCommands,
) -> String {
    let skipped =
        |title: &String| Case { name: title.clone(), status: Status::Skipped, ..Case::default() };
    let cases = reports
        .iter()
        .zip(findings)
        .map(|it| case(it, commands))
        .chain(unbegun.iter().map(skipped));
    xml(
        &[Suite { name: "stormglass".to_owned(), cases: cases.collect() }],
        &[TestedImage::properties(images), gaps(reports)].concat(),
    )
}

/// A property for each gap, such as `gap of shop: unfinished`.
pub(super) fn gaps(reports: &[Report]) -> Vec<(String, String)> {
    let of_report = |report: &Report| {
        let title = title(&report.scenario, report.planted.as_deref());
        let property =
            move |gap: Gap| (format!("gap of {title}: {}", gap.kind.name()), gap.to_string());
        report.scope().gaps.into_iter().map(property)
    };
    reports.iter().flat_map(of_report).collect()
}

fn case((report, findings): (&Report, &Findings), commands: &LogCommands) -> Case {
    let mut text = report.verdict().to_string();
    match findings.page {
        Some(_) => text.extend(
            findings.all.iter().map(|it| findings.text(it, (report, Default::default()), true)),
        ),
        None => text.extend(
            report
                .failures
                .iter()
                .map(|found| report.failure_with(found, commands, Default::default()).to_string()),
        ),
    }
    text.extend(report.missed().map(|name| format!("  NEVER SEEN: {name}\n")));
    Case {
        name: title(&report.scenario, report.planted.as_deref()),
        status: if report.passed { Status::Passed } else { Status::Failed },
        message: report.failures.first().map(|found| found.signature.clone()),
        lines: text.lines().map(str::to_owned).collect(),
        output: report.whole_scope(),
        seconds: Some(report.elapsed_s),
    }
}
