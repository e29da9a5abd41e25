//! The requests that the steps of flows have sent, by their outcomes.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stormglass_flows::Replay;
use stormglass_machine::{NodeId, Time};
use stormglass_process::internal::Peers;

use super::detour::Trip;

/// The positions of a flow and of one of its steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct StepId {
    pub(crate) flow: usize,
    pub(crate) step: usize,
}

/// The requests of one step, in all replays of its flow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tally {
    /// Number of the replays in which it has succeeded.
    pub(crate) answered: u32,
    /// Number of those in which it was sent, and has not succeeded. It may have taken effect.
    pub(crate) unanswered: u32,
    /// Number of all further attempts. Each may have taken effect.
    pub(crate) repeated: u32,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Ledger {
    /// Number of the replays that have begun.
    pub(crate) begun: usize,
    tallies: BTreeMap<StepId, Tally>,
    /// The steps with a success of an unusual form.
    pub(crate) unusual: BTreeMap<StepId, Mishap>,
    /// The first error that each step has met after it was sent, with its time, by the number of its replay.
    pub(crate) errors: BTreeMap<(StepId, u64), (Time, String)>,
    /// The step that a second client has sent, too, by the number of its replay.
    pub(crate) doubled: BTreeMap<u64, StepId>,
    /// The steps at which that client has got an error or no answer.
    pub(super) failed_clicks: BTreeSet<StepId>,
    /// The position of the last step that each of these replays has begun before the answer to that client.
    pub(crate) reached: BTreeMap<u64, usize>,
    /// The steps whose answer has had a value of another user, which is the text.
    pub(crate) foreign: BTreeMap<StepId, Mishap>,
    /// The flow and the number of each replay whose steps have all succeeded.
    pub(crate) whole: Vec<(usize, u64)>,
    pub(crate) trip: Option<Trip>,
    pub(crate) stranded: Option<Stranded>,
    /// The refusals of one client, in their order.
    pub(crate) refusals: Vec<Refusal>,
    /// The replays of one client that wait for an answer, by their numbers.
    pub(super) waiting: BTreeMap<u64, Replay>,
    /// The step that one client has begun last, with the number of its replay.
    pub(crate) latest: Option<(StepId, u64)>,
    /// Each request of a replay, with its end.
    requests: Vec<(Attempt, Option<Time>)>,
}

/// One request for a step. Its times are those of the run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Attempt {
    pub(crate) step: StepId,
    pub(crate) replay: u64,
    pub(crate) replay_began: Time,
    pub(crate) sent: Time,
}

/// The first error of a replay, if its step never gets that status while requests take turns.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Refusal {
    pub(crate) attempt: Attempt,
    pub(crate) status: u16,
    /// A repetition of the request does not get that status either.
    pub(crate) is_unusual_if_repeated: bool,
}

/// A replay whose user has left after the errors of a step.
#[derive(Clone, Debug)]
pub(crate) struct Stranded {
    pub(crate) step: StepId,
    pub(crate) replay: Replay,
    /// The status of the answer to the last attempt.
    pub(crate) status: Option<u16>,
}

/// A bad answer, and the number of the replay that has got it.
#[derive(Clone, Debug)]
pub(crate) struct Mishap {
    pub(crate) replay: u64,
    pub(crate) text: String,
}

impl Ledger {
    /// The ledger of steps that have succeeded at their first attempts.
    pub(crate) fn of_answered(steps: impl IntoIterator<Item = StepId>) -> Ledger {
        let mut ledger = Ledger::default();
        steps.into_iter().for_each(|step| ledger.tally(step).answered += 1);
        ledger
    }

    /// The sum of the ledgers of these nodes.
    pub(crate) fn of_clients(peers: &dyn Peers, nodes: impl IntoIterator<Item = NodeId>) -> Ledger {
        let mut sum = Ledger::default();
        for node in nodes {
            peers.read_notes(node, &mut |it| {
                it.downcast_ref().into_iter().for_each(|it| sum.add(it))
            });
        }
        // The later of two equal requests may rightly get another answer.
        sum.unusual.retain(|_, it| !sum.doubled.contains_key(&it.replay));
        sum
    }

    pub(crate) fn of(&self, step: StepId) -> Tally {
        self.tallies.get(&step).copied().unwrap_or_default()
    }

    pub(crate) fn is_sent(&self, step: StepId) -> bool {
        self.of(step) != Tally::default()
    }

    /// The steps of which a request has got no success. A step may occur several times.
    pub(crate) fn failed_steps(&self) -> impl Iterator<Item = StepId> {
        let unanswered = self.tallies.iter().filter(|(_, tally)| tally.unanswered > 0);
        let of_detour = self.trip.iter().flat_map(|trip| {
            let failed = trip.answers[1].iter().filter(|reply| reply.success.is_none());
            failed.map(|reply| StepId { flow: trip.flow, step: reply.step })
        });
        unanswered
            .map(|(step, _)| *step)
            .chain(self.errors.keys().map(|(step, _)| *step))
            .chain(self.failed_clicks.iter().copied())
            .chain(of_detour)
    }

    /// True if a request has failed and may have been sent again, or if a double click has sent one twice.
    pub(crate) fn has_repetitions(&self) -> bool {
        !self.errors.is_empty() || !self.doubled.is_empty() || self.unanswered() > 0
    }

    /// Number of the steps that were sent, and have not succeeded.
    pub(crate) fn unanswered(&self) -> u32 {
        self.tallies.values().map(|it| it.unanswered).sum()
    }

    pub(super) fn note_request(&mut self, attempt: Attempt) {
        self.requests.push((attempt, None));
    }

    /// Notes that the open request of a replay has got its answer or an error.
    pub(super) fn end_request(&mut self, replay: u64, now: Time) {
        if let Some((_, end)) = self.requests.iter_mut().rfind(|(it, _)| it.replay == replay) {
            *end = Some(now);
        }
    }

    /// The steps whose requests have waited for their answers at a time.
    pub(crate) fn steps_open_at(&self, time: Time) -> BTreeSet<StepId> {
        let open = self
            .requests
            .iter()
            .filter(|(it, end)| it.sent <= time && end.is_none_or(|end| time < end));
        open.map(|(it, _)| it.step).collect()
    }

    pub(crate) fn steps_begun_by(&self, time: Time) -> BTreeSet<StepId> {
        self.requests.iter().filter(|(it, _)| it.sent <= time).map(|(it, _)| it.step).collect()
    }

    /// The step that a replay has sent last.
    pub(crate) fn last_step_of(&self, replay: u64) -> Option<StepId> {
        self.requests.iter().rfind(|(it, _)| it.replay == replay).map(|(it, _)| it.step)
    }

    pub(super) fn tally(&mut self, step: StepId) -> &mut Tally {
        self.tallies.entry(step).or_default()
    }

    /// Counts the second request for a step of a replay.
    pub(crate) fn note_double_click(&mut self, step: StepId, replay: u64) {
        self.tally(step).repeated += 1;
        self.doubled.insert(replay, step);
        self.latest = Some((step, replay));
    }

    pub(crate) fn add(&mut self, other: &Ledger) {
        self.begun += other.begun;
        self.unusual.extend(other.unusual.clone());
        self.foreign.extend(other.foreign.clone());
        self.whole.extend(&other.whole);
        self.requests.extend(&other.requests);
        self.trip = self.trip.take().or(other.trip.clone());
        self.stranded = self.stranded.take().or(other.stranded.clone());
        self.doubled.extend(&other.doubled);
        self.failed_clicks.extend(&other.failed_clicks);
        self.reached.extend(&other.reached);
        self.errors.extend(other.errors.clone());
        for (step, its) in &other.tallies {
            let own = self.tally(*step);
            own.answered += its.answered;
            own.unanswered += its.unanswered;
            own.repeated += its.repeated;
        }
    }
}
