//! The results of the reference runs.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use stormglass_flows::Sign;

use super::columns::Columns;
use super::values::{NewRows, Place};
use crate::data::census::Quantity;
use crate::script::{Action, Script};

#[derive(Default, Serialize, Deserialize)]
pub struct References {
    /// One for each flow, if data are compared.
    pub flows: Vec<OfFlow>,
    pub columns: Columns,
    /// The columns for the runs with a script, whose reference runs may show further noise. No other run depends on those
    /// reference runs, so a study may leave them out.
    pub columns_of_scripts: Option<Columns>,
    /// Users do not disturb each other, so their rows add up.
    pub are_users_independent: bool,
    /// The days since 1970 at the time of the study.
    pub day: u64,
}

#[derive(Default, Serialize, Deserialize)]
pub struct OfFlow {
    /// The steps that change data.
    pub writes: Vec<usize>,
    /// The reads that a user makes when the system is at rest.
    pub pages: Vec<usize>,
    /// A read, with the texts of a whole replay that it still shows after many other replays.
    pub lasting: Option<(usize, BTreeSet<Sign>)>,
    /// The steps that must take effect once, each with the tables that log its deliveries.
    pub events: Vec<(usize, BTreeSet<String>)>,
    /// The runs of one user who keeps the order of the flow, but may leave early or repeat a step.
    pub usual: Vec<Reference>,
    /// The scripts for the sweep, each with a run for each order of its race.
    pub scripts: Vec<(Script, Vec<Reference>)>,
}

/// The position of a replay, and that of one of its steps.
pub type Request = (usize, usize);

/// One serial run without faults, once it is at rest.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Reference {
    /// The writes that have succeeded, in rising order and with their repetitions.
    pub successes: Vec<Request>,
    /// The step that has failed, and its status.
    pub failure: Option<(usize, u16)>,
    /// The changes of the totals beyond the footprints of its steps.
    pub surplus: Vec<(Quantity, i128)>,
    pub rows: NewRows,
    pub texts: BTreeSet<Place>,
    pub pages: Vec<Page>,
}

/// An answer to a read of the first replay.
#[derive(Clone, Serialize, Deserialize)]
pub struct Page {
    pub read: usize,
    /// The position of the replay whose texts the signs are.
    pub replay: usize,
    pub signs: BTreeSet<Sign>,
}

impl Reference {
    pub fn signs(&self, read: usize, replay: usize) -> Option<&BTreeSet<Sign>> {
        let page = self.pages.iter().find(|it| (it.read, it.replay) == (read, replay))?;
        Some(&page.signs)
    }
}

impl OfFlow {
    /// The reference runs of a script. `None` unless the study has chosen it.
    pub fn of_script(&self, script: &Script) -> Option<&[Reference]> {
        self.scripts.iter().find(|(its, _)| its.is_like(script)).map(|(_, runs)| &runs[..])
    }

    /// The run of a user who has left just before a step.
    pub fn before(&self, step: usize) -> Option<&Reference> {
        let writes = self.writes.iter().filter(|write| **write < step);
        let successes = Vec::from_iter(writes.map(|write| (0, *write)));
        self.usual.iter().find(|it| it.successes == successes)
    }

    /// The script of a user who reads the pages while a write is open.
    pub fn looks(&self, write: usize) -> Script {
        Script::beside(write, self.pages.iter().copied().map(Action::Look))
    }

    pub fn keeps_order(&self, script: &Script) -> bool {
        script.keeps_order(|step| self.writes.contains(&step))
    }
}
