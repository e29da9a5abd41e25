//! Bounds of the messages: no endless exchanges, regular retries, and silence in the end.

use std::time::Duration;

use stormglass_faction::{FactionNode, Timer};
use stormglass_machine::{Effect, Input, NodeId, Time};
use stormglass_simulator::{Property, Verdict, World, ensure};

use super::messages::asks;
use crate::ghost::Judged;

/// A message that asks nothing gets no answer; otherwise two nodes would never stop.
pub const NO_ECHO: &str = "an answer is not answered";
/// The time between retries stays within the configured limit.
pub const BOUNDED: &str = "the wait for a retry stays within its limit";
/// Nodes send nothing after all have concluded.
pub const SILENCE: &str = "the network falls silent once all have concluded";

/// Time of silence that is required at the end. Longer than any time between retries, so that a
/// node that still asks is noticed.
pub const QUIET: Duration = Duration::from_secs(1);

/// Violations of these bounds, as sets of nodes with one bit for each.
#[derive(Clone, Default)]
pub struct Talk {
    /// True if the current input is a message that asks nothing.
    input_asks_nothing: bool,
    echoed: u64,
    late_retries: u64,
    last_message: Time,
}

impl Talk {
    /// Classifies the next input.
    pub fn input(&mut self, input: &Input<FactionNode>) {
        self.input_asks_nothing =
            matches!(input, Input::Message { message, .. } if !asks(*message));
    }

    /// Checks the effects of a step.
    pub fn stepped(
        &mut self,
        node: NodeId,
        machine: &FactionNode,
        has_changed: bool,
        effects: &[Effect<FactionNode>],
    ) {
        for effect in effects {
            match effect {
                Effect::Send { .. } if self.input_asks_nothing && !has_changed => {
                    self.echoed |= 1 << node.0;
                }
                Effect::SetTimer {
                    timer: Timer::RetryParticipation | Timer::RetryReady,
                    after,
                } if *after > machine.config().longest_retry() => {
                    self.late_retries |= 1 << node.0;
                }
                _ => {}
            }
        }
    }

    /// Records the time of the latest message.
    pub fn effect(&mut self, effect: &Effect<FactionNode>, now: Time) {
        if matches!(effect, Effect::Send { .. }) {
            self.last_message = now;
        }
    }
}

/// The properties of this file.
pub fn properties<S: Judged>() -> Vec<Property<S>> {
    vec![
        Property::always(NO_ECHO, no_echo),
        Property::always(BOUNDED, bounded),
        Property::finally(SILENCE, silence),
    ]
}

fn no_echo<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let echoed = world.ghost().talk.echoed & (1 << node.0) != 0;
    ensure(!echoed, || format!("node {node} answered a message that asked nothing"))
}

fn bounded<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let is_late = world.ghost().talk.late_retries & (1 << node.0) != 0;
    ensure(!is_late, || {
        let limit = world.machine(node).config().longest_retry();
        format!("node {node} waits more than {limit:?} before it asks again")
    })
}

fn silence<S: Judged>(world: &World<'_, S>) -> Verdict {
    let last_message = world.ghost().talk.last_message;
    let all_concluded = world.live().all(|(_, machine)| machine.view().is_concluded());
    ensure(!all_concluded || last_message + QUIET <= world.now(), || {
        format!("all have concluded, and somebody still spoke at {last_message}")
    })
}
