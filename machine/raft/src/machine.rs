//! Dispatches the inputs of a node.

use alloc::sync::Arc;

use stormglass_machine::{Env, Input, Kind, Machine, NodeId, RequestId};

use crate::{
    Message, MessageOf, Observation, Payload, Raft, Record, Request, Response, Role, StateMachine,
    Step, Timer,
};

impl<S: StateMachine> Step<'_, '_, S> {
    fn handle_message(&mut self, from: NodeId, message: MessageOf<S>) {
        let kind = message.kind();
        self.observe(Observation::MessageReceived { from, kind });
        if from == self.id() || !self.compare_terms(from, &message) {
            return;
        }
        match message {
            Message::PreVoteRequest(request) => self.pre_vote_request(from, &request),
            Message::PreVoteResponse(reply) => self.pre_vote_response(from, &reply),
            Message::RequestVote(request) => self.request_vote(from, &request),
            Message::RequestVoteResponse(reply) => self.request_vote_response(from, &reply),
            Message::AppendEntries(request) => self.append_entries(from, &request),
            Message::AppendEntriesResponse(reply) => self.append_entries_response(from, &reply),
            Message::InstallSnapshot(request) => self.install_snapshot(from, request),
            Message::InstallSnapshotResponse(reply) => self.install_snapshot_response(from, &reply),
            Message::TimeoutNow { .. } => self.timeout_now(from),
            Message::ReadIndexRequest(request) => self.read_index_request(from, &request),
            Message::ReadIndexResponse(reply) => self.read_index_response(from, &reply),
        }
    }

    fn handle_timer(&mut self, timer: Timer) {
        self.observe(Observation::TimerFired { timer });
        match timer {
            Timer::Election => self.election_timeout(),
            Timer::Heartbeat => self.heartbeat(),
            Timer::Batch => self.append_batch(),
            Timer::Transfer => self.transfer_timed_out(),
            Timer::Read => self.forwarded_reads_timed_out(),
        }
    }

    fn handle_request(&mut self, id: RequestId, request: Request<S::Command, S::Query>) {
        match request {
            Request::ClientCommand { command, session } => {
                let command = Arc::new(command);
                self.propose(id, Payload::Command { command, session });
            }
            Request::Register { client } => self.propose(id, Payload::Register(client)),
            Request::Read(query) => self.read(id, query),
            Request::ConfigChange(change) => self.change_configuration(id, change),
            Request::TransferLeadership { to } => self.transfer_leadership(id, to),
        }
    }
}

impl<S: StateMachine> Machine for Raft<S> {
    type Message = MessageOf<S>;
    type Request = Request<S::Command, S::Query>;
    type Response = Response<S::Response>;
    type Timer = Timer;
    type Record = Record<S::Command, S::Response>;

    fn restore(&mut self, record: Self::Record) {
        self.restore_record(record);
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let mut step = Step { raft: self, env };
        match input {
            Input::Start => step.start(),
            Input::Message { from, message } => step.handle_message(from, message),
            Input::Timer(timer) => step.handle_timer(timer),
            Input::Request { id, request } => step.handle_request(id, request),
        }
        self.check_invariants();
    }

    /// The name of the role, `"Abstaining"` after a start with an empty disk, or `"Learner"` for a
    /// follower without a vote.
    fn state(&self) -> &'static str {
        match self.role {
            _ if self.abstains() => "Abstaining",
            Role::Follower if !self.configuration().is_voter(self.id()) => "Learner",
            role => role.name(),
        }
    }
}
