//! Writes the scripts that send a request again, many times at once, or without awaiting its answer.

use std::collections::BTreeSet;

use stormglass_flows::Once;
use stormglass_oracle::gaps::Trial;
use stormglass_oracle::script::{Action, Script, moved_to};
use stormglass_oracle::status::{INTERNAL_ERROR, is_refusal};
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::{BURST, MOST_SCRIPTS, MOST_WRITES, QUIET};
use stormglass_process::internal::HttpRequest;

use super::experiment::Experiment;
use super::waiting::Waiting as _;

impl Experiment<'_, '_> {
    /// The request of a step, after the steps before it.
    fn request_at(&mut self, flow: usize, step: usize) -> Result<Option<HttpRequest>, String> {
        let mut played = self.begin_script(flow);
        let is_ready = self.play(&mut played, &Script::up_to(step).before)?;
        let replay = moved_to(&played.replays[0], step).filter(|_| is_ready);
        replay.map(|mut it| self.bench.request(&mut it)).transpose()
    }

    /// The tables that log the deliveries of a step. Without an id, a log shows by its copy of the body.
    fn logs_of(&self, step: StepId) -> BTreeSet<String> {
        let mut tables = BTreeSet::new();
        for visit in self.visits.iter().filter(|it| it.step == step) {
            let body = String::from_utf8_lossy(&visit.request.body).into_owned();
            let marks = Vec::from_iter(
                visit.key.clone().into_iter().chain((!body.is_empty()).then_some(body)),
            );
            let logs = visit
                .rows
                .iter()
                .filter(|row| row.has_any(&marks) || visit.key.is_none() && row.has_json());
            tables.extend(logs.map(|row| row.table.clone()));
        }
        tables
    }

    /// Each request with a key or an event arrives again at the end of its flow.
    pub(super) fn script_redeliveries(&mut self, flow: usize) {
        let end = self.steps(flow).count();
        for step in self.steps(flow).filter(|it| self.flows.step(*it).once().is_some()) {
            let script = Script::redelivery(step.step, end);
            let status = self.branch(Trial::References, |it| {
                let mut played = it.begin_script(flow);
                it.play(&mut played, &script.before)?;
                Ok(played.failure.map(|(_, status)| status))
            });
            // An error of the server may be its way to refuse a duplicate.
            if status.is_some_and(|it| it < Some(INTERNAL_ERROR) && it != Some(0)) {
                let logs = self.logs_of(step);
                self.known_mut(flow).events.push((step.step, logs));
                self.add_script(flow, script);
            }
        }
    }

    /// The first repetition that has made a later step fail in its reference run gets a run of its own, and so a replay log.
    ///
    /// A later write may rightly be refused, as for an old version or a changed total. So may a link from the first of two mails.
    pub(super) fn script_harmful_repetition(&mut self, flow: usize) {
        let reads_mail = self.read[flow].reads_mail();
        let harmful = self.broken.iter().find(|(its, script, reference)| {
            let Some((step, status)) = reference.failure.filter(|_| *its == flow) else {
                return false;
            };
            let [write, later] =
                [script.subject(), step].map(|step| self.flows.step(StepId { flow, step }));
            let is_idempotent = write.method() == "PUT" || write.once().is_some();
            let is_refused_page =
                status >= 400 && is_refusal(status) && later.is_query() && !reads_mail;
            step > script.subject()
                && (status == INTERNAL_ERROR || is_idempotent && is_refused_page)
        });
        if let Some((_, script, reference)) = harmful.cloned() {
            self.add_race(flow, script, vec![reference]);
        }
    }

    /// Looks for a write or a page of which no request is answered in a burst, although a single one is quick.
    pub(super) fn script_bursts(&mut self, flow: usize) {
        let latest_first = self.known(flow).writes.iter().rev().copied().collect();
        let writes = self.at_most(MOST_SCRIPTS, (Trial::Bursts, flow), latest_first);
        for step in writes.into_iter().chain(self.known(flow).pages.clone()) {
            let jams = |it: &mut Self| {
                it.request_at(flow, step)?
                    .map_or(Ok(false), |request| it.bench.is_jammed_by(&request))
            };
            let is_quick = |it: &mut Self| {
                let (Some(request), began) = (it.request_at(flow, step)?, it.bench.now()) else {
                    return Ok(false);
                };
                Ok(it.bench.ask(request)?.is_ok()
                    && it.bench.now().since(began) * BURST * 2 <= QUIET)
            };
            if self.branch(Trial::Bursts, jams) != Some(true) {
                continue;
            } else if self.branch(Trial::Bursts, is_quick) == Some(true) {
                return self.add_script(flow, Script::burst(step));
            }
            self.studied.extent.leave_out_burst(&self.flows.operation(StepId { flow, step }));
        }
    }

    /// The user leaves at each statement of each step, if the server then cancels its work. Most servers finish it.
    pub(super) fn script_departures(&mut self, flow: usize) {
        let footprints = &self.studied.knowledge.footprints;
        let Some(write) = self.steps(flow).find(|it| footprints.has_lasting_effect(*it)) else {
            return;
        };
        let cancels = self.branch(Trial::References, |it| {
            let Some(request) = it.request_at(flow, write.step)? else { return Ok(false) };
            it.bench.glance()?;
            it.bench.hang_up(request)?;
            let change = it.bench.settle(true)?;
            Ok(!it.studied.knowledge.footprints.writes_any(write, &change.tables))
        });
        if cancels == Some(true) {
            let mut labels = BTreeSet::new();
            let steps =
                self.steps(flow).filter(|it| labels.insert(self.flows.operation(*it))).collect();
            for step in self.at_most(MOST_WRITES, (Trial::Departures, flow), steps) {
                self.add_script(flow, Script::beside(step.step, [Action::HangUp]));
            }
        }
    }

    pub(super) fn events(&self) -> BTreeSet<StepId> {
        let all = (0..self.read.len()).flat_map(|flow| self.steps(flow));
        all.filter(|it| self.flows.step(*it).once() == Some(Once::Event)).collect()
    }
}
