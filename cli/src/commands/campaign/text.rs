//! Text of a campaign: first the figures, last the verdict with the failures.

use std::cmp::Reverse;
use std::fmt::Write as _;
use std::path::Path;

use serde::Serialize;
use stormglass_campaign::internal::LogCommands;
use stormglass_campaign::{Found, Gap, Report, counted, title};
use stormglass_replay::{Form, write_line};

use super::findings::{Findings, failure_of, is_explained};

fn title_of(report: &Report) -> String {
    title(&report.scenario, report.planted.as_deref())
}

/// Figures of a campaign, without verdict and failures. Runs that fail end early, so their coverage says little.
pub(super) fn figures(report: &Report) -> String {
    match report.failures.is_empty() {
        true => format!("{}\n{}", title_of(report), report.figures()),
        false => format!("{}\n{}", title_of(report), report.main_figures()),
    }
}

/// One line on a campaign that has passed.
pub(super) fn passed(report: &Report) -> String {
    let (seeds, events) = (counted(report.seeds_run, "seed"), counted(report.events, "event"));
    let (title, time) = (title_of(report), report.elapsed_s);
    format!("{title}: passed, {seeds}, {events} in {time:.2} s{}", reservation(report))
}

/// The end of a line on a campaign that has passed with gaps. For any other campaign it is empty.
fn reservation(report: &Report) -> String {
    let gap = Gap::first_of(&report.scope().gaps).filter(|_| report.passed);
    gap.map(|gap| format!(", but {gap}")).unwrap_or_default()
}

/// A line for each of several campaigns, and their totals.
pub(super) fn summary(reports: &[Report], unbegun: usize, fail_fast: bool) -> String {
    let widest = reports.iter().map(|report| title_of(report).len()).max().unwrap_or_default();
    let mut text = "\n".to_owned();
    for report in reports {
        let verdict = if report.passed { "passed" } else { "FAILED" };
        let never = match report.missed().count() {
            0 => String::new(),
            never => format!(", {never} never seen"),
        };
        let missing = match &report.missing {
            seeds if seeds.is_empty() => String::new(),
            seeds => format!("; the seeds {seeds} are missing"),
        };
        let _ = write_line!(
            text,
            "{verdict}  {:widest$}  {}, {}{never}{missing}{}",
            title_of(report),
            counted(report.seeds_run, "seed"),
            counted(report.failures.len() as u64, "distinct failure"),
            reservation(report),
        );
    }
    let passed = reports.iter().filter(|report| report.passed).count();
    let seeds = reports.iter().map(|report| report.seeds_run).sum();
    let failures = reports.iter().map(|report| report.failures.len() as u64).sum();
    let _ = writeln!(
        text,
        "{passed} of {} passed, {}, {}",
        reports.len(),
        counted(seeds, "seed"),
        counted(failures, "distinct failure")
    );
    if unbegun > 0 {
        let why = if fail_fast && failures > 0 { "ended by --fail-fast" } else { "interrupted" };
        let _ = writeln!(text, "{why}: {unbegun} more not begun");
    }
    text
}

/// At most so many failures are listed after those with a summary.
const OTHERS: usize = 50;

/// The end of the output of a campaign.
pub(super) struct Ending<'r> {
    pub(super) reports: &'r [Report],
    pub(super) findings: &'r [Findings],
    /// There is only one campaign, whose name need not be repeated.
    pub(super) single: bool,
    pub(super) commands: &'r LogCommands,
    /// Form of the summaries.
    pub(super) form: Form,
}

/// The text of a report for test runners, which add their own lines to paste.
#[derive(Serialize)]
pub(super) struct Parts<'r> {
    pub(super) figures: String,
    pub(super) verdict: String,
    failures: Vec<FailurePart<'r>>,
}

#[derive(Serialize)]
struct FailurePart<'r> {
    summary: String,
    log: Option<&'r Path>,
    shrinkable: bool,
}

/// A failure in the campaign with this position.
type Failure<'r> = (usize, &'r Found);

/// Number of deviations, then of events. A failure that was not shrunk counts as large.
fn size((_, found): &Failure<'_>) -> (usize, u64) {
    (found.deviations.unwrap_or(usize::MAX), found.events.unwrap_or(u64::MAX))
}

impl Ending<'_> {
    /// The verdict of a single campaign, and the failures. Of several campaigns, the verdicts of those that fail
    /// without a violation come last.
    pub(super) fn text(&self) -> String {
        if let ([report], true) = (self.reports, self.single) {
            return format!(
                "\n{}{}{}",
                self.findings[0].verdict(report),
                self.violations(),
                self.of_flows()
            );
        }
        let others = self
            .reports
            .iter()
            .filter(|it| !it.passed && !it.interrupted && it.failures.is_empty());
        let verdicts: String = others.map(|report| report.verdict().to_string()).collect();
        let gap = if verdicts.is_empty() { "" } else { "\n" };
        format!("{}{}{gap}{verdicts}", self.violations(), self.of_flows())
    }

    fn campaigns_of_flows(&self) -> impl Iterator<Item = (&Report, &Findings)> {
        self.reports.iter().zip(self.findings).filter(|(_, it)| it.page.is_some())
    }

    /// The findings of the campaigns of flows, and their pages.
    fn of_flows(&self) -> String {
        let mut text = String::new();
        for (report, findings @ Findings { all, page, accept, .. }) in self.campaigns_of_flows() {
            if !self.single && !all.is_empty() {
                let _ = writeln!(text, "\n{}:", title_of(report));
            }
            text.extend(
                all.iter().map(|it| format!("\n{}", findings.text(it, (report, self.form), true))),
            );
            let warnings = all.iter().filter(|it| it.is_warning).count() as u64;
            let (errors, page) = (all.len() as u64 - warnings, page.clone().unwrap_or_default());
            if !all.is_empty() {
                let _ = writeln!(
                    text,
                    "\n{}: {}, {}",
                    title_of(report),
                    counted(errors, "error"),
                    counted(warnings, "warning")
                );
            }
            let _ = write_line!(text, "  effects and faults: {}", page.display());
            if all.iter().any(|it| !it.is_warning && !it.needs_no_fault) {
                let _ = write_line!(text, "  to fail only for new findings: {accept}");
            }
        }
        text
    }

    pub(super) fn parts(&self) -> Parts<'_> {
        let failures = self.failures().into_iter().map(|(nth, found)| {
            let mut summary = String::new();
            self.explain(&mut summary, (nth, &Found { log: None, ..found.clone() }));
            FailurePart { summary, log: found.log.as_deref(), shrinkable: found.is_shrinkable() }
        });
        let of_flows = self.campaigns_of_flows().flat_map(|(report, findings)| {
            findings.all.iter().filter(|it| !it.is_warning).map(move |it| FailurePart {
                summary: findings.text(it, (report, self.form), false),
                log: it.log.as_deref(),
                shrinkable: !is_explained(it)
                    && failure_of(it, report).is_some_and(Found::is_shrinkable),
            })
        });
        Parts {
            figures: self.reports.iter().map(figures).collect(),
            verdict: self
                .reports
                .iter()
                .zip(self.findings)
                .map(|(report, it)| it.verdict(report))
                .collect(),
            failures: failures.chain(of_flows).collect(),
        }
    }

    /// The first failure, and the one with the fewest deviations if that is another, with their
    /// summaries; then the others with their logs.
    fn violations(&self) -> String {
        let mut text = String::new();
        let mut failures = self.failures();
        if failures.is_empty() {
            return text;
        }
        let first = failures.remove(0);
        let smallest = (0..failures.len()).min_by_key(|at| size(&failures[*at]));
        let smallest = smallest.filter(|at| size(&failures[*at]).0 < size(&first).0);
        let smallest = smallest.map(|at| failures.remove(at));
        if !self.single {
            let _ = writeln!(text, "\n{}:", title_of(&self.reports[first.0]));
        }
        self.explain(&mut text, first);
        if let Some(smallest) = smallest {
            let _ = writeln!(text, "\nsmallest failure{}:", self.title(smallest));
            self.explain(&mut text, smallest);
        }
        self.list(&mut text, &failures);
        text
    }

    /// All failures but those of flows, by their rank if they have one. Otherwise the most frequent is first, and of equally frequent ones
    /// the smallest.
    fn failures(&self) -> Vec<Failure<'_>> {
        let mut failures: Vec<Failure<'_>> = Vec::new();
        for (nth, report) in
            self.reports.iter().enumerate().filter(|it| self.findings[it.0].page.is_none())
        {
            failures.extend(report.failures.iter().map(|found| (nth, found)));
        }
        failures.sort_by_key(|failure| {
            let (nth, found) = failure;
            // In parts per million, since integers can be ordered.
            let seeds = u128::from(self.reports[*nth].seeds_run.max(1));
            let rank = self.reports[*nth].failures.iter().position(|it| std::ptr::eq(it, *found));
            let rank = rank.filter(|_| self.reports[*nth].is_ranked()).unwrap_or(0);
            (rank, Reverse(u128::from(found.count) * 1_000_000 / seeds), size(failure))
        });
        failures
    }

    /// The campaign of a failure, after a comma, if there are several.
    fn title(&self, (nth, _): Failure<'_>) -> String {
        match self.single {
            true => String::new(),
            false => format!(", {}", title_of(&self.reports[nth])),
        }
    }

    fn explain(&self, text: &mut String, (nth, found): Failure<'_>) {
        let _ = write!(text, "{}", self.reports[nth].failure_with(found, self.commands, self.form));
    }

    fn list(&self, text: &mut String, others: &[Failure<'_>]) {
        if !others.is_empty() {
            text.push_str("\nother failures:\n");
        }
        let causes: Vec<_> = self.reports.iter().map(Report::causes).collect();
        // The first failure with the same cause, if that is another one.
        let same_cause = |(nth, found): Failure<'_>| {
            let failures = &self.reports[nth].failures;
            let place = failures.iter().position(|other| std::ptr::eq(other, found))?;
            let first = causes[nth][place];
            (first != place).then(|| self.reports[nth].heading(&failures[first]))
        };
        for failure in others.iter().take(OTHERS) {
            let (nth, found @ Found { log, trouble, .. }) = *failure;
            let signature = self.reports[nth].heading(found);
            let (title, extent) = (self.title(*failure), self.reports[nth].extent(found));
            let _ = write_line!(text, "  in {extent}{title}: {signature}");
            if let Some(other) = same_cause(*failure) {
                let _ = write_line!(text, "    probably the same cause: {other}");
            }
            let _ = match (log, trouble) {
                (Some(log), _) => write_line!(text, "    {}", log.display()),
                (None, Some(trouble)) => write_line!(text, "    {trouble}"),
                (None, None) => Ok(()),
            };
        }
        if others.len() > OTHERS {
            let _ = writeln!(text, "  and {} more; --json lists all", others.len() - OTHERS);
        }
    }
}
