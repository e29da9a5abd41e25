//! Follows the connections of a run, so that each packet has its operation, its meaning and its request.
//!
//! A packet is read when it is sent, since only then are the segments of a connection in order. Its receiver takes the result.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

pub use stormglass_conversations::Undecoded;
use stormglass_conversations::{Conversation, Message, Victim};
use stormglass_kernel::{Action, Kernel, Packet, Segment};
use stormglass_machine::NodeId;

/// The [work](stormglass_simulator::internal::execution::Observed::cost) of an input, besides its system calls.
const WORK_OF_INPUT: u64 = 10;

/// The number of a connection, and a digest of its two ports.
type LineId = (u32, u16);

/// The connections of one run. Clones refer to the same ones.
#[derive(Clone, Default)]
pub(crate) struct Wiretap(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    lines: BTreeMap<LineId, Line>,
    /// Number of the messages with which clients have begun a request.
    requests: u32,
    work: u64,
    /// The client and the server of each connection that it could not follow.
    undecoded: BTreeMap<(NodeId, NodeId), Undecoded>,
    has_guessed_tables: bool,
}

#[derive(Default)]
struct Line {
    conversation: Conversation,
    /// Number of the segments that were read, of the client and of the server.
    read: [u32; 2],
    has_ended: [bool; 2],
    /// The request for which its client has written last.
    request: Option<u32>,
    /// A client of the test has opened it.
    is_of_client: bool,
    /// The segments that have not arrived yet, each with its direction and its position.
    in_flight: Vec<((bool, u32), Heard)>,
}

/// The data of a packet, as the wiretap has understood it.
#[derive(Clone)]
pub(crate) struct Heard {
    pub(crate) message: Message,
    /// See [`Step::request`](stormglass_simulator::internal::steps::Step::request).
    pub(crate) request: Option<u32>,
}

fn line_of(packet: &Packet, connection: u32) -> LineId {
    (connection, packet.from ^ packet.to)
}

impl Wiretap {
    pub(crate) fn undecoded(&self) -> Vec<((NodeId, NodeId), Undecoded)> {
        self.state().undecoded.clone().into_iter().collect()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The work of all nodes after the warm-up.
    pub(crate) fn work(&self) -> u64 {
        self.state().work
    }

    /// See [`Message::has_guessed_tables`].
    pub(crate) fn has_guessed_tables(&self) -> bool {
        self.state().has_guessed_tables
    }

    /// The data of a packet in flight. One that the wiretap has missed is read without its connection.
    pub(crate) fn heard(&self, packet: &Packet) -> Option<Heard> {
        let (bytes, known) = match packet.segment {
            Segment::Data { connection, nth, ref bytes } => {
                let (state, id) = (self.state(), (packet.is_reply(), nth));
                let line = state.lines.get(&line_of(packet, connection));
                let known = line.and_then(|it| it.in_flight.iter().find(|it| it.0 == id));
                (bytes, known.map(|it| it.1.clone()))
            }
            Segment::Datagram(ref bytes) => (bytes, None),
            _ => return None,
        };
        let alone = || Heard { message: Message::alone(bytes, packet.is_reply()), request: None };
        Some(known.unwrap_or_else(alone))
    }
}

/// The part of the wiretap in one node, from one of its starts on.
#[derive(Default)]
pub(crate) struct Tap {
    wiretap: OnceCell<Wiretap>,
    /// Each of its messages to a service begins a request.
    is_client: bool,
    /// It listens even if no observer needs that.
    pub(crate) is_always_on: bool,
    is_on: bool,
    /// The data that has caused the current input.
    pub(crate) cause: Option<Heard>,
    /// The requests that it has received and not answered yet, the latest last.
    serving: Vec<(LineId, u32)>,
    /// The bytes that take the place of its next reply on a connection.
    refusals: Vec<(LineId, Vec<u8>)>,
    /// Number of its system calls that count in the work of the run.
    calls: u64,
}

impl Tap {
    pub(crate) fn of_client() -> Tap {
        Tap { is_client: true, ..Tap::default() }
    }

    /// Connects it with the other nodes of its run, before its first input.
    pub(crate) fn join(&self, wiretap: &Wiretap) {
        self.wiretap.get_or_init(|| wiretap.clone());
    }

    fn wiretap(&self) -> Option<&Wiretap> {
        self.wiretap.get().filter(|_| self.is_on)
    }

    /// The request for which the node probably works. Without a packet as its cause, that is the latest open one.
    pub(crate) fn request(&self) -> Option<u32> {
        match &self.cause {
            Some(cause) => cause.request,
            None => self.serving.last().map(|it| it.1),
        }
    }

    /// See [`Wiretap::heard`].
    pub(crate) fn heard(&self, packet: &Packet) -> Option<Heard> {
        self.wiretap.get()?.heard(packet)
    }

    /// Begins an input, which may be a packet.
    #[inline]
    pub(crate) fn begin_input(&mut self, packet: Option<&Packet>, is_observed: bool) {
        self.is_on = self.is_always_on || is_observed;
        if self.is_on {
            self.cause = packet.and_then(|it| self.take(it));
        }
    }

    fn take(&mut self, packet: &Packet) -> Option<Heard> {
        let (wiretap, is_reply) = (self.wiretap.get()?, packet.is_reply());
        let (heard, mut state) = (wiretap.heard(packet), wiretap.state());
        match packet.segment {
            Segment::Data { connection, nth, .. } => {
                let id = line_of(packet, connection);
                let in_flight = state.lines.get_mut(&id).map(|it| &mut it.in_flight);
                in_flight.into_iter().for_each(|all| all.retain(|it| it.0 != (is_reply, nth)));
                if let Some(request) =
                    heard.as_ref().and_then(|it| it.request).filter(|_| !is_reply)
                {
                    self.serving.retain(|it| it.0 != id);
                    self.serving.push((id, request));
                }
            }
            Segment::End { connection, .. } | Segment::Reset(connection) => {
                let (id, is_reset) =
                    (line_of(packet, connection), packet.segment == Segment::Reset(connection));
                self.serving.retain(|it| it.0 != id);
                let line = state.lines.get_mut(&id)?;
                line.has_ended[usize::from(is_reply)] = true;
                if is_reset || line.has_ended == [true; 2] && line.in_flight.is_empty() {
                    state.lines.remove(&id);
                }
            }
            _ => {}
        }
        heard
    }

    /// The replacement of the statement that has caused the input, if that can be the victim of a deadlock. Clients of the
    /// test are spared, since their checkers know the isolation of the database.
    pub(crate) fn victim(&self, packet: &Packet) -> Option<Victim> {
        let Segment::Data { connection, ref bytes, .. } = packet.segment else { return None };
        let state = self.wiretap.get().filter(|_| self.is_always_on)?.state();
        state.lines.get(&line_of(packet, connection)).filter(|it| !it.is_of_client)?;
        self.cause.as_ref()?.message.as_victim(bytes)
    }

    /// Makes a statement that victim.
    pub(crate) fn refuse(&mut self, packet: &mut Packet, Victim { request, reply }: Victim) {
        let Segment::Data { connection, ref mut bytes, .. } = packet.segment else { return };
        *bytes = request;
        self.refusals.extend(reply.map(|it| (line_of(packet, connection), it)));
    }

    /// Replaces the reply to such a statement, if the server has not refused it itself.
    #[inline]
    pub(crate) fn complete_refusal(&mut self, packet: &mut Packet) {
        let ports = packet.from ^ packet.to;
        if let Segment::Data { connection, bytes, .. } = &mut packet.segment
            && let Some(position) = self.refusals.iter().position(|it| it.0 == (*connection, ports))
        {
            *bytes = self.refusals.remove(position).1;
        }
    }

    /// Reads the packets that an input has caused. The node has made so many system calls and traps, which may count as work.
    #[inline]
    pub(crate) fn end_input(&mut self, kernel: &Kernel, calls: u64, is_work: bool) {
        let Some(wiretap) = self.wiretap().cloned() else { return };
        let (mut state, earlier) = (wiretap.state(), std::mem::replace(&mut self.calls, calls));
        state.work += (calls.saturating_sub(earlier) + WORK_OF_INPUT) * u64::from(is_work);
        for action in kernel.pending_actions() {
            if let Action::Send { to, packet } = action {
                self.read((kernel.node(), *to), packet, &mut state);
            }
        }
    }

    fn read(&mut self, (from, to): (NodeId, NodeId), packet: &Packet, state: &mut State) {
        let State { lines, requests, undecoded, has_guessed_tables, .. } = state;
        let (connection, nth, bytes) = match packet.segment {
            Segment::Data { connection, nth, ref bytes } => (connection, nth, bytes),
            // The server may write first.
            Segment::Connect(connection) => {
                return lines.entry(line_of(packet, connection)).or_default().request =
                    self.request();
            }
            _ => return,
        };
        let (id, is_reply) = (line_of(packet, connection), packet.is_reply());
        let line = lines.entry(id).or_default();
        if nth != line.read[usize::from(is_reply)] {
            return;
        }
        line.read[usize::from(is_reply)] += 1;
        let before = line.conversation.undecoded();
        let message = line.conversation.read(bytes, is_reply);
        *has_guessed_tables |= message.has_guessed_tables();
        if let Some(reason) = line.conversation.undecoded().filter(|now| Some(*now) != before) {
            let known = undecoded.entry(if is_reply { (to, from) } else { (from, to) });
            known.and_modify(|known| *known = reason.max(*known)).or_insert(reason);
        }
        if is_reply {
            self.serving.retain(|it| it.0 != id);
        } else if !self.is_client {
            line.request = self.request();
        } else if !message.is_continuation() {
            line.is_of_client = true;
            line.request = Some(std::mem::replace(requests, *requests + 1));
        }
        line.in_flight.push(((is_reply, nth), Heard { message, request: line.request }));
    }
}
