//! A run at rest, beside the results of its study.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use stormglass_http::Response;

use crate::data::files::FileNames;
use crate::data::snapshot::{Change, Snapshot};
use crate::footprints::model::Footprints;
use crate::knowledge::Knowledge;
use crate::ledger::{Ledger, Scripted};
use crate::references::OfFlow;
use crate::references::columns::Columns;
use crate::steps::Steps;
use crate::totals::outcomes::Totals;

/// One reading of a run.
#[derive(Default)]
pub struct Observation {
    pub ledger: Ledger,
    pub snapshot: Snapshot,
    /// The days since 1970.
    pub day: u64,
    /// `None` unless rows name files and all nodes are up.
    pub files: Option<FileNames>,
    /// The answers to the checker's own requests, by the number of their replay and the position of their step.
    pub answers: BTreeMap<(u64, usize), Response>,
}

/// All that a verdict needs beside the observation.
#[derive(Clone, Copy)]
pub struct Context<'c> {
    /// The flows in their first readings, which name the findings.
    pub steps: &'c Steps,
    /// The flows in the readings that replay.
    pub read: &'c Steps,
    pub knowledge: &'c Knowledge,
    /// The data before the first request.
    pub base: &'c Snapshot,
    /// True for the name of an intended finding.
    pub accepts: &'c dyn Fn(&str) -> bool,
}

pub struct Run<'r> {
    pub(super) context: Context<'r>,
    pub(super) steps: &'r Steps,
    pub(super) footprints: &'r Footprints,
    pub(super) end: &'r Observation,
    pub(super) ledger: &'r Ledger,
    pub(super) totals: Totals,
    change: OnceCell<Change>,
}

impl<'r> Run<'r> {
    pub fn new(context: Context<'r>, end: &'r Observation) -> Run<'r> {
        let footprints = &context.knowledge.footprints;
        Run {
            context,
            steps: context.steps,
            footprints,
            end,
            ledger: &end.ledger,
            totals: Totals::of(&end.snapshot, footprints),
            change: OnceCell::new(),
        }
    }

    /// The changes since the first request.
    pub(super) fn change(&self) -> &Change {
        self.change.get_or_init(|| self.end.snapshot.since(self.context.base, self.context.base))
    }

    /// The columns whose values are compared.
    pub(super) fn columns(&self) -> &'r Columns {
        let references = &self.context.knowledge.references;
        let of_scripts = references.columns_of_scripts.as_ref();
        of_scripts.filter(|_| self.ledger.scripted.is_some()).unwrap_or(&references.columns)
    }

    /// The course of its script, and the reference runs of that flow.
    pub(super) fn scripted(&self) -> Option<(&'r Scripted, &'r OfFlow)> {
        let scripted = self.ledger.scripted.as_ref()?;
        Some((scripted, self.context.knowledge.references.flows.get(scripted.flow)?))
    }
}
