//! The events of a run that another process follows.

use std::fmt;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;
use stormglass_simulator::FatalStep;

/// An event of a run, as it is reported to another process.
#[derive(Clone, Copy, Debug)]
pub enum Reported<'a> {
    /// A machine is about to handle an input.
    Input {
        /// The node.
        node: NodeId,
        /// Kind of the input.
        kind: &'a str,
        /// `Debug` form of the input.
        input: &'a dyn fmt::Debug,
    },
    /// A machine has handled its input.
    Stepped,
    /// Any other event.
    Other,
}

/// A [`Reported`] event in a message.
#[derive(Serialize, Deserialize)]
pub(crate) enum SentEvent {
    Input { node: NodeId, kind: String, input: String },
    Stepped,
    Other,
}

impl SentEvent {
    pub(crate) fn of(event: Reported<'_>) -> SentEvent {
        match event {
            Reported::Input { node, kind, input } => {
                SentEvent::Input { node, kind: kind.to_owned(), input: format!("{input:?}") }
            }
            Reported::Stepped => SentEvent::Stepped,
            Reported::Other => SentEvent::Other,
        }
    }

    pub(crate) fn report(self, to: &mut dyn FnMut(Reported<'_>)) {
        match self {
            SentEvent::Input { node, kind, input } => {
                to(Reported::Input { node, kind: &kind, input: &format_args!("{input}") });
            }
            SentEvent::Stepped => to(Reported::Stepped),
            SentEvent::Other => to(Reported::Other),
        }
    }
}

/// The latest step of a run whose events are reported. If the run goes no further, that step never
/// returns.
#[derive(Debug, Default)]
pub struct LatestStep {
    /// Number of events so far.
    events: u64,
    /// Node, kind of the input, and input.
    step: Option<(NodeId, String, String)>,
    has_returned: bool,
}

impl LatestStep {
    /// Follows the run to its next event.
    pub fn follow(&mut self, event: Reported<'_>) {
        self.events += 1;
        match event {
            Reported::Input { node, kind, input } => {
                self.step = Some((node, kind.to_owned(), format!("{input:?}")));
                self.has_returned = false;
            }
            Reported::Stepped => self.has_returned = true,
            Reported::Other => {}
        }
    }

    /// The fatal step of a run that went no further, with the symptom of that.
    pub fn fatal(self, symptom: &str) -> FatalStep {
        let what = match self.has_returned {
            true => "has returned, but not a check or a restart after",
            false => "does not return from",
        };
        let (cause, place) = match self.step {
            Some((node, kind, input)) => (kind, format!("node {node} {what} {input}")),
            None => ("start".to_owned(), "the run does not reach its first step".to_owned()),
        };
        FatalStep { events: self.events, cause, detail: format!("{place}: {symptom}") }
    }
}
