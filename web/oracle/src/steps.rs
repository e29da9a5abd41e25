//! The steps of flows, and their names in findings.

use std::ops::Deref;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use stormglass_flows::{Flow, Step};
use stormglass_simulator::internal::NAMELY;

/// The positions of a flow and of one of its steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct StepId {
    pub flow: usize,
    pub step: usize,
}

/// All flows of a test.
#[derive(Clone, Debug, Default)]
pub struct Steps(pub Vec<Arc<Flow>>);

impl Deref for Steps {
    type Target = [Arc<Flow>];

    fn deref(&self) -> &[Arc<Flow>] {
        &self.0
    }
}

impl Steps {
    pub fn step(&self, StepId { flow, step }: StepId) -> &Step {
        &self[flow].steps()[step]
    }

    /// The method and the route of a step.
    pub fn label(&self, id: StepId) -> &str {
        self.step(id).label()
    }

    /// The number of a step in its file, where skipped steps count, too.
    pub fn number(&self, id: StepId) -> usize {
        self[id.flow].number(id.step)
    }

    pub fn describe(&self, id: StepId) -> String {
        format!("step {} of `{}` ({})", self.number(id), self[id.flow].name(), self.operation(id))
    }

    /// Its label, with the name of its operation if many share its route.
    pub fn operation(&self, id: StepId) -> String {
        match self.step(id).operation() {
            Some(operation) => format!("{} {operation}", self.label(id)),
            None => self.label(id).to_owned(),
        }
    }

    /// The name of a finding at a step, with the particulars and the operation that it has.
    pub fn finding(&self, name: String, particulars: &str, step: StepId) -> String {
        match (particulars, self.step(step).operation()) {
            ("", None) => name,
            ("", Some(operation)) => format!("{name}{NAMELY}in {operation}"),
            (_, None) => format!("{name}{NAMELY}{particulars}"),
            (_, Some(operation)) => format!("{name}{NAMELY}{particulars} in {operation}"),
        }
    }
}
