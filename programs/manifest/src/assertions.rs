//! Assertions of Antithesis' SDKs, which report each as a line of JSON, and their other reports.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use stormglass_kernel::internal::ReachedEdges;
use stormglass_machine::{NodeId, Time};
use stormglass_simulator::internal::{AssertionResult, CounterKind};
use stormglass_simulator::{Counters, Signature, Verdict, Violation};

use crate::Manifest;
use crate::error::excerpt;
use crate::properties::ASSERTIONS;
use crate::requests::Node;

/// Most assertions of a run that have counters of their own.
const MOST_COUNTED: usize = 1_000;
/// Longest part of a message or of details that is shown.
const QUOTED: usize = 300;

/// No run is as long as a pause of so many seconds.
const LONGEST_PAUSE: f64 = 1e6;

/// The value of the key `antithesis_assert`.
#[derive(Deserialize)]
struct Assertion {
    id: String,
    assert_type: Type,
    /// False if the line only declares the assertion.
    hit: bool,
    must_hit: bool,
    #[serde(deserialize_with = "truth")]
    condition: bool,
    #[serde(default)]
    location: Value,
    #[serde(default)]
    details: Value,
}

/// Reads a condition. The SDK for Python passes on any value, and counts empty ones as false.
fn truth<'d, D: Deserializer<'d>>(condition: D) -> Result<bool, D::Error> {
    Ok(match Value::deserialize(condition)? {
        Value::Null => false,
        Value::Bool(is_true) => is_true,
        Value::Number(number) => number.as_f64() != Some(0.0),
        // It is true for Python, and false for the author of a shell script.
        Value::String(text) if text.eq_ignore_ascii_case("false") => {
            return Err(D::Error::custom("the condition \"false\" is a string; pass a boolean"));
        }
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(fields) => !fields.is_empty(),
    })
}

/// Quotes the numbers that JSON lacks, as the SDKs for C++ and older ones for Python write them.
fn quote_non_finite(line: &str) -> String {
    let (mut quoted, mut is_in_string, mut is_escaped) = (String::new(), false, false);
    let ends_word = |letter: char| !letter.is_ascii_alphabetic() && letter != '-';
    for part in line.split_inclusive(ends_word) {
        let (word, end) = part.split_at(part.trim_end_matches(ends_word).len());
        let is_number = matches!(word.trim_start_matches('-'), "nan" | "inf" | "NaN" | "Infinity");
        let quote = if is_number && !is_in_string { "\"" } else { "" };
        quoted.extend([quote, word, quote, end]);
        let is_literal = is_escaped && word.is_empty();
        is_in_string ^= end == "\"" && !is_literal;
        is_escaped = end == "\\" && !is_literal;
    }
    quoted
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Type {
    Always,
    Sometimes,
    Reachability,
}

/// The results of the assertions of a run.
#[derive(Default)]
#[doc(hidden)]
pub struct Assertions {
    results: BTreeMap<String, AssertionResult>,
    edges: ReachedEdges,
    /// The time of the latest step.
    now: Time,
    /// The end of the pauses of faults for which programs have asked.
    pub(crate) quiet_until: Time,
    /// Number of the pauses without an end, less those that programs have ended.
    pub(crate) open_pauses: u32,
    /// The nodes whose preparations were judged.
    started: BTreeSet<NodeId>,
}

impl Assertions {
    /// Judges the reports of a node's step, and at its first one those of its preparation.
    pub(crate) fn stepped(
        &mut self,
        manifest: &Manifest,
        node: NodeId,
        program: &Node,
        now: Time,
    ) -> Verdict {
        self.now = now;
        for (part, bits) in program.edges() {
            *self.edges.entry(part.clone()).or_default() |= bits;
        }
        let prepared = program.prepared_reports();
        let prepared =
            if !prepared.is_empty() && self.started.insert(node) { prepared } else { "" };
        let is_listed = |violation: &Violation| {
            let (property, cause) = (ASSERTIONS.to_owned(), violation.cause.to_string());
            let signature = Signature { property, cause };
            manifest.known.iter().any(|defect| defect.lists(&signature))
        };
        let mut verdict = Ok(());
        for (reports, phase) in [(prepared, " in `prepare`"), (program.reports(), "")] {
            let host = LazyCell::new(|| manifest.host(node) + phase);
            for line in reports.lines().filter(|line| !line.trim().is_empty()) {
                let allowed = &manifest.checks.allowed_assertions;
                match self.read(&host, line) {
                    Err(it)
                        if allowed.iter().any(|message| excerpt(message, QUOTED) == it.cause) => {}
                    // A known defect must not hide a later failure of the same step.
                    Err(it) if verdict.as_ref().is_err_and(is_listed) && !is_listed(&it) => {
                        verdict = Err(it)
                    }
                    other => verdict = verdict.and(other),
                }
            }
        }
        verdict
    }

    /// Judges a line of a host. Lines about other subjects than assertions pass.
    #[doc(hidden)]
    pub fn read(&mut self, host: &str, line: &str) -> Verdict {
        let unreadable = |error: serde_json::Error| {
            let line = excerpt(line, QUOTED);
            Violation::new(format!(
                "{host} has reported a line that cannot be read: {error}: {line}"
            ))
            .because("unreadable assertion")
        };
        let report: Value = serde_json::from_str(line)
            .or_else(|_| serde_json::from_str(&quote_non_finite(line)))
            .map_err(unreadable)?;
        let argument = report["antithesis_stop_faults"].as_str().map(str::trim);
        match argument {
            Some("--pause") => self.open_pauses = self.open_pauses.saturating_add(1),
            Some("--unpause") => self.open_pauses = self.open_pauses.saturating_sub(1),
            _ => {}
        }
        let seconds = argument.and_then(|it| it.parse().ok());
        if let Some(Ok(pause)) =
            seconds.map(|it| Duration::try_from_secs_f64(LONGEST_PAUSE.min(it)))
        {
            self.quiet_until = self.quiet_until.max(self.now + pause);
        }
        let Some(assertion) = report.get("antithesis_assert") else { return Ok(()) };
        let assertion = Assertion::deserialize(assertion).map_err(unreadable)?;
        let holds = match assertion.assert_type {
            Type::Always | Type::Sometimes => assertion.condition,
            Type::Reachability => assertion.must_hit,
        };
        let (result, problem) = match (assertion.hit, holds, assertion.assert_type) {
            (true, true, _) => (AssertionResult::Met, None),
            (true, false, Type::Sometimes) => (AssertionResult::OnlyFalse, None),
            (true, false, Type::Always) => (AssertionResult::Failed, Some("is false")),
            (true, false, Type::Reachability) => (AssertionResult::Failed, Some("is reached")),
            (false, ..) if !assertion.must_hit => (AssertionResult::Avoided, None),
            (false, ..) => (AssertionResult::NotMet, None),
        };
        let verdict = problem.map_or(Ok(()), |it| Err(assertion.violation(host, it)));
        let highest = self.results.entry(assertion.id).or_insert(result);
        *highest = result.max(*highest);
        verdict
    }

    /// True if this run has met the assertion with this message.
    pub fn has_met(&self, message: &str) -> bool {
        self.results.get(message) == Some(&AssertionResult::Met)
    }

    /// True if this run has declared or evaluated the assertion with this message.
    pub(crate) fn knows(&self, message: &str) -> bool {
        self.results.contains_key(message)
    }

    /// True if no program has declared or reached any assertion.
    pub(crate) fn is_empty(&self) -> bool {
        self.results.is_empty()
    }

    /// Adds the results of the assertions, and the edges that the run has reached.
    pub fn count(&self, counters: &mut Counters) {
        for (nth, (id, &result)) in self.results.iter().enumerate() {
            let message = &excerpt(id, QUOTED);
            let has_own = nth < MOST_COUNTED || result == AssertionResult::Failed;
            let implied = (result == AssertionResult::OnlyFalse).then_some(AssertionResult::NotMet);
            for result in implied.into_iter().chain([result]) {
                match has_own {
                    true => counters.raise(CounterKind::Assertion { message, result }),
                    false => counters.add(&format!("further assertions: {}", result.name()), 1),
                }
            }
        }
        for ((module, nth), bits) in &self.edges {
            // The libraries of an executable have its name.
            let edges = module.edges;
            let module = &format!("{} ({edges})", excerpt(&module.name, QUOTED));
            counters.highest(&CounterKind::EdgeSet { module, nth: *nth }.to_string(), *bits);
            if *nth == 0 {
                counters.highest(&CounterKind::Edges { module }.to_string(), edges.into());
            }
        }
    }
}

impl Assertion {
    fn violation(&self, host: &str, what: &str) -> Violation {
        let id = excerpt(&self.id, QUOTED);
        let mut detail = format!("\"{id}\" {what} on {host}");
        if let (Some(file), Some(line)) =
            (self.location["file"].as_str(), self.location["begin_line"].as_u64())
        {
            detail += &format!(", at {}:{line}", excerpt(file, QUOTED));
        }
        if !self.details.is_null() && self.details.as_object().is_none_or(|all| !all.is_empty()) {
            detail += &format!(": {}", excerpt(&self.details.to_string(), QUOTED));
        }
        Violation::new(detail).because(id)
    }
}
