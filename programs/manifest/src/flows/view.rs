//! The flows of a manifest as their study has understood them, for `stormglass flow`.

use std::path::PathBuf;
use std::time::Duration;

use serde::Serialize;
use stormglass_decoders::secrets::masked;
use stormglass_flows::{Converted, Flow, Origin, Step};

use super::Flows;
use super::study::Studied;
use crate::{Error, Manifest};
use stormglass_oracle::steps::StepId;

/// One flow.
#[derive(Serialize)]
pub struct FlowView {
    /// Its name.
    pub name: String,
    /// Its steps.
    pub steps: Vec<StepView>,
    /// The recorded requests that are no steps, each with the reason.
    pub dropped: Vec<String>,
    /// The reason why a campaign would compare no data.
    pub uncompared: Option<String>,
    /// The file of its recording, and the written form of that.
    #[serde(skip)]
    pub recording: Option<(PathBuf, Converted)>,
}

/// One step.
#[derive(Default, Serialize)]
pub struct StepView {
    /// Its method, its route and its operation, or `skipped`.
    pub request: String,
    /// The number of its user, from 1.
    pub user: usize,
    /// It is an event or has an idempotency key.
    pub once: bool,
    /// The origins of its values.
    pub values: Vec<Origin>,
    /// Its changes of the data that runs compare, and the other tables that it writes.
    pub changes: Vec<String>,
    /// The difference from the recorded answer, if it may be a refusal or concern another item.
    pub doubt: Option<String>,
    /// The beginning of its answer, if it is doubted or if it writes no compared data.
    pub answer: Option<String>,
    /// It fails if the requests of two replays alternate.
    pub is_disturbed: bool,
}

fn view(
    manifest: &Manifest,
    flows: &Flows,
    studied: &Studied,
    flow: usize,
    read: &Flow,
) -> FlowView {
    let text_in = |all: &[(StepId, String)], step| {
        all.iter().find(|it| it.0 == StepId { flow, step }).map(|it| it.1.clone())
    };
    let step = |(step, it): (usize, &Step)| StepView {
        doubt: text_in(&studied.doubts, step),
        answer: text_in(&studied.answers, step),
        is_disturbed: studied.disturbed() == Some(StepId { flow, step }),
        request: masked(&flows.operation(StepId { flow, step })),
        user: it.user() + 1,
        once: it.once().is_some(),
        values: read
            .origins(step)
            .iter()
            .map(|it| Origin { value: masked(&it.value), from: masked(&it.from) })
            .collect(),
        changes: studied
            .knowledge
            .footprints
            .changes_of(StepId { flow, step })
            .map(|it| masked(&it))
            .collect(),
    };
    let mut steps = Vec::new();
    for it in read.steps().iter().enumerate() {
        let skipped = || StepView { request: "skipped".to_owned(), user: 1, ..StepView::default() };
        steps.resize_with(read.number(it.0) - 1, skipped);
        steps.push(step(it));
    }
    FlowView {
        name: read.name().to_owned(),
        steps,
        dropped: read
            .dropped()
            .iter()
            .map(|it| masked(&format!("{}, since {}", it.label, it.obstacle)))
            .collect(),
        uncompared: studied.extent.problem(manifest),
        recording: read.converted(&flows.secrets).map(|it| (flows.files[flow].0.clone(), it)),
    }
}

impl Manifest {
    /// Replays its flows without faults. Returns them also if one fails or a node does not start, with that error.
    #[doc(hidden)]
    pub fn view_flows(&self) -> (Vec<FlowView>, Option<Error>) {
        let Some(flows) = &self.flows else { return Default::default() };
        let programs = self.deferring_scripts(Some(Duration::ZERO)).programs();
        let studied = programs.studied().map(Studied::read).unwrap_or_default();
        let all = studied.read_flows(flows).0.into_iter().enumerate();
        (
            all.map(|(nth, it)| view(self, flows, &studied, nth, &it)).collect(),
            self.prepared(programs).err(),
        )
    }
}
