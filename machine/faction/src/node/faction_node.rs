use alloc::vec::Vec;
use core::time::Duration;

use stormglass_machine::{Env, Input, Machine, NodeId, RequestId, flawed_by};

use super::{Message, NodeConfig, Record, Request, Timer, Visited};
use crate::{
    ClusterView, Command, Conclusion, ConfigError, Faction, NoOpObserver, Outcome, PeerId,
    PeerState, Planted, ProcessResult,
};

/// A member of a cluster that bootstraps: a [`Faction`] on a network.
///
/// # Progress
///
/// A node that waits for a signal of a peer asks for it periodically; every node answers, in every
/// state. So a lost message costs one retry, a node that starts long after the others have
/// bootstrapped catches up like any other, and no node tracks the needs of others. A node that has
/// concluded asks nothing more: when all have, the network is silent.
///
/// * From its start a node asks the peers that it has not heard from, and opens the collection
///   window.
/// * When the window ends, it completes its local participation, makes that durable, announces to
///   all that it is ready, and from then on asks the peers that it has not counted.
/// * When the machine concludes, the node makes that durable, cancels all timers and, if it has
///   bootstrapped, announces it to all.
///
/// The machine rejects both the end of the window and the deadline until a peer has been heard
/// from. The node then opens another window, or sets the deadline again, of the same length: an
/// isolated node can neither begin nor give up. The only member of a cluster will never hear from a
/// peer, so it observes its own participation at its start; it bootstraps when its window ends if
/// the quorum is one, and can time out if it is larger.
///
/// # Durability
///
/// A crash preserves that the node is ready, and its conclusion, each with the peers counted at
/// that moment. Both are durable before any peer learns of them. The node asks again for what it
/// has counted since. A deadline is as long after a restart as after the first start. A node that
/// had not been ready starts from the beginning.
///
/// A node that times out after it has announced its readiness keeps this promise: it answers, so
/// that others can still count it.
#[derive(Clone, Debug)]
pub struct FactionNode {
    pub(crate) config: NodeConfig,
    pub(crate) machine: Faction<NoOpObserver>,
    /// The members without this node and without duplicates.
    pub(crate) others: Vec<NodeId>,
    pub(crate) retry_after: Duration,
    has_announced_ready: bool,
    visited: Visited,
}

impl FactionNode {
    /// A node without records, if its configuration is [valid](NodeConfig::validate).
    ///
    /// # Errors
    ///
    /// The first mistake in the configuration.
    pub fn try_new(config: NodeConfig) -> Result<FactionNode, ConfigError> {
        config.validate()?;
        Ok(FactionNode::new(config))
    }

    /// A node without records, with any members and any quorum.
    ///
    /// # Panics
    ///
    /// If the id of a member exceeds 32 bits and so names no node, or if a duration is zero.
    pub fn new(config: NodeConfig) -> FactionNode {
        FactionNode::with_planted(config, Planted::default())
    }

    /// A node without records, with planted bugs.
    ///
    /// # Panics
    ///
    /// If the id of a member exceeds 32 bits and so names no node, or if a duration is zero.
    pub fn with_planted(config: NodeConfig, planted: Planted) -> FactionNode {
        assert!(
            config.zero_duration().is_none(),
            "a timer that fires at once and is set again never ends"
        );
        let mut others = Vec::with_capacity(config.cluster.peer_count());
        for &peer_id in config.cluster.peers() {
            let other = node_id(peer_id);
            if peer_id != config.cluster.peer_id() && !others.contains(&other) {
                others.push(other);
            }
        }
        let machine = Faction::with_planted(config.cluster.clone(), NoOpObserver, planted);
        FactionNode {
            retry_after: config.retry_interval,
            config,
            machine,
            others,
            has_announced_ready: false,
            visited: Visited::default(),
        }
    }

    /// The configuration.
    pub fn config(&self) -> &NodeConfig {
        &self.config
    }

    /// The machine's view of the cluster.
    pub fn view(&self) -> &ClusterView {
        self.machine.view()
    }

    /// True if the node has announced that it is ready, or has a record that allowed it to. A crash
    /// in the same step may have prevented the message.
    pub fn has_announced_ready(&self) -> bool {
        self.has_announced_ready
    }

    /// The cells of the transition table that this node has visited since it started.
    pub fn visited(&self) -> Visited {
        self.visited
    }

    #[flawed_by(SilenceTakenForParticipation)]
    pub(crate) fn start(&mut self, env: &mut Env<'_, Self>) {
        let peer_id = self.config.cluster.peer_id();
        assert!(peer_id_of(env.node()) == peer_id, "peer {peer_id} runs as node {}", env.node());
        if self.others.is_empty() && self.peer_state() == PeerState::Fresh {
            self.apply(Command::ParticipationObserved { peer_id }, env);
        }
        match self.peer_state() {
            PeerState::Fresh | PeerState::Pinging => {
                self.open_collection_window(env);
                self.set_deadline(env);
                self.ask_peers(env);
            }
            PeerState::Collecting => self.resume_collecting(env),
            PeerState::Bootstrapped | PeerState::TimedOut => {}
        }
    }

    #[flawed_by(DeadlineNotSetOnRestart, RetryNotSetOnRestart)]
    fn resume_collecting(&mut self, env: &mut Env<'_, Self>) {
        self.set_deadline(env);
        self.announce_to_all(env);
        self.set_retry(env);
    }

    #[flawed_by(ParticipationTakenForReady, AnswersAnswered, AnswersStrangers)]
    pub(crate) fn on_message(&mut self, from: NodeId, message: Message, env: &mut Env<'_, Self>) {
        let peer_id = peer_id_of(from);
        self.apply(message.command(peer_id), env);
        if message.asks() && self.config.cluster.is_member(peer_id) {
            self.answer(from, env);
        }
    }

    #[flawed_by(ReadyAnsweredInPinging, BootstrappedIgnoresLatecomers)]
    pub(crate) fn answer(&mut self, to: NodeId, env: &mut Env<'_, Self>) {
        self.send(to, self.progress(false), env);
    }

    #[flawed_by(CompletionNotRetried, DeadlineNotRetried)]
    pub(crate) fn on_timer(&mut self, timer: Timer, env: &mut Env<'_, Self>) {
        match timer {
            Timer::RetryParticipation | Timer::RetryReady => self.ask_peers(env),
            Timer::CollectionWindow => {
                self.apply(Command::LocalParticipationCompleted, env);
                if self.peer_state() == PeerState::Fresh {
                    self.open_collection_window(env);
                }
            }
            Timer::Deadline => {
                self.apply(Command::DeadlineExpired, env);
                if self.peer_state() == PeerState::Fresh {
                    self.set_deadline(env);
                }
            }
        }
    }

    fn on_request(&mut self, id: RequestId, request: Request, env: &mut Env<'_, Self>) {
        let command = request.command();
        self.visited.insert(self.peer_state(), command);
        let result = self.machine.process(command);
        self.follow_up(result.outcomes(), env);
        env.respond(id, result);
    }

    pub(crate) fn apply(&mut self, command: Command, env: &mut Env<'_, Self>) {
        self.visited.insert(self.peer_state(), command);
        if let Some(outcomes) = self.machine.advance(command) {
            self.follow_up(&outcomes, env);
        }
    }

    /// Acts on the last outcome. A conclusion announces the node's readiness as well.
    fn follow_up(&mut self, outcomes: &[Outcome], env: &mut Env<'_, Self>) {
        match outcomes.last() {
            Some(Outcome::Concluded { mode }) => self.conclude(*mode, env),
            Some(Outcome::BroadcastLocalReady) => self.begin_collecting(env),
            _ => {}
        }
    }

    fn begin_collecting(&mut self, env: &mut Env<'_, Self>) {
        let record = Record::Ready {
            pinging_peers: self.view().pinging_peers().to_vec(),
            collecting_peers: self.view().collecting_peers().to_vec(),
        };
        env.cancel_timer(Timer::RetryParticipation);
        env.cancel_timer(Timer::CollectionWindow);
        self.announce_ready(record, env);
        self.begin_retries(env);
    }

    /// The record is durable before any peer learns that this node is ready.
    #[flawed_by(PromiseBeforePersist, PromiseNotFlushed)]
    fn announce_ready(&mut self, record: Record, env: &mut Env<'_, Self>) {
        env.persist(record);
        self.announce_to_all(env);
    }

    #[flawed_by(NoReadyRetry)]
    fn begin_retries(&mut self, env: &mut Env<'_, Self>) {
        self.retry_after = self.config.retry_interval;
        self.set_retry(env);
    }

    /// The conclusion is durable before any peer learns of it. A time-out is not announced.
    #[flawed_by(ConclusionBeforePersist, RetryAfterConclusion)]
    pub(crate) fn conclude(&mut self, conclusion: Conclusion, env: &mut Env<'_, Self>) {
        self.persist_conclusion(conclusion, env);
        if conclusion == Conclusion::Bootstrapped {
            self.announce_to_all(env);
        }
    }

    /// Also cancels all timers: there is nothing left to wait for.
    pub(crate) fn persist_conclusion(&self, conclusion: Conclusion, env: &mut Env<'_, Self>) {
        let view = self.machine.view();
        env.checkpoint(Record::Concluded {
            conclusion,
            is_pinging_completed: view.is_pinging_completed(),
            pinging_peers: view.pinging_peers().to_vec(),
            collecting_peers: view.collecting_peers().to_vec(),
        });
        let timers = [
            Timer::RetryParticipation,
            Timer::RetryReady,
            Timer::CollectionWindow,
            Timer::Deadline,
        ];
        for timer in timers {
            env.cancel_timer(timer);
        }
    }

    pub(crate) fn announce_to_all(&mut self, env: &mut Env<'_, Self>) {
        for position in 0..self.others.len() {
            let other = self.others[position];
            self.send(other, self.progress(self.waits_for(other)), env);
        }
    }

    /// Asks the peers that this node waits for, and sets the retry if there are any.
    fn ask_peers(&mut self, env: &mut Env<'_, Self>) {
        let mut asked = false;
        for position in 0..self.others.len() {
            let other = self.others[position];
            if self.waits_for(other) {
                asked = true;
                self.send(other, self.progress(true), env);
            }
        }
        if asked {
            self.set_retry(env);
        }
    }

    /// True if this node still needs a signal of `other`: any at first, then its readiness, and
    /// none after the conclusion.
    #[flawed_by(RetrySkipsHeardPeers, RetryAfterConclusion)]
    fn waits_for(&self, other: NodeId) -> bool {
        let peer_id = peer_id_of(other);
        let heard = self.view().pinging_peers().contains(&peer_id);
        let counted = self.view().collecting_peers().contains(&peer_id);
        match self.peer_state() {
            PeerState::Fresh | PeerState::Pinging => !heard && !counted,
            PeerState::Collecting => !counted,
            PeerState::Bootstrapped | PeerState::TimedOut => false,
        }
    }

    fn progress(&self, asks: bool) -> Message {
        if self.peer_state() == PeerState::Bootstrapped {
            Message::Bootstrapped
        } else if self.view().is_pinging_completed() {
            Message::Ready { asks }
        } else {
            Message::Participation { asks }
        }
    }

    pub(crate) fn send(&mut self, to: NodeId, message: Message, env: &mut Env<'_, Self>) {
        self.has_announced_ready |= !matches!(message, Message::Participation { .. });
        env.send(to, message);
    }

    #[flawed_by(RetryIntervalUnbounded, NoBackoff)]
    pub(crate) fn set_retry(&mut self, env: &mut Env<'_, Self>) {
        let timer = match self.peer_state() {
            PeerState::Fresh | PeerState::Pinging => Timer::RetryParticipation,
            _ => Timer::RetryReady,
        };
        env.set_timer(timer, self.retry_after);
        self.retry_after = self.retry_after.saturating_mul(2).min(self.config.longest_retry());
    }

    fn open_collection_window(&self, env: &mut Env<'_, Self>) {
        if let Some(window) = self.config.collection_window {
            env.set_timer(Timer::CollectionWindow, window);
        }
    }

    pub(crate) fn set_deadline(&self, env: &mut Env<'_, Self>) {
        if let Some(deadline) = self.config.deadline {
            env.set_timer(Timer::Deadline, deadline);
        }
    }

    pub(crate) fn peer_state(&self) -> PeerState {
        self.view().peer_state()
    }
}

impl Machine for FactionNode {
    type Message = Message;
    type Request = Request;
    type Response = ProcessResult;
    type Timer = Timer;
    type Record = Record;

    #[flawed_by(ReadyForgottenOnRestart, ConclusionForgottenOnRestart)]
    fn restore(&mut self, record: Record) {
        let (state, completed, pinging, collecting) = match record {
            Record::Ready { pinging_peers, collecting_peers } => {
                (PeerState::Collecting, true, pinging_peers, collecting_peers)
            }
            Record::Concluded {
                conclusion,
                is_pinging_completed,
                pinging_peers,
                collecting_peers,
            } => (conclusion.state(), is_pinging_completed, pinging_peers, collecting_peers),
        };
        self.has_announced_ready = completed;
        let required = self.view().required_count();
        self.machine.view = ClusterView::new(state, completed, pinging, collecting, required);
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => self.start(env),
            Input::Message { from, message } => self.on_message(from, message, env),
            Input::Timer(timer) => self.on_timer(timer, env),
            Input::Request { id, request } => self.on_request(id, request, env),
        }
    }

    fn state(&self) -> &'static str {
        self.peer_state().name()
    }
}

pub(crate) fn peer_id_of(node: NodeId) -> PeerId {
    PeerId::from(node.0)
}

fn node_id(peer_id: PeerId) -> NodeId {
    match u32::try_from(peer_id) {
        Ok(id) => NodeId(id),
        Err(_) => panic!("a node has an id of 32 bits, and {peer_id} has more"),
    }
}
