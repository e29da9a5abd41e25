//! The effects of a run, and the checker that finds repeated ones.
//!
//! A call *repeats* an earlier one if it has the same content, and the caller has not got the earlier answer. Correct
//! systems also make equal calls, so three rules spare them:
//!
//! - Two users may buy the same. So there must be more equal calls than the clients have sent requests of any one type,
//!   unless each request has had a content of its own.
//! - One request may make several equal calls. So there must be no such surplus without missing answers.
//! - A heartbeat goes on after a lost answer. So the repetition must come sooner than the equal calls around it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crate::call::Call;
use crate::keys::Key;
use crate::repetition::Repetition;
use crate::session::Caller;

/// A call that has changed the outside world.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Effect {
    /// Its name without ids, such as `POST api.stripe.com/v1/charges/*` or `mail`.
    pub pattern: String,
    /// The call with the beginning of its body.
    pub text: String,
    /// Its whole text, as the recipient of a mail reads it.
    pub message: Arc<str>,
    /// The harm if it occurs twice.
    pub repetition: Repetition,
    /// The node and the connection from which it came.
    pub caller: Caller,
    /// The value of [`Ledger::open_request`] at its time.
    pub open_request: Option<u32>,
    /// The hash of the parts that a retry keeps.
    pub content: [u8; 32],
    /// The time of the provider's clock.
    pub at: Duration,
    /// It has an idempotency key, so its caller could safely repeat it.
    pub has_key: bool,
    /// The answer to the previous equal call was overdue at its time.
    pub is_retry: bool,
    delivery: Delivery,
    /// The number of requests of the most frequent type, up to its time.
    requests: usize,
}

/// The progress of an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Delivery {
    Withheld,
    Sent,
    Received,
}

/// A call that has taken effect again.
#[derive(Debug)]
#[non_exhaustive]
pub struct Repeat<'l> {
    /// The second effect.
    pub effect: &'l Effect,
    /// The harm. It is lower than that of the effect if no request can have caused the call.
    pub repetition: Repetition,
}

/// The effects of a run, and the requests that may have caused them.
#[derive(Debug)]
pub struct Ledger {
    /// The number of the latest request for which a client waits. Stories show its steps.
    pub open_request: Option<u32>,
    effects: Vec<Effect>,
    /// The positions of the effects of each content.
    equal: BTreeMap<[u8; 32], Vec<usize>>,
    /// The position of the effect whose answer each connection awaits.
    awaited: BTreeMap<u32, usize>,
    /// Number of requests of each type.
    requests: BTreeMap<String, usize>,
    round_trip: Duration,
    has_clients: bool,
}

impl Ledger {
    /// Creates an empty one. No retry can arrive sooner than a `round_trip` after its call.
    pub fn new(round_trip: Duration, has_clients: bool) -> Ledger {
        let (effects, equal, awaited, requests) = Default::default();
        Ledger { open_request: None, effects, equal, awaited, requests, round_trip, has_clients }
    }

    /// The effects so far, the oldest first.
    pub fn effects(&self) -> &[Effect] {
        &self.effects
    }

    /// Notes that a client has sent a request of this type to the system.
    pub fn note_request(&mut self, kind: &str) {
        *self.requests.entry(kind.to_owned()).or_default() += 1;
    }

    /// Notes that data of a provider has reached an open socket of its caller.
    pub fn note_received(&mut self, connection: u32) {
        self.advance(connection, Delivery::Sent, Delivery::Received);
    }

    pub(crate) fn note_sent(&mut self, caller: Caller) {
        self.advance(caller.connection, Delivery::Withheld, Delivery::Sent);
    }

    fn advance(&mut self, connection: u32, from: Delivery, to: Delivery) {
        let effect = self.awaited.get(&connection).map(|position| &mut self.effects[*position]);
        if let Some(effect) = effect.filter(|it| it.delivery == from) {
            effect.delivery = to;
        }
    }

    /// Adds an effect. Returns true if its caller may have missed the answer to the previous equal one.
    pub(crate) fn add(
        &mut self,
        call: &Call,
        repetition: Repetition,
        caller: Caller,
        at: Duration,
    ) -> bool {
        let content = call.content();
        let equal = self.equal.entry(content).or_default();
        let is_retry = equal.last().map(|position| &self.effects[*position]).is_some_and(|last| {
            // The clock of the provider may run a little slower than the network.
            last.delivery != Delivery::Received && at >= last.at + self.round_trip * 3 / 4
        });
        equal.push(self.effects.len());
        // A caller that sends a further call without waiting does not miss the earlier answer.
        if let Some(earlier) = self.awaited.insert(caller.connection, self.effects.len()) {
            self.effects[earlier].delivery = Delivery::Received;
        }
        self.effects.push(Effect {
            pattern: call.pattern(),
            text: call.text(),
            message: call.message().into(),
            repetition,
            caller,
            content,
            at,
            has_key: Key::of(call).is_some(),
            delivery: Delivery::Withheld,
            open_request: self.open_request,
            requests: self.most_requests(),
            is_retry,
        });
        is_retry
    }

    fn most_requests(&self) -> usize {
        self.requests.values().copied().max().unwrap_or(0)
    }

    /// True if the calls with this pattern tell their requests apart, as by the number of an order: they have as many
    /// contents as there are requests, and only retries share one.
    fn is_distinctive(&self, pattern: &str) -> bool {
        let classes = self.equal.values().filter(|all| self.effects[all[0]].pattern == pattern);
        classes.clone().count() >= self.most_requests()
            && classes.flat_map(|all| &all[1..]).all(|it| self.effects[*it].is_retry)
    }

    /// The first repetition of each content, the oldest first. Later calls can excuse one, so ask at the end of a run.
    pub fn repeats(&self) -> Vec<Repeat<'_>> {
        let classes =
            self.equal.values().map(|all| Vec::from_iter(all.iter().map(|it| &self.effects[*it])));
        let mut repeats = Vec::from_iter(classes.filter_map(|equal| {
            let (effect, has_cause) = (
                repeat_among(&equal, || self.is_distinctive(&equal[0].pattern))?,
                equal[0].requests > 0,
            );
            let repetition = match effect.repetition {
                Repetition::Harmless => return None,
                _ if self.has_clients && !has_cause => Repetition::Tolerated,
                repetition => repetition,
            };
            Some(Repeat { effect, repetition })
        }));
        repeats.sort_by_key(|it| it.effect.at);
        repeats
    }
}

/// The first of some equal calls that none of the three rules explains.
fn repeat_among<'l>(equal: &[&'l Effect], is_distinctive: impl Fn() -> bool) -> Option<&'l Effect> {
    let is_surplus = |count: usize, effect: &Effect| count > effect.requests.max(1);
    let first_attempts = equal.iter().filter(|it| !it.is_retry);
    if first_attempts.zip(1..).any(|(effect, count)| is_surplus(count, effect)) {
        return None;
    }
    let interval = |nth: usize| Some(equal.get(nth)?.at - equal[nth.checked_sub(1)?].at);
    let usual_interval = |nth: usize| interval(nth).filter(|_| !equal[nth].is_retry);
    let is_repeat = |&nth: &usize| {
        let mut around = [nth - 1, nth + 1].into_iter().filter_map(usual_interval);
        equal[nth].is_retry
            && (is_surplus(nth + 1, equal[nth]) || is_distinctive())
            && around.all(|usual| interval(nth) < Some(usual / 2))
    };
    (1..equal.len()).find(is_repeat).map(|nth| equal[nth])
}
