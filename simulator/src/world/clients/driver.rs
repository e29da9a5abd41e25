//! The state of each client in a run, and its next step.

use std::collections::VecDeque;
use std::hash::{Hash, Hasher};
use std::time::Duration;

use stormglass_history::{CallId, ClientId, History};
use stormglass_machine::{Machine, NodeId, Rng, Time};

use super::last::Progress;
use super::{Attempt, Clients, Earlier, Reply};
use crate::decisions::Table;
use crate::faults::FIRST_LOAD_CLIENT;

/// All clients of a run.
pub(crate) struct Driver<M: Machine> {
    /// `None` if no client waits for answers.
    pub(crate) clients: Option<Clients<M>>,
    pub(crate) history: History<M::Request, M::Response>,
    /// In the order of their numbers.
    states: Vec<State>,
    /// Answers that have not arrived yet.
    answers: Vec<Option<Answer<M::Response>>>,
    /// The empty places among the answers.
    free: Vec<u32>,
    /// The attempt that completed each call. Further answers to it belong to the same call.
    completed: Table<Attempt, CallId>,
    pub(crate) last: Progress<M::Response>,
}

/// An answer that has not arrived yet.
#[derive(Clone)]
pub(crate) struct Answer<R> {
    pub(crate) attempt: Attempt,
    pub(crate) response: R,
    arrives: Time,
    /// The client reacts only to the first answer. Further ones are recorded.
    pub(crate) is_first: bool,
}

#[derive(Clone)]
struct State {
    client: u32,
    /// The operations that are due while another is open, by their positions in the plan.
    waiting: VecDeque<usize>,
    open: Option<Open>,
}

/// An operation that has begun.
#[derive(Clone)]
pub(crate) struct Open {
    pub(crate) position: usize,
    pub(crate) nth: u32,
    /// Number of the attempt, from 0.
    pub(crate) attempt: u32,
    /// The node of this attempt.
    pub(crate) node: NodeId,
    /// The client pauses before this attempt.
    pub(crate) pausing: bool,
    /// A bit for each attempt that may have taken effect, or may yet.
    doubtful: u64,
    /// A bit for each attempt that was answered.
    answered: u64,
    rng: Rng,
}

/// The next step of a client.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Step {
    /// It continues to wait.
    Wait,
    /// It asks now.
    Ask,
    /// It asks at this time.
    Pause(Time),
    Complete,
    Fail,
    GiveUp,
}

impl<M: Machine> Driver<M> {
    pub(crate) fn new(clients: Option<Clients<M>>) -> Self {
        Driver {
            clients,
            history: History::new(),
            states: Vec::new(),
            answers: Vec::new(),
            free: Vec::new(),
            completed: Table::default(),
            last: Progress::new(),
        }
    }

    pub(crate) fn reset(&mut self) {
        if self.clients.is_some() {
            self.history.clear();
            self.states.clear();
            self.answers.clear();
            self.free.clear();
            self.completed.clear();
            self.last = Progress::new();
        }
    }

    pub(crate) fn policy(&self) -> Clients<M> {
        self.clients.expect("there are clients that wait for answers")
    }

    /// Latency of a request or an answer.
    pub(crate) fn latency(&self) -> Duration {
        self.policy().latency
    }

    /// Timeout of an attempt.
    pub(crate) fn timeout(&self) -> Duration {
        self.policy().timeout
    }

    /// The request of an attempt.
    pub(crate) fn stamped(&self, attempt: Attempt, request: &M::Request) -> M::Request {
        (self.policy().stamp)(attempt, request)
    }

    /// The completed operations of a client.
    pub(crate) fn earlier(&self, client: u32) -> Earlier<'_, M::Request, M::Response> {
        // Each request of a steady load has a new client, which must not search the whole history.
        let has_asked = self.states.binary_search_by_key(&client, |state| state.client).is_ok();
        let calls = if has_asked { self.history.calls() } else { &[] };
        Earlier { client: ClientId(client), calls }
    }

    pub(crate) fn history_of(&mut self, client: u32) -> HistoryOf<'_, M> {
        HistoryOf { client: ClientId(client), history: &mut self.history }
    }

    fn state(&mut self, client: u32) -> &mut State {
        let place = self.states.binary_search_by_key(&client, |state| state.client);
        let place = place.unwrap_or_else(|place| {
            self.states.insert(place, State { client, waiting: VecDeque::new(), open: None });
            place
        });
        &mut self.states[place]
    }

    /// The current operation of a client.
    pub(crate) fn open(&self, client: u32) -> Option<&Open> {
        let place = self.states.binary_search_by_key(&client, |state| state.client).ok()?;
        self.states[place].open.as_ref()
    }

    /// True if a client can begin an operation now. Otherwise it will do so later.
    pub(crate) fn is_free_for(&mut self, client: u32, position: usize) -> bool {
        let is_free = self.open(client).is_none() && self.last.demand_of(client).is_none();
        if !is_free {
            self.state(client).waiting.push_back(position);
        }
        is_free
    }

    /// True if only the clients of a steady load have operations.
    pub(crate) fn are_idle(&self) -> bool {
        let mut planned = self.states.iter().take_while(|state| state.client < FIRST_LOAD_CLIENT);
        self.last.demands.is_empty() && planned.all(|state| state.open.is_none())
    }

    /// Ends an operation that the client will repeat.
    pub(crate) fn rest(&mut self, client: u32) {
        self.state(client).open = None;
    }

    pub(crate) fn begin(
        &mut self,
        seed: u64,
        position: usize,
        Attempt { client, nth, attempt }: Attempt,
        node: NodeId,
    ) {
        let rng = Rng::new(seed, "client", u64::from(client) << 32 | u64::from(nth));
        let open =
            Open { position, nth, attempt, node, pausing: false, doubtful: 0, answered: 0, rng };
        self.state(client).open = Some(open);
    }

    /// Ends an operation. Returns the position of the client's next one, if it is due.
    pub(crate) fn end(&mut self, client: u32) -> Option<usize> {
        let state = self.state(client);
        state.open = None;
        state.waiting.pop_front()
    }

    /// Begins an attempt. Returns it with the position of its operation and the node.
    pub(crate) fn ask(&mut self, client: u32) -> (Attempt, usize, NodeId) {
        let open = self.state(client).open.as_mut().expect("an attempt belongs to an operation");
        open.pausing = false;
        open.doubtful |= 1 << open.attempt;
        (Attempt { client, nth: open.nth, attempt: open.attempt }, open.position, open.node)
    }

    /// True if this is the first answer to an attempt, and its operation is not over.
    pub(crate) fn is_first_answer(&mut self, attempt: Attempt) -> bool {
        let awaited = self.awaiting(attempt).is_some();
        if !awaited {
            return false;
        }
        let open = self.state(attempt.client).open.as_mut().expect("it is awaited");
        let bit = 1 << attempt.attempt;
        let first = open.answered & bit == 0;
        open.answered |= bit;
        first
    }

    /// Time of arrival of a further answer to an attempt. It uses the connection of the first one,
    /// so it arrives after it or not at all.
    pub(crate) fn further_arrives(&self, attempt: Attempt, now: Time) -> Option<Time> {
        let arrives = now + self.latency();
        let sent = self.answers.iter().flatten().filter(|answer| answer.attempt == attempt);
        match sent.map(|answer| answer.arrives).max() {
            Some(before) => Some(arrives.max(before)),
            None => self.completed_by(attempt).map(|_| arrives),
        }
    }

    /// Completes the operation of a client with the answer to this attempt.
    pub(crate) fn complete(&mut self, attempt: Attempt, now: Time, response: M::Response) {
        let call = self.history_of(attempt.client).complete(now, response);
        self.completed.insert(attempt, call);
    }

    /// The call that the answer to an attempt completed.
    fn completed_by(&self, attempt: Attempt) -> Option<CallId> {
        self.completed.get(&attempt).copied()
    }

    /// Records a further answer, if the first one completed the operation.
    pub(crate) fn answered_further(&mut self, attempt: Attempt, now: Time, response: M::Response) {
        if let Some(call) = self.completed_by(attempt) {
            self.history.answer(call, now.as_nanos(), response).expect(FITS);
        }
    }

    /// Sends an answer. Returns its number.
    pub(crate) fn send(
        &mut self,
        attempt: Attempt,
        response: M::Response,
        arrives: Time,
        is_first: bool,
    ) -> u32 {
        let answer = Some(Answer { attempt, response, arrives, is_first });
        if let Some(slot) = self.free.pop() {
            self.answers[slot as usize] = answer;
            return slot;
        }
        self.answers.push(answer);
        self.answers.len() as u32 - 1
    }

    /// Removes an answer that arrives.
    pub(crate) fn receive(&mut self, slot: u32) -> Answer<M::Response> {
        self.free.push(slot);
        self.answers[slot as usize].take().expect("an answer arrives once")
    }

    /// An answer that has not arrived yet.
    pub(crate) fn on_its_way(&self, slot: u32) -> Option<&Answer<M::Response>> {
        self.answers[slot as usize].as_ref()
    }

    /// The operation of an attempt, if it is not over.
    pub(crate) fn awaiting(&self, attempt: Attempt) -> Option<&Open> {
        let open = self.open(attempt.client)?;
        (open.nth == attempt.nth && attempt.attempt <= open.attempt).then_some(open)
    }

    /// The next step of a client after an answer. `repeats` is true for an idempotent request.
    pub(crate) fn answered(
        &mut self,
        attempt: Attempt,
        (reply, repeats): (Reply, bool),
        (now, count): (Time, u32),
    ) -> Step {
        let clients = self.policy();
        let open = self.state(attempt.client).open.as_mut().expect("it waits for it");
        let latest = attempt.attempt == open.attempt && !open.pausing;
        if matches!(reply, Reply::Failed | Reply::Elsewhere(_)) {
            open.doubtful &= !(1 << attempt.attempt);
        }
        match reply {
            Reply::Done => Step::Complete,
            // The client reacts only to the result of its latest attempt.
            _ if !latest => Step::Wait,
            Reply::Failed => open.lost(),
            Reply::Unclear(_) if !repeats => Step::GiveUp,
            Reply::Elsewhere(hint) | Reply::Unclear(hint) => {
                if !open.next_attempt(&clients) {
                    return open.lost();
                }
                match hint.filter(|hint| *hint != open.node && hint.0 < count) {
                    Some(hint) => {
                        open.node = hint;
                        Step::Ask
                    }
                    None => Step::Pause(open.pause(&clients, now, count)),
                }
            }
        }
    }

    /// The next step of a client after a pause or a timeout.
    pub(crate) fn woken(&mut self, client: u32, repeats: bool, count: u32) -> Step {
        let clients = self.policy();
        let open =
            self.state(client).open.as_mut().expect("only a client with an operation is woken");
        if open.pausing {
            return Step::Ask;
        }
        if !repeats || !open.next_attempt(&clients) {
            return Step::GiveUp;
        }
        open.go_elsewhere(count);
        Step::Ask
    }
}

impl Open {
    /// Advances to the next attempt. False if there is none.
    fn next_attempt<M: Machine>(&mut self, clients: &Clients<M>) -> bool {
        let more = self.attempt + 1 < clients.attempts;
        self.attempt += u32::from(more);
        more
    }

    /// The end of an operation without another attempt.
    fn lost(&self) -> Step {
        if self.doubtful == 0 { Step::Fail } else { Step::GiveUp }
    }

    /// Begins a pause before an attempt at another node. Returns its end.
    fn pause<M: Machine>(&mut self, clients: &Clients<M>, now: Time, count: u32) -> Time {
        self.go_elsewhere(count);
        self.pausing = true;
        let pause = clients.pause.as_nanos() as u64;
        now + clients.pause + Duration::from_nanos(self.rng.within(0..=pause))
    }

    /// Draws another node, if there is one.
    fn go_elsewhere(&mut self, count: u32) {
        if count > 1 {
            let other = self.rng.below(u64::from(count) - 1) as u32;
            self.node = NodeId(other + u32::from(other >= self.node.0));
        }
    }
}

impl<M: Machine> Clone for Driver<M> {
    fn clone(&self) -> Self {
        Driver {
            clients: self.clients,
            history: self.history.clone(),
            states: self.states.clone(),
            answers: self.answers.clone(),
            free: self.free.clone(),
            completed: self.completed.clone(),
            last: self.last.clone(),
        }
    }
}

/// Hashes the state on which the future depends.
impl<M: Machine> Hash for Driver<M> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        for State { client, waiting, open } in &self.states {
            (client, waiting).hash(hasher);
            if let Some(Open { nth, attempt, node, pausing, doubtful, answered, rng, .. }) = open {
                (nth, attempt, node, pausing, doubtful, answered, rng.position()).hash(hasher);
            }
        }
    }
}

/// Adds the calls of one client to the history. An error would be a bug of this driver.
pub(crate) struct HistoryOf<'d, M: Machine> {
    client: ClientId,
    history: &'d mut History<M::Request, M::Response>,
}

const FITS: &str = "a client has one operation at a time, and time goes on";

impl<M: Machine> HistoryOf<'_, M> {
    pub(crate) fn invoke(self, now: Time, request: M::Request) {
        self.history.invoke(self.client, now.as_nanos(), request).expect(FITS);
    }

    fn complete(self, now: Time, response: M::Response) -> CallId {
        self.history.complete(self.client, now.as_nanos(), response).expect(FITS)
    }

    pub(crate) fn fail(self, now: Time) {
        self.history.fail(self.client, now.as_nanos()).expect(FITS);
    }

    pub(crate) fn give_up(self, now: Time) {
        self.history.unknown(self.client, now.as_nanos()).expect(FITS);
    }
}
