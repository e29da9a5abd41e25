//! The results of all tests, as text, JSON and JUnit.

use std::collections::BTreeMap;
use std::fmt::{self, Formatter};

use serde::Serialize;
use stormglass_campaign::counted;
use stormglass_campaign::internal::junit;
use stormglass_replay::write_line;

use super::verdict::{Failure, Native, Status, Verdict};

/// Only the first failures of a kind are printed in full.
const MOST_IN_FULL: usize = 3;
/// Most names on a line, and most lines of warnings.
const MOST_NAMED: usize = 5;

const ADVICE_ON_SIMULATOR: &str = "A test that fails only in the simulator has a race that even the plain order of threads \
    shows, or it misses a variable (--env), a file (--mount) or the network.";

#[derive(Serialize)]
pub(super) struct Summary {
    /// A test has passed, and each other one has passed or was skipped.
    pub(super) passed: bool,
    /// Sentences on all that the verdict does not cover. Each continues "passed, but".
    warnings: Vec<String>,
    tests: Vec<Verdict>,
}

impl Summary {
    pub(super) fn new(tests: Vec<Verdict>, left_out: Vec<String>) -> Summary {
        let is_fine = |test: &Verdict| matches!(test.status, Status::Passed | Status::Skipped);
        let has_pass = tests.iter().any(|test| test.status == Status::Passed);
        let passed = has_pass && tests.iter().all(is_fine);
        let mut summary = Summary { passed, warnings: Vec::new(), tests };
        summary.warnings =
            summary.skips().into_iter().chain(left_out).chain(summary.gaps()).collect();
        summary
    }

    pub(super) fn has_failures(&self) -> bool {
        self.tests.iter().any(Verdict::has_failed)
    }

    /// The reason of the first test, if the simulator can start none. That is an error of the command.
    pub(super) fn common_problem(&self) -> Option<&str> {
        let first = self.with(Status::NotSimulated).next()?;
        let mut others = self.tests.iter().filter(|test| test.status != Status::Skipped);
        first.reason.as_deref().filter(|_| others.all(|test| test.status == first.status))
    }

    fn with(&self, status: Status) -> impl Iterator<Item = &Verdict> {
        self.tests.iter().filter(move |test| test.status == status)
    }

    fn skips(&self) -> Option<String> {
        let named = |test: &Verdict| match &test.reason {
            Some(reason) => format!("{} ({reason})", test.name),
            None => test.name.clone(),
        };
        let names = Vec::from_iter(self.with(Status::Skipped).map(named));
        let verb = if names.len() == 1 { "is" } else { "are" };
        (!names.is_empty()).then(|| format!("{} {verb} skipped: {}", tests(&names), listed(&names)))
    }

    /// A sentence for each gap, with its tests. The unfinished searches of a suite share one.
    fn gaps(&self) -> Vec<String> {
        let is_suite = self.tests.len() > 1;
        let mut by_text = BTreeMap::<_, Vec<String>>::new();
        for test in self.with(Status::Passed) {
            for gap in &test.gaps {
                let text = match gap.is_unfinished() {
                    true if is_suite && test.seeds + test.swept_runs > 0 => {
                        "the search is incomplete"
                    }
                    _ => &gap.text,
                };
                let names = by_text.entry((!gap.is_unfinished(), text)).or_default();
                names.extend((names.last() != Some(&test.name)).then(|| test.name.clone()));
            }
        }
        let sentence = |((is_finished, text), names): ((bool, &str), Vec<String>)| {
            let remedy = if is_finished { "" } else { "; raise --seeds or --for" };
            match is_suite {
                true => format!("{text} in {}: {}{remedy}", tests(&names), listed(&names)),
                false => format!("{text}{remedy}"),
            }
        };
        by_text.into_iter().map(sentence).collect()
    }

    fn write_failures(&self, out: &mut Formatter<'_>) -> fmt::Result {
        for status in [Status::FailsWithoutFaults, Status::Failed] {
            for (nth, test) in self.with(status).enumerate() {
                write_line!(out, "{}", test.line())?;
                details(test, nth < MOST_IN_FULL)
                    .iter()
                    .try_for_each(|it| write_line!(out, "{it}"))?;
                writeln!(out)?;
            }
            let mut tests = self.with(status);
            if tests.any(|test| test.natively == Some(Native::Passes)) {
                writeln!(out, "{ADVICE_ON_SIMULATOR}\n")?;
            }
        }
        let without_result = self.with(Status::NotSimulated).chain(self.with(Status::NotRun));
        for test in without_result.filter(|test| test.reason.is_some()) {
            write_line!(out, "{}", test.line())?;
            details(test, true).iter().try_for_each(|line| write_line!(out, "{line}"))?;
            writeln!(out)?;
        }
        Ok(())
    }

    fn write_counts(&self, out: &mut Formatter<'_>) -> fmt::Result {
        if let [only] = &self.tests[..] {
            let is_new = only.status == Status::Passed;
            return if is_new { write_line!(out, "{}", only.line()) } else { Ok(()) };
        }
        let counts = [
            (Status::Passed, "passed"),
            (Status::Failed, "failed under faults"),
            (Status::FailsWithoutFaults, "failed without any fault"),
            (Status::Skipped, "skipped"),
            (Status::NotSimulated, "not simulated"),
            (Status::NotRun, "not run"),
        ];
        let counts = counts.map(|(status, words)| (self.with(status).count(), words));
        let occurring = counts.iter().filter(|(count, _)| *count > 0);
        let counts = Vec::from_iter(occurring.map(|(count, words)| format!("{count} {words}")));
        writeln!(out, "{}: {}", tests(&self.tests), counts.join(", "))?;
        let searched = Vec::from_iter(self.tests.iter().filter(|it| it.seeds + it.swept_runs > 0));
        if !searched.is_empty() {
            let seeds = counted(searched.iter().map(|test| test.seeds).sum(), "seed");
            let swept = counted(searched.iter().map(|test| test.swept_runs).sum(), "swept run");
            writeln!(out, "  {} got {seeds} and {swept}", tests(&searched))?;
        }
        let is_serial = |test: &&Verdict| {
            test.seeds + test.swept_runs == 0 && !test.gaps.iter().any(|gap| gap.is_unfinished())
        };
        let serial = Vec::from_iter(self.with(Status::Passed).filter(is_serial));
        if !serial.is_empty() {
            writeln!(
                out,
                "  {} with one thread and no TCP connection got one run",
                tests(&serial)
            )?;
        }
        Ok(())
    }

    fn conclusion(&self) -> String {
        if self.has_failures() {
            return "FAILED".to_owned();
        }
        let missing = self.with(Status::NotSimulated).chain(self.with(Status::NotRun));
        match (&Vec::from_iter(missing.map(|test| test.name.clone()))[..], &self.warnings[..]) {
            ([], _) if !self.passed => "FAILED: each test is skipped".to_owned(),
            ([], []) => "passed".to_owned(),
            ([], [_]) => "passed, but see the warning".to_owned(),
            ([], all) => format!("passed, but see the {} warnings", all.len()),
            (names, _) => format!("FAILED: no result for {}: {}", tests(names), listed(names)),
        }
    }

    pub(super) fn junit(&self) -> String {
        let case = |test: &Verdict| junit::Case {
            name: test.name.clone(),
            status: match test.status {
                Status::Passed => junit::Status::Passed,
                Status::Skipped => junit::Status::Skipped,
                _ => junit::Status::Failed,
            },
            message: Some(test.failures.first().map_or(test.line(), |it| it.signature.clone())),
            lines: details(test, true),
            output: test.gaps.iter().map(|gap| format!("WARNING: {}\n", gap.text)).collect(),
            seconds: None,
        };
        let cases = self.tests.iter().map(case).collect();
        let warning = |text: &String| ("warning".to_owned(), text.clone());
        let warnings = Vec::from_iter(self.warnings.iter().map(warning));
        junit::xml(&[junit::Suite { name: "stormglass".to_owned(), cases }], &warnings)
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, out: &mut Formatter<'_>) -> fmt::Result {
        self.write_failures(out)?;
        self.write_counts(out)?;
        for warning in self.warnings.iter().take(MOST_NAMED) {
            write_line!(out, "  WARNING: {warning}")?;
        }
        if let Some(more @ 1..) = self.warnings.len().checked_sub(MOST_NAMED) {
            writeln!(out, "  and {more} more; --json lists all")?;
        }
        write_line!(out, "{}", self.conclusion())
    }
}

/// The indented lines below the name of a test.
fn details(test: &Verdict, is_full: bool) -> Vec<String> {
    let reason = test.reason.iter().flat_map(|reason| reason.lines());
    let mut lines = Vec::from_iter(reason.map(|line| format!("  {line}")));
    lines.extend(test.natively.map(|end| format!("  {}", end.text())));
    for Failure { signature, summary, replay, .. } in &test.failures {
        match is_full {
            true => lines.extend(summary.lines().map(str::to_owned)),
            false => lines.push(format!("  VIOLATED: {signature}")),
        }
        lines.extend(replay.iter().map(|command| format!("    {command}")));
    }
    lines
}

fn tests<T>(all: &[T]) -> String {
    counted(all.len() as u64, "test")
}

/// The first few names, and the number of the others.
fn listed(names: &[String]) -> String {
    match names.split_at_checked(MOST_NAMED) {
        Some((first, others @ [_, _, ..])) => {
            format!("{}, and {} more", first.join(", "), others.len())
        }
        _ => names.join(", "),
    }
}
