//! Writes and reads the texts that a summary stores. No other code looks into them.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::trace::entries::Trace;
use crate::trace::words::{clock, roughly};

/// The sentence of the item that compares a run with the one without its fault.
const COMPARISON: &str = "the runs with and without the fault part here";
/// The sentence of the item that shows threads side by side. Its next line is their title.
const THREADS: &str = "a thread is preempted here";
/// Begins an item among the deviations that counts some, or says that none is a fault.
const REMARK: &str = "and ";

/// An item among the steps of a summary.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SummaryStep<'t> {
    /// Its number in the story, from 1.
    pub number: Option<usize>,
    pub(crate) time: Option<&'t str>,
    pub(crate) text: &'t str,
    pub(crate) below: Below<'t>,
}

/// The further lines of a [`SummaryStep`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Below<'t> {
    Nothing,
    /// Unusual output.
    Output(&'t str),
    /// The steps that differ between the run and the one without its fault.
    Comparison(&'t str),
    /// The title of a race or a stall, and the actions of its threads.
    Threads(&'t str, &'t str),
}

impl<'t> SummaryStep<'t> {
    /// Reads an item. One without a number is only text.
    pub fn read(item: &'t str) -> Self {
        let (head, lines) = item.split_once('\n').map_or((item, None), |it| (it.0, Some(it.1)));
        let numbered =
            head.split_once(' ').and_then(|(word, rest)| Some((word.parse().ok()?, rest)));
        let (number, rest) = numbered.map_or((None, head), |it| (Some(it.0), it.1));
        let timed =
            rest.strip_prefix("at ").and_then(|it| it.split_once(' ')).filter(|_| number.is_some());
        let (time, text) = timed.map_or((None, rest), |it| (Some(it.0), it.1));
        let below = match lines {
            None => Below::Nothing,
            Some(lines) if text == COMPARISON => Below::Comparison(lines),
            Some(lines) if text == THREADS => {
                let (title, lines) = lines.split_once('\n').unwrap_or((lines, ""));
                Below::Threads(title, lines)
            }
            Some(lines) => Below::Output(lines),
        };
        SummaryStep { number, time, text, below }
    }
}

/// Its first line.
impl fmt::Display for SummaryStep<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.number.map_or(Ok(()), |number| write!(out, "{number} "))?;
        self.time.map_or(Ok(()), |time| write!(out, "at {time} "))?;
        out.write_str(self.text)
    }
}

/// The text of a step after its number and its time. Further lines of the text are the step's output.
pub(crate) fn numbered(trace: &Trace, number: usize, text: &str) -> String {
    let time = trace.get(number).map(|entry| roughly(&clock(entry.time)));
    let (number, time) = (Some(number + 1), time.as_deref());
    SummaryStep { number, time, text, below: Below::Nothing }.to_string()
}

/// The item that compares two runs from this step on.
pub(crate) fn comparison(trace: &Trace, number: usize, lines: &[String]) -> String {
    numbered(trace, number, &format!("{COMPARISON}\n{}", lines.join("\n")))
}

/// The item that shows threads side by side from this step on.
pub(crate) fn threads(trace: &Trace, number: usize, title: &str, lines: &[String]) -> String {
    numbered(trace, number, &format!("{THREADS}\n{title}\n{}", lines.join("\n")))
}

/// The outcome of the run without one deviation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Without<'t> {
    Passes,
    FailsAsWell,
    /// It has another signature.
    Violates(&'t str),
}

impl fmt::Display for Without<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Without::Passes => out.write_str("passes"),
            Without::FailsAsWell => out.write_str("fails as well"),
            Without::Violates(signature) => write!(out, "has another failure, {signature}"),
        }
    }
}

/// A deviation of a failing run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Need {
    /// The deviation in words.
    pub deviation: String,
    /// The outcome without it, if it was tried.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub without: Option<String>,
}

impl Need {
    /// An item that is no single deviation.
    pub(crate) fn remark(text: &str) -> Need {
        Need { deviation: format!("{REMARK}{text}"), without: None }
    }

    /// True for a deviation without which no run was made.
    pub(crate) fn is_untried(&self) -> bool {
        self.without.is_none() && !self.deviation.starts_with(REMARK)
    }

    pub(crate) fn has_outcome(&self, outcome: Without<'_>) -> bool {
        self.without == Some(outcome.to_string())
    }
}
