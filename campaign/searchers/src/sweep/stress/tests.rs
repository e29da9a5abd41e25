use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::internal::execution::{Ask, Episode, Holds, Schedule};
use stormglass_simulator::internal::steps::{Action, Actor, Passage, Step, Way};
use stormglass_simulator::internal::strategy::{NodeFaults, Operator};
use stormglass_simulator::{Cut, Failure, Faults, Outcome, Violation};

use super::*;
use crate::sweep::{discovery, holds};
use crate::toy_system::{DB, WEB, step, system};
use crate::{Depth, Made, NewSearcher, Results, Rules, Scheduler, Work};

const CLIENT: NodeId = NodeId(2);
/// The size of the sweep, and the runs that it allows the searchers of scenes, of outages and of load.
const SWEPT_RUNS: u64 = 6_000;
const RUNS: [u64; 3] = [300, 100, 60];
/// Each searcher first needs a run without faults.
const TESTS: u64 = RUNS[0] + RUNS[1] + RUNS[2] - 3;
const ALL: &[NewSearcher] = &[of_scenes, of_outages, of_load];

fn store(faults: Faults) -> System {
    let mut system = System { depth: Depth::Open, ..system() };
    let operator = |times| Operator {
        name: String::new(),
        node: DB,
        affects_server: false,
        times,
        may_repeat: false,
    };
    system.workload.operators = vec![operator(1), operator(3)];
    (system.workload.senders, system.settings.faults) = (2, faults);
    system
}

/// A client asks a server, which writes a file and talks with a second server. It may also sync that file.
fn execute(syncs: bool) -> Made {
    let at = Duration::from_secs(2);
    let to = |peer| Action::Sends(Passage { peer, connection: None, is_reply: false, position: 0 });
    let mut request = Step { actor: Actor::Client, ..step("request", at, to(DB), &[]) };
    request.id.node = CLIENT;
    let mut steps =
        vec![request, step("append", at, Action::WritesFile, &[]), step("copy", at, to(DB), &[])];
    steps.extend(syncs.then(|| step("sync", at, Action::Calls, &[Way::Hold(Duration::ZERO)])));
    let outcome = Outcome { failure: None, chain: 0, events: 1, time: Time::ZERO };
    let observed = Observed { steps, ..Observed::of(outcome) };
    Made { observed, fatal: None, is_partial: false }
}

/// The runs of some searchers, after those that have results.
fn search(
    searchers: &[NewSearcher],
    (system, syncs): (&System, bool),
    results: Results,
) -> (Vec<RunSpec>, Scheduler) {
    let rules = Rules { most: SWEPT_RUNS, earlier: results.count(), ..Rules::default() };
    let (mut scheduler, mut runs) = (Scheduler::new(searchers, system, rules, results), Vec::new());
    while let Work::Run(run) = scheduler.next(false) {
        scheduler.add(&run, execute(syncs));
        runs.push(run.proposal.spec);
    }
    (runs, scheduler)
}

fn tests_of(searchers: &[NewSearcher], system: &System) -> Vec<Schedule> {
    let (runs, _) = search(searchers, (system, true), Results::default());
    runs[1..].iter().filter_map(|it| it.schedule().cloned()).collect()
}

fn tests(system: &System) -> Vec<Schedule> {
    let all = tests_of(ALL, system);
    assert_eq!(all.len() as u64, TESTS);
    all
}

fn episodes(tests: &[Schedule]) -> impl Iterator<Item = &Episode> {
    tests.iter().flat_map(|it| &it.episodes)
}

#[test]
fn only_a_long_campaign_of_a_store_has_stress_tests() {
    let count = |depth, syncs| {
        let system = System { depth, ..store(Faults::ALL) };
        let (_, scheduler) = search(ALL, (&system, syncs), Results::default());
        scheduler.progress().coverage.stress_tests
    };
    let counts = [count(Depth::Open, true), count(Depth::Open, false), count(Depth::Checked, true)];
    assert_eq!(counts, [TESTS, 0, 0]);
}

#[test]
fn the_next_night_has_other_tests() {
    let system = store(Faults::ALL);
    let (first, night) = search(&[of_scenes], (&system, true), Results::default());
    let (second, _) = search(&[of_scenes], (&system, true), night.results().clone());
    let seeds = BTreeSet::from_iter(first.iter().chain(&second).map(|it| it.seed));
    assert_eq!(seeds.len() as u64, 2 * RUNS[0]);
}

#[test]
fn all_searchers_that_sample_share_their_first_run() {
    let (system, searchers) = (
        store(Faults::ALL),
        [discovery::searcher, holds::searcher, of_scenes, of_outages, of_load],
    );
    let (runs, scheduler) = search(&searchers, (&system, true), Results::default());
    assert_eq!(runs.iter().filter(|it| **it == first_run(&system)).count(), 1);
    assert_eq!(scheduler.progress().coverage.stress_tests, TESTS);
}

#[test]
fn a_test_keeps_the_starts_of_operators_and_gives_each_request_its_own_round() {
    let mut most = [0, 0];
    for asks in tests(&store(Faults::ALL)).into_iter().filter_map(|it| it.asks) {
        let (mut starts, mut rounds) = ([0, 0], BTreeSet::new());
        for ask in asks {
            match ask {
                Ask::Procedure(nth, _) => starts[nth as usize] += 1,
                Ask::Fresh(it) => assert!(it.client < 2 && rounds.insert(it.round), "{it:?}"),
                other => panic!("{other:?}"),
            }
        }
        most = [most[0].max(starts[0]), most[1].max(starts[1])];
    }
    assert_eq!(most, [1, 3]);
}

#[test]
fn a_dense_test_has_thousands_of_requests_and_repeats_the_operators_without_a_limit() {
    let mut system = store(Faults::ALL);
    (system.workload.operators[1].may_repeat, system.workload.senders) = (true, 8);
    let all = tests(&system);
    let most = |is_meant: fn(&Ask) -> bool| {
        let count = |it: &Schedule| it.asks.iter().flatten().filter(|it| is_meant(it)).count();
        all.iter().map(count).max().unwrap()
    };
    assert_eq!(most(|it| matches!(it, Ask::Fresh(_))), 2_048);
    assert_eq!(most(|it| matches!(it, Ask::Procedure(0, _))), 1);
    assert!((30..=100).contains(&most(|it| matches!(it, Ask::Procedure(1, _)))));
}

#[test]
fn each_member_is_partitioned_just_as_all_senders_send_a_request() {
    let mut system = store(Faults::ALL);
    system.workload.senders = 8;
    let isolated = |test: &Schedule| {
        let ([Episode::Cut(Cut { shape, at, lasts })], []) = (&test.episodes[..], &test.holds[..])
        else {
            return None;
        };
        let asks = test.asks.as_ref().unwrap();
        assert_eq!(asks.iter().filter(|it| it.at() == *at).count(), 8, "{test:?}");
        let is_start = |it: &&Ask| matches!(it, Ask::Procedure(..));
        let last_request = asks.iter().rfind(|it| !is_start(it)).unwrap().at();
        let served = last_request..*at + *lasts;
        assert!(*at + *lasts / 2 <= last_request, "{test:?}");
        assert!(asks.iter().filter(is_start).all(|it| served.contains(&it.at())), "{test:?}");
        Some(shape.clone())
    };
    let all = tests_of(&[of_outages], &system);
    assert_eq!(all[1..3].iter().filter_map(isolated).count(), 2);
}

#[test]
fn a_test_that_has_ended_early_is_repeated_once_and_continues_after_its_failure() {
    let waves_after = |time: Duration| {
        let mut scenes = of_scenes(&store(Faults::ALL)).unwrap();
        scenes.propose();
        scenes.observe(0, &mut execute(true).observed, false);
        let violation = Violation::new("wrong".to_owned());
        let failure = Some(Failure { property: "watches".to_owned(), violation, event: 1 });
        let failed = Outcome { failure, chain: 0, events: 1, time: Time::ZERO + time };
        [(); 3].map(|()| {
            let wave = scenes.propose();
            scenes.observe(0, &mut Observed::of(failed.clone()), true);
            let test = |it: &Proposal| {
                (it.spec.seed - FIRST_SEED, it.spec.schedule().unwrap().known.len())
            };
            Vec::from_iter(wave.iter().map(test))
        })
    };
    let early = [vec![(0, 0), (1, 0)], vec![(0, 1), (2, 0), (3, 0)], vec![(4, 0), (5, 0)]];
    assert_eq!(waves_after(Duration::from_secs(2)), early);
    let late = [[(0, 0), (1, 0)], [(2, 0), (3, 0)], [(4, 0), (5, 0)]];
    assert_eq!(waves_after(Duration::from_secs(1_000)), late);
}

#[test]
fn campaigns_with_other_first_seeds_have_other_tests() {
    let seeds = [0, 1, u64::MAX].into_iter().flat_map(|first_seed| {
        let system = System { first_seed, ..store(Faults::ALL) };
        search(&[of_scenes], (&system, true), Results::default()).0.split_off(1)
    });
    assert_eq!(BTreeSet::from_iter(seeds.map(|it| it.seed)).len() as u64, 3 * (RUNS[0] - 1));
}

#[test]
fn the_tests_have_each_allowed_fault_and_no_other() {
    let kinds = |faults| {
        let kind = |episode: &Episode| match episode {
            Episode::Crash(it) if it.lose == 0 => "kill",
            Episode::Crash(it) if it.nodes == [DB] => "power failure",
            Episode::Crash(it) => panic!("only the writer loses its power: {it:?}"),
            Episode::Cut(_) => "cut",
            Episode::Clog(_) => "clog",
            Episode::Pause(it) if it.node == WEB => "pause of the peer",
            Episode::Pause(_) => "pause",
        };
        Vec::from_iter(BTreeSet::from_iter(episodes(&tests(&store(faults))).map(kind)))
    };
    let all = ["clog", "cut", "kill", "pause", "pause of the peer", "power failure"];
    assert_eq!(kinds(Faults::ALL), all);
    assert_eq!(kinds(Faults { crash: true, cut: true, ..Faults::NONE }), ["cut", "kill"]);
}

#[test]
fn a_fault_phase_of_a_fixed_length_has_all_scenes() {
    let mut system = store(Faults::ALL);
    system.strategy.extends = false;
    for test in tests(&system) {
        assert_eq!(test.extension, Duration::ZERO);
        let phase = system.warm_up..=system.settings.storm;
        assert!(test.asks.iter().flatten().all(|it| phase.contains(&it.at())), "{test:?}");
    }
}

#[test]
fn a_stall_needs_the_consent_of_the_scenario_and_ends_within_the_time_of_holds() {
    let stalls = |longest_stall| {
        let mut system = store(Faults::ALL);
        system.workload.longest_stall = longest_stall;
        let longest = |test: Schedule| {
            let end = system.settings.storm + test.extension * test.extends_holds.into();
            let stall = |(_, holds)| match holds {
                Holds::AtSyncs { at, lasts } => {
                    assert!(at >= system.warm_up && at + lasts <= end, "{holds:?}");
                    Some(lasts)
                }
                _ => None,
            };
            test.holds.into_iter().filter_map(stall).max()
        };
        tests(&system).into_iter().filter_map(longest).max()
    };
    let [short, long] = [1, 1_000].map(|it| Some(Duration::from_secs(it)));
    assert_eq!([stalls(None), stalls(short)], [None, short]);
    assert!(stalls(long) > short);
}

#[test]
fn a_damaged_ledger_cannot_name_a_writer_that_does_not_exist() {
    let mut system = store(Faults::ALL);
    system.strategy.limits.nodes = vec![NodeFaults::ALL; 3];
    let Made { mut observed, .. } = execute(true);
    let mut unknown = observed.steps[1].clone();
    unknown.id.node = NodeId(3);
    observed.steps.push(unknown);
    assert_eq!(Store::of(&system, &observed).map(|it| it.roles.writers), Some([DB].into()));
}
