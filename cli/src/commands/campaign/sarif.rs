//! The SARIF file of a command.

use stormglass_campaign::{GapKind, Report, title};
use stormglass_findings::output::{self, Invocation, Notice};

use super::findings::Findings;
use super::search::Results;

/// The findings and the gaps of these campaigns.
pub(super) fn report(Results { reports, findings, unbegun, .. }: &Results) -> String {
    let of_unbegun = |title: &String| Notice {
        kind: GapKind::Unfinished.name(),
        is_error: false,
        text: format!("{title}: the campaign was not begun"),
    };
    let invocation = Invocation {
        is_complete: unbegun.is_empty() && reports.iter().all(Report::is_complete),
        notices: reports.iter().flat_map(notices).chain(unbegun.iter().map(of_unbegun)).collect(),
    };
    output::sarif(&Vec::from_iter(findings.iter().flat_map(Findings::located)), &invocation)
}

/// The verdict of a campaign that fails without a finding, and its gaps.
fn notices(report: &Report) -> impl Iterator<Item = Notice> {
    let lacks_finding = !report.passed && !report.interrupted && report.failures.is_empty();
    let verdict = lacks_finding.then(|| Notice {
        kind: "verdict",
        is_error: true,
        text: report.verdict().to_string().trim_end().to_owned(),
    });
    let title = title(&report.scenario, report.planted.as_deref());
    let gaps = report.scope().gaps.into_iter().map(move |gap| Notice {
        kind: gap.kind.name(),
        is_error: false,
        text: format!("{title}: {gap}"),
    });
    verdict.into_iter().chain(gaps)
}
