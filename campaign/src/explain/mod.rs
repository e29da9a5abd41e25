//! Explains a failing run beyond its summary: when it became likely to fail, how far each deviation may move,
//! what else is violated, and the most similar run that passes.
//!
//! All of this comes from runs that differ a little from the failing one. Their number follows from the number
//! of their events, so that the explanation of a log is always the same, and takes seconds.

use serde::{Deserialize, Serialize};
use stormglass_replay::{AnyWorld, DecisiveSteps, Divergence, Log, Summary, most_events};

use crate::tested::Tested;

mod curve;
mod margins;
mod parts;
mod text;

pub use curve::{Likelihood, Order, TurningPoint};
pub(crate) use margins::Field;
pub use margins::Margin;
pub(crate) use parts::{Content, Explainer, Part};

/// The explanation of a failing run.
#[derive(Clone, Debug, Serialize)]
pub struct Explanation {
    /// The violation, the deviations that it takes, and the decisive steps.
    pub summary: Summary,
    /// The causal chain, without the steps that do not matter.
    pub chain: DecisiveSteps,
    /// The probability of the same failure if the run continues by chance, from several moments on.
    pub curve: Vec<Likelihood>,
    /// The event with which it became likely, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub turn: Option<TurningPoint>,
    /// Orders of inputs that distinguish the futures that fail from those that do not.
    pub orders: Vec<Order>,
    /// The times and durations with which the run still fails.
    pub margins: Vec<Margin>,
    /// The properties that are violated next if the run is continued.
    pub next: Vec<String>,
    /// The most similar run that passes, if one was found.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub closest: Option<Closest>,
    /// Some parts are missing, since a step did not return in a similar run.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub incomplete: bool,
}

/// A run that passes, and differs little from one that fails.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Closest {
    /// The difference of its deviations.
    pub change: String,
    /// The first step that differs.
    pub divergence: Divergence,
}

/// Explains the run of a log. Returns nothing if it does not fail.
pub(crate) fn explain(failing: &Failing<'_>) -> Option<Explanation> {
    let mut explainer = Explainer::of_command(failing.scenario);
    let mut explanation = Explanation::new(explainer.summary(failing)?);
    let parts = [Part::Chain, Part::Margins, Part::Next, Part::Curve];
    for part in parts.into_iter().take_while(|_| (failing.keep_going)()) {
        explanation.add(explainer.find(part, failing));
    }
    Some(explanation)
}

impl Explanation {
    fn new(summary: Summary) -> Self {
        let (chain, curve, turn, orders, margins, next, closest) = Default::default();
        Explanation {
            summary,
            chain,
            curve,
            turn,
            orders,
            margins,
            next,
            closest,
            incomplete: false,
        }
    }

    fn add(&mut self, content: Option<Content>) {
        match content {
            Some(Content::Chain(chain)) => self.chain = chain,
            Some(Content::Margins(margins, closest)) => {
                (self.margins, self.closest) = (margins, closest)
            }
            Some(Content::Next(next)) => self.next = next,
            Some(Content::Curve(curve, turn, orders)) => {
                (self.curve, self.turn, self.orders) = (curve, turn, orders)
            }
            Some(Content::Summary(_) | Content::Symptoms(_)) | None => self.incomplete = true,
        }
    }
}

/// The run that is explained.
pub(crate) struct Failing<'w> {
    scenario: Tested<'w>,
    world: &'w (dyn AnyWorld + 'w),
    log: &'w Log,
    /// Maximum number of events of a run that must fail in the same way.
    most: u64,
    /// Called often. If it returns false, the explanation has only the results so far.
    pub(crate) keep_going: &'w (dyn Fn() -> bool + Sync),
}

impl<'w> Failing<'w> {
    pub(crate) fn new(
        scenario: Tested<'w>,
        world: &'w dyn AnyWorld,
        log: &'w Log,
        keep_going: &'w (dyn Fn() -> bool + Sync),
    ) -> Self {
        Failing { scenario, world, log, most: most_events(log.expected.event), keep_going }
    }
}
