//! Replays the flows without faults before the first run, to learn how they behave.
//!
//! | trial | shows |
//! |---|---|
//! | twice, without pauses | the [reading] of a recording that replays, with fresh values where they must be unique |
//! | step by step | the commits and the footprint of each step, with the background work that follows it |
//! | each step twice | the footprint of a client's retry |
//! | two replays whose requests alternate | the data that users share, whose footprints do not add up |
//! | whole replays after each write of another one | whether users disturb each other even without an overlap |
//! | none | the data that change by themselves |
//! | replays that stop after a write | [work that follows minutes later](late) |
//! | slow requests, and slow workers | the rows that [only one of two right paths](paces) writes |
//! | refused requests | the data that [count attempts](bookkeeping) |
//!
//! These trials follow each other. Their last state then becomes a snapshot, and each [reference run](references) begins from
//! a copy of it. So does each trial that looks for [scripts], [further items](items), [limits] or [repetitions].

mod bench;
mod bookkeeping;
mod diagnosis;
mod entry;
mod experiment;
mod extent;
mod footprints;
mod found;
mod identities;
mod items;
mod late;
mod lifetimes;
mod limits;
mod paces;
mod pages;
mod reading;
mod reason;
mod references;
mod repetitions;
mod samples;
mod scripts;
mod seen;
mod survey;
mod trials;
mod visit;
mod waiting;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use stormglass_decoders::secrets::masked;
use stormglass_flows::{Form, Marks, Reading};
use stormglass_oracle::knowledge::Knowledge;
use stormglass_oracle::ledger::{Attempt, Refusal};
use stormglass_oracle::status::{INTERNAL_ERROR, NOT_FOUND, UNAUTHORIZED};
use stormglass_oracle::steps::{StepId, Steps};

use self::bench::Stuck;
pub(crate) use self::extent::Extent;
use super::Flows;
use crate::flows::stores::{Limit, Stores};

/// The statuses for a login or an item that is gone. Others, such as 409, may report a conflict on purpose.
const GONE: [u16; 2] = [UNAUTHORIZED, NOT_FOUND];

/// The answers that steps get while the requests of users alternate.
#[derive(Default, Serialize, Deserialize)]
struct SerialAnswers {
    /// The steps that have got an error of the server.
    fragile: BTreeSet<StepId>,
    /// The steps that have succeeded although whole replays have followed each earlier write.
    undisturbed: BTreeSet<StepId>,
    /// The first step that has failed. Users then share data or a login.
    failure: Option<StepId>,
}

impl SerialAnswers {
    fn has_failure(&self) -> bool {
        self.failure.is_some()
    }

    fn note_failure(&mut self, step: StepId, stuck: &Stuck) {
        self.failure.get_or_insert(step);
        self.fragile.extend(stuck.is_error_of_server.then_some(step));
    }
}

/// The result of the study.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Studied {
    /// The reading with which each flow has got furthest.
    pub(crate) readings: Vec<Reading>,
    /// The account of a flow that does not replay. The study has ended there.
    pub(crate) failure: Option<String>,
    /// The steps that succeed with answers unlike the recorded ones, each with the difference.
    pub(crate) doubts: Vec<(StepId, String)>,
    /// The answers of the doubted steps, and of the writes that change no compared data.
    pub(crate) answers: Vec<(StepId, String)>,
    /// The status and the form of each step's success, if all trials have agreed on them.
    forms: Vec<(StepId, u16, Form)>,
    /// The marks of all successes of each step, unless each replay has new ones.
    marks: Vec<(StepId, Marks)>,
    /// `None` if no answers are compared.
    serial: Option<SerialAnswers>,
    pub(crate) stores: Stores,
    pub(crate) limits: Vec<Limit>,
    pub(crate) extent: Extent,
    pub(crate) knowledge: Knowledge,
    /// The study has [deferred](crate::Manifest::deferring_scripts) the scripts.
    pub(crate) lacks_scripts: bool,
}

impl Studied {
    pub(crate) fn read(text: &str) -> Studied {
        serde_json::from_str(text).expect("this program has written it")
    }

    pub(crate) fn read_flows(&self, flows: &Flows) -> Steps {
        let read = |nth| flows.read_as(nth, &self.readings.get(nth).cloned().unwrap_or_default());
        Steps((0..flows.len()).map(read).collect())
    }

    /// The first step that has failed because the requests of replays have alternated.
    pub(super) fn disturbed(&self) -> Option<StepId> {
        self.serial.as_ref()?.failure
    }

    /// A warning for the first doubted step of each flow.
    pub(crate) fn warnings(&self, flows: &Flows) -> Vec<String> {
        let firsts = self.doubts.chunk_by(|one, other| one.0.flow == other.0.flow).map(|it| &it[0]);
        let warning = |(step, contrast): &(StepId, String)| {
            let step = masked(&flows.describe(*step));
            format!("{step} may not replay as recorded: {contrast}")
        };
        firsts.map(warning).collect()
    }

    /// True if an answer has a mark that the step never has without faults.
    pub(super) fn is_news(&self, step: StepId, marks: &Marks) -> bool {
        self.marks.iter().any(|(its, usual)| *its == step && marks.exceed(usual))
    }

    /// The refusal of a replay's step, if the step never gets this status in a serial run.
    pub(super) fn refusal(&self, attempt: Attempt, status: u16) -> Option<Refusal> {
        let step = attempt.step;
        let SerialAnswers { fragile, undisturbed, failure, .. } = self.serial.as_ref()?;
        let is_error = status == INTERNAL_ERROR && !fragile.contains(&step);
        let is_loss = GONE.contains(&status) && failure.is_none() && undisturbed.contains(&step);
        let is_unusual_if_repeated =
            is_error && matches!(self.knowledge.status_of_repetition(step), Some(..INTERNAL_ERROR));
        (is_error || is_loss).then_some(Refusal { attempt, status, is_unusual_if_repeated })
    }

    /// The form of a step's answer without faults, if that has this status.
    pub(super) fn form_of(&self, step: StepId, status: u16) -> Option<&Form> {
        self.forms.iter().find(|it| (it.0, it.1) == (step, status)).map(|it| &it.2)
    }
}
