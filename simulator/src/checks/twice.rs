//! Runs one seed twice and finds the first step that differs.

use std::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize};
use stormglass_machine::{Effect, Machine};

use crate::execution::{End, Spec};
use crate::world::run_hash::Chain;
use crate::{Cluster, Event, FatalStep, Outcome, Scenario, Watch, World};

/// The first difference between two runs of one seed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Difference {
    /// Number of equal steps before it.
    pub steps: usize,
    /// The next step of the first run; `None` if it has ended.
    pub one: Option<Step>,
    /// The next step of the second run.
    pub other: Option<Step>,
}

/// A step of a machine, in words.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// Time in seconds since the start.
    pub time: String,
    /// Which node.
    pub node: u32,
    /// The input.
    pub input: String,
    /// The effects.
    pub effects: Vec<String>,
}

impl Step {
    fn in_words(step: Option<&Step>) -> Vec<String> {
        let Some(Step { time, node, input, effects }) = step else {
            return vec!["no further step".to_owned()];
        };
        let head = format!("{time}  node {node}  {input}");
        std::iter::once(head)
            .chain(effects.iter().map(|effect| format!("    → {effect}")))
            .collect()
    }
}

impl Difference {
    /// Both steps, with a line for each input and each effect.
    pub fn in_words(&self) -> Vec<String> {
        let mut lines = match (&self.one, &self.other) {
            (None, None) => {
                vec![format!(
                    "all {} steps are alike: look at the properties and at the scenario's ghost",
                    self.steps
                )]
            }
            _ => vec![format!("the first {} steps are alike, the next is not:", self.steps)],
        };
        if self.one.is_some() || self.other.is_some() {
            for (name, step) in [("once", &self.one), ("again", &self.other)] {
                lines.push(format!("{name}:"));
                lines.extend(
                    Step::in_words(step.as_ref()).into_iter().map(|line| format!("  {line}")),
                );
            }
        }
        lines
    }
}

/// A run with all of its steps as text.
#[doc(hidden)]
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Transcript {
    outcome: Outcome,
    steps: Steps,
}

/// Each step with a digest of its input and effects. Digests may differ where the texts do not.
type Steps = Vec<(Step, u64)>;

/// Records every step of a run.
struct Transcriber {
    steps: Steps,
}

impl<M: Machine> Watch<M> for Transcriber {
    fn event(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        match event {
            Event::Input { node, input } => {
                let step = Step {
                    time: cluster.now().to_string(),
                    node: node.0,
                    input: format!("{input:?}"),
                    effects: Vec::new(),
                };
                self.steps.push((step, digest((node, cluster.now(), input))));
            }
            Event::Stepped { effects, .. } => {
                if let Some((step, before)) = self.steps.last_mut() {
                    step.effects = effects.iter().map(|effect| format!("{effect:?}")).collect();
                    *before = digest::<(u64, &[Effect<M>])>((*before, effects));
                }
            }
            _ => {}
        }
    }
}

fn digest<H: Hash>(value: H) -> u64 {
    let mut chain = Chain::default();
    value.hash(&mut chain);
    chain.finish()
}

impl Transcript {
    /// Runs a seed, up to a fatal step if there is one, and records its steps.
    pub fn of<S: Scenario>(
        mut world: World<'_, S>,
        seed: u64,
        fatal: Option<&FatalStep>,
    ) -> Transcript {
        Transcript::of_run(&mut world, &Spec::of_seed(seed).ending(End::at(fatal)))
    }

    /// Makes a run, and records its steps.
    pub fn of_run<S: Scenario>(world: &mut World<'_, S>, spec: &Spec<'_>) -> Transcript {
        let mut transcriber = Transcriber { steps: Vec::new() };
        let outcome = world.execute(spec, Some(&mut transcriber)).outcome;
        Transcript { outcome, steps: transcriber.steps }
    }

    /// The end of the run.
    pub fn outcome(&self) -> &Outcome {
        &self.outcome
    }

    /// The first difference from another run.
    fn difference(&self, other: &Transcript) -> Option<Difference> {
        let (once, again) = (&self.steps, &other.steps);
        // Texts may differ where the values do not: they may print a hash map.
        let alike = |((_, one), (_, other)): &(&(Step, u64), &(Step, u64))| one == other;
        let at = once.iter().zip(again).take_while(alike).count();
        if self.outcome.is_same_run(&other.outcome) && at == once.len() && at == again.len() {
            return None;
        }
        let step = |steps: &Steps| steps.get(at).map(|(step, _)| step.clone());
        Some(Difference { steps: at, one: step(once), other: step(again) })
    }
}

/// Runs a seed up to `times` times, each in a new world, until a run differs from the first.
/// Returns the first step that differs. Keeps every step as text, so use it for single seeds.
pub fn first_difference<'s, S: Scenario + 's>(
    world: impl Fn() -> World<'s, S>,
    seed: u64,
    times: u32,
) -> Option<Difference> {
    first_difference_of(times, &|| Transcript::of(world(), seed, None))
}

/// [`first_difference`] of any runs.
#[doc(hidden)]
pub fn first_difference_of(times: u32, run: &dyn Fn() -> Transcript) -> Option<Difference> {
    let once = run();
    (1..times).find_map(|_| once.difference(&run()))
}
