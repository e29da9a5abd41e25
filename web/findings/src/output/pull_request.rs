//! Findings at their lines in a pull request, and their annotations in GitHub Actions.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC};
use stormglass_replay::internal::github;

use super::{WIDTH, text};
use crate::Finding;

/// The characters that the path of a URI must not have.
pub(super) const IN_PATH: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'-').remove(b'_');

/// A finding with its place in the repository.
pub struct Located<'f> {
    /// The finding.
    pub finding: &'f Finding,
    /// The path from the root of the repository.
    pub file: String,
    /// From 1.
    pub line: u32,
}

/// The workflow command for a finding.
pub fn annotation(Located { finding, file, line }: &Located<'_>) -> String {
    let properties = [("file", &**file), ("line", &line.to_string()), ("title", &finding.title)];
    github::annotation(finding.level(), &properties, text(finding, &[], WIDTH).trim_end())
}
