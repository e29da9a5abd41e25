//! The morning report for GitHub Actions.

use stormglass_replay::internal::shown_lines;
use stormglass_replay::{escaped, shown};

use super::Morning;

/// GitHub shows so many errors of a step, and drops the others silently.
const MOST_ERRORS: usize = 10;
/// GitHub refuses a summary of more than 1 MiB.
const LONGEST_SUMMARY: usize = 1_000_000;

impl Morning {
    /// Workflow commands that annotate a job with the reasons for which the night fails, one on each line.
    pub fn annotations(&self, program: &str) -> Vec<String> {
        let mut errors = Vec::from_iter(self.invalidity().map(|line| error("Not valid", &line)));
        for section in self.sections(program) {
            for entry in section.entries.iter().filter(|entry| entry.is_worse) {
                let lines = [vec![shown(&entry.title)], entry.details()].concat();
                errors.push(error(section.heading, &lines.join("\n")));
            }
        }
        if errors.len() > MOST_ERRORS {
            let more = errors.drain(MOST_ERRORS - 1..).count();
            errors.push(error("More", &format!("and {more} more in the summary of this job")));
        }
        errors
    }

    /// The report in Markdown, for the summary of a job.
    pub fn job_summary(&self, program: &str) -> String {
        let mut summary = format!("### {}\n\n<pre>\n", self.sentence());
        for line in self.text(program).lines().map(escaped) {
            if summary.len() + line.len() > LONGEST_SUMMARY {
                summary.push_str("…\n");
                break;
            }
            summary.extend([&line, "\n"]);
        }
        summary + "</pre>\n"
    }
}

fn error(title: &'static str, message: &str) -> String {
    let message = shown_lines(message).replace('%', "%25").replace('\n', "%0A");
    format!("::error title={}::{message}", title.replace(',', "%2C"))
}
