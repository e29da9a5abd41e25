//! The results of a study on which verdicts rest.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_flows::{FreshValues, Replay, Sign};
use stormglass_http::Response;

use crate::data::census::Column;
use crate::data::files::Stored;
use crate::footprints::model::Footprints;
use crate::references::References;
use crate::steps::StepId;
use crate::thresholds::SHORTEST_NAME;
use crate::thresholds::{CATCH_UP, LATE};

#[derive(Default, Serialize, Deserialize)]
pub struct Knowledge {
    pub footprints: Footprints,
    pub references: References,
    /// Data change long after a request.
    pub has_late_work: bool,
    /// The status that each step gets if it is repeated after its success.
    pub repetitions: Vec<(StepId, u16)>,
    /// The columns whose texts end in the name of a file or an object, each with the least that they name.
    pub files: Vec<(Column, Stored)>,
    /// The steps that never show a value of another replay, each with the own texts that it always shows.
    pub private: Vec<(StepId, BTreeSet<Sign>)>,
    /// The steps that show such values.
    pub shared: BTreeSet<StepId>,
}

impl Knowledge {
    /// The time in which the system must make its data right.
    pub fn time_to_catch_up(&self) -> Duration {
        if self.has_late_work { CATCH_UP + 2 * LATE } else { CATCH_UP }
    }

    /// The next write after a step before which a reference run has stopped. Late work would need a longer run than that write.
    pub fn next_stop(&self, StepId { flow, step }: StepId) -> Option<usize> {
        let known = self.references.flows.get(flow).filter(|_| !self.has_late_work)?;
        known.writes.iter().copied().find(|write| *write > step && known.before(*write).is_some())
    }

    pub fn status_of_repetition(&self, step: StepId) -> Option<u16> {
        self.repetitions.iter().find(|(its, _)| *its == step).map(|(_, status)| *status)
    }

    /// The value of another user in the answer to a private step.
    pub fn foreign_value(
        &self,
        step: StepId,
        replay: &Replay,
        answer: &Response,
        fresh: &FreshValues,
    ) -> Option<String> {
        let (_, own) = self.private.iter().find(|(its, _)| *its == step && answer.status < 300)?;
        // Where users see each other, the value must stand in place of the user's own.
        foreign_in(answer, replay, fresh)
            .filter(|_| self.shared.is_empty() || !own.is_subset(&replay.signs(answer)))
    }
}

/// One of the `fresh` values of all replays that an answer shows, and that its own replay lacks.
pub fn foreign_in(answer: &Response, replay: &Replay, fresh: &FreshValues) -> Option<String> {
    let mut shown = fresh.shown_in(&String::from_utf8_lossy(&answer.body));
    shown.retain(|it| it.len() >= SHORTEST_NAME && it.contains(char::is_alphabetic));
    if !shown.is_empty() {
        replay.fresh_values().iter().for_each(|own| _ = shown.remove(own.as_str()));
    }
    shown.first().map(|it| (*it).to_owned())
}
