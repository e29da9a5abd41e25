//! Differences between a run and its log: the first different step, and the deviations that were
//! moved or had no effect.

use serde::{Deserialize, Serialize};
use stormglass_simulator::internal::Names;
use stormglass_simulator::{Deviation, Difference, Step, ordinal};

use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::log::inputs::inputs_in;
use crate::log::name::Sort;
use crate::log::processor::PROCESSOR;
use crate::matching::margins::shifted;
use crate::matching::places::about;
use crate::story::deviations::in_words;
use crate::trace::steps::{StepEffect, Steps};

/// The differences between the run of a log and the current run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Drift {
    /// The first step that differs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub step: Option<StepNow>,
    /// Deviations that were adapted to the current run, and [inputs](Moved::input) that have changed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub moved: Vec<Moved>,
    /// Deviations that had no effect.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unmatched: Vec<Unmatched>,
}

/// The first step of the current run that differs from the log's run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepNow {
    /// Number of equal steps before it.
    pub alike: usize,
    /// Its time and node. `None` if the current run has no further step.
    pub step: Option<String>,
    /// Its input.
    pub input: Option<String>,
    /// Its effects.
    pub effects: Vec<String>,
}

impl StepNow {
    fn of(Difference { steps: alike, other, .. }: Difference) -> StepNow {
        let Some(Step { time, node, input, effects }) = other else {
            return StepNow { alike, ..StepNow::default() };
        };
        StepNow { alike, step: Some(format!("{time}  node {node}")), input: Some(input), effects }
    }
}

/// A deviation that was moved or changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Moved {
    /// The deviation in the log.
    pub then: String,
    /// The deviation in the current run.
    pub now: String,
}

/// Precedes the name of a changed input in [`Moved::then`].
const INPUT: &str = "the input ";

impl Moved {
    /// The name of the [input](stormglass_simulator::Scenario::inputs) that has changed, if this is no deviation.
    pub fn input(&self) -> Option<&str> {
        self.then.strip_prefix(INPUT)
    }
}

/// A deviation that had no effect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Unmatched {
    /// Description of the deviation.
    pub deviation: String,
    /// The presumed reason.
    pub hint: String,
}

impl Drift {
    /// Adds the inputs that both runs have, with different values.
    pub(crate) fn compare_inputs(&mut self, log: &Log, inputs: &[(String, String)]) {
        let then = log.processor();
        if let Some((_, now)) = inputs.iter().find(|(name, now)| name == PROCESSOR && *now != then)
        {
            let now = format!("{then} then, {now} now");
            self.moved.push(Moved { then: format!("{INPUT}{PROCESSOR}"), now });
        }
        for (name, then) in inputs_in(&log.made_by).filter(|(name, _)| name != PROCESSOR) {
            if inputs.iter().any(|(other, now)| *other == name && *now != then) {
                self.moved
                    .push(Moved { then: format!("{INPUT}{name}"), now: "changed".to_owned() });
            }
        }
    }

    /// A line that names the inputs that have changed since the log was written, if there are any.
    pub fn changed_inputs(&self) -> Option<String> {
        let names = Vec::from_iter(self.moved.iter().filter_map(|moved| match moved.input()? {
            PROCESSOR => Some(format!("the processor ({})", moved.now)),
            name => Some(name.to_owned()),
        }));
        (!names.is_empty())
            .then(|| format!("changed since the log was written: {}", names.join(", ")))
    }

    /// Compares the run of these deviations with that of the log.
    pub(crate) fn of(
        world: &dyn AnyWorld,
        log: &Log,
        seed: u64,
        deviations: &[Deviation],
        unmatched: &[usize],
        steps: Steps,
    ) -> Drift {
        let in_words = |deviation: &Deviation| in_words(deviation, world);
        let is_size = |one: &&Deviation| matches!(one, Deviation::Nodes { .. });
        let then = log.deviations.iter().filter(|one| !is_size(one));
        let mut now = deviations.iter().filter(|one| !is_size(one));
        let mut moved: Vec<_> = then
            .zip(&mut now)
            .filter(|(then, now)| then != now)
            .map(|(then, now)| Moved { then: in_words(then), now: in_words(now) })
            .collect();
        moved.extend(now.filter_map(|repeated| {
            let then = in_words(&shifted(repeated, -1)?);
            Some(Moved { then, now: format!("the same, and {}", in_words(repeated)) })
        }));
        let sizes = [&log.deviations[..], deviations].map(Deviation::cluster_size);
        if sizes[0] != sizes[1] {
            let size = |size: Option<u32>| match size {
                Some(count) => format!("there are {count} nodes"),
                None => "there are as many nodes as in the smallest cluster".to_owned(),
            };
            moved.insert(0, Moved { then: size(sizes[0]), now: size(sizes[1]) });
        }
        if seed != log.seed {
            let seeded = |seed| format!("the nodes' random numbers have the seed {seed}");
            moved.push(Moved { then: seeded(log.seed), now: seeded(seed) });
        }
        let unmatched = unmatched.iter().map(|position| Unmatched {
            deviation: in_words(&deviations[*position]),
            hint: hint(&deviations[*position], &steps, &world.scenario().hooks().node_names()),
        });
        let unmatched = unmatched.collect();
        Drift { step: steps.difference().map(StepNow::of), moved, unmatched }
    }
}

/// The reason why a deviation had no effect, as far as the run shows it.
fn hint(deviation: &Deviation, steps: &Steps, names: &Names) -> String {
    let Some((node, sort, kind, to, _)) = about(deviation) else {
        return match (deviation.at(), steps.all.last()) {
            (Some(at), Some(last)) if at > last.time.since(stormglass_machine::Time::ZERO) => {
                "the run ends before its time".to_owned()
            }
            (Some(_), _) => {
                "its node is down then, or the step that it waits for never comes".to_owned()
            }
            (None, _) => "the run never reaches the point that it names".to_owned(),
        };
    };
    let mine =
        |done: &&StepEffect| done.name.sort == sort && done.name.to == to && done.nth.is_some();
    let steps = steps.all.iter().filter(|step| step.name.node == node);
    let done: Vec<_> = steps.flat_map(|step| &step.effects).filter(mine).collect();
    let node = names.node(node);
    let where_to = to.map(|to| format!(" to {}", names.short(to))).unwrap_or_default();
    let named = done.iter().filter(|done| kind.is_none_or(|kind| done.name.kind == kind));
    let latest = named.filter_map(|done| done.nth).max();
    let noun = match sort {
        Sort::Message | Sort::Timer => kind.unwrap_or_default().to_owned(),
        other => other.to_string(),
    };
    if let Some(latest) = latest {
        return format!("the last {noun} of {node}{where_to} is the {} now", ordinal(latest));
    }
    let mut others: Vec<_> = done.iter().map(|done| done.name.kind.as_str()).collect();
    others.sort_unstable();
    others.dedup();
    match others.join(", ") {
        none if none.is_empty() => format!("there is no {noun} of {node}{where_to} now"),
        others => format!("there is no {noun} of {node}{where_to} now, but {others}"),
    }
}
