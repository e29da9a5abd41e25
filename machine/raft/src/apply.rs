//! Applies committed entries and answers their clients.

use alloc::sync::Arc;

use stormglass_machine::flawed_by;

use crate::{
    Admission, LogIndex, Observation, Payload, Record, Response, Stamp, StateMachine, Step,
};

impl<S: StateMachine> Step<'_, '_, S> {
    /// Applies all committed entries.
    pub(crate) fn apply(&mut self) {
        while self.last_applied < self.commit_index {
            let index = self.last_applied + 1;
            let Some(payload) = self.log.entry(index).map(|entry| entry.payload.clone()) else {
                self.ensure(false, "a committed entry is missing");
                break;
            };
            self.advance_last_applied(index);
            self.apply_entry(index, payload);
        }
        self.serve_forwarded_reads();
        self.snapshot_if_due();
    }

    #[flawed_by(SnapshotMissesEntry, AppliedBeforeEffect)]
    fn advance_last_applied(&mut self, index: LogIndex) {
        self.last_applied = index;
    }

    fn apply_entry(&mut self, index: LogIndex, payload: Payload<S::Command>) {
        match payload {
            Payload::Noop => {}
            Payload::Command { command, session } => {
                let response = self.apply_command(index, &command, session);
                self.respond_to_proposal(index, response);
            }
            Payload::Register(client) => {
                let limit = self.options.session_limit;
                self.sessions.register(client, index, limit);
                self.respond_to_proposal(index, Response::Registered { index });
            }
            Payload::Configuration(configuration) => {
                self.write(Record::Commit(index));
                if !configuration.contains(self.id()) {
                    // A removed node may never get another reason to flush.
                    self.flush();
                }
                let configuration = &*configuration;
                self.observe(Observation::ConfigurationChangeApplied { index, configuration });
            }
        }
    }

    fn apply_command(
        &mut self,
        index: LogIndex,
        command: &Arc<S::Command>,
        session: Option<Stamp>,
    ) -> Response<S::Response> {
        if let Some(stamp) = session {
            match self.admit(stamp, index) {
                Admission::New => {}
                Admission::Known(index, response) => return Response::Applied { index, response },
                Admission::Refused(error) => return Response::CommandRefused(error),
            }
        }
        let term = self.log.term_at(index).expect("what is applied is in the log");
        let response = self.machine.apply_at(term, index, command);
        self.observe(Observation::StateMachineApplied { index, command });
        if let Some(stamp) = session {
            self.sessions.remember(stamp, index, response.clone());
        }
        Response::Applied { index, response }
    }

    #[flawed_by(RetryAppliedTwice)]
    fn admit(&mut self, stamp: Stamp, index: LogIndex) -> Admission<S::Response> {
        self.sessions.admit(stamp, index)
    }

    /// Answers the request that proposed the entry at `index`, if this node has it.
    #[flawed_by(ReplyMixedUp)]
    #[inline(always)]
    fn respond_to_proposal(&mut self, index: LogIndex, response: Response<S::Response>) {
        let pending = &mut self.raft.leadership.pending;
        while let Some((_, id)) = pending.pop_front_if(|(position, _)| *position == index) {
            self.env.respond(id, response.clone());
        }
    }
}
