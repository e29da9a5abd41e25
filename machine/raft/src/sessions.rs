//! Client sessions, which make commands idempotent: a repeated command is applied only once.
//!
//! Sessions are part of the replicated state. Only committed entries change them, and snapshots
//! contain them, so they are equal on all nodes at the same index (Ongaro 2014, section 6.3).

use alloc::collections::BTreeMap;
use core::fmt;

use serde::{Deserialize, Serialize};

use crate::{Answers, ClientError, LogIndex};

/// Id of a client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ClientId(pub u64);

impl ClientId {
    /// Asks the group to choose the id, in a [`Request::Register`](crate::Request::Register). The session's id is
    /// [`registered_at(index)`](ClientId::registered_at), with the index of the response.
    ///
    /// Each copy of the request opens another session, so no delayed copy can open a closed one again. Nodes of
    /// releases before 0.1.2 do not know this id: use it only after all are upgraded.
    pub const NEW: ClientId = ClientId(0xc11e << 48);

    /// The id that the group has chosen for the registration of [`NEW`](ClientId::NEW) at this index.
    pub const fn registered_at(index: LogIndex) -> ClientId {
        ClientId(ClientId::NEW.0.wrapping_add(index))
    }

    /// The index of the registration, if the group has chosen this id.
    pub const fn registration(self) -> Option<LogIndex> {
        let index = self.0.wrapping_sub(ClientId::NEW.0);
        if index != 0 && index >> 48 == 0 { Some(index) } else { None }
    }
}

/// Prints an id that the group has chosen by the index of its registration.
impl fmt::Debug for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut tuple = f.debug_tuple("ClientId");
        match self.registration() {
            Some(index) => tuple.field(&format_args!("NEW_{index}")),
            None if *self == ClientId::NEW => tuple.field(&format_args!("NEW")),
            None => tuple.field(&self.0),
        }
        .finish()
    }
}

/// Identifies a command within the session of its client.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Stamp {
    /// Id of the client.
    pub client: ClientId,
    /// Number of the command, starting at 1. A repeated command keeps its number.
    pub sequence: u64,
    /// The client has received the responses to all commands up to this number, and will not repeat
    /// them.
    pub acknowledged: u64,
}

/// Maximum unacknowledged commands of a client.
pub const UNACKNOWLEDGED_MAX: usize = 64;

/// All open sessions.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Sessions<R> {
    open: BTreeMap<ClientId, Session<R>>,
}

/// One open session.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Session<R> {
    last_active: LogIndex,
    acknowledged: u64,
    answers: Answers<R>,
}

/// The decision about a command of a session.
pub(crate) enum Admission<R> {
    /// Apply it.
    New,
    /// It was already applied, at this index and with this response.
    Known(LogIndex, R),
    /// Do not apply it.
    Refused(ClientError),
}

impl<R> Default for Sessions<R> {
    fn default() -> Self {
        Sessions { open: BTreeMap::new() }
    }
}

impl<R: Clone> Sessions<R> {
    /// The session of a client, if it is open.
    pub fn get(&self, client: ClientId) -> Option<&Session<R>> {
        self.open.get(&client)
    }

    /// Opens a session. If there are too many, closes the one that was inactive for longest.
    pub(crate) fn register(&mut self, client: ClientId, index: LogIndex, limit: usize) {
        let client = if client == ClientId::NEW { ClientId::registered_at(index) } else { client };
        if let Some(session) = self.open.get_mut(&client) {
            session.last_active = index;
            return;
        }
        if self.open.len() >= limit {
            let idle = self.open.iter().min_by_key(|(_, session)| session.last_active);
            let idle = *idle.expect("the limit is at least one").0;
            self.open.remove(&idle);
        }
        let fresh = Session { last_active: index, acknowledged: 0, answers: Answers::new() };
        self.open.insert(client, fresh);
    }

    /// Decides about a command that is committed at `index`.
    #[inline(always)]
    pub(crate) fn admit(&mut self, stamp: Stamp, index: LogIndex) -> Admission<R> {
        let Some(session) = self.open.get_mut(&stamp.client) else {
            return Admission::Refused(ClientError::SessionExpired);
        };
        session.last_active = index;
        if stamp.acknowledged > session.acknowledged {
            session.acknowledged = stamp.acknowledged;
            session.answers.remove_up_to(stamp.acknowledged);
        }
        if stamp.sequence <= session.acknowledged {
            Admission::Refused(ClientError::SequenceStale)
        } else if let Some((applied_at, response)) = session.answers.get(stamp.sequence) {
            Admission::Known(*applied_at, response.clone())
        } else if session.answers.len() >= UNACKNOWLEDGED_MAX {
            Admission::Refused(ClientError::SequenceTooFarAhead)
        } else {
            Admission::New
        }
    }

    /// Stores the response to a command after it was admitted and applied.
    pub(crate) fn remember(&mut self, stamp: Stamp, index: LogIndex, response: R) {
        if let Some(session) = self.open.get_mut(&stamp.client) {
            session.answers.insert(stamp.sequence, (index, response));
        }
    }
}

impl<R> Session<R> {
    /// Index and response of a command. `None` if it was never applied, or if the client has
    /// acknowledged the response.
    pub fn answer(&self, sequence: u64) -> Option<&(LogIndex, R)> {
        self.answers.get(sequence)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stamp(sequence: u64, acknowledged: u64) -> Stamp {
        Stamp { client: ClientId(1), sequence, acknowledged }
    }

    #[test]
    fn a_repeated_command_gets_its_first_response_until_it_is_acknowledged() {
        let mut sessions = Sessions::<u8>::default();
        let unknown = sessions.admit(stamp(1, 0), 1);
        assert!(matches!(unknown, Admission::Refused(ClientError::SessionExpired)));
        sessions.register(ClientId(1), 2, 8);
        assert!(matches!(sessions.admit(stamp(2, 0), 3), Admission::New));
        sessions.remember(stamp(2, 0), 3, 7);
        assert!(
            matches!(sessions.admit(stamp(1, 0), 4), Admission::New),
            "commands may be reordered"
        );
        sessions.register(ClientId(1), 5, 8);
        assert!(matches!(sessions.admit(stamp(2, 0), 6), Admission::Known(3, 7)));
        assert!(matches!(sessions.admit(stamp(3, 2), 7), Admission::New));
        let stale = sessions.admit(stamp(2, 0), 8);
        assert!(matches!(stale, Admission::Refused(ClientError::SequenceStale)));
    }

    #[test]
    fn the_session_that_was_inactive_for_longest_is_closed() {
        let mut sessions = Sessions::<u8>::default();
        sessions.register(ClientId(1), 1, 2);
        sessions.register(ClientId(2), 2, 2);
        sessions.register(ClientId(1), 3, 2);
        sessions.register(ClientId(3), 4, 2);
        let open = [1, 2, 3].map(|client| sessions.get(ClientId(client)).is_some());
        assert_eq!(open, [true, false, true]);
    }

    #[test]
    fn a_delayed_registration_does_not_open_a_closed_session_again() {
        let mut sessions = Sessions::<u8>::default();
        sessions.register(ClientId::NEW, 1, 1);
        let stamp = Stamp { client: ClientId::registered_at(1), ..stamp(1, 0) };
        assert!(matches!(sessions.admit(stamp, 2), Admission::New));
        sessions.remember(stamp, 2, 7);
        sessions.register(ClientId(5), 3, 1);
        assert_eq!(
            alloc::format!("{:?}", [stamp.client, ClientId(5)]),
            "[ClientId(NEW_1), ClientId(5)]"
        );
        sessions.register(ClientId::NEW, 4, 1);
        let repeated = sessions.admit(stamp, 5);
        assert!(matches!(repeated, Admission::Refused(ClientError::SessionExpired)));
    }

    #[test]
    fn unacknowledged_commands_are_limited() {
        let mut sessions = Sessions::<u8>::default();
        sessions.register(ClientId(1), 1, 1);
        for sequence in 1..=UNACKNOWLEDGED_MAX as u64 {
            assert!(matches!(sessions.admit(stamp(sequence, 0), 2), Admission::New));
            sessions.remember(stamp(sequence, 0), 2, 0);
        }
        let next = UNACKNOWLEDGED_MAX as u64 + 1;
        let refused = sessions.admit(stamp(next, 0), 3);
        assert!(matches!(refused, Admission::Refused(ClientError::SequenceTooFarAhead)));
        assert!(matches!(sessions.admit(stamp(next, 1), 4), Admission::New));
    }
}
