use stormglass_faction::{
    ClusterView, Command, Config, FactionNode, Message, PeerState, Request, Timer,
};
use stormglass_machine::{Effect, Input, Kind as _, NodeId};
use stormglass_simulator::{Cluster, Event, Scenario, Violation, World};

use super::oracle::cells::Cells;
use super::oracle::conclusion::Conclusions;
use super::oracle::messages;
use super::oracle::promise::Promises;
use super::oracle::table::Table;
use super::oracle::talk::Talk;
use super::oracle::timers::Timers;
use super::standing::Standing;

/// Upper bound of the cluster size in these scenarios.
pub const MOST_NODES: usize = 8;

/// A scenario of the faction machine with the ghost state that the oracles need.
pub trait Judged: Scenario<Machine = FactionNode, Ghost = Ghost> {}

impl<S: Scenario<Machine = FactionNode, Ghost = Ghost>> Judged for S {}

/// The view of a node, if its last step has changed it or was a start.
pub fn changed_view<'w, S: Judged>(
    world: &'w World<'_, S>,
    node: NodeId,
) -> Option<&'w ClusterView> {
    world.ghost().step(node).has_changed.then(|| world.machine(node).view())
}

/// The ghost state of a run: the memory of the oracles.
#[derive(Clone, Default)]
pub struct Ghost {
    /// Each node's last step.
    steps: [Step; MOST_NODES],
    /// The expected state of each node.
    pub table: Table,
    /// Conclusions that nodes must keep.
    pub conclusions: Conclusions,
    /// Readiness that was announced.
    pub promises: Promises,
    /// The timing of messages and retries.
    pub talk: Talk,
    /// The cells of the transition table that were visited.
    pub cells: Cells,
    timers: [Timers; MOST_NODES],
    /// The first wrong or missing message.
    pub(crate) messages: Option<Violation>,
    /// The first wrong or missing timer.
    pub(crate) timing: Option<Violation>,
}

/// The last input of a node, and its state before.
#[derive(Clone, Copy, Default)]
pub struct Step {
    /// The node's view before the input.
    pub before: Standing,
    /// True if the input was a start.
    pub is_start: bool,
    /// The timer that fired, if the input was a timer.
    pub timer: Option<Timer>,
    /// The sender, if the input was a message that asks.
    pub asked_by: Option<NodeId>,
    /// The command that the input stands for, if any.
    pub command: Option<Command>,
    /// True if the input was a request of an operator.
    pub is_request: bool,
    /// True if the view has changed or the node has just started.
    pub has_changed: bool,
}

impl Ghost {
    /// The last step of a node.
    pub fn step(&self, node: NodeId) -> &Step {
        &self.steps[node.index()]
    }

    /// Passes an event to every oracle.
    pub fn observe(&mut self, cluster: &Cluster<FactionNode>, event: Event<'_, FactionNode>) {
        match event {
            Event::Started { node } => {
                self.table.start(node, Standing::recorded(cluster.records(node)));
                self.conclusions.start(node, cluster);
            }
            Event::Input { node, input } => {
                let machine = cluster.machine(node);
                let command = command(input, &machine.config().cluster);
                self.steps[node.index()] = Step {
                    before: Standing::of(machine.view()),
                    is_start: matches!(input, Input::Start),
                    timer: match input {
                        Input::Timer(timer) => Some(*timer),
                        _ => None,
                    },
                    asked_by: match *input {
                        Input::Message { from, message } if messages::asks(message) => Some(from),
                        _ => None,
                    },
                    command,
                    is_request: matches!(input, Input::Request { .. }),
                    has_changed: false,
                };
                self.table.input(node, command, &machine.config().cluster);
                self.talk.input(input);
            }
            Event::Stepped { node, effects } => {
                let machine = cluster.machine(node);
                let step = &mut self.steps[node.index()];
                step.has_changed = step.is_start || !step.before.is(machine.view());
                self.talk.stepped(node, machine, step.has_changed, effects);
                self.table.stepped(node, step, effects);
                self.cells.stepped(machine);
            }
            Event::Effect { node, effect } => {
                self.table.effect(node, effect);
                self.conclusions.effect(node, effect);
                self.promises.effect(node, effect, cluster);
                self.talk.effect(effect, cluster.now());
            }
            Event::Crashed { lost, .. } => self.promises.crashed(lost),
            _ => {}
        }
    }

    /// Checks the messages and timers of the step that was just observed.
    pub(crate) fn check_effects(
        &mut self,
        cluster: &Cluster<FactionNode>,
        node: NodeId,
        effects: &[Effect<FactionNode>],
    ) {
        let (step, now) = (&self.steps[node.index()], self.table.standing(node));
        let config = cluster.machine(node).config();
        let check = |to| messages::check(to, step, now, &config.cluster, effects);
        if let Err(violation) = cluster.ids().try_for_each(check) {
            self.messages.get_or_insert(violation);
        }
        if let Err(violation) = self.timers[node.index()].check(step, now, config, effects) {
            self.timing.get_or_insert(violation);
        }
    }
}

impl Step {
    /// The name of the step's cell in the transition table, for causes of violations.
    pub fn cell(&self) -> String {
        match self.command {
            Some(command) => format!("{} × {}", self.before.state.name(), command.kind()),
            None if self.is_start => format!("start in {}", self.before.state.name()),
            None => self.before.state.name().to_owned(),
        }
    }

    /// True if the step moved the node from one state to another. A restart does not count.
    pub fn has_moved(&self, from: PeerState, to: PeerState, now: PeerState) -> bool {
        !self.is_start && self.before.state == from && now == to
    }
}

/// The machine's command for an input.
fn command(input: &Input<FactionNode>, cluster: &Config) -> Option<Command> {
    let peer_id = cluster.peer_id();
    Some(match *input {
        Input::Message { from, message: Message::Participation { .. } } => {
            Command::ParticipationObserved { peer_id: from.0.into() }
        }
        Input::Message { from, message: Message::Ready { .. } | Message::Bootstrapped } => {
            Command::ReadyObserved { peer_id: from.0.into() }
        }
        Input::Timer(Timer::CollectionWindow)
        | Input::Request { request: Request::CompleteLocalParticipation, .. } => {
            Command::LocalParticipationCompleted
        }
        Input::Timer(Timer::Deadline) | Input::Request { request: Request::ExpireDeadline, .. } => {
            Command::DeadlineExpired
        }
        Input::Request { request: Request::Probe, .. } => Command::Probe,
        // A node without other members observes its own participation.
        Input::Start if cluster.peers().iter().all(|member| *member == peer_id) => {
            Command::ParticipationObserved { peer_id }
        }
        Input::Timer(Timer::RetryParticipation | Timer::RetryReady) | Input::Start => return None,
    })
}
