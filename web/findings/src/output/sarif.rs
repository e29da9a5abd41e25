//! Findings and gaps as SARIF 2.1.0, for code scanning.

use std::collections::BTreeMap;

use percent_encoding::utf8_percent_encode;
use serde_json::{Value, json};

use super::pull_request::{IN_PATH, Located};
use super::{WIDTH, rules, text};

/// The course of a command, apart from its findings.
pub struct Invocation {
    /// All its searches have ended. Otherwise code scanning must not close the alerts that the file lacks.
    pub is_complete: bool,
    /// Its gaps, and the reasons why a test has failed without a finding.
    pub notices: Vec<Notice>,
}

/// A remark on a search.
pub struct Notice {
    /// The name of its kind, such as `unfinished`.
    pub kind: &'static str,
    /// It fails the command.
    pub is_error: bool,
    /// A sentence.
    pub text: String,
}

/// The log of SARIF with all findings of a command.
pub fn sarif(all: &[Located<'_>], Invocation { is_complete, notices }: &Invocation) -> String {
    let harms =
        BTreeMap::from_iter(all.iter().map(|it| (it.finding.harm.rule(), &it.finding.harm)));
    let rule = |(id, harm): (&str, _)| {
        let (description, help) = rules::describe(harm);
        json!({
            "id": id,
            "shortDescription": { "text": id.replace('-', " ") },
            "fullDescription": { "text": description },
            "help": { "text": help },
        })
    };
    let driver = json!({
        "name": "Stormglass",
        "version": env!("CARGO_PKG_VERSION"),
        "rules": Vec::from_iter(harms.into_iter().map(rule)),
    });
    let invocation = json!({
        "executionSuccessful": is_complete,
        "toolExecutionNotifications": Vec::from_iter(notices.iter().map(notification)),
    });
    let log = json!({
        "$schema": "https://json.schemastore.org/sarif-2.1.0.json",
        "version": "2.1.0",
        "runs": [{
            "tool": { "driver": driver },
            "invocations": [invocation],
            "results": Vec::from_iter(all.iter().map(result)),
        }],
    });
    format!("{log:#}\n")
}

/// In a message of SARIF, brackets make links, and braces make placeholders.
fn message(text: &str) -> Value {
    let escapes = [("\\", "\\\\"), ("[", "\\["), ("]", "\\]"), ("{", "{{"), ("}", "}}")];
    let escape = |text: String, (sign, escape): &(&str, &str)| text.replace(sign, escape);
    json!({ "text": escapes.iter().fold(text.to_owned(), escape) })
}

fn notification(Notice { kind, is_error, text }: &Notice) -> Value {
    let level = if *is_error { "error" } else { "warning" };
    json!({ "descriptor": { "id": kind }, "level": level, "message": message(text) })
}

fn result(Located { finding, file, line }: &Located<'_>) -> Value {
    json!({
        "ruleId": finding.harm.rule(),
        "level": finding.level(),
        "message": message(&text(finding, &[], WIDTH)),
        "locations": [{ "physicalLocation": {
            "artifactLocation": { "uri": utf8_percent_encode(file, IN_PATH).to_string() },
            "region": { "startLine": line.max(&1) },
        } }],
        "partialFingerprints": { "stormglassName/v1": finding.signatures.iter().min() },
        "properties": { "severity": finding.harm.damage().name() },
    })
}
