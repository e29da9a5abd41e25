//! The flawed variants of methods: a planted bug replaces `method` by `flawed_method`.

use core::mem;

use stormglass_machine::{Env, Machine, NodeId};

use crate::machine::Outcomes;
use crate::node::peer_id_of;
use crate::{
    Bug, Command, Conclusion, Faction, FactionNode, Message, Observer, Outcome, PeerId, PeerState,
    ProcessResult, Record, Timer,
};

impl<O: Observer> Faction<O> {
    pub(crate) fn has(&self, bug: Bug) -> bool {
        self.planted.has(bug)
    }

    /// Runs the correct code.
    fn without_bugs<T>(&mut self, run: impl FnOnce(&mut Self) -> T) -> T {
        let planted = mem::take(&mut self.planted);
        let result = run(self);
        self.planted = planted;
        result
    }

    pub(crate) fn flawed_answer_probe(&mut self) -> ProcessResult {
        self.leave_initial();
        self.without_bugs(|faction| faction.answer_probe())
    }

    pub(crate) fn flawed_advance(&mut self, command: Command) -> Option<Outcomes> {
        let outcomes = self.without_bugs(|faction| faction.advance(command));
        if outcomes.is_none() {
            self.mishandle_rejection(command);
        }
        outcomes
    }

    fn mishandle_rejection(&mut self, command: Command) {
        if self.has(Bug::RejectionMovesState) {
            self.leave_initial();
        }
        if let Command::ReadyObserved { peer_id } = command
            && self.has(Bug::TerminalListsNotFrozen)
            && !self.view.collecting_peers.contains(&peer_id)
        {
            self.view.collecting_peers.push(peer_id);
        }
    }

    pub(crate) fn flawed_accepts(&self, command: Command) -> bool {
        let reopens = match (self.view.peer_state, command) {
            (PeerState::Bootstrapped, Command::DeadlineExpired) => {
                self.has(Bug::DeadlineReopensBootstrapped)
            }
            (PeerState::TimedOut, Command::ReadyObserved { .. }) => {
                self.has(Bug::ReadyReopensTimedOut)
            }
            _ => false,
        };
        reopens || self.view.peer_state.admits(command)
    }

    pub(crate) fn flawed_observe_ready(&mut self, peer_id: PeerId) -> Outcomes {
        self.leave_initial();
        if !self.config.is_member(peer_id) && !self.has(Bug::NonMemberCounted) {
            return Outcomes::of(Outcome::NonMemberIgnored { peer_id });
        }
        let is_counted = self.view.collecting_peers.contains(&peer_id);
        if is_counted && !self.has(Bug::DuplicateReadyCounted) {
            return Outcomes::of(Outcome::DuplicateReadyIgnored { peer_id });
        }
        self.count_ready(peer_id)
    }

    pub(crate) fn flawed_count_self(&mut self) {
        if self.has(Bug::ReadyLostAtCompletion) {
            self.view.collecting_peers.clear();
        }
        if !self.has(Bug::SelfNotCounted) {
            self.without_bugs(|faction| faction.count_self());
        }
        if self.has(Bug::SelfCountedTwice) {
            self.view.collecting_peers.push(self.config.peer_id());
        }
    }

    pub(crate) fn flawed_has_quorum(&self) -> bool {
        let ready_peers =
            self.view.collecting_peers.len() + usize::from(self.has(Bug::QuorumOffByOne));
        (self.view.is_pinging_completed() || self.has(Bug::QuorumCheckedInPinging))
            && self.config.quorum_policy().is_satisfied(ready_peers)
    }
}

impl FactionNode {
    pub(crate) fn has(&self, bug: Bug) -> bool {
        self.machine.has(bug)
    }

    /// Runs the correct code.
    fn without_bugs(&mut self, run: impl FnOnce(&mut Self)) {
        let planted = mem::take(&mut self.machine.planted);
        run(self);
        self.machine.planted = planted;
    }

    pub(crate) fn flawed_start(&mut self, env: &mut Env<'_, Self>) {
        for position in 0..self.others.len() {
            let peer_id = peer_id_of(self.others[position]);
            self.apply(Command::ParticipationObserved { peer_id }, env);
        }
        self.without_bugs(|node| node.start(env));
    }

    pub(crate) fn flawed_resume_collecting(&mut self, env: &mut Env<'_, Self>) {
        if !self.has(Bug::DeadlineNotSetOnRestart) {
            self.set_deadline(env);
        }
        self.announce_to_all(env);
        if !self.has(Bug::RetryNotSetOnRestart) {
            self.set_retry(env);
        }
    }

    pub(crate) fn flawed_on_message(
        &mut self,
        from: NodeId,
        message: Message,
        env: &mut Env<'_, Self>,
    ) {
        if self.has(Bug::AnswersStrangers) {
            self.without_bugs(|node| node.on_message(from, message, env));
            if message.asks() && !self.others.contains(&from) {
                self.answer(from, env);
            }
            return;
        }
        let misread = match message {
            Message::Participation { .. } if self.has(Bug::AnswersAnswered) => {
                Message::Participation { asks: true }
            }
            _ if self.has(Bug::AnswersAnswered) => Message::Ready { asks: true },
            Message::Participation { asks } => Message::Ready { asks },
            _ => message,
        };
        self.without_bugs(|node| node.on_message(from, misread, env));
    }

    pub(crate) fn flawed_answer(&mut self, to: NodeId, env: &mut Env<'_, Self>) {
        match self.peer_state() {
            PeerState::Pinging if self.has(Bug::ReadyAnsweredInPinging) => {
                self.send(to, Message::Ready { asks: false }, env);
            }
            PeerState::Bootstrapped if self.has(Bug::BootstrappedIgnoresLatecomers) => {}
            _ => self.without_bugs(|node| node.answer(to, env)),
        }
    }

    pub(crate) fn flawed_on_timer(&mut self, timer: Timer, env: &mut Env<'_, Self>) {
        match timer {
            Timer::CollectionWindow if self.has(Bug::CompletionNotRetried) => {
                self.apply(Command::LocalParticipationCompleted, env);
            }
            Timer::Deadline if self.has(Bug::DeadlineNotRetried) => {
                self.apply(Command::DeadlineExpired, env);
            }
            _ => self.without_bugs(|node| node.on_timer(timer, env)),
        }
    }

    pub(crate) fn flawed_announce_ready(&mut self, record: Record, env: &mut Env<'_, Self>) {
        if self.has(Bug::PromiseNotFlushed) {
            env.write(record);
            self.announce_to_all(env);
        } else {
            self.announce_to_all(env);
            env.persist(record);
        }
    }

    pub(crate) fn flawed_begin_retries(&mut self, _: &mut Env<'_, Self>) {
        self.retry_after = self.config.retry_interval;
    }

    pub(crate) fn flawed_conclude(&mut self, conclusion: Conclusion, env: &mut Env<'_, Self>) {
        if self.has(Bug::RetryAfterConclusion) {
            self.without_bugs(|node| node.conclude(conclusion, env));
            return self.set_retry(env);
        }
        if conclusion == Conclusion::Bootstrapped {
            self.announce_to_all(env);
        }
        self.persist_conclusion(conclusion, env);
    }

    pub(crate) fn flawed_waits_for(&self, other: NodeId) -> bool {
        let peer_id = peer_id_of(other);
        let is_heard = self.view().pinging_peers().contains(&peer_id);
        let is_counted = self.view().collecting_peers().contains(&peer_id);
        match self.peer_state() {
            PeerState::Bootstrapped | PeerState::TimedOut => self.has(Bug::RetryAfterConclusion),
            PeerState::Collecting if self.has(Bug::RetryAfterConclusion) => !is_counted,
            _ => !is_heard && !is_counted,
        }
    }

    pub(crate) fn flawed_set_retry(&mut self, env: &mut Env<'_, Self>) {
        let next = self.retry_after.saturating_mul(if self.has(Bug::NoBackoff) { 1 } else { 2 });
        self.without_bugs(|node| node.set_retry(env));
        self.retry_after = next;
    }

    pub(crate) fn flawed_restore(&mut self, record: Record) {
        if matches!(record, Record::Ready { .. }) && self.has(Bug::ReadyForgottenOnRestart) {
            return;
        }
        self.without_bugs(|node| node.restore(record));
        if self.peer_state() == PeerState::Bootstrapped
            && self.has(Bug::ConclusionForgottenOnRestart)
        {
            self.machine.view.peer_state = PeerState::Collecting;
        }
    }
}
