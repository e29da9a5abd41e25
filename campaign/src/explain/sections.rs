//! The sections of an explanation, which are found one by one.

use serde::{Deserialize, Serialize};
use stormglass_replay::{DecisiveSteps, Summary};

use super::curve::{Likelihood, Order, TurningPoint, draw_curve};
use super::failing::FailingLog;
use super::margins::{Closest, Margin, find_margins};
use super::symptoms::{Symptoms, next_violations};

/// A section of an explanation.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) enum Section {
    Summary,
    Chain,
    Margins,
    Next,
    Curve,
    Symptoms,
}

/// The content of a [`Section`].
#[derive(Serialize, Deserialize)]
pub(crate) enum Content {
    Summary(Option<Summary>),
    Chain(DecisiveSteps),
    Margins(Vec<Margin>, Option<Closest>),
    Next(Vec<String>),
    Curve(Vec<Likelihood>, Option<TurningPoint>, Vec<Order>),
    Symptoms(Symptoms),
}

impl Section {
    /// Finds the content in this process.
    pub(crate) fn find(self, failing: &FailingLog<'_>) -> Content {
        let FailingLog { world, log, keep_going, .. } = *failing;
        match self {
            Section::Summary => Content::Summary(world.summary_while(log, keep_going)),
            Section::Chain => Content::Chain(world.decisive_steps(log).unwrap_or_default()),
            Section::Margins => {
                let (margins, closest) = find_margins(failing);
                Content::Margins(margins, closest)
            }
            Section::Next => Content::Next(next_violations(world, log, failing.most, keep_going)),
            Section::Curve => {
                let (curve, turn, orders) = draw_curve(failing);
                Content::Curve(curve, turn, orders)
            }
            Section::Symptoms => Content::Symptoms(Symptoms::of(world, log, keep_going)),
        }
    }
}
