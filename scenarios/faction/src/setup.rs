//! Common parts of the scenarios: durations, requests of operators, and descriptions.

use std::time::Duration;

use stormglass_faction::{Config, FactionNode, NodeConfig, PeerId, QuorumPolicy, Request};
use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::{Asked, Facts, Faults, MachineInfo, Settings, World};

use super::ghost::Judged;
use super::oracle::ending;

const LATENCY: Duration = Duration::from_millis(10);
/// Long enough for a crash between a write and its durability.
const FLUSH: Duration = Duration::from_millis(1);
const STORM: Duration = Duration::from_millis(1_500);
/// Timers and messages of the fault phase are up to 1.3 s late. A node without any contact asks
/// within another 0.9 s, and completes its participation or gives up within half a second of its
/// first contact. Then there must be a second of silence; one second is to spare.
const CALM: Duration = Duration::from_secs(5);
/// Many times the events of the longest run without a bug.
const MAX_EVENTS: u64 = 20_000;

/// Longer than the collection window, so that windows often end before the first contact.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
const RETRY_INTERVAL_LIMIT: Duration = Duration::from_millis(900);
const COLLECTION_WINDOW: Duration = Duration::from_millis(300);

/// The settings of a scenario with these faults.
pub fn settings(faults: Faults) -> Settings {
    Settings {
        latency: LATENCY,
        flush: FLUSH,
        storm: STORM,
        calm: CALM,
        max_events: MAX_EVENTS,
        faults,
        ..Settings::default()
    }
}

/// The configuration of a node with these members and this quorum, without a deadline.
pub fn config(node: NodeId, members: u32, quorum: usize) -> NodeConfig {
    let members = (0..PeerId::from(members)).collect();
    NodeConfig {
        retry_interval: RETRY_INTERVAL,
        retry_interval_limit: RETRY_INTERVAL_LIMIT,
        collection_window: Some(COLLECTION_WINDOW),
        deadline: None,
        cluster: Config::new(node.0.into(), members, QuorumPolicy::new(quorum)),
    }
}

/// All kinds of requests.
pub const REQUESTS: [Request; 3] =
    [Request::Probe, Request::CompleteLocalParticipation, Request::ExpireDeadline];

/// Adds up to `most` requests of these kinds to random nodes, in half of the seeds. Early times are
/// more likely, since requests matter most before the nodes have concluded.
pub fn operators(
    kinds: &[Request],
    most: u64,
    count: u32,
    dice: &mut Rng,
    asked: &mut Vec<Asked<Request>>,
) {
    if dice.per_million(500_000) {
        return;
    }
    for _ in 0..dice.within(1..=most) {
        let request = *dice.pick(kinds);
        let node = NodeId(dice.below(count.into()) as u32);
        asked.push(Asked { client: 0, at: moment(dice), node, request });
    }
}

/// A time within the fault phase, with a logarithmic distribution: each halving is equally likely.
pub fn moment(dice: &mut Rng) -> Duration {
    let latest = STORM.as_millis() as u64 >> dice.below(10);
    Duration::from_millis(dice.below(latest))
}

/// The functions of the machine that all scenarios share.
pub fn machine_info<S: Judged>() -> MachineInfo<S> {
    MachineInfo { describe, simpler, ..MachineInfo::cloned() }
}

/// The simpler requests that the shrinker may try: a probe is the simplest.
fn simpler(request: &Request) -> Vec<Request> {
    match request {
        Request::Probe => Vec::new(),
        Request::CompleteLocalParticipation | Request::ExpireDeadline => vec![Request::Probe],
    }
}

/// Adds the counters of a run.
pub fn facts<S: Judged>(world: &World<'_, S>, facts: &mut Facts) {
    let ghost = world.ghost();
    ghost.cells.count(facts);
    facts.add("records lost in crashes", ghost.promises.lost_records);
    ending::count(world, facts);
}

/// Describes a node: the peers that it knows and counts, and whether it has announced its
/// readiness.
fn describe(node: &FactionNode) -> String {
    let view = node.view();
    let (knows, counts) = (view.pinging_peers(), view.collecting_peers());
    let ready = if node.has_announced_ready() { ", has said that it is ready" } else { "" };
    format!("knows {knows:?}, counts {counts:?} of {}{ready}", view.required_count())
}
