//! A result of the checker of data.

use stormglass_findings::Flaw;
use stormglass_findings::account::Residue;
use stormglass_history::CallId;

use super::IN_TURNS;
use super::excuses::Excuse;
use crate::flows::{Flows, StepId};

#[derive(Clone)]
pub(crate) struct Finding {
    pub(crate) property: &'static str,
    pub(crate) name: String,
    /// The names of further findings with the same cause.
    pub(crate) companions: Vec<String>,
    pub(crate) detail: String,
    /// The difference in the terms of the application, without its rows.
    pub(crate) residue: Option<Residue>,
    /// The replay that has probably gone wrong. If there are several, the check comes first, as it contradicts one of them.
    pub(crate) calls: Vec<CallId>,
    /// The correct design that may explain it.
    pub(super) excuse: Option<Excuse>,
}

impl Finding {
    /// The finding of a flaw at a step. `harm` is the predicate of a sentence about that step.
    pub(super) fn of(
        flaw: Flaw,
        (flows, step): (&Flows, StepId),
        particulars: &str,
        harm: String,
        facts: Vec<String>,
    ) -> Finding {
        Finding {
            property: IN_TURNS,
            name: flows.finding(
                format!("{}: {}", flaw.name(), flows.label(step)),
                particulars,
                step,
            ),
            companions: Vec::new(),
            detail: format!("{} {harm}: {}", flows.describe(step), facts.join("; ")),
            residue: Some(Residue {
                harm,
                requests: vec![flows.operation(step)],
                amounts: facts,
                ..Residue::default()
            }),
            calls: Vec::new(),
            excuse: None,
        }
    }

    pub(super) fn unless(self, excuse: Option<Excuse>) -> Finding {
        Finding { excuse, ..self }
    }

    /// Names the table whose statements explain it.
    pub(super) fn in_table(mut self, table: &str) -> Finding {
        self.residue.iter_mut().for_each(|it| _ = it.tables.insert(table.to_owned()));
        self
    }
}
