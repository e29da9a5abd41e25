//! The example of `new --executables`, as its guide shows it.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::fs;

use stormglass_generated::check_section;
use stormglass_replay::Summary;

/// The arguments with which the guide finds the bug of the example.
pub(crate) const CAMPAIGN: &str =
    "campaign stormglass.toml --seeds 20 --fail-fast --shrink-runs 100";

const PAGE: &str = "../docs/guide/executables.md";

/// Compares the guide with the summary of the failure that [`CAMPAIGN`] has found, or rewrites it.
///
/// Numbers and the order of lines may differ, since they can depend on the installed Python and Redis.
pub(crate) fn check_summary(summary: Summary) {
    let sample = format!("```text\n{}\n```\n", excerpt(summary));
    let text = fs::read_to_string(PAGE).expect("the page exists");
    assert!(text.contains(&format!("$ stormglass {CAMPAIGN}\n")), "{PAGE} has another command");
    let (_, rest) = text.split_once("<!-- lost update: begin -->").expect("it has a summary");
    let (shown, _) = rest.split_once("<!-- lost update: end -->").expect("the summary ends");
    if words_without_digits(shown) != words_without_digits(&sample) {
        check_section(PAGE, "lost update", &sample);
    }
}

/// Keeps the answers to the clients, and the commands that Redis receives.
fn excerpt(mut summary: Summary) -> Summary {
    let is_command = |step: &str| step.contains("receives from api-") && step.contains(" count");
    summary.steps.retain(|step| is_command(step) || step.contains("is answered"));
    assert!(summary.steps.iter().any(|step| is_command(step)), "Redis is missing: {summary}");
    summary
}

fn words_without_digits(text: &str) -> Vec<&str> {
    let mut words = Vec::from_iter(text.split_whitespace());
    words.retain(|word| !word.contains(char::is_numeric));
    words.sort_unstable();
    words
}
