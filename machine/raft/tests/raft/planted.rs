//! Every planted bug is detected, either by a script or by the oracle under random faults.

use std::panic::catch_unwind;

use stormglass_raft::Bug;

use super::random_faults::run_seed;
use super::scripts::SCRIPTS;

/// The bugs that random faults rarely reveal, in the order of their scripts.
const SCRIPTED: &[Bug] = &[
    Bug::VoteClearedFirst,
    Bug::VoteClearedInTerm,
    Bug::OldGrants,
    Bug::StaleLeaderResetsTimer,
    Bug::SameTimeout,
    Bug::HigherTermUnanswered,
    Bug::ReadKeyedByClient,
    Bug::OldRoundConfirms,
    Bug::LeaseFromReceipt,
    Bug::QuorumNotRecounted,
    Bug::PreVoteIgnoresLeader,
    Bug::PreVoteTermIgnored,
    Bug::FormerLeaderRefused,
    Bug::NoCheckQuorum,
    Bug::TransferNeverEnds,
    Bug::GroupsMixedUp,
    Bug::OldDiskCounts,
];

#[test]
fn every_script_fails_with_its_bug() {
    assert_eq!(SCRIPTS.len(), SCRIPTED.len());
    for ((what, script), bug) in SCRIPTS.iter().zip(SCRIPTED.iter().copied()) {
        let holds = script(Box::new(move |options| options.with_bug(bug)));
        assert!(!holds, "with {} it is still so: {what}", bug.name());
    }
}

#[test]
#[ignore = "slow"]
fn random_faults_reveal_every_other_bug() {
    for bug in Bug::ALL.iter().copied().filter(|bug| !SCRIPTED.contains(bug)) {
        // A panic counts as well: some bugs leave a node in a state from which it cannot continue.
        let fails = |seed| {
            let run = || run_seed(seed, move |options| options.with_bug(bug));
            catch_unwind(run).map_or(true, |violations| !violations.is_empty())
        };
        assert!((0..4_000).any(fails), "no seed reveals {}", bug.name());
    }
}

#[test]
fn bug_names_and_numbers_are_unique() {
    let mut names: Vec<_> = Bug::ALL.iter().map(|bug| bug.name()).collect();
    let numbered = |name: &str| name.starts_with('R') && name.as_bytes()[3] == b'-';
    assert!(names.iter().all(|name| numbered(name)), "{names:?}");
    names.dedup_by_key(|name| name[..3].to_owned());
    assert_eq!(names.len(), Bug::ALL.len());
}
