//! Findings at their lines in a pull request: SARIF 2.1.0, and the annotations of GitHub Actions.

use std::collections::BTreeSet;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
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

/// The log of SARIF with all findings of a command.
pub fn sarif(all: &[Located<'_>]) -> String {
    let rules = BTreeSet::from_iter(all.iter().map(|it| it.finding.harm.rule()));
    let rule = |id: &str| json!({ "id": id, "shortDescription": { "text": id.replace('-', " ") } });
    let driver = json!({
        "name": "Stormglass",
        "version": env!("CARGO_PKG_VERSION"),
        "rules": Vec::from_iter(rules.into_iter().map(rule)),
    });
    let log = json!({
        "$schema": "https://json.schemastore.org/sarif-2.1.0.json",
        "version": "2.1.0",
        "runs": [{ "tool": { "driver": driver }, "results": Vec::from_iter(all.iter().map(result)) }],
    });
    format!("{log:#}\n")
}

fn result(Located { finding, file, line }: &Located<'_>) -> Value {
    // In a message of SARIF, brackets make links, and braces make placeholders.
    let escapes = [("\\", "\\\\"), ("[", "\\["), ("]", "\\]"), ("{", "{{"), ("}", "}}")];
    let message = escapes
        .iter()
        .fold(text(finding, &[], WIDTH), |text, (sign, escape)| text.replace(sign, escape));
    json!({
        "ruleId": finding.harm.rule(),
        "level": finding.level(),
        "message": { "text": message },
        "locations": [{ "physicalLocation": {
            "artifactLocation": { "uri": utf8_percent_encode(file, IN_PATH).to_string() },
            "region": { "startLine": line.max(&1) },
        } }],
        "partialFingerprints": { "stormglassName/v1": finding.signatures.iter().min() },
        "properties": { "severity": finding.harm.damage().name() },
    })
}
