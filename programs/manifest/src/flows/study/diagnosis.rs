//! Describes a step that fails without any fault, beside its recording.

use stormglass_decoders::secrets::masked;
use stormglass_flows::{Doubt, Evidence, Flow, Origin, Replay, Request, Suspicion, without_tokens};
use stormglass_http::{Response, header};
use stormglass_oracle::steps::StepId;

use super::bench::Stuck;
use super::experiment::{Experiment, WIDTH};
use super::visit::Visit;
use crate::error::excerpt;

/// Most characters of a line in a listing, and most origins of values.
const SHORT_WIDTH: usize = 120;
const MOST_ORIGINS: usize = 8;

fn one_line(text: &str, width: usize) -> String {
    excerpt(&Vec::from_iter(masked(text).split_whitespace()).join(" "), width)
}

/// The request line, the headers that have a variable value, and the body.
fn request_lines(
    Request { method, target, headers, body }: &Request,
    origins: &[Origin],
) -> Vec<String> {
    let own = headers.iter().filter(|(name, _)| origins.iter().any(|it| it.value == *name));
    let head = [format!("{method} {target}")]
        .into_iter()
        .chain(own.map(|(name, it)| format!("{name}: {it}")));
    head.chain((!body.is_empty()).then(|| String::from_utf8_lossy(body).into_owned())).collect()
}

/// Of a page, it has only the texts that the recording lacks.
fn answer_line(Response { status, headers, body, .. }: &Response, flow: &Flow) -> String {
    let text = String::from_utf8_lossy(body);
    match header(headers, "location") {
        Some(place) => format!("→ {status} to {}", without_tokens(place)),
        None if !text.trim_start().starts_with('<') => {
            format!("→ {status} {}", without_tokens(&text))
        }
        None => match flow.unrecorded_texts(&text).join(" | ") {
            news if news.is_empty() => format!("→ {status}, a page"),
            news => format!("→ {status}, a page that says: {news}"),
        },
    }
}

fn advice(number: usize, suspicion: Suspicion) -> String {
    match suspicion {
        Suspicion::OtherBuild(name) => format!(
            "Step {number} sends `{name}` as recorded, and no script of this build has that id. The recording belongs \
             to another build; record it again."
        ),
        Suspicion::Signed(name) => format!(
            "Step {number} sends the recorded `{name}`. In the written form, sign it anew, as with: \
             sign = {{ as = \"stripe\", secret = \"…\" }}"
        ),
        Suspicion::Unexplained(name) => format!(
            "Step {number} sends `{name}` as recorded, although it looks random. If the application makes that value, \
             give its origin in `values` of the written form. A value that a script computes cannot be replayed: \
             switch that check off in the application's settings, and record again."
        ),
        Suspicion::Outdated(name, from) => format!(
            "Step {number} sends `{name}` as recorded, although answer {from} has another value in this replay. If that is \
             the id of its item, give its origin in `values` of the written form."
        ),
        Suspicion::NoAccount => format!(
            "Step {number} logs in to an account that the flow has not made. If it is missing, add it in a node with `once = true`."
        ),
        Suspicion::NoItem => format!(
            "Step {number} names an item that the flow has not made. If it is missing, add it in a node with `once = true`."
        ),
        Suspicion::UsedUp => "An earlier replay has passed this step. Let the flow create the data that it uses up, and check \
            the ids that it sends as recorded. If only a first visit has this step, add `skip = true` in the written form."
            .to_owned(),
        Suspicion::RateLimit => "The application limits the rate of its users; raise that limit for the test.".to_owned(),
    }
}

impl Experiment<'_, '_> {
    /// Keeps the doubts about the last replay of a flow, with their answers.
    pub(super) fn note_doubts(&mut self, flow: usize, doubts: &[Doubt], evidence: &Evidence) {
        let Some((replay, answers)) = evidence.replays.last() else { return };
        for doubt @ &Doubt { step, .. } in doubts {
            let line = one_line(&answer_line(&answers[step], replay.flow()), SHORT_WIDTH);
            self.studied.doubts.push((StepId { flow, step }, masked(&doubt.to_string())));
            self.studied.answers.push((StepId { flow, step }, line));
        }
    }

    /// Keeps the answers of the writes that change no compared data.
    pub(super) fn note_idle_writes(&mut self) {
        let is_idle = |it: &&Visit| {
            !self.flows.step(it.step).is_query()
                && !self.studied.knowledge.footprints.has_lasting_effect(it.step)
        };
        let line = |Visit { step, answer, .. }: &Visit| {
            (*step, one_line(&answer_line(answer, &self.read[step.flow]), SHORT_WIDTH))
        };
        let lines = Vec::from_iter(self.visits.iter().filter(is_idle).map(line));
        self.studied.answers.extend(lines);
    }

    /// The account of a failure after two replays have passed.
    pub(super) fn account_of_later(
        &mut self,
        StepId { flow, step }: StepId,
        replay: &Replay,
        stuck: Stuck,
    ) -> String {
        let failure = Some((step, stuck.difference.clone()));
        let evidence = Evidence {
            replays: vec![(replay.clone(), Vec::new())],
            failure,
            has_passed: true,
            ..Evidence::default()
        };
        let output = self.bench.state_of_server(&stuck);
        self.account(flow, &evidence, &stuck, &output)
    }

    /// The account of the failure in some evidence. It has no secrets.
    pub(super) fn account(
        &self,
        flow: usize,
        evidence: &Evidence,
        stuck: &Stuck,
        output: &str,
    ) -> String {
        let replay = &evidence.replays.last().expect("a replay has failed").0;
        let (read, step) = (replay.flow(), replay.step().expect("it has not ended"));
        let (origins, describe) =
            (read.origins(step), |step| self.flows.describe(StepId { flow, step }));
        let mut text = format!("{} fails without any fault: {}", describe(step), stuck.problem);
        let mut add = |mut heading: &str, lines: Vec<String>| {
            for line in lines {
                text +=
                    &format!("\n  {:10}{}", std::mem::take(&mut heading), one_line(&line, WIDTH));
            }
        };
        if let Some((request, answer)) = read.recorded_exchange(step) {
            add("recorded", request_lines(&request, &origins));
            add("", vec![answer_line(&answer, read)]);
        }
        if stuck.answer.is_some() || stuck.difference.is_none() {
            add("sent", request_lines(&replay.request(&self.flows.authority()), &origins));
        }
        add("", Vec::from_iter(stuck.answer.as_ref().map(|it| answer_line(it, read))));
        add(
            "values",
            origins
                .iter()
                .take(MOST_ORIGINS)
                .map(|it| format!("{}: {}", it.value, it.from))
                .collect(),
        );
        if let Some((step, words)) = read.first_deviation(evidence) {
            let answer = evidence.replays.last().map(|it| answer_line(&it.1[step], read));
            add(
                "earlier",
                [format!("{} differs first: {words}", describe(step))]
                    .into_iter()
                    .chain(answer)
                    .collect(),
            );
        }
        text += output;
        let suspicion = stuck.answer.as_ref().and_then(|it| read.suspicion(evidence, it.status));
        text.extend(suspicion.map(|(step, it)| format!("\n{}", advice(read.number(step), it))));
        if read.recorded_host().is_some() {
            text += "\nWith --write, the command `flow` turns the recording into a file that you can edit.";
        }
        masked(&text)
    }
}
