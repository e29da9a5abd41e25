//! Clocks drift and are set, and processes are paused: within the bound that leases rely on, and
//! far beyond it. Beyond the bound, reads by lease may be stale, but nothing else may break.

use std::time::Duration;

use stormglass_machine::Rng;
use stormglass_raft::{Bug, Options, Role};
use stormglass_simulator::{
    Asked, Faults, Property, Scenario as _, Settings, Verdict, World, ensure,
};

use super::findings::Judge;
use super::host::RaftRequest;
use super::limits::{CLOCK_DRIFT_PER_MILLION, longest_lease, shortest_timeout};
use super::plan::{self, Plan, Replicated};
use super::workload::Workload;

/// Clock drift within the bound.
pub const PLAN: Plan = Plan {
    name: "raft-clocks",
    about: "Clocks drift up to the bound that leases assume, and wall clocks jump.",
    nodes: 3..=5,
    settings,
    ask: plan::operations::<7>,
    sometimes: properties,
    bugs: &[Bug::LeaseFromReceipt, Bug::LeaseByWallClock],
    ..plan::PLAN
};

/// Clock drift beyond the bound.
pub const BEYOND: Plan = Plan {
    name: "raft-clocks-beyond",
    about: "Clocks drift far beyond the bound of leases; reads may be stale, all else holds.",
    nodes: 3..=3,
    settings: settings_beyond,
    configure: configure_beyond,
    ask: ask_beyond,
    sometimes: sometimes_beyond,
    clocks_are_sound: false,
    bugs: &[],
    ..PLAN
};

fn settings() -> Settings {
    let faults = Faults {
        delay: true,
        drop: true,
        cut: true,
        pause: true,
        late_timer: true,
        client_link: true,
        clock_offset: Duration::from_secs(1),
        clock_drift_ppm: CLOCK_DRIFT_PER_MILLION,
        clock_step: Duration::from_secs(2),
        ..Faults::NONE
    };
    Settings { faults, ..plan::settings() }
}

fn settings_beyond() -> Settings {
    let settings = settings();
    let faults = Faults { clock_drift_ppm: 500_000, ..settings.faults };
    let (latency, storm) = (Duration::from_millis(3), plan::FAULT_PHASE * 2);
    Settings { faults, latency, storm, ..settings }
}

/// All nodes use leases that assume little drift, and a silent leader is replaced soon.
fn configure_beyond(options: Options, _: u32) -> Options {
    let shortest = shortest_timeout(&options);
    let election_timeout = shortest..=shortest + Duration::from_millis(30);
    let options = Options { election_timeout, clock_drift_per_million: 10_000, ..options };
    let longest = longest_lease(&options, options.clock_drift_per_million);
    options.with_lease_duration(Some(longest))
}

fn ask_beyond(count: u32, dice: &mut Rng, asked: &mut Vec<Asked<RaftRequest>>) {
    let mut workload = Workload::new(count, dice, asked, plan::FAULT_PHASE * 2);
    workload.operations(9);
    // Nodes with fast clocks win the elections. Only transfers let a node with a slow clock lead.
    workload.transfers(32);
}

/// A lease must be safe for the extremes of this scenario's clocks. Two leases overlap only if a run
/// has both extremes and a very quick election, which is too rare to wait for.
fn leases_allow_for_drift(world: &World<'_, Replicated>) -> Verdict {
    let drift = world.scenario().settings().faults.clock_drift_ppm;
    world.live().try_for_each(|(node, raft)| {
        let (lease, longest) =
            (raft.options().lease_duration, longest_lease(raft.options(), drift));
        ensure(lease <= Some(longest), || {
            format!("node {node} has leases of {lease:?}, but only {longest:?} are safe")
        })
    })
}

fn properties() -> Vec<Property<Replicated>> {
    let mut all = sometimes();
    all.push(Property::finally("lease-allows-for-drift", leases_allow_for_drift));
    all
}

fn sometimes() -> Vec<Property<Replicated>> {
    vec![Property::sometimes("a leader holds a lease", |world, node| {
        world.machine(node).role() == Role::Leader
            && world.machine(node).lease_is_valid(world.clock(node))
    })]
}

fn sometimes_beyond() -> Vec<Property<Replicated>> {
    let mut all = sometimes();
    all.push(Property::sometimes("two nodes hold leases at once", |world, _| {
        world.ghost().findings().count(Judge::LeaseExclusive) > 0
    }));
    all
}
