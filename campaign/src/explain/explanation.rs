//! The explanation of a failing run, as data.

use serde::Serialize;
use stormglass_replay::{DecisiveSteps, Summary};

use super::curve::{Likelihood, Order, TurningPoint};
use super::margins::{Closest, Margin};
use super::sections::Content;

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

impl Explanation {
    pub(crate) fn new(summary: Summary) -> Self {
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

    pub(crate) fn add(&mut self, content: Option<Content>) {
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
