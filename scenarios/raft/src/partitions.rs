//! Links are cut, clogged and slow, in one or both directions, and some never heal.

use std::time::Duration;

use stormglass_raft::{Bug, Options, Role};
use stormglass_simulator::{Faults, Property};

use super::plan::{self, Plan, Replicated};

pub const PLAN: Plan = Plan {
    name: "raft-partitions",
    about: "Links are cut, clogged and slow; a connected majority makes progress.",
    nodes: 3..=5,
    settings: || plan::under(FAULTS),
    configure,
    ask: plan::operations::<6>,
    sometimes,
    bugs: &[
        Bug::DuplicateGrants,
        Bug::OldGrants,
        Bug::VoteClearedInTerm,
        Bug::VotesTwice,
        Bug::StaleLeaderResetsTimer,
        Bug::TermFalls,
        Bug::HalfIsMajority,
        Bug::IndexAmbiguous,
        Bug::NeverTruncates,
        Bug::MatchIsLastIndex,
        Bug::OverwritesNeedlessly,
        Bug::CommandsBeforeElected,
        Bug::DeposedLeaderAppends,
        Bug::ReadUnconfirmed,
        Bug::ReadKeyedByClient,
        Bug::OldRoundConfirms,
        Bug::ReadDropped,
        Bug::PreVoteIgnoresLeader,
        Bug::PreVoteTermIgnored,
        Bug::FormerLeaderRefused,
        Bug::NoCheckQuorum,
    ],
    ..plan::PLAN
};

const FAULTS: Faults = Faults {
    delay: true,
    drop: true,
    duplicate: true,
    cut: true,
    clog: true,
    throttle: true,
    slow_link: true,
    pause: true,
    client_link: true,
    core: true,
    gray_failure: true,
    ..Faults::NONE
};

/// Every other node batches proposals for long, so that it may have lost its leadership before it
/// appends them.
fn configure(options: Options, count: u32) -> Options {
    let batch_delay = Duration::from_millis(u64::from(options.node.0 % 2) * 20);
    Options { batch_delay, follower_reads: true, ..(plan::PLAN.configure)(options, count) }
}

fn sometimes() -> Vec<Property<Replicated>> {
    vec![
        Property::sometimes("two nodes lead at once", |world, _| {
            world.ghost().tally().elections > 1
                && world.live().filter(|(_, raft)| raft.role() == Role::Leader).count() > 1
        }),
        Property::sometimes("a log is cut", |world, _| world.ghost().tally().truncations > 0),
    ]
}
