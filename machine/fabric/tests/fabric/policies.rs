//! The policies: their commands, their convergence, and the effects of the original's bugs.

use std::collections::BTreeSet;

use proptest::prelude::*;
use stormglass_fabric::placement::{Placer, Shortage};
use stormglass_fabric::reconciliation::{
    Formation, Inputs, Placing, Replacement, Target, Topology,
};
use stormglass_fabric::roles::{Command, Fence, MeshShape, NodeRole, Reason, WorkloadId};
use stormglass_fabric::strategy::PlacementPolicy;
use stormglass_fabric::{Bug, MemberId, Planted};

use super::keys::{member, members};
use super::placement::facts;
use super::roles::{any_command, promote, quarantine, sound, submit};
use super::topology::any_topology;

use NodeRole::{ApiServer, ControllerManager, Etcd, Quarantined, Scheduler, Worker};

pub const ALL: [NodeRole; 4] = NodeRole::CONTROL_PLANE;

/// The shape after these commands.
pub fn shape(commands: impl IntoIterator<Item = Command>) -> MeshShape {
    sound(commands).shape().clone()
}

/// The shape after further commands.
fn after(before: &[Command], more: &[Command]) -> MeshShape {
    shape(before.iter().chain(more).cloned())
}

fn inputs<'a>(view: &'a [MemberId], voters: &'a [MemberId], shape: &'a MeshShape) -> Inputs<'a> {
    Inputs { view, voters, facts: &[], shape }
}

fn replacement(planted: Planted) -> Replacement {
    Replacement { target: Target::HOMELAB, planted }
}

fn formation(topology: Topology, planted: Planted) -> Formation {
    Formation { topology, planted }
}

/// Summary of a command: member, sign, roles and reason.
fn summary(command: &Command) -> (MemberId, char, Vec<NodeRole>, Reason) {
    match command {
        Command::Promote { node_id, roles, reason } => {
            (*node_id, '+', roles.iter().copied().collect(), *reason)
        }
        Command::Demote { node_id, roles_relinquished, reason } => {
            (*node_id, '-', roles_relinquished.iter().copied().collect(), *reason)
        }
        other => panic!("no policy proposes {other:?}"),
    }
}

fn summaries(commands: &[Command]) -> Vec<(MemberId, char, Vec<NodeRole>, Reason)> {
    commands.iter().map(summary).collect()
}

#[test]
fn the_roles_of_dead_members_move_to_live_ones() {
    let view = members([2, 3]);
    let shape =
        shape([promote(1, &[ApiServer, Etcd]), promote(2, &[Scheduler, ControllerManager])]);
    let commands = replacement(Planted::default()).evaluate(&inputs(&view, &members([2]), &shape));
    let replacing = Reason::ReplacingFailed;
    let expected = [
        (member(2), '+', vec![ApiServer], replacing),
        (member(1), '-', vec![ApiServer], replacing),
        (member(2), '+', vec![Etcd], replacing),
        (member(1), '-', vec![Etcd], replacing),
    ];
    assert_eq!(summaries(&commands), expected);
    let first = replacement(Planted::new(Bug::DemotesFirst));
    let commands = first.evaluate(&inputs(&view, &members([2]), &shape));
    let order: Vec<_> = summaries(&commands).iter().map(|one| one.1).collect();
    assert_eq!(order, ['-', '+', '-', '+']);
}

#[test]
fn quarantined_and_excess_holders_are_demoted() {
    let view = members([1, 2, 3]);
    let before =
        [promote(1, &ALL), promote(2, &[ApiServer]), promote(3, &[ApiServer]), quarantine(1)];
    let commands = replacement(Planted::default()).evaluate(&inputs(&view, &[], &shape(before)));
    let expected = [
        (member(1), '-', vec![ApiServer], Reason::HealthDegraded),
        (member(3), '-', vec![ApiServer], Reason::ScalingDown),
        (member(2), '+', vec![Etcd], Reason::ReplacingFailed),
        (member(1), '-', vec![Etcd], Reason::HealthDegraded),
        (member(2), '+', vec![Scheduler], Reason::ReplacingFailed),
        (member(1), '-', vec![Scheduler], Reason::HealthDegraded),
        (member(2), '+', vec![ControllerManager], Reason::ReplacingFailed),
        (member(1), '-', vec![ControllerManager], Reason::HealthDegraded),
    ];
    assert_eq!(summaries(&commands), expected);
}

/// A replaced member that returns before its demotion is one holder too many. Resources that have
/// admitted the others must admit the remaining holder.
#[test]
fn the_only_remaining_holder_has_the_latest_grant() {
    let past = [promote(3, &ALL), promote(1, &ALL), promote(2, &ALL)];
    let (view, before) = (members([1, 2, 3]), shape(past.clone()));
    let seen = inputs(&view, &[], &before);
    for commands in [
        replacement(Planted::default()).evaluate(&seen),
        formation(Topology::Solo, Planted::default()).evaluate(&seen),
    ] {
        let mut fence = Fence::default();
        for holder in &view {
            let token = before.token(*holder, ApiServer).expect("it has the role");
            let _ = fence.admit(ApiServer, token);
        }
        let after = after(&past, &commands);
        let holders: Vec<_> = after.holders(ApiServer).into_iter().collect();
        assert_eq!(holders.len(), 1);
        let token = after.token(holders[0], ApiServer).expect("it has the role");
        assert_eq!(fence.admit(ApiServer, token), Ok(()));
    }
}

#[test]
fn a_minority_replaces_no_member_unless_the_bug_is_planted() {
    let (view, voters) = (members([1]), members([1, 2, 3]));
    let shape = shape([promote(2, &ALL)]);
    let seen = inputs(&view, &voters, &shape);
    assert_eq!(replacement(Planted::default()).evaluate(&seen), []);
    let rash = replacement(Planted::new(Bug::MinorityActs)).evaluate(&seen);
    assert_eq!(rash.len(), 8, "everything is taken from whom it does not see");
    let topology = Topology::Quorum3m;
    assert_eq!(formation(topology, Planted::default()).evaluate(&seen), []);
}

#[test]
fn a_duplicate_member_is_promoted_twice_with_the_bug() {
    let view = members([1, 1, 2]);
    let two = Target { api_servers: 2, ..Target::uniform(0) };
    let shape = MeshShape::default();
    let promoted = |planted| {
        let commands = Replacement { target: two, planted }.evaluate(&inputs(&view, &[], &shape));
        commands.iter().map(|command| summary(command).0).collect::<Vec<_>>()
    };
    assert_eq!(promoted(Planted::default()), members([1, 2]));
    assert_eq!(promoted(Planted::new(Bug::DuplicateInView)), members([1, 1]));
}

#[test]
fn a_formation_is_proposed_once() {
    let view = members([1, 2, 3, 4]);
    let policy = formation(Topology::Quorum3m, Planted::default());
    let empty = MeshShape::default();
    let commands = policy.evaluate(&inputs(&view, &[], &empty));
    let expected: Vec<_> =
        (1..=3).map(|n| (member(n), '+', ALL.to_vec(), Reason::ReplacingFailed)).collect();
    assert_eq!(summaries(&commands), expected);
    let formed = shape(commands.clone());
    assert_eq!(policy.evaluate(&inputs(&view, &[], &formed)), []);
    let forgetful = formation(Topology::Quorum3m, Planted::new(Bug::FormationForgets));
    assert_eq!(forgetful.evaluate(&inputs(&view, &[], &formed)), commands);
    // With a majority in sight, lost members are evicted as well.
    let (fewer, voters) = (members([2, 3, 4]), members([1, 2, 3]));
    let commands = forgetful.evaluate(&inputs(&fewer, &voters, &formed));
    let relieved = (member(1), '-', ALL.to_vec(), Reason::ReplacingFailed);
    assert_eq!(summaries(&commands).last(), Some(&relieved));
    let commands = forgetful.evaluate(&inputs(&members([2, 4, 5]), &voters, &formed));
    assert!(commands.iter().all(|command| command.relinquished().is_none()), "{commands:?}");
}

#[test]
fn a_lost_master_is_replaced_before_it_is_demoted() {
    let begun =
        shape([promote(1, &ALL), promote(2, &ALL), promote(3, &ALL), promote(4, &[Worker])]);
    let view = members([1, 2, 4]);
    let policy = formation(Topology::Quorum3m, Planted::default());
    let commands = policy.evaluate(&inputs(&view, &members([1, 2, 3]), &begun));
    let expected = [
        (member(4), '+', ALL.to_vec(), Reason::ReplacingFailed),
        (member(3), '-', ALL.to_vec(), Reason::ReplacingFailed),
    ];
    assert_eq!(summaries(&commands), expected);
}

#[test]
fn a_member_in_quarantine_keeps_no_role_of_the_last_master() {
    let begun = shape([promote(1, &ALL), quarantine(2), promote(2, &[Scheduler])]);
    let policy = formation(Topology::Solo, Planted::default());
    let commands = policy.evaluate(&inputs(&members([2]), &[], &begun));
    let expected = [
        (member(1), '-', ALL.to_vec(), Reason::ReplacingFailed),
        (member(2), '-', vec![Scheduler], Reason::Rebalance),
    ];
    assert_eq!(summaries(&commands), expected);
}

#[test]
fn an_eviction_does_not_end_a_quarantine_unless_the_bug_is_planted() {
    let begun = || shape([promote(1, &ALL), promote(2, &ALL), promote(3, &ALL), quarantine(3)]);
    let lost = |planted| {
        let (view, begun) = (members([1, 2]), begun());
        let commands = formation(Topology::Quorum3m, planted).evaluate(&inputs(&view, &[], &begun));
        summaries(&commands)
    };
    let expected = (member(3), '-', ALL.to_vec(), Reason::ReplacingFailed);
    assert_eq!(lost(Planted::default()), [expected]);
    let rash = lost(Planted::new(Bug::EvictionClearsQuarantine));
    assert!(rash[0].2.contains(&Quarantined), "{rash:?}");
}

#[test]
fn workloads_are_placed_and_unplaceable_ones_are_reported() {
    let policy = PlacementPolicy::ZoneAware { min_zones: 2 };
    let placing = Placing { placer: Placer::new(policy) };
    let nodes = [facts(1, "a", 2, 0, None), facts(2, "b", 1, 0, None)];
    let shape = shape([submit(1, 2), submit(2, 2), submit(3, 1)]);
    let (view, voters) = (members([1, 2]), members([1, 2, 3]));
    let seen = Inputs { view: &view, voters: &voters, facts: &nodes, shape: &shape };
    let (commands, unplaceable) = placing.evaluate(&seen);
    // The first workload takes the slots that the second one would need.
    let expected = Command::Place { workload: WorkloadId(1), nodes: members([1, 2]) };
    assert_eq!(commands, [expected]);
    let reasons: Vec<_> = unplaceable.iter().map(|(id, why)| (id.0, why.reason)).collect();
    assert_eq!(reasons, [(2, Shortage::Slots), (3, Shortage::Replicas)]);
    let alone = Inputs { view: &members([1]), ..seen };
    assert!(placing.evaluate(&alone).0.is_empty(), "no majority");
}

#[test]
fn a_workload_gets_the_slots_that_a_later_one_frees_in_the_same_plan() {
    let placing = Placing { placer: Placer::new(PlacementPolicy::None) };
    let place = |id, nodes| Command::Place { workload: WorkloadId(id), nodes };
    let shape = shape([submit(1, 1), submit(2, 1), place(2, members([1, 1]))]);
    let (view, nodes) = (members([1]), [facts(1, "a", 0, 2, None)]);
    let seen = Inputs { view: &view, voters: &[], facts: &nodes, shape: &shape };
    let (commands, unplaceable) = placing.evaluate(&seen);
    assert_eq!(commands, [place(2, members([1])), place(1, members([1]))]);
    assert!(unplaceable.is_empty(), "{unplaceable:?}");
}

fn any_past() -> impl Strategy<Value = Vec<Command>> {
    use Command::{Place, Submit, Withdraw};
    let is_about_roles = |one: &_| !matches!(one, Submit { .. } | Withdraw { .. } | Place { .. });
    proptest::collection::vec(any_command().prop_filter("roles", is_about_roles), 0..20)
}

fn any_target() -> impl Strategy<Value = Target> {
    (0..4_usize, 0..4_usize, 0..4_usize, 0..4_usize).prop_map(|(a, b, c, d)| Target {
        api_servers: a,
        etcd_replicas: b,
        schedulers: c,
        controller_managers: d,
    })
}

proptest! {
    #[test]
    fn a_replacement_settles_after_one_plan(past in any_past(), target in any_target(), view in proptest::collection::btree_set(0..6_u8, 0..6)) {
        let (view, before) = (members(view), shape(past.clone()));
        let policy = Replacement { target, planted: Planted::default() };
        let seen = inputs(&view, &[], &before);
        let commands = policy.evaluate(&seen);
        prop_assert_eq!(&policy.evaluate(&seen), &commands, "equal inputs");
        let eligible = || view.iter().filter(|one| !before.has(**one, Quarantined));
        for role in ALL {
            let wanted = target.of(role).expect("it is a role that moves");
            let holders = before.holders(role);
            let able = eligible().filter(|one| holders.contains(one)).count();
            let about = commands.iter().filter(|one| summary(one).2 == [role]).count();
            let bound = (holders.len() - able) + wanted.abs_diff(able);
            prop_assert!(about <= bound, "{about} commands for {role:?}");
        }
        for command in &commands {
            let (node, sign, roles, _) = summary(command);
            prop_assert_eq!(roles.len(), 1);
            let is_new = sign == '+' && !before.has(node, roles[0]) && eligible().any(|one| *one == node);
            prop_assert!(is_new || sign == '-' && before.has(node, roles[0]), "{:?}", command);
        }
        let distinct: BTreeSet<_> = commands.iter().map(summary).map(|one| (one.0, one.2)).collect();
        prop_assert_eq!(distinct.len(), commands.len());
        let rest = after(&past, &commands);
        prop_assert_eq!(policy.evaluate(&inputs(&view, &[], &rest)), []);
        for role in ALL {
            let wanted = target.of(role).expect("it is a role that moves");
            prop_assert_eq!(rest.holders(role).len(), wanted.min(eligible().count()));
        }
        prop_assert_eq!(rest.holders(Quarantined), before.holders(Quarantined));
        prop_assert_eq!(rest.holders(Worker), before.holders(Worker));
    }

    /// Every prefix of the commands leaves a role with a holder if it had one and can have one.
    #[test]
    fn no_role_is_ever_without_a_holder(past in any_past(), view in proptest::collection::btree_set(0..6_u8, 1..6), cut in 0..12_usize) {
        let view = members(view);
        let before = shape(past.clone());
        prop_assume!(view.iter().any(|one| !before.has(*one, Quarantined)));
        let commands = replacement(Planted::default()).evaluate(&inputs(&view, &[], &before));
        let part = after(&past, &commands[..cut.min(commands.len())]);
        for role in ALL {
            prop_assert!(before.holders(role).is_empty() || !part.holders(role).is_empty(), "{role:?}");
        }
    }

    /// The past gives members any parts of the control plane.
    #[test]
    fn one_plan_gives_the_control_plane_to_the_masters_and_never_leaves_a_role_without_a_holder(topology in any_topology(), past in any_past(), view in proptest::collection::btree_set(0..6_u8, 1..6)) {
        let (view, before) = (members(view), shape(past.clone()));
        let eligible = view.iter().filter(|one| !before.has(**one, Quarantined)).count();
        let policy = formation(topology, Planted::default());
        let commands = policy.evaluate(&inputs(&view, &[], &before));
        let rest = after(&past, &commands);
        prop_assert_eq!(policy.evaluate(&inputs(&view, &[], &rest)), []);
        for role in ALL.into_iter().filter(|_| eligible > 0) {
            for cut in 0..=commands.len() {
                let is_held = !after(&past, &commands[..cut]).holders(role).is_empty();
                prop_assert!(is_held || before.holders(role).is_empty(), "{:?}", commands);
            }
            if eligible >= topology.min_nodes() {
                prop_assert_eq!(rest.holders(role), rest.holders(Etcd));
            }
        }
    }

    #[test]
    fn a_formation_settles_with_the_right_number_of_masters(topology in any_topology(), past in any_past(), view in proptest::collection::btree_set(0..6_u8, 0..6)) {
        let view = members(view);
        let policy = formation(topology, Planted::default());
        let (mut past, before) = (past.clone(), shape(past));
        for _ in 0..3 {
            let now = shape(past.clone());
            let commands = policy.evaluate(&inputs(&view, &[], &now));
            prop_assert!(commands.len() <= now.assignments.len() + view.len());
            past.extend(commands);
        }
        let rest = shape(past);
        prop_assert_eq!(policy.evaluate(&inputs(&view, &[], &rest)), []);
        let eligible: Vec<_> = view.iter().filter(|one| !before.has(**one, Quarantined)).collect();
        if eligible.len() >= topology.min_nodes() {
            let masters = rest.holders(Etcd);
            prop_assert_eq!(masters.len(), topology.ideal_masters(eligible.len()));
            prop_assert!(masters.iter().all(|one| eligible.contains(&one)));
        }
        prop_assert_eq!(rest.holders(Quarantined), before.holders(Quarantined));
    }
}
