//! Comparison of every step with the reference model in [`Standing`].

use stormglass_faction::{Command, Config, FactionNode, PeerState};
use stormglass_machine::{Effect, NodeId};
use stormglass_simulator::{Property, Verdict, Violation, World, ensure};

use crate::ghost::{Judged, MOST_NODES, Step};
use crate::standing::{Answer, Standing};

/// After each input, a node's view is that of the reference model. So is the record that it writes
/// when it becomes ready or concludes.
pub const FOLLOWED: &str = "a node moves as the table of states and commands says";
/// Each request gets one response, with the result and the view of the reference model.
pub const TOLD: &str = "an operator is told what the command came to";

/// The reference model of each node.
#[derive(Clone, Default)]
pub struct Table {
    standings: [Standing; MOST_NODES],
    /// The expected result of each node's last command.
    answers: [Option<Answer>; MOST_NODES],
    /// The nodes that gave a wrong response, one bit for each.
    wrong_responses: u64,
    /// The nodes that gave no response to a request, or several.
    miscounted_responses: u64,
    /// The nodes that did not record their progress.
    wrong_records: u64,
}

impl Table {
    /// Resets the model of a node that starts, to the state on its disk.
    pub fn start(&mut self, node: NodeId, standing: Standing) {
        self.standings[node.index()] = standing;
    }

    /// Applies the command of the next input to the model.
    pub fn input(&mut self, node: NodeId, command: Option<Command>, cluster: &Config) {
        let standing = &mut self.standings[node.index()];
        self.answers[node.index()] = command.map(|command| standing.apply(command, cluster));
    }

    /// The expected state of a node.
    pub fn standing(&self, node: NodeId) -> &Standing {
        &self.standings[node.index()]
    }

    /// Counts the responses of a step, and compares its record.
    pub fn stepped(&mut self, node: NodeId, step: &Step, effects: &[Effect<FactionNode>]) {
        let responses = effects.iter().filter(|effect| matches!(effect, Effect::Respond { .. }));
        if responses.count() != usize::from(step.is_request) {
            self.miscounted_responses |= 1 << node.0;
        }
        let now = self.standing(node);
        let records = effects.iter().filter_map(|effect| match effect {
            Effect::Write(record) | Effect::Checkpoint(record) => Some(record),
            _ => None,
        });
        let must_record = now.state != step.before.state && (now.is_ready || now.is_concluded());
        if must_record && Standing::recorded(records) != *now {
            self.wrong_records |= 1 << node.0;
        }
    }

    /// Compares a response. The node has had no other input since the request.
    pub fn effect(&mut self, node: NodeId, effect: &Effect<FactionNode>) {
        if let Effect::Respond { response, .. } = effect {
            let answer = self.answers[node.index()];
            let standing = &self.standings[node.index()];
            if !(answer.is_some_and(|answer| answer.is(response))
                && standing.is(response.cluster_view()))
            {
                self.wrong_responses |= 1 << node.0;
            }
        }
    }
}

/// The properties of this file.
pub fn properties<S: Judged>() -> Vec<Property<S>> {
    vec![Property::always(FOLLOWED, followed), Property::always(TOLD, told)]
}

fn followed<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let (ghost, view) = (world.ghost(), world.machine(node).view());
    let standing = &ghost.table.standings[node.index()];
    if standing.is(view) {
        return ensure(ghost.table.wrong_records & (1 << node.0) == 0, || {
            format!("node {node} has become {}, and writes no such record", standing.state.name())
        });
    }
    let Standing { state, is_ready, pinging, collecting } = standing;
    let detail = format!(
        "node {node} should be {} (ready: {is_ready}, knows {:?}, counts {:?}) and is {} \
         (ready: {}, knows {:?}, counts {:?})",
        PeerState::name(*state),
        pinging.ids(),
        collecting.ids(),
        view.peer_state().name(),
        view.is_pinging_completed(),
        view.pinging_peers(),
        view.collecting_peers(),
    );
    Err(Violation::new(detail).because(ghost.step(node).cell()))
}

fn told<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let is_wrong = world.ghost().table.wrong_responses & (1 << node.0) != 0;
    ensure(!is_wrong, || format!("node {node} gave a wrong answer to an operator"))?;
    let is_miscounted = world.ghost().table.miscounted_responses & (1 << node.0) != 0;
    ensure(!is_miscounted, || format!("node {node} did not answer a request exactly once"))
}
