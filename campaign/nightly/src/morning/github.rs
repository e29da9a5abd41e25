//! The morning report for GitHub Actions.

use stormglass_campaign::internal::LogCommands;
use stormglass_replay::internal::github;
use stormglass_replay::shown;

use super::Morning;

/// GitHub shows so many errors of a step, and drops the others silently.
const MOST_ERRORS: usize = 10;

impl Morning {
    /// Workflow commands that annotate a job with the reasons for which the night fails, one on each line.
    pub fn annotations(&self, program: &str) -> Vec<String> {
        self.annotations_with(&LogCommands::of(program))
    }

    /// The same, with commands that may name a manifest.
    #[doc(hidden)]
    pub fn annotations_with(&self, commands: &LogCommands) -> Vec<String> {
        let mut errors = Vec::from_iter(self.invalidity().map(|line| error("Not valid", &line)));
        for section in self.sections(commands) {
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
        self.job_summary_with(&LogCommands::of(program))
    }

    /// The same, with commands that may name a manifest.
    #[doc(hidden)]
    pub fn job_summary_with(&self, commands: &LogCommands) -> String {
        github::job_summary(&self.sentence(), &self.text_with(commands))
    }
}

fn error(title: &str, message: &str) -> String {
    github::annotation("error", &[("title", title)], message)
}
