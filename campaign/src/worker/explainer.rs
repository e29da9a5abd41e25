//! Explains a failing run in a worker, with one order for each section.
//!
//! The sections come from runs that differ from the failing one, in which a machine may loop or abort. That costs
//! the worker and its section, but no other section.

use std::time::Duration;

use stormglass_replay::Summary;

use super::launch::{Launch, Task, step_limit_of};
use super::process::{Polled, Shown, Worker};
use super::protocol::{Answer, Order};
use crate::explain::{Content, Explanation, FailingLog, Reasons, Section};
use crate::tested::Tested;

/// Finds sections in a worker, or in this process if none can be started.
pub(crate) struct Explainer<'l> {
    pub(crate) launch: Option<&'l Launch>,
    pub(crate) task: Task,
    /// A worker that is silent for this long is given up.
    pub(crate) limit: Duration,
    /// Kept from one section to the next.
    pub(crate) worker: Option<Worker>,
}

impl Explainer<'_> {
    /// Uses the workers of the command, if this program is one.
    pub(crate) fn of_command(scenario: Tested<'_>) -> Self {
        let (launch, limit) = Launch::of_command().zip(step_limit_of(scenario).ok()).unzip();
        let task = Task::of(scenario, false);
        Explainer { launch, task, limit: limit.unwrap_or_default(), worker: None }
    }

    /// Explains the run of a log, and gives `begins` the description of each part. Returns nothing if it does not fail.
    pub(crate) fn explain(
        &mut self,
        failing: &FailingLog<'_>,
        begins: &dyn Fn(String),
    ) -> Option<Explanation> {
        let sections = [
            (Section::Chain, "the decisive steps"),
            (Section::Margins, "the margins of the deviations"),
            (Section::Next, "the next violations"),
            (Section::Curve, "the moment at which the failure became likely"),
        ];
        let begin = |nth, name| begins(format!("part {nth} of {}, {name}", sections.len() + 1));
        begin(1, "the summary");
        let mut explanation = Explanation::new(self.summary(failing)?);
        for (nth, (section, name)) in (2..).zip(sections).take_while(|_| (failing.keep_going)()) {
            begin(nth, name);
            explanation.add(self.find(section, failing));
        }
        Some(explanation)
    }

    /// The summary of a shrunk run, and the signs by which a report groups it with others.
    pub(crate) fn reasons(&mut self, failing: &FailingLog<'_>) -> Reasons {
        let mut reasons = Reasons { summary: self.summary(failing), ..Reasons::default() };
        if !(failing.keep_going)() {
            return reasons;
        }
        if let Some(Content::Next(next)) = self.find(Section::Next, failing) {
            reasons.next = next;
        }
        if let Some(Content::Symptoms(symptoms)) = self.find(Section::Symptoms, failing) {
            reasons.symptoms = symptoms;
        }
        reasons
    }

    /// The summary of a run. If that costs the worker, one that needs no other runs.
    pub(crate) fn summary(&mut self, failing: &FailingLog<'_>) -> Option<Summary> {
        match self.find(Section::Summary, failing) {
            Some(Content::Summary(summary)) => summary,
            _ => failing.world.unproven_summary_of(failing.log),
        }
    }

    /// The content of a section. `None` if the worker ends or falls silent.
    fn find(&mut self, section: Section, failing: &FailingLog<'_>) -> Option<Content> {
        let start = || self.launch?.start(&self.task, self.limit, Shown::Nothing);
        let Some(mut worker) = self.worker.take().or_else(start) else {
            return Some(section.find(failing));
        };
        worker.order(&Order::Explain(section, failing.world.log_to_json(failing.log).ok()?));
        loop {
            if !(failing.keep_going)() {
                worker.order(&Order::Stop);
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
