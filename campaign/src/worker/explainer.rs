//! Explains a failing run in a worker, with one order for each section.
//!
//! The sections come from runs that differ from the failing one, in which a machine may loop or abort. That costs
//! the worker and its section, but no other section.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use stormglass_replay::Summary;
use stormglass_simulator::internal::cancel;

use super::launch::{Launch, Task, step_limit_of};
use super::process::{Polled, Shown, Worker};
use super::protocol::{Answer, Order};
use crate::clock::Stopwatch;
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
    /// Number of similar runs that are still allowed.
    pub(crate) runs: u64,
}

impl<'l> Explainer<'l> {
    /// Uses the workers of the command, if this program is one.
    pub(crate) fn of_command(scenario: Tested<'_>) -> Self {
        Explainer::new(scenario, Launch::of_command())
    }

    /// Makes any number of similar runs.
    pub(crate) fn new(scenario: Tested<'_>, launch: Option<&'l Launch>) -> Self {
        let (launch, limit) = launch.zip(step_limit_of(scenario).ok()).unzip();
        let task = Task::of(scenario, false);
        Explainer { launch, task, limit: limit.unwrap_or_default(), worker: None, runs: u64::MAX }
    }

    /// Explains the run of a log, and gives `begins` the description of each part. Returns nothing if it does not fail.
    ///
    /// The curve needs over a hundred runs. It is left out if the other parts have taken longer than `patience`.
    pub(crate) fn explain(
        &mut self,
        failing: &FailingLog<'_>,
        begins: &dyn Fn(String),
        patience: Duration,
    ) -> Option<Explanation> {
        let sections = [
            (Section::Chain, "the decisive steps"),
            (Section::Margins, "the margins of the deviations"),
            (Section::Next, "the next violations"),
            (Section::Curve, "the moment at which the failure became likely"),
        ];
        let begin = |nth, name| begins(format!("part {nth} of {}, {name}", sections.len() + 1));
        let watch = Stopwatch::start();
        begin(1, "the summary");
        let mut explanation = Explanation::new(self.summary(failing)?);
        for (nth, (section, name)) in (2..).zip(sections).take_while(|_| (failing.keep_going)()) {
            if matches!(section, Section::Curve) && watch.elapsed() > patience {
                break;
            }
            begin(nth, name);
            let Some(content) = cancel::catch(|| self.find(section, failing)) else { break };
            explanation.add(content);
        }
        Some(explanation)
    }

    /// The summary of a shrunk run, and if it `compares`, the signs by which a report groups it with others.
    pub(crate) fn reasons(&mut self, failing: &FailingLog<'_>, compares: bool) -> Reasons {
        let summary = cancel::catch(|| self.summary(failing)).flatten();
        let mut reasons = Reasons { summary, ..Reasons::default() };
        for section in [Section::Next, Section::Symptoms] {
            if !compares || self.runs == 0 || !(failing.keep_going)() {
                break;
            }
            match cancel::catch(|| self.find(section, failing)).flatten() {
                Some(Content::Next(next)) => reasons.next = next,
                Some(Content::Symptoms(symptoms)) => reasons.symptoms = symptoms,
                _ => {}
            }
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

    fn find_here(&mut self, section: Section, failing: &FailingLog<'_>) -> Content {
        let (made, runs, in_time) = (AtomicU64::new(0), self.runs, failing.keep_going);
        let keep_going = &|| in_time() && made.fetch_add(1, Ordering::Relaxed) < runs;
        let content = section.find(&FailingLog { keep_going, ..*failing });
        self.runs = runs.saturating_sub(made.into_inner());
        content
    }

    /// The content of a section. `None` if the worker ends or falls silent.
    fn find(&mut self, section: Section, failing: &FailingLog<'_>) -> Option<Content> {
        let start = || self.launch?.start(&self.task, self.limit, Shown::Nothing);
        let Some(mut worker) = self.worker.take().or_else(start) else {
            return Some(self.find_here(section, failing));
        };
        let runs = if (failing.keep_going)() { self.runs } else { 0 };
        worker.order(&Order::Explain(section, failing.world.log_to_json(failing.log).ok()?, runs));
        let mut stopped = false;
        loop {
            cancel::check();
            if !stopped && !(failing.keep_going)() {
                worker.order(&Order::Stop);
                stopped = true;
            }
            match worker.poll() {
                Polled::Answer(Answer::Explained(content)) => {
                    // A worker that was stopped takes no further orders.
                    self.worker = (!stopped).then_some(worker);
                    return content.map(|content| *content);
                }
                Polled::Answer(Answer::Explaining) => self.runs = self.runs.saturating_sub(1),
                // The end of the order before.
                Polled::Answer(_) => {}
                Polled::Nothing if !worker.is_silent(self.limit) => {}
                Polled::Nothing | Polled::End => return None,
            }
        }
    }
}
