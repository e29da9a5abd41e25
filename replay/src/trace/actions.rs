//! The effects of a step as data. Only the values of the machine are text.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Effect, NodeId};
use stormglass_simulator::internal::{FileAccess, Names, Payload};

use super::untyped::Untyped;
use super::words::{brief, in_full, message_briefly, message_in_full, span};

/// An effect of a step, or a program's call on a file.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Action {
    pub(crate) verb: Verb,
    /// The message, timer, record, answer or call in full.
    pub(crate) value: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Verb {
    /// Only the packets of programs have a payload.
    Send {
        to: NodeId,
        payload: Option<Payload>,
    },
    SetTimer {
        after: Duration,
    },
    CancelTimer,
    Write,
    Checkpoint,
    Flush,
    Answer,
    /// See [`FileCall`](stormglass_simulator::internal::FileCall).
    FileCall {
        sends: usize,
        later: [usize; 2],
        brief: String,
        access: FileAccess,
    },
}

impl Action {
    pub(super) fn of(effect: &Effect<Untyped<'_>>, payload: Option<Payload>) -> Action {
        let (verb, value) = match effect {
            Effect::Send { to, message } => {
                (Verb::Send { to: *to, payload }, message_in_full(message))
            }
            Effect::SetTimer { timer, after } => (Verb::SetTimer { after: *after }, in_full(timer)),
            Effect::CancelTimer { timer } => (Verb::CancelTimer, in_full(timer)),
            Effect::Write(record) => (Verb::Write, in_full(record)),
            Effect::Checkpoint(record) => (Verb::Checkpoint, in_full(record)),
            Effect::Flush => (Verb::Flush, String::new()),
            Effect::Respond { response, .. } => (Verb::Answer, in_full(response)),
        };
        Action { verb, value }
    }

    /// The action in words.
    pub(crate) fn text(&self, names: &Names) -> String {
        self.with_value(&self.value, names)
    }

    /// The same with another form of its value.
    pub(crate) fn with_value(&self, value: &str, names: &Names) -> String {
        self.head(value) + &self.tail(names)
    }

    /// Its verb with a form of its value.
    pub(crate) fn head(&self, value: &str) -> String {
        let verb = match self.verb {
            Verb::Send { .. } => "sends ",
            Verb::SetTimer { .. } => "sets ",
            Verb::CancelTimer => "cancels ",
            Verb::Write => "writes ",
            Verb::Checkpoint => "checkpoints ",
            Verb::Flush => "flushes",
            Verb::Answer => "answers ",
            Verb::FileCall { .. } => "",
        };
        format!("{verb}{value}")
    }

    /// The words after its value.
    pub(crate) fn tail(&self, names: &Names) -> String {
        match self.verb {
            Verb::Send { to, .. } => format!(" to {}", names.short(to)),
            Verb::SetTimer { after } => format!(" in {}", span(after)),
            _ => String::new(),
        }
    }

    /// The record that it writes.
    pub(crate) fn record(&self) -> Option<&str> {
        matches!(self.verb, Verb::Write | Verb::Checkpoint).then_some(&self.value)
    }

    /// The node to which it sends a message.
    pub(crate) fn receiver(&self) -> Option<NodeId> {
        if let Verb::Send { to, .. } = self.verb { Some(to) } else { None }
    }

    /// True if a program sends data with it.
    pub(crate) fn sends_data(&self) -> bool {
        matches!(self.verb, Verb::Send { payload: Some(Payload::Data { .. }), .. })
    }

    /// True if that data is no reply.
    pub(crate) fn sends_request(&self) -> bool {
        matches!(self.verb, Verb::Send { payload: Some(Payload::Data { is_reply: false, .. }), .. })
    }

    /// True for a call on a file, and for the work of the disk.
    pub(crate) fn sends_probe(&self) -> bool {
        matches!(self.verb, Verb::Send { payload: Some(Payload::Probe), .. })
    }

    pub(crate) fn uses_disk(&self) -> bool {
        matches!(self.verb, Verb::FileCall { .. } | Verb::Write | Verb::Checkpoint | Verb::Flush)
    }
}

/// The packets, calls on files and answers of a program's step, in the order in which it has made them.
pub(crate) fn in_program_order(actions: &[Action]) -> Vec<&Action> {
    let calls = actions.iter().filter_map(|action| match action.verb {
        Verb::FileCall { sends, .. } => Some((sends, action)),
        _ => None,
    });
    // Answers follow all sends.
    let sent = actions.iter().filter(|it| matches!(it.verb, Verb::Send { .. } | Verb::Answer));
    let mut all = Vec::from_iter(calls.chain(sent.enumerate()));
    all.sort_by_key(|(position, _)| *position);
    all.into_iter().map(|(_, action)| action).collect()
}

/// The effects of a machine in few words. Equal messages to several nodes are one part.
pub(super) fn summary(
    effects: &[Effect<Untyped<'_>>],
    actions: &[Action],
    names: &Names,
) -> Vec<String> {
    let (mut parts, mut sent) = (Vec::<String>::new(), None);
    for (effect, action) in effects.iter().zip(actions) {
        let value = match effect {
            Effect::Send { message, .. } => message_briefly(message),
            Effect::SetTimer { .. } | Effect::CancelTimer { .. } => action.value.clone(),
            _ => brief(action.value.clone(), ""),
        };
        match (action.receiver(), parts.last_mut()) {
            (Some(to), Some(last)) if sent.as_ref() == Some(&value) => {
                last.extend([", ", &names.short(to)])
            }
            _ => parts.push(action.with_value(&value, names)),
        }
        sent = action.receiver().map(|_| value);
    }
    parts
}
