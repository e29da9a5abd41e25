//! Follows the TCP connections between nodes by their packets: the HTTP requests of clients, and the transactions of
//! servers.

use std::collections::BTreeMap;

use stormglass_kernel::{Packet, Segment};
use stormglass_machine::{NodeId, Time};
use stormglass_simulator::Cluster;

use crate::requests::Node;

/// The message `ReadyForQuery` of PostgreSQL, without its last byte. That tells if a transaction is open.
const READY_FOR_QUERY: &[u8] = b"Z\0\0\0\x05";

/// The connections that neither side has closed, by their numbers.
#[derive(Default)]
pub(super) struct Traffic(BTreeMap<u32, Connection>);

#[derive(Clone, Copy)]
pub(super) struct Connection {
    /// The node that has opened it.
    pub(super) dialer: NodeId,
    pub(super) service: NodeId,
    pub(super) opened: Time,
    /// The time of its latest data.
    pub(super) used: Time,
    pub(super) state: State,
    /// The service has sent data.
    pub(super) has_answered: bool,
    /// Its latest data was near a fault.
    pub(super) is_disturbed: bool,
    /// Only the dialer still has it, or the network no longer passes its packets.
    pub(super) is_lost: bool,
    /// The transaction that its latest answer has reported.
    pub(super) transaction: Option<Transaction>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Transaction {
    /// The time at which it has begun.
    pub(super) began: Time,
    /// Its node has then served a request.
    pub(super) is_for_request: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    New,
    Idle,
    /// The dialer has sent the latest data.
    Asked,
    /// The service has not begun to answer an HTTP request.
    Requested(HttpCall),
    /// The service waits for the next statement of a transaction.
    InTransaction,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct HttpCall {
    /// Its method and path, with identifiers as `#`.
    pub(super) name: &'static str,
    pub(super) sent: Time,
}

/// The effect of a packet on its connection.
#[derive(Clone, Copy)]
pub(super) enum Change<'p> {
    Asked,
    Answered(&'p [u8]),
    /// The dialer has closed it in an orderly way.
    Left,
    /// The dialer has reset it.
    Aborted,
    /// The service has closed or reset it.
    Dropped,
}

impl Connection {
    /// True if the dialer waits for the service.
    pub(super) fn is_awaited(&self) -> bool {
        matches!(self.state, State::Asked | State::Requested(_))
    }
}

impl Traffic {
    /// Follows a packet that a node sends. Returns its effect, and its connection as it was before.
    pub(super) fn follow<'p>(
        &mut self,
        (from, to): (NodeId, NodeId),
        packet: &'p Packet,
        now: Time,
        is_disturbed: bool,
    ) -> Option<(Change<'p>, Connection)> {
        match packet.segment {
            Segment::Connect(number) => {
                let new = Connection {
                    dialer: from,
                    service: to,
                    opened: now,
                    used: now,
                    state: State::New,
                    has_answered: false,
                    is_disturbed,
                    is_lost: false,
                    transaction: None,
                };
                self.0.insert(number, new);
                None
            }
            Segment::Data { connection, ref bytes, .. } => {
                let before = *self.0.get(&connection)?;
                let is_answer = from == before.service;
                let transaction = match is_answer {
                    true => self.transaction_after(&before, bytes, now),
                    false => before.transaction,
                };
                let connection = self.0.get_mut(&connection)?;
                connection.transaction = transaction;
                (connection.used, connection.is_disturbed) = (now, is_disturbed);
                connection.has_answered |= is_answer;
                connection.state = match before.state {
                    _ if is_answer && is_in_transaction(bytes) => State::InTransaction,
                    _ if is_answer => State::Idle,
                    State::Requested(call) => State::Requested(call),
                    _ if is_http(bytes) => {
                        State::Requested(HttpCall { name: packet.kind, sent: now })
                    }
                    _ => State::Asked,
                };
                Some((if is_answer { Change::Answered(bytes) } else { Change::Asked }, before))
            }
            Segment::End { connection, .. } | Segment::Reset(connection) => {
                let before = self.0.remove(&connection)?;
                let change = match packet.segment {
                    _ if from == before.service => Change::Dropped,
                    Segment::End { .. } => Change::Left,
                    _ => Change::Aborted,
                };
                Some((change, before))
            }
            _ => None,
        }
    }

    /// The transaction of a connection after a part of an answer.
    fn transaction_after(
        &self,
        before: &Connection,
        answer: &[u8],
        now: Time,
    ) -> Option<Transaction> {
        match answer.split_last() {
            _ if is_in_transaction(answer) => before.transaction.or_else(|| {
                let is_for_request =
                    self.iter().any(|it| it.service == before.dialer && it.is_awaited());
                Some(Transaction { began: now, is_for_request })
            }),
            Some((_, rest)) if rest.ends_with(READY_FOR_QUERY) => None,
            _ => before.transaction,
        }
    }

    /// Finds the connections that the faults have ended without a packet.
    pub(super) fn find_lost(&mut self, cluster: &Cluster<Node>) {
        let kernels = cluster.live().filter_map(|(_, program)| program.kernel_of_executable());
        let sides = kernels.flat_map(|kernel| kernel.list_connections());
        let forgotten =
            BTreeMap::from_iter(sides.map(|it| ((it.number, it.is_service), it.is_forgotten)));
        self.0.retain(|number, connection| {
            let sides = [false, true].map(|is_service| forgotten.get(&(*number, is_service)));
            connection.is_lost = connection.state != State::New && sides != [Some(&false); 2];
            // The answer that the service has sent last has never arrived.
            if sides[0] == Some(&true) {
                connection.state = State::Asked;
            }
            sides[0].is_some()
        });
    }

    /// Forgets the connections that a node had opened before its crash.
    pub(super) fn forget(&mut self, dialer: NodeId) {
        self.0.retain(|_, it| it.dialer != dialer);
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Connection> {
        self.0.values()
    }
}

fn is_in_transaction(answer: &[u8]) -> bool {
    matches!(answer.split_last(), Some((b'T' | b'E', rest)) if rest.ends_with(READY_FOR_QUERY))
}

fn is_http(request: &[u8]) -> bool {
    let line = request.split(|byte| *byte == b'\r').next().unwrap_or_default();
    line.ends_with(b" HTTP/1.1") || line.ends_with(b" HTTP/1.0")
}
