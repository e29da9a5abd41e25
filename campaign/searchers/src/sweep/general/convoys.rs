//! The runs in which one transaction stalls while others pass it in turn.
//!
//! Many anomalies need that shape, on keys that no earlier transaction has written. Random times seldom give it. A round costs
//! only its statements, so one run has as many rounds as its keys and its fault phase allow.

use std::time::Duration;

use stormglass_machine::Rng;
use stormglass_simulator::internal::execution::{Ask, Example, Schedule};
use stormglass_simulator::internal::steps::{Action, Actor};
use stormglass_simulator::internal::strategy::{MILLISECOND, whole_millis};

use crate::System;
use crate::sweep::lists::Listed;
use crate::sweep::trial::{Trial, spec_of};
use crate::sweep::waves::{Planned, Targets};

/// Number of the rounds of all runs, unless that needs more runs than [`MOST_RUNS`].
const ROUNDS: u32 = 800;
const MOST_RUNS: u32 = 32;
/// A run has this number of rounds even if it must use its keys again.
const FEWEST_ROUNDS: u64 = 25;
/// Number of the transactions that pass the stalled one.
const PASSING: u32 = 2;
/// A transaction stalls after so many round trips. The first one mostly only begins it.
const ROUND_TRIPS: [u32; 5] = [1, 2, 2, 2, 3];

/// The runs for a system whose first type of request has this list. A transaction in one message cannot stall halfway.
pub(super) fn runs(
    system: &System,
    listed: &Listed,
    targets: &mut Targets,
) -> Option<Vec<Planned>> {
    let keys =
        system.workload.keys_of_transactions.filter(|_| system.workload.has_second_client())?;
    let mut sent = listed.steps.iter().filter_map(|it| match it.action {
        Action::Sends(passage) if it.actor == Actor::Client && listed.awaits(it) => {
            Some([it.id.node, passage.peer])
        }
        _ => None,
    });
    let [client, server] = sent.nth(1)?;

    let (start, took) = (listed.request?.0, whole_millis(listed.took()?) + MILLISECOND);
    let length = took * (PASSING + 1);
    let fitting = system.settings.storm.checked_sub(start)?.as_millis() / length.as_millis();
    let rounds = (keys / 2).max(FEWEST_ROUNDS).min(fitting as u64).min(ROUNDS.into()) as u32;
    let target = targets.add("a transaction stalls while others pass it");
    let planned = |run: u32| {
        let (mut asks, mut episodes) = (Vec::new(), Vec::new());
        for (round, nth) in (run * rounds..).zip(0..rounds) {
            let begins = start + length * nth;
            let at = begins + time_until_stall(system, round).min(took);
            asks.push(Ask::Rival(Example { kind: 0, round, client: 0, at: begins }));
            asks.extend(
                (1..=PASSING).map(|kind| Ask::Rival(Example { kind, round, client: 1, at })),
            );
            episodes.push(system.clog((client, server), at, took * PASSING)?);
        }
        let spec = spec_of(Schedule { asks: Some(asks), episodes, ..Schedule::default() });
        Some(Planned {
            trial: Trial { request: Some(0), ..Trial::default() },
            spec,
            target: target.clone(),
        })
    };
    (0..ROUNDS.checked_div(rounds)?.min(MOST_RUNS)).map(planned).collect()
}

/// The clog begins while an answer is on its way.
fn time_until_stall(system: &System, round: u32) -> Duration {
    let round_trips = *Rng::new(round.into(), "stall", 0).pick(&ROUND_TRIPS);
    system.settings.latency * (4 * round_trips - 1) / 2
}
