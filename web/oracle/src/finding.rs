//! A result of the checker of data.

use stormglass_findings::Flaw;
use stormglass_findings::account::Residue;

use crate::excuses::Excuse;
use crate::steps::{StepId, Steps};

// Logs and baselines contain the names of these properties, so they are final.
pub const ONCE: &str = "answered steps take effect once";
pub const WHOLE: &str = "steps take effect wholly or not at all";
pub const HONEST: &str = "a success has its usual form";
pub const SERIALIZABLE: &str = "results are those of requests in turns";

pub const PROPERTIES: [&str; 4] = [ONCE, WHOLE, HONEST, SERIALIZABLE];

#[derive(Clone)]
pub struct Finding {
    pub property: &'static str,
    /// `None` for a difference of the totals, and for an answer of an unusual form.
    pub flaw: Option<Flaw>,
    pub name: String,
    /// The names of further findings with the same cause.
    pub companions: Vec<String>,
    pub detail: String,
    /// The difference in the terms of the application.
    pub residue: Option<Residue>,
    /// The numbers of the replays that have probably gone wrong.
    pub replays: Vec<u64>,
    pub excuse: Option<Excuse>,
}

/// The words for a flaw at a step.
pub(crate) struct Complaint {
    pub(crate) flaw: Flaw,
    pub(crate) step: StepId,
    /// The part of its name after `namely`.
    pub(crate) particulars: String,
    /// The predicate of a sentence about the step.
    pub(crate) harm: String,
    pub(crate) facts: Vec<String>,
}

impl Complaint {
    pub(crate) fn new(flaw: Flaw, step: StepId, harm: impl Into<String>, fact: String) -> Self {
        Complaint { flaw, step, particulars: String::new(), harm: harm.into(), facts: vec![fact] }
    }

    pub(crate) fn about(self, particulars: impl Into<String>) -> Self {
        Complaint { particulars: particulars.into(), ..self }
    }

    pub(crate) fn among(self, steps: &Steps) -> Finding {
        let Complaint { flaw, step, particulars, harm, facts } = self;
        let name = format!("{}: {}", flaw.name(), steps.label(step));
        Finding {
            property: SERIALIZABLE,
            flaw: Some(flaw),
            name: steps.finding(name, &particulars, step),
            companions: Vec::new(),
            detail: format!("{} {harm}: {}", steps.describe(step), facts.join("; ")),
            residue: Some(Residue {
                harm,
                requests: vec![steps.operation(step)],
                amounts: facts,
                ..Residue::default()
            }),
            replays: Vec::new(),
            excuse: None,
        }
    }
}

impl Finding {
    pub(crate) fn unless(self, excuse: Option<Excuse>) -> Finding {
        Finding { excuse, ..self }
    }

    /// Names the tables whose statements explain it.
    pub(crate) fn in_tables<'t>(mut self, tables: impl IntoIterator<Item = &'t str>) -> Finding {
        if let Some(residue) = &mut self.residue {
            residue.tables.extend(tables.into_iter().map(str::to_owned));
        }
        self
    }
}

/// A time in whole minutes, as in `5 minutes`.
pub(crate) fn minutes(time: std::time::Duration) -> String {
    format!("{} minutes", time.as_secs() / 60)
}
