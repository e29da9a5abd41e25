//! Follows work across services: from a statement back through the calls and messages that have caused it.
//!
//! No message names its cause. So a service works for the latest call that it has not answered yet, and a consumer for the
//! latest message that its broker has delivered.

use std::iter::successors;

use stormglass_simulator::internal::steps::Protocol;

use super::runs::{Analysis, BURST};
use crate::account::{Act, Frame};

/// Most calls and messages of a path.
const LONGEST_PATH: usize = 4;

/// A call that a service has sent again, so that a write takes effect twice.
#[derive(Clone, Copy)]
pub(super) struct Retry<'a> {
    /// The first attempt, and the second one.
    pub(super) calls: [&'a Act; 2],
    /// The write of the first attempt.
    pub(super) write: &'a Act,
}

fn is_to_service(act: &Act) -> bool {
    !act.is_outside
        && matches!(act.meaning.protocol, Protocol::Http | Protocol::Http2 | Protocol::Kafka)
}

/// The line of the project that sends a message, and its caller, since the line may be in a helper.
fn place_of(act: &Act) -> Option<String> {
    let own = act.stack.iter().filter(|it| it.package.is_none());
    let places =
        Vec::from_iter(own.take(2).map(|Frame { file, line, .. }| format!("{file}:{line}")));
    (!places.is_empty()).then(|| places.join(" from "))
}

impl<'a> Analysis<'a> {
    /// The messages to services before an act, the latest first.
    fn messages_before(&self, act: &Act) -> impl Iterator<Item = &'a Act> + Clone + use<'a> {
        let id = act.id;
        self.run.acts.iter().rev().filter(move |it| it.id < id && is_to_service(it))
    }

    /// The call that a service serves with an act.
    fn served_call(&self, act: &Act) -> Option<&'a Act> {
        self.messages_before(act).find(|call| {
            // The answer to a call may be lost with its connection.
            let is_open = match call.ended {
                Some(end) => act.at <= end,
                None => act.at < call.at + BURST || self.hit().is_some_and(|it| it.id == call.id),
            };
            is_open && call.server.as_ref() == Some(&act.node)
        })
    }

    /// The message that a broker has delivered for an act of background work.
    fn delivered_message(&self, act: &Act) -> Option<&'a Act> {
        let earlier = self.messages_before(act);
        let is_answered = |poll: &&Act| {
            let has_content = poll.has_succeeded() && !poll.finds_nothing;
            poll.node == act.node && has_content && poll.ended <= Some(act.at)
        };
        earlier.clone().filter(is_answered).find_map(|poll| {
            earlier.clone().find(|it| {
                it.server == poll.server && Some(it.at) < poll.ended && self.may_deliver(poll, it)
            })
        })
    }

    /// True if the answer to a poll may bring the work that a message has given to the same server.
    fn may_deliver(&self, poll: &Act, message: &Act) -> bool {
        let (wanted, given) = (&poll.meaning, &message.meaning);
        match wanted.protocol {
            Protocol::Kafka => {
                let fits = wanted.reads.is_empty() || !wanted.reads.is_disjoint(&given.writes);
                wanted.is_blocking && fits && !given.writes.is_empty() && !given.is_acknowledgement
            }
            // The content of a call is unknown, so only the harmed request counts as a source of work.
            _ => message.is_write() && message.request.is_some() && message.request == self.request,
        }
    }

    /// The calls and messages that have led to an act of the failing run, in their order.
    pub(super) fn path_to(&self, act: &'a Act) -> Vec<&'a Act> {
        let cause = |act: &&'a Act| match self.served_call(act) {
            None if act.request.is_none() => self.delivered_message(act),
            call => call,
        };
        let mut path = Vec::from_iter(successors(Some(act), cause).skip(1).take(LONGEST_PATH));
        path.reverse();
        path
    }

    /// The retry of a service that has left too many data. It is `None` if the user has sent the request again.
    pub(super) fn retry(&self) -> Option<Retry<'a>> {
        let fault =
            self.fault.filter(|_| self.run.residue.as_ref().is_some_and(|it| it.is_surplus))?;
        let writes = self.run.acts.iter().filter(|it| {
            it.is_write()
                && it.writes_any(&self.tables)
                && self.run.is_saved(it)
                && !it.finds_nothing
        });
        let served = Vec::from_iter(writes.filter_map(|it| Some((it, self.served_call(it)?))));
        let (_, first) = *served.iter().rfind(|(_, call)| call.at <= fault.at)?;
        let (write, _) = *served.iter().find(|(_, call)| call.id == first.id)?;
        let (_, second) =
            *served.iter().find(|(it, call)| it.key == write.key && call.id > first.id)?;
        // A service in between may only pass both attempts on.
        let outer = |calls: &[&'a Act; 2]| {
            let [first, second] = [self.served_call(calls[0])?, self.served_call(calls[1])?];
            (first.id != second.id).then_some([first, second])
        };
        let calls @ [first, second] = successors(Some([first, second]), outer).last()?;
        let is_same =
            (first.key, &first.node, first.request) == (second.key, &second.node, second.request);
        is_same.then_some(Retry { calls, write })
    }
}

/// A line for each message of a path. A proxy has no line of its own, and is left out.
pub(super) fn describe_path(path: &[&Act], retry: Option<Retry<'_>>) -> Vec<String> {
    let describe = |act: &&Act| {
        let (place, second) = (place_of(act), retry.filter(|it| it.calls[0].id == act.id));
        if act.meaning.protocol == Protocol::Http && place.is_none() && second.is_none() {
            return None;
        }
        let mut line = format!("{} → {}: {}", act.node, act.server.as_ref()?, act.text);
        line.extend(place.map(|it| format!(", at {it}")));
        if let Some(Retry { calls: [first, second], .. }) = second {
            line += &format!(
                ", and again {:.1}s later",
                second.at.saturating_sub(first.at).as_secs_f64()
            );
        }
        Some(line)
    };
    path.iter().filter_map(describe).collect()
}
