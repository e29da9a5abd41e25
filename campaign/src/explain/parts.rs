//! The parts of an explanation, each found by one order to a worker.
//!
//! They come from runs that differ from the failing one, in which a machine may loop or abort. That costs the
//! worker and its part, but no other part.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_replay::{DecisiveSteps, Summary};

use super::{Closest, Failing, Likelihood, Margin, Order, TurningPoint, curve, margins};
use crate::reasons::next_violations;
use crate::symptoms::Symptoms;
use crate::tested::Tested;
use crate::worker::{self, Answer, Launch, Polled, Shown, Task, Worker, step_limit};

/// A part of an explanation.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) enum Part {
    Summary,
    Chain,
    Margins,
    Next,
    Curve,
    Symptoms,
}

/// The content of a [`Part`].
#[derive(Serialize, Deserialize)]
pub(crate) enum Content {
    Summary(Option<Summary>),
    Chain(DecisiveSteps),
    Margins(Vec<Margin>, Option<Closest>),
    Next(Vec<String>),
    Curve(Vec<Likelihood>, Option<TurningPoint>, Vec<Order>),
    Symptoms(Symptoms),
}

impl Part {
    /// Finds the content in this process.
    pub(crate) fn find(self, failing: &Failing<'_>) -> Content {
        let Failing { world, log, keep_going, .. } = *failing;
        match self {
            Part::Summary => Content::Summary(world.summary_while(log, keep_going)),
            Part::Chain => Content::Chain(world.decisive_steps(log).unwrap_or_default()),
            Part::Margins => {
                let (margins, closest) = margins::find(failing);
                Content::Margins(margins, closest)
            }
            Part::Next => Content::Next(next_violations(world, log, failing.most)),
            Part::Curve => {
                let (curve, turn, orders) = curve::draw(failing);
                Content::Curve(curve, turn, orders)
            }
            Part::Symptoms => Content::Symptoms(Symptoms::of(world, log, keep_going)),
        }
    }
}

/// Finds parts in a worker, or in this process if none can be started.
pub(crate) struct Explainer<'l> {
    pub(crate) launch: Option<&'l Launch>,
    pub(crate) task: Task,
    /// A worker that is silent for this long is given up.
    pub(crate) limit: Duration,
    /// Kept from one part to the next.
    pub(crate) worker: Option<Worker>,
}

impl Explainer<'_> {
    /// Uses the workers of the command, if this program is one.
    pub(crate) fn of_command(scenario: Tested<'_>) -> Self {
        let (launch, limit) = Launch::of_command().zip(step_limit().ok()).unzip();
        let task = Task::of(scenario, false);
        Explainer { launch, task, limit: limit.unwrap_or_default(), worker: None }
    }

    /// The summary of a run. If that costs the worker, one that needs no other runs.
    pub(crate) fn summary(&mut self, failing: &Failing<'_>) -> Option<Summary> {
        match self.find(Part::Summary, failing) {
            Some(Content::Summary(summary)) => summary,
            _ => failing.world.unproven_summary_of(failing.log),
        }
    }

    /// The content of a part. `None` if the worker ends or falls silent.
    pub(crate) fn find(&mut self, part: Part, failing: &Failing<'_>) -> Option<Content> {
        let start = || Worker::start(self.launch?, &self.task, self.limit, Shown::Nothing);
        let Some(mut worker) = self.worker.take().or_else(start) else {
            return Some(part.find(failing));
        };
        worker.order(&worker::Order::Explain(part, failing.world.log_to_json(failing.log).ok()?));
        loop {
            if !(failing.keep_going)() {
                worker.order(&worker::Order::Stop);
            }
            match worker.poll() {
                Polled::Answer(Answer::Explained(content)) => {
                    self.worker = Some(worker);
                    return content.map(|content| *content);
                }
                // Progress, or the end of the order before.
                Polled::Answer(_) => {}
                Polled::Nothing if !worker.is_silent(self.limit) => {}
                Polled::Nothing | Polled::End => return None,
            }
        }
    }
}
