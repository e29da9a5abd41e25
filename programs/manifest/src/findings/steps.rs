//! Names the step of a finding that no checker of data has found: a repeated call, an open transaction, or a stuck flow.
//!
//! Without its step, the line of such a finding in a baseline would hide the equal findings of all other steps.

use std::collections::BTreeSet;

use stormglass_machine::Time;
use stormglass_process::internal::Peers;

use crate::Manifest;
use crate::flows::checker::Notes;
use crate::flows::{Flows, ledger_of};
use crate::manifest::Role;
use crate::protocol::body;
use crate::requests::Request;
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::steps::StepId;

/// Precedes the steps in a name. Logs and baselines contain these words, so they are final.
const FOR: &str = ", namely for ";
/// Separates the steps if a run cannot tell which of them has caused its finding.
const OR: &str = " or ";
const NO_STEP: &str = "background work";

/// The end of the name of a finding that one of these steps has caused.
fn ending(flows: &Flows, steps: impl IntoIterator<Item = StepId>) -> String {
    let names = BTreeSet::from_iter(steps.into_iter().map(|it| flows.operation(it)));
    match names.is_empty() {
        true => [FOR, NO_STEP].concat(),
        false => [FOR, &Vec::from_iter(names).join(OR)].concat(),
    }
}

/// A signature without its steps, as releases up to 0.1.5 have written it.
pub(crate) fn without_steps(signature: &str) -> Option<String> {
    Some(format!("{}]", signature.split_once(FOR)?.0))
}

/// True for a part of a signature that reaches into its steps.
pub(crate) fn names_steps(part: &str) -> bool {
    part.contains(FOR.trim_start_matches([',', ' ']))
}

/// A signature with each of its steps alone.
pub(super) fn with_each_step(signature: &str) -> impl Iterator<Item = String> {
    let parts = signature.strip_suffix(']').and_then(|it| it.split_once(FOR));
    parts
        .into_iter()
        .flat_map(|(start, steps)| steps.split(OR).map(move |step| format!("{start}{FOR}{step}]")))
}

impl Manifest {
    fn ledger(&self, peers: &dyn Peers) -> Ledger {
        ledger_of(peers, self.nodes_of(Role::Client))
    }

    /// The end of the name of an outside call that was first made at a time. It is empty without flows.
    pub(crate) fn step_of_call(&self, peers: &dyn Peers, pattern: &str, at: Time) -> String {
        let Some(flows) = &self.flows else { return String::new() };
        let (ledger, mut callers) = (self.ledger(peers), BTreeSet::new());
        if let Some(node) = self.data_checker() {
            peers.read_notes(node, &mut |notes| {
                let known = notes.downcast_ref::<Notes>().and_then(|it| it.callers.get(pattern));
                callers.extend(known.into_iter().flatten().copied());
            });
        }
        let (open, begun) = (ledger.steps_open_at(at), ledger.steps_begun_by(at));
        // A job may make the call after the answer. A call that only follows an error is in no footprint.
        let candidates = [&open & &callers, &begun & &callers, open];
        ending(flows, candidates.into_iter().find(|it| !it.is_empty()).unwrap_or_default())
    }

    /// The end of the name of a transaction. It has a time if its node has begun it while serving a request.
    pub(crate) fn step_of_transaction(&self, peers: &dyn Peers, began: Option<Time>) -> String {
        let steps = || began.into_iter().flat_map(|at| self.ledger(peers).steps_open_at(at));
        self.flows.as_ref().map(|flows| ending(flows, steps())).unwrap_or_default()
    }

    /// The end of the name of a flow that keeps failing, from its last try.
    pub(crate) fn step_of_failure(&self, peers: &dyn Peers, request: &Request) -> Option<String> {
        let (flows, replay) = (self.flows.as_ref()?, body(request)?["number"].as_u64()?);
        Some(ending(flows, [self.ledger(peers).last_step_of(replay)?]))
    }
}
