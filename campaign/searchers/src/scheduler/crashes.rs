//! Finds the runs that will probably repeat a known crash, so that they can wait for the other runs of their wave.
//!
//! One bug in the handling of a broken connection may crash an application at each of its statements. Such a run shows
//! nothing else, and may take long: a runaway recursion first fills the memory.

use std::collections::BTreeMap;

use stormglass_machine::NodeId;
use stormglass_simulator::{NO_PANIC, Signature};

use crate::{Hazard, Made, Proposal};

/// Number of the runs with one crash after which it counts as repeating.
const REPETITIONS: usize = 3;

/// The runs of a reduced sweep with one kind of fault in one node, during one request of a flow.
#[derive(PartialEq, Eq)]
struct Group {
    request: Option<u32>,
    message: Option<u32>,
    hazard: Hazard,
    node: NodeId,
}

impl Group {
    fn of(proposal: &Proposal) -> Option<Group> {
        let cell = proposal.target.as_ref()?.cell.as_ref()?;
        Some(Group {
            request: proposal.request,
            message: cell.message.as_ref().map(|(number, _)| *number),
            hazard: cell.hazard,
            node: proposal.spec.faults.first()?.step.node,
        })
    }
}

/// Each crash, with the groups of its runs.
#[derive(Default)]
pub(super) struct Crashes(BTreeMap<Signature, Vec<Group>>);

impl Crashes {
    pub(super) fn add(&mut self, proposal: &Proposal, made: &Made) {
        let crash = made.observed.outcome.failure.as_ref().filter(|it| it.property == NO_PANIC);
        if let Some((crash, group)) = crash.zip(Group::of(proposal)) {
            self.0.entry(crash.signature()).or_default().push(group);
        }
    }

    /// True if a run of the same group has shown a repeating crash. So each group still gets one run at its usual time.
    pub(super) fn postpone(&self, proposal: &Proposal) -> bool {
        let mut repeating = self.0.values().filter(|groups| groups.len() >= REPETITIONS);
        repeating.any(|groups| Group::of(proposal).is_some_and(|own| groups.contains(&own)))
    }
}
