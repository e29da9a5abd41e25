//! The additions of the scenarios that vary every option: knobs, clients and wrong answers.

use std::time::Duration;

use stormglass_machine::{Machine, Rng};
use stormglass_simulator::{Asked, Attempt, Knob, Knobs};
use stormglass_workflow::{Config, Message, Node, Request};

use super::example::Example;
use super::ghost::WORKER;

type MessageOf<E> = <Node<E> as Machine>::Message;

/// Number of clients.
const CLIENTS: u64 = 8;
/// Number of clients, from the first on, that have a session of their own. The others have none,
/// or share one.
const WITH_SESSION: u32 = 4;
/// Number of sessions that clients share.
const SHARED: u64 = 2;

/// The knobs of the options that other scenarios leave at their defaults.
pub fn knobs() -> [Knob; 5] {
    [
        Knob::one_of("sessions", 64, [3, 1, 0]),
        Knob::one_of("longest backoff ms", 2_000, [100, 25]),
        Knob::one_of("store latency ms", 20, [300, 1]),
        Knob::one_of("patience ms", 200, [1_000, 30, 5]),
        Knob::one_of("lateness ms", 1_000, [40, 1]),
    ]
}

/// The default configuration with the values of [`knobs`].
pub fn config(knobs: &Knobs) -> Config {
    let duration = |knob| Duration::from_millis(knobs.get(knob));
    Config {
        sessions: knobs.get("sessions") as usize,
        longest_backoff: duration("longest backoff ms"),
        store_latency: duration("store latency ms"),
        patience: duration("patience ms"),
        lateness: duration("lateness ms"),
        ..Config::default()
    }
}

/// Draws a request. Not inlined, since it is large and has several callers.
#[inline(never)]
pub fn request<E: Example>(rng: &mut Rng) -> Request<E::Input> {
    Request::new(E::input(rng))
}

/// Draws bursts of requests before the time `end`. Some repeat an earlier one: at once, after its
/// response, or after later inputs of its session.
pub fn requests<E: Example>(
    end: Duration,
    rng: &mut Rng,
    asked: &mut Vec<Asked<Request<E::Input>>>,
) {
    let (most, latest) = (4 << rng.below(4), end.as_millis() as u64 >> rng.below(8));
    for sequence in 0..rng.within(1..=most) {
        let client = rng.below(CLIENTS) as u32;
        let at = Duration::from_millis(rng.below(latest));
        let drawn = match rng.below(3) {
            _ if client < WITH_SESSION => request::<E>(rng),
            0 => request::<E>(rng),
            1 if !asked.is_empty() => rng.pick(asked).request.clone(),
            _ => request::<E>(rng).in_session(CLIENTS + rng.below(SHARED), sequence),
        };
        asked.push(Asked { client, at, node: WORKER, request: drawn });
    }
}

/// Puts a request into the session of its client, if that has one.
pub fn stamp<I: Clone>(attempt: Attempt, request: &Request<I>) -> Request<I> {
    match attempt.client < WITH_SESSION {
        true => request.clone().in_session(attempt.client.into(), attempt.nth.into()),
        false => request.clone(),
    }
}

/// Replaces the result in an answer, so that the external system contradicts itself.
pub fn contradict<E: Example>(message: &MessageOf<E>, value: u64) -> Option<MessageOf<E>> {
    let Message::Completed { id, .. } = message else { return None };
    let position = value.checked_rem(E::RESULTS.len() as u64)?;
    Some(Message::Completed { id: id.clone(), result: E::RESULTS[position as usize].clone() })
}
