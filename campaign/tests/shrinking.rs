//! Shrinking failing runs: the shrunk run, the failure that stays the same, and proofs about smaller runs.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use proptest::prelude::*;
use stormglass_campaign::{Proving, Shrunk, prove, rank, shrink};
use stormglass_machine::{Env, Input, NodeId};
use stormglass_replay::{LogOf, Verdict, replay};
use stormglass_shrinker::Budget;
use stormglass_simulator::{
    Crash, Cut, Deviation, Fate, Faults, Knob, LateTimer, MessageFault, Pause, Plain, Property,
    Scenario, Settings, Shape, Tuned, Violation, World, WrongClock, ensure,
};

use crate::support::rumours::repeats;
use crate::support::{Node, TICK, adds, asked, nodes, only, written};

const ACKNOWLEDGED: u64 = 1_000;

/// Node 0 sends the notes that clients ask for to the others, which list and acknowledge them.
///
/// With `twice`, a node keeps a note twice if it arrives twice. With `forgets`, it acknowledges notes that are not on
/// its disk.
fn notes(twice: bool, forgets: bool) -> Plain<Node> {
    nodes("notes", 3, move |node, input, env| match input {
        Input::Request { request, .. } => {
            for node in [1, 2].map(NodeId) {
                env.send(node, request % ACKNOWLEDGED);
            }
        }
        Input::Message { from, message } if message >= ACKNOWLEDGED => {
            node.received.push((from, message - ACKNOWLEDGED));
        }
        Input::Message { from, message } => {
            if twice || !node.list.contains(&message) {
                node.list.push(message);
                if !forgets {
                    env.persist(message);
                }
            }
            env.send(from, message + ACKNOWLEDGED);
        }
        Input::Start => env.set_timer(TICK, Duration::from_millis(500)),
        Input::Timer(_) => {}
    })
}

const KEPT: &str = "each note is kept once";
const TWICE: &str = "twice";
const LOST: &str = "lost";

/// One property, which is violated for two causes.
fn scenario(notes: Plain<Node>) -> Plain<Node> {
    let faults = Faults { delay: true, drop: true, duplicate: true, crash: true, ..Faults::NONE };
    let settings = Settings { storm: Duration::from_secs(4), faults, ..Settings::default() };
    notes.settings(settings).ask(3, |dice| dice.below(50)).finally(KEPT, |world| {
        for (node, Node { list: noted, received: acknowledged, .. }) in world.live() {
            if noted.iter().collect::<BTreeSet<_>>().len() < noted.len() {
                return Err(Violation::new(format!("node {node}: {noted:?}")).because(TWICE));
            }
            for (who, note) in acknowledged {
                if !world.machine(*who).list.contains(note) {
                    return Err(Violation::new(format!("{note} of {who}")).because(LOST));
                }
            }
        }
        Ok(())
    })
}

fn both_bugs() -> Plain<Node> {
    scenario(notes(true, true))
}

fn notes_twice() -> Plain<Node> {
    scenario(notes(true, false))
}

fn forgets() -> Plain<Node> {
    scenario(notes(false, true))
}

type List = Vec<Deviation<u64>>;

const PLENTY: u64 = 1_000_000;

fn shrunk(scenario: &Plain<Node>, seed: u64, list: List) -> Shrunk<Plain<Node>> {
    shrink(scenario, seed, list, Budget::new(PLENTY)).expect("it fails")
}

/// The cause for which a list fails, and the number of events.
fn cause(scenario: &Plain<Node>, seed: u64, list: &[Deviation<u64>]) -> Option<(String, u64)> {
    let outcome = World::new(scenario).replay(seed, list, u64::MAX).outcome;
    Some((outcome.failure?.violation.cause, outcome.events))
}

#[test]
#[ignore = "slow"]
fn the_log_of_one_bug_never_becomes_that_of_the_other() {
    let (both, twice, forgetful) = (both_bugs(), notes_twice(), forgets());
    let (mut checked, mut could_have_slipped) = ([0, 0], 0);
    for seed in 0..2_000 {
        let list = World::new(&both).record(seed).deviations;
        let Some((why, _)) = cause(&both, seed, &list) else { continue };
        // Of some runs each of the bugs alone makes a failure: there the other one is near.
        let is_near = [&twice, &forgetful].iter().all(|one| cause(one, seed, &list).is_some());
        if !is_near && checked[usize::from(why == TWICE)] >= 20 {
            continue;
        }
        could_have_slipped += u32::from(is_near);
        let log = shrunk(&both, seed, list).log;
        assert_eq!((&*log.expected.property, &log.expected.cause), (KEPT, &why), "seed {seed}");
        assert_eq!(replay(&both, &log).verdict, Verdict::Exact);
        let (own, other) = if why == TWICE { (&twice, &forgetful) } else { (&forgetful, &twice) };
        assert_ne!(replay(own, &log).verdict, Verdict::Absent, "seed {seed}: {log:?}");
        assert_eq!(replay(other, &log).verdict, Verdict::Absent, "seed {seed}: {log:?}");
        checked[usize::from(why == TWICE)] += 1;
    }
    assert!(checked.iter().all(|count| *count >= 5), "{checked:?}");
    assert!(could_have_slipped >= 5, "{could_have_slipped}");
}

fn message(from: u32, to: u32, nth: u32, fate: Fate) -> Deviation<u64> {
    let (from, to, kind) = (NodeId(from), NodeId(to), "u64".to_owned());
    Deviation::Message(MessageFault { from, to, kind, nth, fate })
}

fn crash(node: u32, at_ms: u64) -> Deviation<u64> {
    Deviation::Crash(Crash {
        nodes: vec![NodeId(node)],
        at: Duration::from_millis(at_ms),
        after_effects: None,
        down: Duration::from_millis(300),
        lose: 0,
    })
}

/// Deviations that have nothing to do with the failure.
fn noise() -> List {
    let span = Duration::from_millis;
    let cut = Cut { shape: Shape::Mute(vec![NodeId(1)]), at: span(3_000), lasts: span(500) };
    let pause = Pause { node: NodeId(0), at: span(2_500), lasts: span(100) };
    let (node, kind) = (NodeId(2), TICK.to_owned());
    let late = LateTimer { node, kind, nth: 0, late: span(700) };
    vec![
        asked(1, 900, 8),
        message(0, 2, 0, Fate::Delayed { by: span(77) }),
        Deviation::Cut(cut),
        Deviation::Pause(pause),
        Deviation::Timer(late),
        crash(0, 2_000),
    ]
}

fn check(scenario: &Plain<Node>, list: &[Deviation<u64>], expected: &[Deviation<u64>]) {
    let mut noisy = list.to_vec();
    noisy.extend(noise());
    for list in [list.to_vec(), noisy] {
        let shrunk = shrunk(scenario, 0, list);
        assert_eq!(shrunk.log.deviations, expected);
        assert!(shrunk.size.minimal);
    }
}

#[test]
fn a_message_that_arrives_twice_is_all_that_is_left() {
    let by = Duration::from_millis(1_234);
    let twice = |by| message(0, 1, 0, Fate::Duplicated { by });
    let expected = [asked(0, 0, 7), twice(Duration::ZERO)];
    check(&notes_twice(), &[asked(0, 777, 7), twice(by)], &expected);
    check(&both_bugs(), &[asked(0, 777, 7), twice(by)], &expected);
}

#[test]
fn three_faults_make_way_for_one_that_was_never_drawn() {
    // It is noted, and forgotten since both nodes that have it crash, of which one is enough.
    let list = [asked(0, 0, 7), crash(1, 100), crash(1, 600), crash(2, 100)];
    let Shrunk { log, size } = shrunk(&forgets(), 0, list.to_vec());
    assert_eq!((size.after.deviations, log.deviations.len()), (2, 2), "{:?}", log.deviations);
    let again = proof(&forgets(), log);
    assert_eq!(again, (2, true));
}

/// Node 0 sends a hundred numbers to five others, which list those that they miss. The value is the next number.
fn numbers(node: &mut Node, input: Input<Node>, env: &mut Env<'_, Node>) {
    if let Input::Message { message, .. } = input {
        node.list.extend(node.value..message);
        node.value = message + 1;
    } else if env.node() == NodeId(0) && node.value < 100 {
        (1..6).for_each(|to| env.send(NodeId(to), node.value));
        env.set_timer(TICK, Duration::from_millis(20));
        node.value += 1;
    }
}

#[test]
#[ignore = "slow"]
fn one_cut_replaces_two_successive_losses_in_a_long_list() {
    const MISSED: [&[u64]; 6] = [&[], &[5, 25], &[15, 35], &[60], &[60], &[]];
    let faults = Faults { drop: true, cut: true, ..Faults::NONE };
    let scenario = nodes("numbers", 6, numbers).settings(only(faults)).finally(
        "other numbers are missed",
        |world| {
            let missed = world.live().map(|(_, node)| &*node.list);
            ensure(missed.ne(MISSED), || "exactly these are")
        },
    );
    let losses = (0..).zip(MISSED).flat_map(|(node, numbers)| {
        numbers.iter().map(move |number| message(0, node, *number as u32, Fate::Dropped))
    });
    let shrunk = shrink(&scenario, 0, losses.collect(), Budget::new(1_000)).expect("it fails");
    let list = shrunk.log.deviations;
    let cuts = list.iter().filter(|one| matches!(one, Deviation::Cut(_))).count();
    assert_eq!((list.len(), cuts), (5, 1), "{list:?}");
}

/// Node 0 counts aloud every 100.5 ms, and node 1 must hear the number 1. A longer cut saves events.
fn counts_aloud(faults: Faults) -> Plain<Node> {
    let step = |node: &mut Node, input: Input<Node>, env: &mut Env<'_, Node>| match input {
        Input::Message { message, .. } => node.list.push(message),
        _ if env.node() == NodeId(0) => {
            env.send(NodeId(1), node.count);
            env.set_timer(TICK, Duration::from_micros(100_500));
            node.count += 1;
        }
        _ => {}
    };
    nodes("counts", 2, step).settings(only(faults)).finally("1 is heard", |world| {
        ensure(world.machine(NodeId(1)).list.contains(&1), || "it is not")
    })
}

fn cut(at_ms: u64, lasts_ms: u64) -> Deviation<u64> {
    let [at, lasts] = [at_ms, lasts_ms].map(Duration::from_millis);
    Deviation::Cut(Cut { shape: Shape::Links(vec![(NodeId(0), NodeId(1))]), at, lasts })
}

#[test]
#[ignore = "slow"]
fn an_outage_shrinks_to_the_shortest_round_one_although_the_run_gets_longer() {
    let scenario = counts_aloud(Faults { cut: true, ..Faults::NONE });
    for list in [cut(50, 900), cut(100, 1)] {
        assert_eq!(shrunk(&scenario, 0, vec![list]).log.deviations, [cut(100, 1)]);
    }
}

#[test]
#[ignore = "slow"]
fn one_lost_message_replaces_an_outage() {
    let scenario = counts_aloud(Faults { cut: true, drop: true, ..Faults::NONE });
    let list = shrunk(&scenario, 0, vec![cut(50, 900)]).log.deviations;
    assert_eq!(list, [message(0, 1, 1, Fate::Dropped)]);
}

/// As far as a budget goes.
fn whole(budget: Budget<'_>) -> Proving<'_> {
    Proving { budget, within_events: None, to_the_end: true, progress: false }
}

/// The proven minimum of deviations; true if no list of that size fails sooner.
fn proof(scenario: &Plain<Node>, log: LogOf<Plain<Node>>) -> (usize, bool) {
    let shrunk = shrunk(scenario, log.seed, log.deviations);
    let budget = Budget::new(PLENTY);
    let proving = whole(budget);
    let (proof, smaller) = prove(scenario, &shrunk, budget, proving);
    assert!(smaller.is_none(), "{:?}", smaller.map(|smaller| smaller.log.deviations));
    assert!(proof.runs > 10 && proof.candidates >= proof.runs, "{proof:?}");
    (proof.none_below, proof.none_sooner)
}

#[test]
#[ignore = "slow"]
fn a_smaller_log_is_found_if_there_is_one() {
    // Not shrunk before, so that the proof has something to find.
    let scenario = notes_twice();
    let by = Duration::from_millis(5);
    let mut list = noise();
    list.extend([asked(0, 10, 7), message(0, 1, 0, Fate::Duplicated { by })]);
    let before = shrink(&scenario, 0, list, Budget::new(1)).expect("it fails");
    assert_eq!(before.log.deviations.len(), 8);
    let budget = Budget::new(PLENTY);
    let proving = Proving { to_the_end: false, ..whole(budget) };
    let (proof, smaller) = prove(&scenario, &before, budget, proving);
    let smaller = smaller.expect("two are enough");
    assert_eq!((proof.none_below, proof.none_sooner), (2, true), "{proof:?}");
    assert_eq!(smaller.log.deviations.len(), 2);
    assert_eq!(smaller.log.expected.cause, TWICE);
}

#[test]
fn a_proof_that_is_ended_says_what_is_known() {
    let scenario = notes_twice();
    let twice = message(0, 1, 0, Fate::Duplicated { by: Duration::ZERO });
    let shrunk = shrunk(&scenario, 0, vec![asked(0, 0, 7), twice]);
    let known = |candidates| {
        let budget = Budget::new(candidates);
        let proving = whole(budget);
        let (proof, smaller) = prove(&scenario, &shrunk, budget, proving);
        assert!(smaller.is_none() && proof.candidates == candidates, "{proof:?}");
        (proof.none_below, proof.none_sooner)
    };
    assert_eq!([known(0), known(1), known(2)], [(0, false), (1, false), (1, false)]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn a_shrunk_log_fails_as_before_is_one_minimal_and_shrinks_no_further(seed in any::<u64>()) {
        let scenario = both_bugs();
        let list = World::new(&scenario).record(seed).deviations;
        let Some((why, events)) = cause(&scenario, seed, &list) else { return Ok(()) };
        let first = shrunk(&scenario, seed, list.clone());
        let after = &first.log.deviations;
        let (same, sooner) = cause(&scenario, seed, after).expect("it fails");
        prop_assert_eq!(&same, &why);
        prop_assert!(after.len() < list.len() || rank(&scenario, after, sooner) <= rank(&scenario, &list, events));
        for place in 0..after.len() {
            let fails = |other: Option<Deviation<u64>>| {
                let mut list = after.clone();
                list.splice(place..=place, other);
                cause(&scenario, seed, &list).filter(|(cause, _)| *cause == why)
            };
            prop_assert_eq!(fails(None), None, "without {} of {:?}", place, after);
            for simpler in after[place].simpler() {
                let sooner = fails(Some(simpler)).filter(|(_, events)| *events <= sooner);
                prop_assert_eq!(sooner, None, "{} of {:?} can be simpler", place, after);
            }
        }
        let again = shrunk(&scenario, seed, after.clone());
        prop_assert_eq!(&again.log.deviations, after);
    }
}

#[test]
#[ignore = "slow"]
fn every_simpler_version_comes_earlier_in_the_order() {
    let faults = Faults { sites: false, knobs: false, ..Faults::ALL };
    let scenario = forgets().settings(only(faults));
    let alone = |deviation: &Deviation<u64>| rank(&scenario, std::slice::from_ref(deviation), 7);
    let (mut families, mut compared) = (BTreeSet::new(), 0);
    for seed in 0..300 {
        for deviation in World::new(&scenario).beyond_tolerance().record(seed).deviations {
            families.insert(format!("{deviation:?}").split('(').next().map(str::to_owned));
            for simpler in deviation.simpler().into_iter().chain(deviation.single_links(3)) {
                assert!(alone(&simpler) < alone(&deviation), "{simpler:?} than {deviation:?}");
                compared += 1;
            }
        }
    }
    assert!(families.len() > 15 && compared > 10_000, "{compared} of {families:?}");
}

#[test]
fn simpler_requests_and_knobs_come_earlier_however_many_there_are() {
    let scenario = notes_twice()
        .simpler(|number| Vec::from_iter(number.checked_sub(1)))
        .tuned([Knob::within("wait", 50_000, 0..=100_000)], |_, _| unreachable!("it never runs"));
    let alone = |deviation| rank(&scenario, &[deviation], 7);
    let request = |request| alone(asked(0, 0, request));
    let knob = |value| alone(Deviation::Knob(Tuned { name: "wait".into(), value }));
    assert!([9, 10, 998, 999, 1_000, 9_999, 10_000].map(request).is_sorted());
    assert!([49_999, 50_002, 40_000, 30_000, 99_999, 100_000].map(knob).is_sorted());
}

#[test]
fn fewer_deviations_come_first_then_shorter_outages_then_fewer_events_then_all_values() {
    let scenario = notes_twice();
    let of = |list: &[&Deviation<u64>], events| {
        rank(&scenario, &Vec::from_iter(list.iter().copied().cloned()), events)
    };
    let (late, early, other) = (crash(1, 900), crash(1, 100), crash(2, 100));
    assert!(of(&[&late], 9) < of(&[&early, &early], 1));
    assert!(of(&[&message(0, 1, 9, Fate::Dropped)], 9) < of(&[&cut(100, 1)], 1));
    assert!(of(&[&cut(900, 299)], 9) < of(&[&cut(100, 300)], 1));
    assert!(of(&[&late], 1) < of(&[&early], 2));
    assert!(of(&[&early], 1) < of(&[&late], 1));
    // Nothing else is the same.
    assert_ne!(of(&[&other], 1), of(&[&early], 1));
    assert_eq!(of(&[&early], 1), of(&[&early], 1));
}

#[test]
fn a_clock_beyond_tolerance_keeps_the_deviation_that_allows_it() {
    fn agree(world: &World<'_, Plain<Node>>, within_ms: u64) -> Result<(), Violation> {
        let [one, other] = [0, 1].map(|node| world.wall_clock(NodeId(node)));
        let apart = one.max(other).since(one.min(other));
        ensure(apart < Duration::from_millis(within_ms), || "they do not")
    }
    let faults = Faults { clock_offset: Duration::from_millis(100), ..Faults::NONE };
    let clocks = || nodes("clocks", 2, adds).settings(only(faults.clone()));
    let ahead_ns = 900_000_000;
    let list = [
        Deviation::Beyond,
        Deviation::Clock(WrongClock { node: NodeId(0), ahead_ns, drift_ppm: 0 }),
    ];
    let strict = clocks().always("clocks agree", |world, _| agree(world, 50));
    assert_eq!(shrunk(&strict, 0, list.to_vec()).log.deviations.len(), 1, "it is tolerated");
    let lax = clocks().always("clocks agree", |world, _| agree(world, 250));
    assert_eq!(shrunk(&lax, 0, list.to_vec()).log.deviations[0], Deviation::Beyond);
}

#[test]
fn a_run_that_passes_is_not_shrunk() {
    let list = vec![asked(0, 0, 7)];
    assert!(shrink(&both_bugs(), 0, list, Budget::new(PLENTY)).is_none());
}

/// A cluster whose size is drawn from the seed, and that fails if a node crashes.
struct Cluster;

impl Scenario for Cluster {
    type Machine = Node;
    type Ghost = ();

    fn name(&self) -> &str {
        "cluster"
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        3..=9
    }

    fn machine(&self, _: NodeId, _: u32) -> Node {
        Node::new(repeats)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::finally("nobody crashes", |world| {
            ensure(world.ids().all(|node| world.crashes(node) == 0), || "somebody did")
        })]
    }
}

#[test]
#[ignore = "slow"]
fn a_shrunk_log_can_be_read_whenever_the_budget_ended() {
    // The number of nodes is left out before the crash of one that is then absent.
    let deviations = vec![crash(7, 1_000), crash(0, 1_000), Deviation::Nodes { count: 9 }];
    for attempts in 1.. {
        let shrunk = shrink(&Cluster, 1, deviations.clone(), Budget::new(attempts));
        let shrunk = shrunk.expect("it fails");
        let log = written(&shrunk.log, "log.json").read(&Cluster);
        assert_eq!(log.expect("it can be read"), shrunk.log, "after {attempts} attempts");
        if shrunk.size.minimal {
            break;
        }
    }
}
