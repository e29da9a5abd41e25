//! Tells the sweep where the faults of each script belong.

use std::time::Duration;

use stormglass_flows::Step;
use stormglass_oracle::references::References;
use stormglass_oracle::script::{Action, Script};
use stormglass_oracle::steps::{StepId, Steps};
use stormglass_oracle::thresholds::PAUSE;
use stormglass_simulator::internal::execution::{Occasion, Stage, Variation};

use super::notes::{Note, Part};

fn stage(steps: &[Step], step: usize) -> Stage {
    Stage {
        writes: steps[..step].iter().filter(|it| !it.is_safe()).count(),
        is_write: !steps[step].is_safe(),
    }
}

/// The runs of a script, and the parts that need notes.
fn occasion(script: &Script, steps: &[Step]) -> (Occasion, &'static [Part]) {
    let Some(open) = script.open_step() else { return (Occasion::Alone, &[Part::Before]) };
    if !script.joins_replay() {
        // Each further action may take as long as a request.
        let further = PAUSE * (script.before.len() as u32).saturating_sub(3) / 2;
        let pause = Duration::from_secs(script.pause.into()) + further;
        return (Occasion::Prepared(pause), &[Part::Before, Part::First, Part::Second]);
    }
    let occasion = match script.second.first() {
        None => Occasion::Failure(stage(steps, open)),
        Some(Action::HangUp) => Occasion::EachStatement(stage(steps, open)),
        Some(Action::ReversedUser) => Occasion::EqualWrites,
        Some(Action::NewUser) => Occasion::Wait(stage(steps, open)),
        Some(_) => Occasion::Stall(stage(steps, open)),
    };
    (occasion, &[Part::Second])
}

pub(super) fn of(references: &References, names: &Steps) -> Vec<Variation> {
    let mut all = Vec::new();
    for (flow, known) in references.flows.iter().enumerate() {
        for (script, _) in &known.scripts {
            let (occasion, parts) = occasion(script, names[flow].steps());
            let note = |&part| serde_json::json!(Note { script: script.clone(), part }).to_string();
            let step = StepId { flow, step: script.subject() };
            all.push(Variation {
                kind: flow as u32,
                name: format!("a script at {}", names.describe(step)),
                occasion,
                notes: parts.iter().map(note).collect(),
            });
        }
    }
    all
}
