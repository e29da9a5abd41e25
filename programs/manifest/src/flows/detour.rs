//! The ways in which a user leaves the course of a flow, and their outcomes when requests take turns.
//!
//! The [study](super::study) tries each detour in turns. The sweep then asks for it beside a stall or an error, the
//! [client](super::client) takes it, and the checker of data compares both. A request has its detour as plain JSON, so a
//! replay log tells it.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use stormglass_flows::{Flow, Replay, Sign, Step};

use super::study::Studied;
use crate::automatic::footprint::census::{Column, Quantity};
use crate::automatic::footprint::novelties::Novelty;
use crate::automatic::footprint::values::Place;
use crate::protocol::body;
use crate::requests::{Request, Text};

const KEY: &str = "detour";
/// The distance of a second user's number from that of the first. No other replay has it.
const SECOND: u64 = 6;

/// The positions of steps count from 0. Logs contain these names, so they are final.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Detour {
    /// The user does not repeat this step, and makes no later one.
    GivesUp(usize),
    /// The user repeats this step after an error, and makes no later one.
    Retries(usize),
    /// The user loads the pages while this step is open, and makes no later one.
    Looks(usize),
    /// The user sends this step while an earlier one is open. If that one only reads, the user makes no later step.
    Overtakes(usize),
    /// The user sends the open step again.
    Repeats,
    /// Another user goes through the flow.
    Second,
    /// Another user names the same items in the opposite order.
    Reversed,
    /// At the end of the flow, this step arrives again.
    Redelivers(usize),
    /// The second of these steps arrives before the first.
    Swaps(usize, usize),
    /// The user stops before this step, at the edge of a limit.
    Approaches(usize, Edge),
    /// The user stops before this step, and then another user does. The [second](Detour::Second) user goes on from there.
    Gathers(usize),
    /// The first of those users goes on.
    Resumes,
    /// The user stops before a step, and then does so with another item. That takes the place of the second user.
    Forks(Fork),
    /// This step arrives twice in a row.
    Resends(usize),
    /// The user sends this step in a [burst](super::burst), and makes no later one.
    Floods(usize),
    /// The user stops before two writes, and resumes with the one at this position. The other takes the place of the second user.
    Crosses(Crossing, usize),
}

/// Two writes of one user that are both due after the steps between them, such as a further item and the checkout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Crossing {
    pub(crate) first: usize,
    pub(crate) second: usize,
    /// The user has made the first one in its turn, and makes it again. Otherwise the user has postponed it.
    pub(crate) is_repeated: bool,
}

impl Crossing {
    /// The steps that the user makes before both. The reads after a postponed write would miss its result.
    pub(super) fn course(self, flow: &Flow) -> impl Iterator<Item = usize> {
        let is_made = move |(nth, step): &(usize, &Step)| {
            self.is_repeated || *nth < self.first || *nth > self.first && !step.is_query()
        };
        flow.steps().iter().enumerate().take(self.second).filter(is_made).map(|it| it.0)
    }

    /// The replays that send both writes after that course. The number decides the texts of a repetition.
    pub(super) fn rivals(self, ready: &Replay, number: u64) -> Option<[Replay; 2]> {
        let first =
            if self.is_repeated { ready.another(self.first, number) } else { ready.at(self.first) };
        Some([first?, ready.at(self.second)?])
    }
}

/// The steps by which a user makes [another item](Replay::another).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Fork {
    pub(crate) from: usize,
    /// The last of them, which races with that of the first item.
    pub(crate) step: usize,
    /// Number of the further items that the user completes before.
    pub(crate) earlier: u8,
}

/// A state in which only one further request may succeed, or must renew a token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Edge {
    /// The stock or the quota in this column is enough for one replay.
    LastUnit(Column),
    /// The step has succeeded so often, which is once less than it can.
    Repeated(u8),
    /// So many seconds have passed.
    Expired(u32),
}

impl Detour {
    /// The detour among the fields of a request.
    pub(super) fn of(fields: &Value) -> Option<Detour> {
        Detour::deserialize(fields.get(KEY)?).ok()
    }
}

pub(crate) fn with_note(request: &Request, note: &str) -> Option<Request> {
    let mut fields = body(request)?;
    fields.as_object_mut()?.insert(KEY.to_owned(), serde_json::from_str(note).ok()?);
    Some(Request::Listed(Text(fields.to_string())))
}

/// The results of the detours of one flow in turns.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Detours {
    pub(crate) pages: Vec<Page>,
    /// A read, with the texts of a whole replay that it still shows after many other replays.
    pub(crate) lasting: Option<(usize, BTreeSet<Sign>)>,
    pub(crate) orders: Vec<Order>,
    /// The steps that must take effect once, each with the tables that log its deliveries.
    pub(crate) events: Vec<(usize, BTreeSet<String>)>,
    pub(crate) is_reversible: bool,
    pub(crate) edges: Vec<(usize, Edge)>,
    pub(crate) limits: Vec<Limit>,
    pub(crate) pairs: Vec<Pair>,
    pub(crate) conflicts: Vec<Conflict>,
    pub(crate) breakage: Option<Breakage>,
    /// A step of which no request is answered in a burst.
    pub(crate) jam: Option<usize>,
}

impl Detours {
    /// The pages after the last write.
    pub(crate) fn last_pages(&self) -> impl Iterator<Item = &Page> {
        let last = self.pages.iter().map(|it| it.write).max();
        self.pages.iter().filter(move |it| Some(it.write) == last)
    }
}

/// A read that is made after a write, and before the next one.
#[derive(Serialize, Deserialize)]
pub(crate) struct Page {
    pub(crate) read: usize,
    pub(crate) write: usize,
    /// Its statuses before and after the write. It has none before if it needs a value of the write.
    pub(crate) statuses: (Option<u16>, u16),
    /// The signs that the write brings, and the texts that stay beside them.
    pub(crate) new: BTreeSet<Sign>,
    /// The signs that the write takes away.
    pub(crate) old: BTreeSet<Sign>,
}

/// A replay in which the write `second` has come before the write `first`.
#[derive(Serialize, Deserialize)]
pub(crate) struct Order {
    pub(crate) first: usize,
    pub(crate) second: usize,
    /// The second has succeeded.
    pub(crate) can_overtake: bool,
    /// Both have succeeded.
    pub(crate) is_possible: bool,
    /// The step that has failed.
    pub(crate) end: Option<usize>,
    /// The changes beyond the footprints of its steps.
    pub(crate) surplus: Vec<(Quantity, i128)>,
    /// Its texts have ended in the usual rows and pages.
    pub(crate) has_usual_values: bool,
}

/// Two items of one user, whose last steps have taken turns.
#[derive(Serialize, Deserialize)]
pub(crate) struct Pair {
    pub(crate) fork: Fork,
    /// The second one was refused, and has changed nothing.
    pub(crate) is_limited: bool,
    /// The changes beyond the footprints of the answered steps.
    pub(crate) surplus: Vec<(Quantity, i128)>,
    /// The reads that have shown both items.
    pub(crate) reads: Vec<usize>,
    pub(crate) novelties: BTreeSet<Novelty>,
}

/// The writes of a crossing, which have taken turns in both orders.
#[derive(Serialize, Deserialize)]
pub(crate) struct Conflict {
    pub(crate) crossing: Crossing,
    /// The orders in which both have succeeded. In any other, the later one was refused.
    pub(crate) turns: Vec<Turns>,
}

/// The outcome of one of those orders.
#[derive(Serialize, Deserialize)]
pub(crate) struct Turns {
    /// The changes beyond the footprints of the answered steps.
    pub(crate) surplus: Vec<(Quantity, i128)>,
    /// The places that have the texts of the replay.
    pub(crate) kept: BTreeSet<Place>,
    pub(crate) novelties: BTreeSet<Novelty>,
}

/// A step that gets this status once an earlier write has succeeded twice.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Breakage {
    pub(crate) write: usize,
    pub(crate) step: usize,
    pub(crate) status: u16,
}

/// A column of the seed data that limits the number of replays.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Limit {
    /// The position of its database among the servers.
    pub(crate) server: usize,
    pub(crate) column: Column,
    /// The number that is enough for one replay, and the seeded number.
    pub(crate) numbers: [i128; 2],
}

/// The course of the replay that has taken the detours of a run.
#[derive(Clone, Debug)]
pub(crate) struct Trip {
    pub(crate) flow: usize,
    pub(crate) number: u64,
    pub(crate) detours: Vec<Detour>,
    /// The replay after its latest answer.
    pub(crate) replay: Replay,
    /// The whole replay of the user before.
    pub(crate) earlier: Option<Replay>,
    /// The step that was open when the latest detour began.
    pub(crate) open: usize,
    /// The answers to its steps since the first detour, and those to the further requests and the second item of its user.
    pub(crate) answers: [Vec<Reply>; 2],
    /// The preparation of an edge has failed.
    pub(crate) is_unprepared: bool,
    /// No request of its burst was answered.
    pub(crate) is_jammed: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Reply {
    pub(crate) step: usize,
    pub(crate) status: u16,
    /// The replay after it, if it is the expected answer and reports no error.
    pub(crate) success: Option<Replay>,
}

impl Trip {
    /// The numbers of its replay, and of that of a second user.
    pub(crate) fn numbers(&self) -> [u64; 2] {
        [0, SECOND].map(|it| self.number.wrapping_add(it))
    }

    /// True if it only adds a second user, who makes the steps in their usual order.
    pub(crate) fn has_usual_order(&self) -> bool {
        matches!(
            self.detours[..],
            [Detour::Second] | [Detour::Gathers(_), Detour::Resumes, Detour::Second]
        )
    }

    /// The replay after a step of its own, if that has succeeded.
    pub(crate) fn after(&self, step: usize) -> Option<&Replay> {
        self.answers[0].iter().filter(|it| it.step == step).find_map(|it| it.success.as_ref())
    }

    pub(crate) fn fork(&self) -> Option<Fork> {
        if let Detour::Forks(it) = *self.detours.first()? { Some(it) } else { None }
    }

    /// True if the second of its [numbers](Self::numbers) is no other user.
    pub(crate) fn has_one_user(&self) -> bool {
        matches!(self.detours.first(), Some(Detour::Forks(_) | Detour::Crosses(..)))
    }

    /// The replay of its second item, if the last step of that has succeeded.
    pub(crate) fn second_item(&self) -> Option<&Replay> {
        self.fork().and(self.answers[1].first())?.success.as_ref()
    }

    /// The write after which its user has left, to come back to the pages later.
    pub(crate) fn last_write(&self) -> Option<usize> {
        match *self.detours.last()? {
            Detour::GivesUp(step) | Detour::Retries(step) | Detour::Looks(step) => Some(step),
            Detour::Overtakes(step) if self.replay.flow().steps().get(self.open)?.is_query() => {
                Some(step)
            }
            _ => None,
        }
    }
}

impl Studied {
    /// The outcome in turns of the two items that have raced in a run.
    pub(crate) fn pair_of(&self, trip: &Trip) -> Option<&Pair> {
        let [Detour::Forks(fork), Detour::Resumes, Detour::Second] = trip.detours[..] else {
            return None;
        };
        self.detours[trip.flow].pairs.iter().find(|it| it.fork == fork && !trip.is_unprepared)
    }

    /// The outcomes in turns of the two writes that have raced in a run, if both have succeeded at once. A refusal may report
    /// their conflict.
    pub(crate) fn conflict_of(&self, trip: &Trip) -> Option<&Conflict> {
        let [Detour::Crosses(crossing, _), Detour::Resumes, Detour::Second] = trip.detours[..]
        else {
            return None;
        };
        let has_succeeded = |it: &Vec<Reply>| matches!(it[..], [Reply { success: Some(_), .. }]);
        (trip.answers.iter().all(has_succeeded) && !trip.is_unprepared).then_some(())?;
        self.detours[trip.flow].conflicts.iter().find(|it| it.crossing == crossing)
    }
}
