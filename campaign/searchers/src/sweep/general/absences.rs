//! The runs in which one member of a cluster stays away, while the others work, run their operators and restart.
//!
//! The member must then catch up from peers that have compacted their logs and lost their memory. The outages of seeds seldom
//! nest in this way. A member whose disk stalls still receives messages, and its timers go on.

use stormglass_machine::NodeId;
use stormglass_simulator::internal::execution::{Ask, Example, Schedule};
use stormglass_simulator::internal::strategy::whole_millis;

use crate::sweep::faults::DOWN;
use crate::sweep::roles::Roles;
use crate::sweep::trial::first_request;
use crate::sweep::waves::{Planned, Targets};
use crate::{System, Target};

/// The fault phase is so many times as long as usual, if the manifest allows that.
const PHASES: u32 = 2;
/// Number of the rounds of requests, before, during and after the absence.
const ROUNDS: u32 = 20;
/// Each run has a start of its own, with other `[settings]`. Those often decide when a server compacts its log.
const SEEDS_APART: u64 = 1_200;

/// For each member, one run in which it is partitioned, and one in which it is down. Apart from these, one for each writer in which its
/// disk stalls.
pub(super) fn runs(system: &System, roles: &Roles, targets: &mut Targets) -> [Vec<Planned>; 2] {
    let extension = system.extension_until(system.warm_up + system.phase() * PHASES);
    let (phase, members) = (system.phase() + extension, &roles.members);
    let leaves = first_request(system);
    let lasts = whole_millis(system.strategy.room(leaves, system.warm_up + phase) * 4 / 5);

    let requests = (0..ROUNDS).flat_map(|round| {
        let (client, at) = (
            round % system.workload.clients.max(1),
            system.warm_up + whole_millis(phase * round / ROUNDS),
        );
        (0..system.types()).map(move |kind| Ask::Request(Example { kind, round, client, at }))
    });
    let operators =
        system.plain_operators().map(|it| system.start_of(it, leaves + whole_millis(lasts / 2)));
    let asks = (!system.workload.is_drawn).then(|| Vec::from_iter(requests.chain(operators)));

    let planned = |(nth, (episodes, holds)), target: &Option<Target>| {
        let schedule =
            Schedule { asks: asks.clone(), episodes, extension, holds, ..Schedule::default() };
        let mut run = Planned::of_schedule(schedule, target.clone());
        run.spec.seed = nth * SEEDS_APART;
        run
    };
    let (target, mut outages) =
        (targets.add("a member stays away while the others restart"), Vec::new());
    for &absent in members {
        // The restarts share the last third of the absence. They are kills, since a manifest may allow only one power failure at a time.
        let restart = |(node, nth): (&NodeId, u32)| {
            let after = lasts * 2 / 3 + lasts / 3 * nth / (members.len() as u32 - 1);
            system.crash_losing(0, *node, leaves + whole_millis(after), DOWN)
        };
        let restarts = members.iter().filter(|it| **it != absent).zip(0..).filter_map(restart);
        let [partition, _] = roles.isolations(system, absent, leaves, lasts);
        for absence in partition.into_iter().chain(system.crash(absent, leaves, lasts)) {
            outages.push(([absence].into_iter().chain(restarts.clone()).collect(), Vec::new()));
        }
    }
    let outages = (0..).zip(outages).map(|it| planned(it, &target)).collect();
    let Some(stall) = system.stall(leaves, lasts) else { return [outages, Vec::new()] };
    let target = targets.add("a disk stalls while the requests go on");
    // These need no compacted log, so they can share the start of the sweep.
    let stalls = roles.writers.iter().map(|it| (0, (Vec::new(), vec![(*it, stall)])));
    [outages, stalls.map(|it| planned(it, &target)).collect()]
}
