//! The requests that the steps of flows have sent, by their outcomes.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_flows::Replay;
use stormglass_machine::Time;

use crate::script::{Action, Script};
use crate::steps::StepId;

/// The requests of one step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// Number of the times that it has succeeded.
    pub answered: u32,
    /// Number of the times that it was sent, and has not succeeded. It may have taken effect.
    pub unanswered: u32,
    /// Number of all further attempts. Each may have taken effect.
    pub repeated: u32,
    /// Number of those requests that the application has refused.
    pub refused: u32,
}

impl Tally {
    fn combine(self, other: Tally, with: fn(u32, u32) -> u32) -> Tally {
        Tally {
            answered: with(self.answered, other.answered),
            unanswered: with(self.unanswered, other.unanswered),
            repeated: with(self.repeated, other.repeated),
            refused: with(self.refused, other.refused),
        }
    }
}

#[derive(Clone, Debug, Default)]
pub struct Ledger {
    /// Number of the requests that the clients have taken.
    pub begun: usize,
    /// By the step and the number of its replay.
    tallies: BTreeMap<(StepId, u64), Tally>,
    /// The steps with a success of an unusual form.
    pub unusual: BTreeMap<StepId, BadAnswer>,
    /// The first error that each step has met after it was sent, with its time, by the number of its replay.
    pub errors: BTreeMap<(StepId, u64), (Time, String)>,
    /// The step that a second client has sent, too, by the number of its replay.
    pub doubled: BTreeMap<u64, StepId>,
    /// The steps at which that client has got an error or no answer.
    pub failed_clicks: BTreeSet<StepId>,
    /// The position of the last step that each of these replays has begun before the answer to that client.
    pub reached: BTreeMap<u64, usize>,
    /// The steps whose answer has had a value of another user, which is the text.
    pub foreign: BTreeMap<StepId, BadAnswer>,
    /// The flow and the number of each replay whose steps have all succeeded.
    pub whole: Vec<(usize, u64)>,
    pub scripted: Option<Scripted>,
    pub stranded: Vec<Stranded>,
    /// The refusals of one client, in their order.
    pub refusals: Vec<Refusal>,
    /// The replays that wait for an answer, by their numbers.
    pub waiting: BTreeMap<u64, Replay>,
    /// The step that one client has begun last, with the number of its replay.
    pub latest: Option<(StepId, u64)>,
    /// Each request of a replay, with its end.
    requests: Vec<(Attempt, Option<Time>)>,
}

/// One request for a step. Its times are those of the run.
#[derive(Clone, Copy, Debug)]
pub struct Attempt {
    pub step: StepId,
    pub replay: u64,
    pub replay_began: Time,
    pub sent: Time,
}

/// The first error of a replay, if its step never gets that status in a serial run.
#[derive(Clone, Copy, Debug)]
pub struct Refusal {
    pub attempt: Attempt,
    pub status: u16,
    /// A repetition of the request does not get that status either.
    pub is_unusual_if_repeated: bool,
}

/// A replay whose user has left at a step without its success.
#[derive(Clone, Debug)]
pub struct Stranded {
    pub step: StepId,
    pub replay: Replay,
    /// The status of the answer to the last attempt.
    pub status: Option<u16>,
    /// It has met an error, and not only a refusal or a timeout.
    pub has_met_error: bool,
}

/// A wrong answer, and the number of the replay that has got it.
#[derive(Clone, Debug)]
pub struct BadAnswer {
    pub replay: u64,
    pub text: String,
}

/// The course of the script of a run.
#[derive(Clone, Debug)]
pub struct Scripted {
    pub flow: usize,
    pub script: Script,
    /// The replays at the beginning of the race.
    pub start: Vec<Replay>,
    /// The replays of each side after their latest answers. The first side also has them before the race.
    pub sides: [Vec<Replay>; 2],
    /// The answers to each side.
    pub replies: [Vec<Reply>; 2],
    /// The sides that have made all their steps.
    pub are_complete: [bool; 2],
    /// The whole replay of the user before.
    pub earlier: Option<Replay>,
    /// An action before the race has failed, or the second side has met another step.
    pub is_off_course: bool,
    /// No request of its burst was answered.
    pub is_jammed: bool,
}

#[derive(Clone, Debug)]
pub struct Reply {
    pub step: usize,
    pub status: u16,
    /// The replay after it, if it is the expected answer and reports no error.
    pub success: Option<Replay>,
}

/// Each replay of both sides of a race, as the side has it that has got further. It has the values of both sides.
pub fn furthest([first, second]: &[Vec<Replay>; 2]) -> Vec<Replay> {
    let progress = |replay: &&Replay| replay.step().unwrap_or(usize::MAX);
    let of = |position| {
        let copies = || [second, first].into_iter().filter_map(|it| it.get(position));
        let ahead = copies().max_by_key(progress)?.clone();
        Some(copies().fold(ahead, |ahead, copy| ahead.with_values_of(copy)))
    };
    (0..first.len().max(second.len())).filter_map(of).collect()
}

impl Scripted {
    pub fn new(flow: usize, script: Script, first: Replay) -> Scripted {
        Scripted {
            flow,
            script,
            start: Vec::new(),
            sides: [vec![first], Vec::new()],
            replies: Default::default(),
            are_complete: [false; 2],
            earlier: None,
            is_off_course: false,
            is_jammed: false,
        }
    }

    pub fn replays(&self) -> Vec<Replay> {
        furthest(&self.sides)
    }

    /// True if the race has taken place, and the last answer to each of its `writes` is a success.
    pub(crate) fn has_succeeded(&self, writes: &[usize]) -> bool {
        let has_ended_well = |replies: &Vec<Reply>| {
            let mut steps = replies.chunk_by(|one, next| one.step == next.step);
            steps.all(|attempts| attempts.last().is_some_and(|it| it.success.is_some()))
        };
        let only_reads = matches!(self.script.first[..], [Action::Steps { from, to, .. }] if !writes.iter().any(|it| (from..to).contains(it)));
        let has_succeeded =
            |side: usize| self.are_complete[side] && has_ended_well(&self.replies[side]);
        !self.is_off_course && (only_reads || has_succeeded(0)) && has_succeeded(1)
    }

    /// The number of the first replay of the user who has the replay with this number.
    pub fn user_of(&self, number: u64) -> u64 {
        let replays = self.replays();
        let mut own =
            self.script.replays_of_first_user().into_iter().filter_map(|it| replays.get(it));
        if own.any(|it| it.number() == number) { replays[0].number() } else { number }
    }
}

impl Ledger {
    /// The ledger of steps that have succeeded at their first attempts.
    pub fn of_answered(steps: impl IntoIterator<Item = StepId>) -> Ledger {
        let mut ledger = Ledger::default();
        steps.into_iter().for_each(|step| ledger.tally(step, 0).answered += 1);
        ledger
    }

    /// The requests of a step in all replays.
    pub(crate) fn of(&self, step: StepId) -> Tally {
        let own = self.tallies.range((step, 0)..=(step, u64::MAX));
        own.fold(Tally::default(), |sum, (_, tally)| sum.combine(*tally, u32::saturating_add))
    }

    pub(crate) fn of_replay(&self, step: StepId, replay: u64) -> Tally {
        self.tallies.get(&(step, replay)).copied().unwrap_or_default()
    }

    pub fn tally(&mut self, step: StepId, replay: u64) -> &mut Tally {
        self.tallies.entry((step, replay)).or_default()
    }

    /// The number and the flow of each replay that has sent a request, perhaps several times.
    pub(crate) fn replays(&self) -> impl Iterator<Item = (u64, usize)> {
        self.tallies.keys().map(|(step, replay)| (*replay, step.flow))
    }

    pub(crate) fn is_sent(&self, step: StepId) -> bool {
        self.of(step) != Tally::default()
    }

    /// The steps of which a request has got no success. A step may occur several times.
    pub(crate) fn failed_steps(&self) -> impl Iterator<Item = StepId> {
        let unanswered = self.tallies.iter().filter(|(_, tally)| tally.unanswered > 0);
        let failed = unanswered.map(|(key, _)| key).chain(self.errors.keys());
        failed.map(|(step, _)| *step).chain(self.failed_clicks.iter().copied())
    }

    /// True if a request has failed and may have been sent again, or if a double click has sent one twice.
    pub(crate) fn has_repetitions(&self) -> bool {
        !self.errors.is_empty() || !self.doubled.is_empty() || self.unanswered() > 0
    }

    /// Number of the steps that were sent, and have not succeeded.
    pub fn unanswered(&self) -> u32 {
        self.tallies.values().map(|it| it.unanswered).sum()
    }

    /// The first user who has left after an error.
    pub fn first_stranded(&self) -> Option<&Stranded> {
        self.stranded.iter().find(|it| it.has_met_error)
    }

    pub fn note_request(&mut self, attempt: Attempt) {
        self.requests.push((attempt, None));
    }

    /// Notes that an open request has got its answer or an error.
    pub fn end_request(&mut self, step: StepId, replay: u64, now: Time) {
        let mut open = self.requests.iter_mut().filter(|(_, end)| end.is_none());
        if let Some((_, end)) = open.rfind(|(it, _)| (it.step, it.replay) == (step, replay)) {
            *end = Some(now);
        }
    }

    /// The steps whose requests have waited for their answers at a time.
    pub fn steps_open_at(&self, time: Time) -> BTreeSet<StepId> {
        let is_open = |(it, end): &&(Attempt, Option<Time>)| {
            it.sent <= time && end.is_none_or(|end| time < end)
        };
        self.requests.iter().filter(is_open).map(|(it, _)| it.step).collect()
    }

    pub fn steps_begun_by(&self, time: Time) -> BTreeSet<StepId> {
        self.requests.iter().filter(|(it, _)| it.sent <= time).map(|(it, _)| it.step).collect()
    }

    /// The step that a replay has sent last.
    pub fn last_step_of(&self, replay: u64) -> Option<StepId> {
        self.requests.iter().rfind(|(it, _)| it.replay == replay).map(|(it, _)| it.step)
    }

    /// Counts the second request for a step of a replay.
    pub fn note_double_click(&mut self, step: StepId, replay: u64) {
        self.tally(step, replay).repeated += 1;
        self.doubled.insert(replay, step);
        self.latest = Some((step, replay));
    }

    /// Counts the retry of a user who has come back.
    pub fn note_return(&mut self, step: StepId, replay: u64, has_succeeded: bool) {
        let tally = self.tally(step, replay);
        tally.repeated += 1;
        if has_succeeded {
            (tally.answered, tally.unanswered) =
                (tally.answered + 1, tally.unanswered.saturating_sub(1));
            self.stranded.retain(|it| (it.step, it.replay.number()) != (step, replay));
        }
    }

    /// Counts all requests of a step but the first one as repetitions.
    pub(crate) fn count_as_repetition(&mut self, step: StepId, replay: u64) {
        let tally = self.tally(step, replay);
        if tally.answered > 0 {
            tally.repeated += tally.answered - 1 + tally.unanswered;
            (tally.answered, tally.unanswered) = (1, 0);
        }
    }

    /// The tallies and the errors of the replays that an earlier ledger lacks.
    pub(crate) fn since(&self, earlier: &Ledger) -> Ledger {
        let old = BTreeSet::from_iter(earlier.replays().map(|(number, _)| number));
        let (mut tallies, mut errors) = (self.tallies.clone(), self.errors.clone());
        tallies.retain(|(_, replay), _| !old.contains(replay));
        errors.retain(|(_, replay), _| !old.contains(replay));
        Ledger { tallies, errors, ..Ledger::default() }
    }

    /// Adds the ledger of another client.
    pub fn add(&mut self, other: &Ledger) {
        self.begun += other.begun;
        self.unusual.extend(other.unusual.clone());
        self.foreign.extend(other.foreign.clone());
        self.whole.extend(&other.whole);
        self.requests.extend(&other.requests);
        self.scripted = self.scripted.take().or_else(|| other.scripted.clone());
        self.stranded.extend(other.stranded.iter().cloned());
        self.waiting.extend(other.waiting.clone());
        self.doubled.extend(&other.doubled);
        self.failed_clicks.extend(&other.failed_clicks);
        self.reached.extend(&other.reached);
        self.errors.extend(other.errors.clone());
        for (key, its) in &other.tallies {
            let own = self.tallies.entry(*key).or_default();
            *own = own.combine(*its, u32::saturating_add);
        }
        // The later of two equal requests may rightly get another answer.
        self.unusual.retain(|_, it| !self.doubled.contains_key(&it.replay));
    }
}
