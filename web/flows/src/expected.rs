//! What a step expects of its answer.

use std::collections::BTreeMap;
use std::fmt;

use crate::document::Document;
use crate::exchange::Exchange;
use crate::locator::at_path;
use crate::protocol::Protocol;
use crate::words::{ends_with_any, is_id, letters};
use crate::{header, json, url};

/// How an answer differs from the one that the flow expects.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Difference {
    /// Another status. Nothing is expected if any status below 400 would do.
    #[allow(missing_docs)]
    Status { given: u16, expected: Option<u16> },
    /// A redirect to another route.
    #[allow(missing_docs)]
    Redirect { given: String, expected: String },
    /// The answer lacks a value that a later step sends. Steps count from 1.
    #[allow(missing_docs)]
    Missing { value: String, needed_by: usize },
    /// A polled value has not become the recorded one.
    #[allow(missing_docs)]
    Pending { path: String, given: Option<String>, expected: String },
    /// An operation has reported this error under a status of success.
    Error(String),
    /// The request cannot be made, since it needs this value.
    Unknown(String),
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        match self {
            Self::Status { given, expected: Some(expected) } => {
                write!(f, "status {given} instead of {expected}")
            }
            Self::Status { given, expected: None } => {
                write!(f, "status {given} instead of a success")
            }
            Self::Redirect { given, expected } => {
                write!(f, "a redirect to {given} instead of {expected}")
            }
            Self::Missing { value, needed_by } => {
                write!(f, "the answer lacks {value}, which step {needed_by} needs")
            }
            Self::Error(message) => write!(f, "the operation reports an error: {message}"),
            Self::Unknown(value) => write!(f, "the request needs {value}, which has not come"),
            Self::Pending { path, given, expected } => {
                write!(
                    f,
                    "`{path}` is {} instead of {expected}",
                    given.as_deref().unwrap_or("missing")
                )
            }
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Expected {
    /// `None` accepts any status below 400.
    pub status: Option<u16>,
    pub redirect: Option<String>,
    /// The protocol in which the answer must report no error.
    pub protocol: Option<Protocol>,
    /// Whether the recording repeats the request until the answer changes.
    pub is_polled: bool,
    /// The JSON paths and values that mark the end of the work that the step waits for.
    pub states: Vec<(Vec<String>, String)>,
}

impl Expected {
    /// `first` is the first of several reads that ended with `exchange`.
    pub(crate) fn of(exchange: &Exchange, first: Option<&Exchange>) -> Self {
        let first = first.filter(|f| (f.status, &f.answer) != (exchange.status, &exchange.answer));
        let before = first.and_then(|first| json::leaves(&first.answer));
        let before = BTreeMap::from_iter(before.iter().flatten().map(|it| (&it.path, &it.value)));
        let mut states = Vec::new();
        for leaf in json::leaves(&exchange.answer).into_iter().flatten() {
            // Ids, times and counts differ between replays, and lists show the work of other replays.
            let is_word = leaf.value.len() <= 20
                && !is_id(&leaf.value)
                && leaf.value.bytes().all(|b| b.is_ascii_alphabetic() || b"_- ".contains(&b));
            let is_state = ends_with_any(leaf.key(), &["status", "state", "phase"]);
            let has_changed = before.get(&leaf.path).is_some_and(|old| **old != leaf.value)
                && (is_state || !leaf.is_string);
            let is_guessed = is_state && first.is_none() && leaf.path.len() <= 2;
            let is_final = is_word && !is_in_progress(&leaf.value);
            if exchange.is_read()
                && is_final
                && leaf.element.is_none()
                && (has_changed || is_guessed)
            {
                states.push((leaf.path, leaf.value));
            }
        }
        let is_redirect = (300..400).contains(&exchange.status);
        Self {
            // A replay has no cache.
            status: Some(if exchange.status == 304 { 200 } else { exchange.status }),
            redirect: header(&exchange.answer_headers, "location")
                .filter(|_| is_redirect)
                .map(Into::into),
            is_polled: first.is_some(),
            states,
            protocol: None,
        }
    }

    /// `varies` tells the recorded values that a replay replaces.
    pub(crate) fn compare(
        &self,
        status: u16,
        document: &Document,
        varies: &dyn Fn(&str) -> bool,
    ) -> Result<(), Difference> {
        if self.status.map_or(status >= 400, |expected| status != expected) {
            return Err(Difference::Status { given: status, expected: self.status });
        }
        if let Some(message) = self.protocol.and_then(|it| it.error_in(document.text)) {
            return Err(Difference::Error(message));
        }
        if let Some(expected) = &self.redirect {
            let given = document.location().unwrap_or_default();
            let fits = |old: &str, new: &str| {
                // A random id may lack digits.
                old == new
                    || is_id(old) && (is_id(new) || old.len() == new.len())
                    || old.starts_with(url::ID)
                    || varies(old)
            };
            compare_redirects(expected, given, fits)?;
        }
        for (path, expected) in &self.states {
            let leaf = document.leaves.iter().find(|leaf| leaf.path == *path);
            // The path of a leaf has no indexes and no ids, but a written path may have them.
            let exact = || Some(at_path(document.text, path.iter().map(String::as_str))?.value);
            let given = leaf.map(|it| it.value.clone()).or_else(exact);
            // Without a recorded poll, another state is no sign that the recorded one will come.
            let is_awaited = self.is_polled || given.as_deref().is_some_and(is_in_progress);
            if is_awaited && given.as_ref() != Some(expected) {
                let (path, expected) = (path.join("."), expected.clone());
                return Err(Difference::Pending { path, given, expected });
            }
        }
        Ok(())
    }
}

/// Compares the paths of two redirects. `fits` gets each expected segment with the given one.
pub(crate) fn compare_redirects(
    expected: &str,
    given: &str,
    fits: impl Fn(&str, &str) -> bool,
) -> Result<(), Difference> {
    let [old, new] = [expected, given].map(|it| url::segments(url::path(it)));
    if old.len() == new.len() && old.iter().zip(&new).all(|(old, new)| fits(old, new)) {
        return Ok(());
    }
    Err(Difference::Redirect { given: url::route(given), expected: url::route(expected) })
}

fn is_in_progress(state: &str) -> bool {
    let states = ["pending", "queued", "waiting", "started", "running", "processing", "inprogress"];
    states.contains(&letters(state).as_str())
}

/// Whether a segment of a path is made from one of the typed values, as a slug is.
pub(crate) fn shows(segment: &str, typed: &[String]) -> bool {
    let segment = letters(segment);
    typed
        .iter()
        .map(|typed| letters(typed))
        .any(|typed| segment == typed || typed.len() >= 6 && segment.contains(&typed))
}
