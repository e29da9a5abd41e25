//! Finds the connections for which a program still waits at the end of a failing run, although they are dead or full.

use stormglass_simulator::internal::{Connection, Payload};

use super::actions::Verb;
use super::entries::{Actor, Delivery, Message, Trace};
use super::words::{clock, roughly};
use crate::text::wrap::shortened;

/// Most connections that are named, and most characters of their last data.
const MOST_NAMED: usize = 3;
const LONGEST_DATA: usize = 80;

fn other_side<'c>(own: &Connection, all: &'c [Connection]) -> Option<&'c Connection> {
    all.iter().find(|it| (it.node, it.peer, it.number) == (own.peer, own.node, own.number))
}

impl Trace {
    /// Describes the dead connections among `all`, if the run fails after the faults without an exit or a panic.
    ///
    /// A request that gets no answer is the likely cause. Idle connections are only named if there is no such request:
    /// most of them are harmless, but that of a subscriber or of an open transaction is not.
    pub(crate) fn add_dead_connections(&mut self, all: impl FnOnce() -> Vec<Connection>) {
        let Some(violation) = &self.violation else { return };
        if violation.panic.is_some() || violation.at.is_some_and(|at| at < self.recovery()) {
            return;
        }
        let all = all();
        let dead =
            all.iter().filter(|it| it.is_awaited).filter_map(|it| self.describe_dead(it, &all));
        let mut dead = Vec::from_iter(dead);
        if dead.iter().any(|(is_unanswered, _)| *is_unanswered) {
            dead.retain(|(is_unanswered, _)| *is_unanswered);
        }
        let is_stuck = violation.at.is_none();
        let full = all.iter().filter(|_| is_stuck).filter_map(|it| self.describe_full(it, &all));
        let texts = dead.into_iter().map(|(_, text)| text).chain(full);
        self.dead_connections = texts.take(MOST_NAMED).collect();
    }

    /// Describes a connection whose send buffer is full because the other side does not read. If both are, it does so once.
    fn describe_full(&self, own: &Connection, all: &[Connection]) -> Option<String> {
        let is_blocked =
            |writer: &Connection, reader: &Connection| writer.is_full && reader.unread > 0;
        let other = other_side(own, all).filter(|other| is_blocked(own, other))?;
        let [node, peer] = [own.node, own.peer].map(|node| self.name(Actor::Node(node.0)));
        let (port, [left, unread]) = (own.port, [own.unread, other.unread]);
        if !is_blocked(other, own) {
            return Some(format!(
                "the send buffer of {node} on its connection with {peer} (port {port}) is full: \
                 {peer} has not read {unread} bytes"
            ));
        }
        (!own.is_service).then(|| {
            format!(
                "both send buffers of the connection from {node} to {peer} (port {port}) are full: \
                 {node} has not read {left} bytes, and {peer} has not read {unread}"
            )
        })
    }

    /// Whether the last data of a dead connection is a request of this side, and the wait in words.
    fn describe_dead(&self, own: &Connection, all: &[Connection]) -> Option<(bool, String)> {
        let ends = [own.node, own.peer].map(|node| Actor::Node(node.0));
        let [node, peer] = ends.map(|actor| self.name(actor));
        let other = other_side(own, all);
        let may_close =
            |it: &Message| [it.to, it.from] == ends && it.delivery == Delivery::InFlight;
        let state = match other {
            _ if own.is_forgotten || other.is_some_and(|it| it.is_forgotten) => {
                "the network has forgotten".to_owned()
            }
            None if !self.messages.iter().any(may_close) => format!("{peer} has lost"),
            _ => return None,
        };
        let (number, has_sent, data) = self.last_data(own)?;
        let is_unanswered = has_sent && !own.is_service;
        let (direction, verb) = (
            if own.is_service { "from" } else { "to" },
            if has_sent { "sends" } else { "receives" },
        );
        let text = format!(
            "{node} has waited since {} on a connection {direction} {peer} (port {}) that {state}; \
             in step {} it {verb} {}",
            roughly(&clock(self.entry(number).time)),
            own.port,
            number + 1,
            shortened(data, LONGEST_DATA),
        );
        (is_unanswered || ends.iter().all(|end| self.is_server(*end)))
            .then_some((is_unanswered, text))
    }

    /// The last step in which one side of a connection has data, whether it sends that, and the data.
    fn last_data(&self, own: &Connection) -> Option<(usize, bool, &str)> {
        let mut steps =
            self.numbers().rev().filter(|it| self.entry(*it).actor == Actor::Node(own.node.0));
        steps.find_map(|number| {
            let entry = self.entry(number);
            let sent = entry.actions.iter().rev().filter_map(|action| match &action.verb {
                Verb::Send { to, payload } => Some((true, *to, payload.as_ref()?)),
                _ => None,
            });
            let received = entry.packet.iter().map(|(from, payload)| (false, *from, payload));
            sent.chain(received).find_map(|(has_sent, peer, payload)| match payload {
                Payload::Data { text, connection, .. }
                    if (peer, *connection) == (own.peer, Some(own.number)) =>
                {
                    Some((number, has_sent, text.as_str()))
                }
                _ => None,
            })
        })
    }
}
