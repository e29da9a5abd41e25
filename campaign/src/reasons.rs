//! The summary of a failing run, and the signs by which a report groups it with others.

use serde::{Deserialize, Serialize};
use stormglass_replay::{AnyWorld, Log, Summary};

use crate::explain::{Content, Explainer, Failing, Part};
use crate::symptoms::Symptoms;

/// Maximum number of properties that are overlooked.
const MOST_OVERLOOKED: usize = 5;

/// The reasons of a failure, as far as they are known.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Reasons {
    pub(crate) summary: Option<Summary>,
    /// Signatures of the properties that are violated if those before are overlooked.
    pub(crate) next: Vec<String>,
    pub(crate) symptoms: Symptoms,
}

impl Reasons {
    pub(crate) fn find(explainer: &mut Explainer<'_>, failing: &Failing<'_>) -> Reasons {
        let mut reasons = Reasons { summary: explainer.summary(failing), ..Reasons::default() };
        if !(failing.keep_going)() {
            return reasons;
        }
        if let Some(Content::Next(next)) = explainer.find(Part::Next, failing) {
            reasons.next = next;
        }
        if let Some(Content::Symptoms(symptoms)) = explainer.find(Part::Symptoms, failing) {
            reasons.symptoms = symptoms;
        }
        reasons
    }
}

/// The signatures of the properties that are violated if those before are overlooked, within so many events.
pub(crate) fn next_violations(world: &dyn AnyWorld, log: &Log, most: u64) -> Vec<String> {
    let mut overlooked = vec![log.expected.property.clone()];
    let mut next = Vec::new();
    while overlooked.len() <= MOST_OVERLOOKED {
        let outcome = world.replay_past(log.seed, &log.deviations, &overlooked, most);
        let Some(failure) = outcome.failure else { break };
        // A panic and the bounds of events cannot be overlooked.
        if overlooked.contains(&failure.property) {
            break;
        }
        next.push(failure.signature().to_string());
        overlooked.push(failure.property);
    }
    next
}
