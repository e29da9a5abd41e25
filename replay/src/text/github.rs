//! The output for GitHub Actions.

use crate::text::escape::{escaped, shown, shown_lines};

/// GitHub refuses a summary of more than 1 MiB.
const LONGEST_SUMMARY: usize = 1_000_000;

/// The workflow command that annotates a job, at a level such as `error`.
pub fn annotation(level: &str, properties: &[(&str, &str)], message: &str) -> String {
    let encoded = |text: String| text.replace('%', "%25").replace('\n', "%0A");
    let property = |(key, value): &(&str, &str)| {
        format!("{key}={}", encoded(shown(value)).replace(':', "%3A").replace(',', "%2C"))
    };
    let properties = Vec::from_iter(properties.iter().map(property)).join(",");
    format!("::{level} {properties}::{}", encoded(shown_lines(message)))
}

/// The summary of a job in Markdown. Only its heading is markup.
pub fn job_summary(heading: &str, text: &str) -> String {
    let mut summary = format!("### {heading}\n\n<pre>\n");
    for line in text.lines().map(escaped) {
        if summary.len() + line.len() > LONGEST_SUMMARY {
            summary.push_str("…\n");
            break;
        }
        summary.extend([&line, "\n"]);
    }
    summary + "</pre>\n"
}
