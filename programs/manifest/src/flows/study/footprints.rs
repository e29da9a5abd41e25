//! Derives the footprints and the usual answers of the steps from the trials.

use std::collections::BTreeSet;
use std::mem::take;

use stormglass_flows::{Form, Marks};
use stormglass_http::Response;
use stormglass_oracle::footprints::learning::Trials;
use stormglass_oracle::gaps::Trial;
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::LONGEST_WORD;

use super::Extent;
use super::experiment::Experiment;

impl Experiment<'_, '_> {
    /// Computes the footprints and the usual answers. The present state becomes the snapshot of all further trials.
    pub(super) fn learn_footprints(&mut self, late: Option<Trials>) {
        let (mut noise, repeated_calls) = (self.access_logs(), self.bench.repeated_calls());
        self.studied.knowledge.references.day = self.bench.day();
        // No run sends such requests, so a server that they end is no finding.
        for flow in 0..self.read.len() {
            let attempts = self.branch(Trial::Refusals, |it| it.with_refusals(flow));
            self.bench.behaviour.attempts.extend(attempts.into_iter().flatten());
        }
        let (trials, survey) = (late.as_ref().unwrap_or(&self.trials), &self.bench.survey);
        let mut footprints =
            trials.footprints(&self.bench.behaviour, &survey.base, &survey.stores.counted);
        footprints.measures.retain(|it| !noise.contains(it.quantity.owner()));
        (footprints.events, footprints.logins) = (self.events(), self.logins());
        let mut extent = Extent::of(&self.bench, trials, &footprints);
        extent.leave_out_new_numbers(trials, &footprints);
        extent.leave_out_access_logs(noise.clone());
        extent.leave_out_repetitions(self.flows, &footprints);
        extent.leave_out_repeated(repeated_calls, trials);
        if self.studied.knowledge.has_late_work && late.is_none() {
            extent.leave_out_late_work();
        }
        (self.studied.extent, self.studied.stores) = (extent, survey.stores.clone());
        let forms = take(&mut self.forms).into_iter();
        self.studied.forms =
            forms.filter_map(|(step, it)| it.map(|(status, form)| (step, status, form))).collect();
        let marks = take(&mut self.marks).into_iter();
        self.studied.marks =
            marks.filter_map(|(step, (all, grows))| (!grows).then_some((step, all))).collect();
        let knowledge = &mut self.studied.knowledge;
        (knowledge.footprints, knowledge.files) = (footprints, self.files.found());
        knowledge.shared = self.bench.seen.shared.clone();
        // Where users share data, any page may list them in a state that no trial has had.
        if !self.serial.has_failure() {
            knowledge.private = self.bench.seen.private();
            noise.extend(self.leave_out_optional_tables());
        }
        for flow in 0..self.read.len() {
            let mut columns = self.columns_with_texts(flow);
            columns.retain(|it| !noise.contains(&it.table));
            self.kept.push(columns);
        }
    }

    /// A worker that a delay ends is a finding of the runs, and only a gap here.
    fn leave_out_optional_tables(&mut self) -> BTreeSet<String> {
        let (mut tables, (_, workers)) = (BTreeSet::new(), self.bench.services_and_workers());
        for flow in (0..self.read.len()).filter(|_| !workers.is_empty()) {
            tables.extend(
                self.branch(Trial::Paces, |it| it.optional_tables(flow)).into_iter().flatten(),
            );
        }
        self.studied
            .knowledge
            .footprints
            .measures
            .retain(|it| !tables.contains(it.quantity.owner()));
        self.studied.extent.leave_out_optional(tables.clone());
        tables
    }

    pub(super) fn note_answer(
        &mut self,
        step: StepId,
        &Response { status, ref headers, ref body, .. }: &Response,
    ) {
        let text = String::from_utf8_lossy(body);
        let texts =
            text.split(['"', '<', '>']).map(str::trim).filter(|it| it.len() <= LONGEST_WORD);
        self.bench.behaviour.answers.entry(step.flow).or_default().extend(texts.map(str::to_owned));
        let (marks, (all, grows)) = (Marks::of(headers, body), self.marks.entry(step).or_default());
        *grows = marks.exceed(all);
        all.add(marks);
        let form = Form::of(status, headers, body);
        let usual = self.forms.entry(step).or_insert_with(|| Some((status, form.clone())));
        usual.take_if(|(_, usual)| status >= 300 || form.lacks(usual).is_some());
    }
}
