//! Replays the machine of a node alone, and compares its effects with the recorded ones.

use std::mem;

use stormglass_campaign::OtherPath;
use stormglass_machine::driver::ring::digest;
use stormglass_machine::{Effect, Env, NodeId};
use stormglass_simulator::caught;

use crate::recording::{Process, Recorded, Recording, Step};

/// A message that a step has sent.
pub struct Sent {
    pub to: NodeId,
    /// Digest of the message.
    pub message: u32,
    /// Number of flushes of the step that came before.
    pub flushes: usize,
}

/// The messages of each step of a node, by process.
pub type SentByStep = Vec<Vec<Vec<Sent>>>;

/// Replays all processes of a node. Fails at the first step with other effects.
pub fn check<M: Recorded>(recording: &Recording<M>) -> Result<SentByStep, OtherPath> {
    let mut step = 0;
    let mut all = Vec::new();
    for process in &recording.processes {
        all.push(check_process(recording.node, process, &mut step)?);
    }
    Ok(all)
}

fn check_process<M: Recorded>(
    node: NodeId,
    process: &Process<M>,
    number: &mut u64,
) -> Result<Vec<Vec<Sent>>, OtherPath> {
    let mut state = process.state();
    let (mut all, mut effects) = (Vec::new(), Vec::new());
    for step in &process.steps {
        *number += 1;
        // The process has ended within its last step: it may panic or never return.
        let Some(expected) = step.effects else {
            all.push(Vec::new());
            continue;
        };
        let Step { input, now, wall, flushes, .. } = step;
        let panicked = caught(|| {
            let mut env = Env::new(node, *now, *wall, &mut state.rng, &mut effects);
            state.machine.step(input.clone(), &mut env);
        });
        let other = |effects| OtherPath {
            node: node.0,
            step: *number,
            input: format!("{input:?}"),
            effects,
        };
        if let Err((place, message)) = panicked {
            return Err(other(vec![format!("panics at {place}: {message}")]));
        }
        if digest(&effects[..]) != expected {
            return Err(other(effects.iter().map(|effect| format!("{effect:?}")).collect()));
        }
        for error in flushes.iter().filter_map(|(_, flushed)| flushed.err()) {
            state.machine.flush_failed(error);
        }
        all.push(sent(mem::take(&mut effects)));
    }
    Ok(all)
}

fn sent<M: Recorded>(effects: Vec<Effect<M>>) -> Vec<Sent> {
    let (mut sent, mut flushes) = (Vec::new(), 0);
    for effect in effects {
        match effect {
            Effect::Send { to, message } => {
                sent.push(Sent { to, message: digest(&message), flushes });
            }
            Effect::Flush => flushes += 1,
            _ => {}
        }
    }
    sent
}
