//! A line of the ledger.

use std::collections::BTreeSet;
use std::fmt;
use std::time::{Duration, SystemTime};

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;
use stormglass_campaign::{Job, Report, Signature, title};

use crate::Frequency;
use crate::ledger::Added;

/// Time for which a new failure counts as known, unless a person sets another date.
const TOLERATED: Duration = Duration::from_hours(30 * 24);

/// A scenario in one configuration. Only campaigns of one subject are compared.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Subject {
    /// The name of the scenario in the registry.
    pub scenario: String,
    /// The planted bug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub planted: Option<String>,
    /// Faults went beyond what the scenario tolerates.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub beyond: bool,
}

impl From<&Job> for Subject {
    fn from(Job { scenario, planted, beyond, .. }: &Job) -> Subject {
        Subject { scenario: scenario.clone(), planted: planted.clone(), beyond: *beyond }
    }
}

impl From<&Report> for Subject {
    fn from(Report { scenario, planted, beyond, .. }: &Report) -> Subject {
        Subject { scenario: scenario.clone(), planted: planted.clone(), beyond: *beyond }
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let beyond = if self.beyond { " beyond tolerance" } else { "" };
        write!(out, "{}{beyond}", title(&self.scenario, self.planted.as_deref()))
    }
}

/// A distinct failure over all nights.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Finding {
    #[serde(flatten)]
    pub(crate) subject: Subject,
    #[serde(flatten)]
    pub(crate) signature: Signature,
    /// False once it is gone.
    pub(crate) open: bool,
    /// A note by a person, such as the address or the number of an issue.
    pub(crate) issue: Option<Value>,
    /// The last day on which it does not fail a night.
    #[serde(deserialize_with = "date")]
    pub(crate) until: String,
    /// Findings of a subject with the same group probably have one cause.
    pub(crate) group: String,
    /// The signatures that have only followed it so far. They are no findings: as known failures, they would
    /// hide a bug that has the same signature by itself.
    #[serde(default)]
    pub(crate) consequences: BTreeSet<String>,
    #[serde(deserialize_with = "date")]
    pub(crate) first_seen: String,
    /// The time of the last night that changed this line.
    pub(crate) updated: String,
    /// Its frequency in the last night in which a seed showed it.
    pub(crate) frequency: Frequency,
    /// The name of its file in the ledger's folder of logs.
    #[serde(default, deserialize_with = "file_name")]
    pub(crate) log: Option<String>,
    #[serde(skip)]
    pub(crate) added: Added,
}

impl Finding {
    /// Merges the lines of two branches: the later night counts, and the edits of people are kept.
    pub(crate) fn merge(self, other: Finding) -> Finding {
        let (older, newer) =
            if self.updated <= other.updated { (self, other) } else { (other, self) };
        Finding {
            issue: newer.issue.or(older.issue),
            until: newer.until.max(older.until),
            first_seen: newer.first_seen.min(older.first_seen),
            consequences: &newer.consequences | &older.consequences,
            added: newer.added.or(&older.added),
            ..newer
        }
    }

    /// Takes over the fields for people from a line that may have been edited since it was read.
    pub(crate) fn take_edits(&mut self, read: &Finding, edited: Finding) {
        (self.issue, self.added) = (edited.issue, edited.added);
        if edited.until != read.until {
            self.until = edited.until;
        }
    }

    /// The issue as reports print it.
    pub(crate) fn issue_text(&self) -> Option<String> {
        let text = |issue: &Value| issue.as_str().map_or_else(|| issue.to_string(), str::to_owned);
        self.issue.as_ref().map(text)
    }
}

/// The time of a night in UTC, as texts that sort by time.
pub(crate) struct Now {
    pub(crate) time: String,
    pub(crate) date: String,
    /// The `until` of new findings.
    pub(crate) deadline: String,
}

impl Now {
    pub(crate) fn read() -> Now {
        #[expect(clippy::disallowed_methods, reason = "the ledger has real dates")]
        let now = SystemTime::now();
        let time = |time| humantime::format_rfc3339_millis(time).to_string();
        let date = |day| time(day)[.."2000-01-31".len()].to_owned();
        Now { time: time(now), date: date(now), deadline: date(now + TOLERATED) }
    }
}

/// The signature that is printed as this text.
pub(crate) fn signature_of(property: &str, text: &str) -> Signature {
    let cause =
        text.strip_prefix(property).and_then(|rest| rest.strip_prefix(" [")?.strip_suffix(']'));
    Signature { property: property.to_owned(), cause: cause.unwrap_or_default().to_owned() }
}

fn date<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    let text = String::deserialize(from)?;
    match humantime::parse_rfc3339(&format!("{text}T00:00:00Z")) {
        Ok(_) => Ok(text),
        Err(_) => Err(D::Error::custom(format_args!("{text:?} is no date like 2030-01-31"))),
    }
}

fn file_name<'de, D: Deserializer<'de>>(from: D) -> Result<Option<String>, D::Error> {
    match Option::<String>::deserialize(from)? {
        Some(path) if path.contains(['/', '\\', ':']) => Err(D::Error::custom(format_args!(
            "{path:?} is not the name of a file in the folder logs"
        ))),
        name => Ok(name),
    }
}
