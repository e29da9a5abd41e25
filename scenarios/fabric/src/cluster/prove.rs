//! Test of a strategy: runs it as a cluster, first under crashes alone to measure times, then under
//! all faults to test both guarantees.

use std::time::Duration;

use serde::Serialize;
use stormglass_campaign::{Found, Options, Recovery, Registry, Report, campaign};
use stormglass_fabric::reconciliation::Target;
use stormglass_fabric::strategy::{Assumptions, ConsensusKind, FabricStrategy, PlacementPolicy};
use stormglass_simulator::{Faults, Scenario as _, Settings};

use super::plans::{ALL_FAULTS, PLAN};
use super::{Fabric, Plan, liveness, setup, times};

/// The result of the test.
#[derive(Clone, Debug, Serialize)]
pub struct Proof {
    /// The name of the strategy.
    pub strategy: String,
    /// True if both guarantees held.
    pub kept: bool,
    /// True if it was interrupted before the last seed.
    pub interrupted: bool,
    /// The error of the original's check, if any.
    pub refused: Option<String>,
    /// The errors of the strict check.
    pub incoherent: Vec<String>,
    /// The first guarantee: there are never two who decide.
    pub never_split_brain: Option<Guarantee>,
    /// The second guarantee: the cluster recovers after all faults.
    pub always_resolves: Option<Guarantee>,
    /// The reason why no cluster can run the strategy, if any.
    pub unrunnable: Option<String>,
    /// Measured times, with the settings that they depend on.
    pub times: Vec<Measured>,
    /// Number of seeds.
    pub seeds_run: u64,
    /// The failures.
    pub failures: Vec<Found>,
}

/// One of the two guarantees.
#[derive(Clone, Debug, Serialize)]
pub struct Guarantee {
    /// True if it held in all runs.
    pub held: bool,
    /// The numbers of the violated properties.
    pub violated: Vec<String>,
}

/// A measured time.
#[derive(Clone, Debug, Serialize)]
pub struct Measured {
    /// Its description.
    pub what: &'static str,
    /// The settings that it depends on.
    pub configured: String,
    /// The time limit, in seconds.
    pub bound_s: Option<f64>,
    /// The mean or the median, in seconds.
    pub usual_s: f64,
    /// The maximum, in seconds.
    pub most_s: f64,
    /// Number of measurements.
    pub count: u64,
}

impl Proof {
    /// The result in a few words.
    pub fn verdict(&self) -> &'static str {
        if self.interrupted && self.failures.is_empty() {
            return "interrupted before anything failed: there is no verdict";
        }
        match (self.refused.is_none(), self.unrunnable.is_none(), self.kept) {
            (true, true, true) => "accepted, and good",
            (true, true, false) => "accepted, and bad",
            (true, false, _) => "accepted, and no cluster can run it",
            (false, true, true) => "refused, and fine",
            (false, true, false) => "refused, and bad",
            (false, false, _) => "refused, and no cluster could run it",
        }
    }
}

const CRASHES: Faults = Faults { crash: true, lose_unflushed: true, ..Faults::NONE };

static QUIET: Plan = Plan {
    name: "fabric-strategy-crashes",
    about: "A strategy under crashes alone.",
    settings: || Settings { faults: CRASHES, ..setup::settings() },
    ..PLAN
};

static ROUGH: Plan = Plan {
    name: "fabric-strategy",
    about: "A strategy under all faults.",
    settings: || Settings { faults: ALL_FAULTS, ..setup::settings() },
    target: Some(Target::HOMELAB),
    ..PLAN
};

/// Number of seeds in the first, short campaign.
const FIRST: u64 = 24;
/// Maximal number of events for shrinking a failure, which takes some seconds.
const SHRINK_EVENTS: u64 = 30_000_000;
/// Size of the largest simulated cluster.
const MOST_VOTERS: u32 = 7;

/// The cluster is too large to be simulated.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error(
    "consensus.kind.quorum_size is {voters}, and clusters of up to {MOST_VOTERS} voters are simulated"
)]
pub struct TooManyVoters {
    voters: u32,
}

/// The assumptions that hold in the simulated cluster.
pub fn assumptions(strategy: &FabricStrategy) -> Assumptions {
    Assumptions {
        delay_ms: 5,
        flush_ms: 2,
        partition_ms: setup::STORM.as_millis() as u32,
        voters: strategy.consensus.quorum_size(),
        zones: Some(2),
        racks: Some(2),
        operators: 0,
    }
}

/// True if the scenario is one of those that run a strategy.
pub fn is_of_strategy(scenario: &str) -> bool {
    [&QUIET, &ROUGH].iter().any(|plan| plan.name == scenario)
}

/// The scenarios that run a strategy, to replay their failures.
pub fn worlds(strategy: &FabricStrategy) -> Registry {
    [&QUIET, &ROUGH].into_iter().fold(Registry::new(), |registry, plan| {
        let strategy = strategy.clone();
        registry.with_planted(plan.name, plan.about, Vec::new(), move |_| {
            Fabric::new(plan, None).with_strategy(strategy.clone())
        })
    })
}

/// Runs a strategy as a cluster, for the seeds in `options`. A strategy that fails within the first
/// seeds is not run with the others.
///
/// # Errors
///
/// If the cluster is too large to be simulated.
pub fn prove(strategy: &FabricStrategy, options: &Options) -> Result<Proof, TooManyVoters> {
    let voters = strategy.consensus.quorum_size();
    if voters > MOST_VOTERS {
        return Err(TooManyVoters { voters });
    }
    let incoherent = strategy.examine(&assumptions(strategy));
    let mut proof = Proof {
        strategy: strategy.name.clone(),
        kept: false,
        interrupted: false,
        refused: strategy.prove_liveness().err().map(|error| error.to_string()),
        incoherent: incoherent.iter().map(ToString::to_string).collect(),
        never_split_brain: None,
        always_resolves: None,
        unrunnable: unrunnable(strategy),
        times: Vec::new(),
        seeds_run: 0,
        failures: Vec::new(),
    };
    if proof.unrunnable.is_some() {
        return Ok(proof);
    }
    let scenario = |plan| Fabric::new(plan, None).with_strategy(strategy.clone());
    let rough = scenario(&ROUGH);
    let shrink_attempts = options.shrink_attempts.min(SHRINK_EVENTS / rough.settings().max_events);
    let options = &Options { shrink_attempts, ..options.clone() };
    let seeds = options.seeds.clone();
    let middle = seeds.start.saturating_add(FIRST).min(seeds.end);
    let first = Options { seeds: seeds.start..middle, ..options.clone() };
    let quiet = campaign(&scenario(&QUIET), &first);
    proof.take(&quiet);
    proof.times = detection(strategy, &quiet);
    if proof.failures.is_empty() {
        let mut report = campaign(&rough, &first);
        if report.failures.is_empty() && middle < seeds.end {
            report = campaign(&rough, options);
        }
        proof.take(&report);
        proof.times.extend(convergence(&rough, &report));
    }
    proof.judge();
    Ok(proof)
}

impl Proof {
    fn take(&mut self, report: &Report) {
        self.interrupted |= report.interrupted;
        self.seeds_run += report.seeds_run;
        self.failures.extend(report.failures.iter().cloned());
    }

    /// Sorts the failures by their guarantee. Liveness properties have an L in their number; names
    /// without a number stand for runs that did not end.
    fn judge(&mut self) {
        let all = self.failures.iter().map(|found| found.property.clone());
        let number = |name: &str| name.split_once(": ").map(|(number, _)| number.to_owned());
        let is_live = |name: &String| number(name).is_none_or(|number| number.contains("-L"));
        let (live, safe): (Vec<_>, Vec<_>) = all.partition(is_live);
        let guarantee = |violated: Vec<_>| Guarantee { held: violated.is_empty(), violated };
        (self.never_split_brain, self.always_resolves) =
            (Some(guarantee(safe)), Some(guarantee(live)));
        self.kept = self.failures.is_empty() && !self.interrupted;
    }
}

/// The reason why no cluster can run the strategy, if any.
fn unrunnable(strategy: &FabricStrategy) -> Option<String> {
    let ConsensusKind::OpenRaft { quorum_size, election_timeout_ms, .. } = strategy.consensus.kind;
    if quorum_size == 0 {
        return Some("consensus.kind.quorum_size is zero: nobody would vote".to_owned());
    }
    let cadences = [
        ("consensus.kind.election_timeout_ms", election_timeout_ms),
        ("membership.gossip_cadence_ms", strategy.membership.gossip_cadence_ms),
        ("content.sync_cadence_ms", strategy.content.sync_cadence_ms),
        ("attestation.seal_interval_ms", strategy.attestation.seal_interval_ms),
    ];
    let (name, _) = cadences.iter().find(|(_, millis)| *millis == 0)?;
    Some(format!("{name} is zero: its timer would never stop firing"))
}

fn statistics(report: &Report, names: [&str; 3]) -> Option<(u64, f64, f64)> {
    let [count, millis, most] = names.map(|name| report.facts.get(name));
    let count = count?.total;
    Some((count, millis?.total as f64 / 1e3 / count as f64, most?.most as f64 / 1e3))
}

/// Measured times until a crash is noticed and a new leader is elected, under crashes alone.
fn detection(strategy: &FabricStrategy, report: &Report) -> Vec<Measured> {
    let membership = &strategy.membership;
    let (failsafe, gossip) = (membership.failure_detector_timeout_ms, membership.gossip_cadence_ms);
    let longest = strategy.consensus.election_timeout().into_inner();
    let measured = [
        (
            "a crash is noticed",
            format!("failsafe {failsafe} ms, then at the next round of {gossip} ms"),
            Duration::from_millis(u64::from(failsafe) + 2 * u64::from(gossip)),
            times::NOTICED,
        ),
        (
            "a leader is succeeded",
            format!("election timeout {:?} to {:?}", longest.0, longest.1),
            longest.1 * 6,
            times::SUCCEEDED,
        ),
    ];
    let measured = measured.into_iter().filter_map(|(what, configured, bound, names)| {
        let (count, usual_s, most_s) = statistics(report, names)?;
        let bound_s = Some(bound.as_secs_f64());
        Some(Measured { what, configured, bound_s, usual_s, most_s, count })
    });
    measured.collect()
}

/// Measured times of recovery after the last fault.
fn convergence(scenario: &Fabric, report: &Report) -> Vec<Measured> {
    let (strategy, bounds) = (&scenario.strategy, scenario.bounds());
    let tick = strategy.reconciliation.millis();
    let of = |what, name: &str, bound: Duration, configured: String| {
        let Recovery { count, median_s, max_s, .. } = *report.recovery.get(name)?;
        let bound_s = Some(bound.as_secs_f64());
        Some(Measured { what, configured, bound_s, usual_s: median_s, most_s: max_s, count })
    };
    let gossip = strategy.membership.gossip_cadence_ms;
    let placement = match &strategy.placement {
        PlacementPolicy::ZoneAware { min_zones } => format!("{min_zones} zones"),
        PlacementPolicy::RackAware { min_racks } => format!("{min_racks} racks"),
        PlacementPolicy::LatencyAware { max_p99_ms } => format!("below {max_p99_ms} ms"),
        PlacementPolicy::Spread => "spread".to_owned(),
        PlacementPolicy::None => "anywhere".to_owned(),
    };
    let (gossip, ticks) = (format!("gossip {gossip} ms"), format!("four ticks of {tick} ms"));
    let tick = format!("tick {tick} ms");
    let sync = format!("sync {} ms", strategy.content.sync_cadence_ms);
    let seal = format!("seal {} ms", strategy.attestation.seal_interval_ms);
    let all = [
        of("everybody sees everybody", liveness::ALL_SEEN, bounds.seen, gossip),
        of("everybody follows one leader", liveness::ONE_LEADER, bounds.led, ticks),
        of("roles are where they should be", liveness::REPLACED, bounds.settled, tick),
        of("workloads are where they should be", liveness::PLACED, bounds.settled, placement),
        of("blobs are where they are needed", liveness::BLOBS_THERE, bounds.fetched, sync),
        of("everything is sealed", liveness::ALL_SEALED, bounds.sealed, seal),
    ];
    all.into_iter().flatten().collect()
}
