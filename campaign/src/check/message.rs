//! The message of a test that fails.

use std::path::{Path, PathBuf};

use stormglass_replay::internal::shown_line;
use stormglass_replay::{Form, LogError, Summary, shown, without_copy, write_new};
use stormglass_simulator::STEP_RETURNS;

use super::context::Check;
use super::environment::{self, Purpose};
use super::origin::note_test_of;
use crate::report::{Found, Report};
use crate::search::OUT_OF_TIME;
use crate::words::{counted, quoted};
use crate::worker::{is_worker, picture_of};

/// Number of the last printed lines of a new failure that its message lists.
const MOST_PRINTED: usize = 40;
/// Number of the other failures of a search that a message names.
const MOST_OTHERS: usize = 5;
/// A log with more deviations is worth the full search for replacements.
const SHORT_LOG: usize = 5;

/// The lines that name the failures of a report after its first one.
fn other_failures(report: &Report) -> String {
    let others = &report.failures[1..];
    let line = |found: &Found| {
        let (signature, extent) = (shown(&found.signature), report.extent(found));
        format!("Another failure, in {extent}: {signature}\n")
    };
    let mut lines = String::from_iter(others.iter().take(MOST_OTHERS).map(line));
    if let Some(more @ 1..) = others.len().checked_sub(MOST_OTHERS) {
        lines += &format!("And {}.\n", counted(more as u64, "further failure"));
    }
    lines
}

impl Check<'_> {
    /// The message for a failure that a search of so many seeds has found.
    pub(super) fn failure(&self, report: &Report, found: &Found, wanted: u64) -> String {
        if report.fails_without_faults() {
            return format!(
                "{}\n{}{}",
                self.story(found),
                report.verdict(),
                self.next_steps(found, &self.again(report, found, wanted))
            );
        }
        let others = other_failures(report);
        let is_fatal = report.failures.iter().any(|found| found.property == STEP_RETURNS);
        let cut = match wanted.saturating_sub(report.seeds_run) {
            left if left == 0 || report.ended_early || is_fatal => String::new(),
            left => format!(
                "The time limit has ended the search with {} left; STORMGLASS_SHRINK_FOR={} raises it.\n",
                counted(left, "seed"),
                self.more_time(),
            ),
        };
        let first = match report.swept_failures(found) {
            0 => format!(", first in seed {}", found.seed),
            _ => String::new(),
        };
        format!(
            "{}\nIn {}{first}.\n{others}{cut}{}",
            self.story(found),
            report.extent(found),
            self.next_steps(found, &self.again(report, found, wanted)),
        )
    }

    /// The variable with which the test makes the run of a failure again, after a search of so many seeds.
    fn again(&self, report: &Report, found: &Found, wanted: u64) -> String {
        if report.swept_failures(found) == 0 {
            return format!("STORMGLASS_SEED={}", found.seed);
        }
        // Each searcher has its own share of a sweep, so its samples need a campaign of the same size.
        match (report.is_only_sampled(found), self.swept_runs) {
            (false, _) => format!("STORMGLASS_SWEEP={}", report.swept_runs()),
            (true, Some(runs)) => format!("STORMGLASS_SWEEP={runs}"),
            (true, None) => {
                format!("STORMGLASS_SEEDS={}..{}", report.first_seed, report.first_seed + wanted)
            }
        }
    }

    /// A failure with its summary, or with its story if there is no summary.
    pub(super) fn story(&self, found: &Found) -> String {
        let name = shown(self.scenario.name());
        let (mut text, lines) = match &found.summary {
            Some(summary) => {
                // The violation is not wrapped: tests look for its text, and its further lines may be a drawing.
                let mut lines = vec![shown_line(&format!("VIOLATED: {}", summary.violated))];
                lines.extend(found.detail.lines().skip(1).map(str::to_owned));
                lines.extend(summary.reasons(Form::default()));
                (format!("\n{name}: "), lines)
            }
            None => {
                let signature = shown(&found.signature);
                (format!("\n{name}: VIOLATED: {signature}\n\n"), found.story.clone())
            }
        };
        for line in lines.iter().chain(&found.trouble) {
            text.push_str(line);
            text.push('\n');
        }
        text
    }

    /// The lines to paste for a new failure, and its page. The variable in `choice` makes its run again.
    pub(super) fn next_steps(&self, found: &Found, choice: &str) -> String {
        let again = format!("    {choice} cargo test {}\n", self.test);
        match &found.log {
            None => format!("Again:\n{again}"),
            Some(log) => {
                let (printed, page) = self.page_and_lines(log, found.summary.as_ref());
                format!(
                    "{printed}Again, on this computer, with its story:\n{}Again, on any other:\n{again}{}",
                    self.replays(log),
                    self.uses(found, log, &page),
                )
            }
        }
    }

    /// The lines with the page of a new log, and with the commands that commit it and shrink it further.
    pub(super) fn uses(&self, found: &Found, log: &Path, page: &str) -> String {
        format!(
            "{page}To replay it in every `cargo test`, commit the log:\n    {}\n{}",
            copies(log, &environment::committed()),
            self.shrinks(found, log).unwrap_or_default(),
        )
    }

    /// The lines that continue to shrink a log, if a limit has ended that, or if a long log has had a short search.
    fn shrinks(&self, found: &Found, log: &Path) -> Option<String> {
        let size = found.shrunk?;
        let reason = match &found.trouble {
            Some(trouble) if trouble.starts_with(OUT_OF_TIME) => String::new(),
            None if !size.minimal => {
                let runs = counted(size.attempts, "run");
                format!("The log is not yet minimal: its budget has ended after {runs}. ")
            }
            None if !self.deadline.is_chosen && size.after.deviations > SHORT_LOG => String::new(),
            _ => return None,
        };
        let (time, replays) = (self.more_time(), self.replays(log));
        let replays = replays.trim_start();
        Some(format!("{reason}To shrink it further:\n    STORMGLASS_SHRINK_FOR={time} {replays}"))
    }

    /// A longer time limit than that of this run.
    pub(super) fn more_time(&self) -> String {
        format!("{}min", (self.deadline.limit.as_secs() / 30).max(10))
    }

    /// The line that runs this test on a log.
    pub(super) fn line(&self, purpose: Purpose, log: &Path) -> String {
        format!("    {}={} cargo test {}\n", purpose.variable(), quoted(log), self.test)
    }

    /// The line that replays a log.
    pub(super) fn replays(&self, log: &Path) -> String {
        self.line(Purpose::Replay, log)
    }

    /// The lines that walk through a log, and that start a debugger on it.
    fn inspects(&self, log: &Path) -> String {
        let mut lines = format!("Step by step:\n{}", self.line(Purpose::Walk, log));
        if cfg!(target_os = "linux") && self.launch.is_some() {
            lines += &format!("In gdb:\n{}", self.line(Purpose::Debug, log));
        }
        lines
    }

    /// Draws a log on a page. Returns the lines with its path, and those that inspect the log.
    pub(super) fn page(&self, log: &Path, summary: Option<&Summary>) -> String {
        self.page_and_lines(log, summary).1
    }

    /// The same, after a section with the lines that state machines print in the run.
    fn page_and_lines(&self, log: &Path, summary: Option<&Summary>) -> (String, String) {
        let explains = format!("Explained by similar runs:\n{}", self.line(Purpose::Explain, log));
        let (mut printed, page) = match self.write_page(log, summary) {
            Ok((printed, page)) => {
                (printed, format!("In a browser:\n    {}\n{explains}", page.display()))
            }
            // Its run cannot be repeated in this process.
            Err(LogError::NeverReturns { .. }) => Default::default(),
            Err(error) => (Vec::new(), format!("There is no page for a browser: {error}\n")),
        };
        if !printed.is_empty() && !is_worker() {
            printed.push(
                "The test has also printed the lines of other runs. Its next run leaves them out."
                    .to_owned(),
            );
        }
        printed.extend((!printed.is_empty()).then(|| "\n".to_owned()));
        (printed.join("\n"), page + &self.inspects(log))
    }

    /// Writes the page to the folder of new logs, since committed ones are in the user's repository. Returns the
    /// printed lines and its path.
    fn write_page(
        &self,
        log: &Path,
        summary: Option<&Summary>,
    ) -> Result<(Vec<String>, PathBuf), LogError> {
        let picture = picture_of(self.scenario, log, summary, self.launch.as_ref())?;
        note_test_of(log, &self.out);
        let (printed, page) = (picture.printed_lines(MOST_PRINTED), picture.html());
        let path = self.out.join(log.file_name().unwrap_or_default()).with_extension("html");
        Ok((printed, without_copy(&path, write_new(&path, page.as_bytes())?)))
    }
}

/// The command that copies a log to a folder.
fn copies(log: &Path, folder: &Path) -> String {
    let (log, quoted) = (quoted(log), quoted(folder));
    match folder.is_dir() {
        true => format!("cp {log} {quoted}"),
        false => format!("mkdir -p {quoted} && cp {log} {quoted}"),
    }
}
