use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::internal::execution::{self, Ask, PlannedHold, Schedule};
use stormglass_simulator::internal::steps::{Action, Caller, Passage, Step, Way};
use stormglass_simulator::internal::strategy::Operator;
use stormglass_simulator::internal::strategy::places::Harm;
use stormglass_simulator::{Faults, Outcome};

use super::*;
use crate::Depth;
use crate::toy_system::{DB, WEB, step, system};

const MILLISECOND: Duration = Duration::from_millis(1);
/// The first request of a list begins at this time.
const START: Duration = Duration::from_secs(2);
/// Number of the locks that both nodes pass for a request. One node passes as many others, and as many belong to a timer.
const LOCKS: u64 = 20;

fn cluster() -> System {
    let mut system = System { depth: Depth::Open, ..system() };
    system.settings.faults = Faults::ALL;
    system
}

fn observed(steps: Vec<Step>) -> Observed {
    let outcome = Outcome { failure: None, chain: 0, events: 1, time: Time::ZERO };
    let requests = std::iter::once(START..START + MILLISECOND * 5).collect();
    Observed { steps, requests, ..Observed::of(outcome) }
}

fn on(node: NodeId, mut step: Step) -> Step {
    step.id.node = node;
    step
}

/// Both nodes write a file, and talk with each other.
fn probe() -> Observed {
    let to = |peer| Action::Sends(Passage { peer, connection: None, is_reply: false, position: 0 });
    let steps = [(WEB, DB), (DB, WEB)].into_iter().flat_map(|(node, peer)| {
        [step("copy", START, to(peer), &[]), step("append", START, Action::WritesFile, &[])]
            .map(|it| on(node, it))
    });
    observed(steps.collect())
}

fn pass(place: u64, node: NodeId, nth: u32, at: Duration) -> Step {
    let way = Way::HoldAtCaller(Caller { place, kind: PlaceKind::Lock, context: 0 });
    let mut step = on(node, step(&format!("lock {place}"), at, Action::Calls, &[way]));
    step.id.nth = nth;
    step
}

fn list() -> Observed {
    let mut steps = Vec::new();
    for (nth, lock) in (0..3).flat_map(|nth| (0..LOCKS).map(move |lock| (nth, lock))) {
        steps.extend([DB, WEB].map(|node| pass(lock, node, nth, START)));
        steps.push(pass(LOCKS + lock, DB, nth, START));
        steps.push(pass(2 * LOCKS + lock, DB, nth, START * (nth + 1)));
    }
    observed(steps)
}

/// The schedules of all series. Each subject has its list.
fn series_after(system: &System, lists: &mut [Observed]) -> Vec<Schedule> {
    let (mut holds, mut lists, mut all) = (searcher(system).unwrap(), lists.iter_mut(), Vec::new());
    assert_eq!(holds.propose().len(), 1);
    holds.observe(0, &mut probe(), false);
    loop {
        match &holds.propose()[..] {
            [] => return all,
            [list] if list.spec.listing.is_some() => holds.observe(0, lists.next().unwrap(), false),
            runs => all.extend(runs.iter().filter_map(|it| it.spec.schedule().cloned())),
        }
    }
}

/// The holds of a series, each only once.
fn trials(series: &Schedule) -> Vec<PlannedHold> {
    let planned = |(_, it): &(_, _)| match *it {
        execution::Holds::AtCaller(it) => it,
        other => panic!("{other:?}"),
    };
    let mut all = Vec::from_iter(series.holds.iter().map(planned));
    all.dedup();
    all
}

/// The places that get a fault, in the order of their trials.
fn places_with(all: &[Schedule], harm: Harm) -> Vec<u64> {
    let has_harm = |it: &PlannedHold| it.fault.is_some_and(|it| it.harm == harm);
    all.iter().flat_map(trials).filter(has_harm).map(|it| it.caller.place).collect()
}

#[test]
fn a_stored_list_is_short_and_leads_to_the_runs_of_the_whole_one() {
    let (system, mut lists) = (cluster(), [list()]);
    let of_whole = series_after(&system, &mut lists);
    assert_eq!([list().steps.len(), lists[0].steps.len()].map(|it| it as u64 / LOCKS), [12, 7]);
    assert!(!of_whole.is_empty() && series_after(&system, &mut lists) == of_whole);
}

#[test]
fn the_trials_of_a_series_follow_each_other_within_its_fault_phase() {
    let system = cluster();
    for series in series_after(&system, &mut [list()]) {
        let (all, mut free) = (trials(&series), system.warm_up);
        assert!(all.len() == TRIALS && series.extends_holds, "{series:?}");
        for PlannedHold { from, until, milliseconds, fault, .. } in all {
            let (hold, fault) = (MILLISECOND * milliseconds, fault.unwrap());
            assert!(free <= from && from < until, "{series:?}");
            assert!(fault.harm != Harm::Isolation || fault.delay + fault.lasts < hold);
            free = until + hold.max(fault.delay + fault.lasts);
        }
        assert!(free <= system.settings.storm + series.extension, "{series:?}");
    }
}

#[test]
fn kills_begin_where_replicas_work_and_isolations_where_one_node_does() {
    let all = series_after(&cluster(), &mut [list()]);
    for (harm, first) in [(Harm::KILL, 0..LOCKS), (Harm::Isolation, LOCKS..2 * LOCKS)] {
        let mut places = places_with(&all, harm);
        assert!(places[..7].iter().all(|it| first.contains(it)), "{places:?}");
        assert!(places[3 * LOCKS as usize - 7..].iter().all(|it| *it >= 2 * LOCKS), "{places:?}");
        places.sort_unstable();
        assert_eq!(places, Vec::from_iter(0..3 * LOCKS));
    }
}

#[test]
fn the_places_after_the_answer_of_their_request_come_later() {
    let passes = (0..2 * LOCKS).flat_map(|lock| {
        let at = if lock < LOCKS { START } else { START + MILLISECOND * 100 };
        [DB, WEB].map(|node| pass(lock, node, 0, at))
    });
    let places =
        places_with(&series_after(&cluster(), &mut [observed(passes.collect())]), Harm::KILL);
    assert!(
        places[..5].iter().all(|it| *it < LOCKS) && places.len() as u64 == 2 * LOCKS,
        "{places:?}"
    );
}

#[test]
fn lists_and_series_have_the_usual_settings() {
    let system = cluster();
    let list = listing(&system, &Trial::of_all_types(&system));
    let series = series_after(&system, &mut [self::list()]);
    assert!(series.iter().chain(list.schedule()).all(|it| it.has_usual_settings));
}

#[test]
fn the_first_seed_of_the_campaign_changes_the_order() {
    let [one, other] = [0, 1].map(|first_seed| {
        places_with(&series_after(&System { first_seed, ..cluster() }, &mut [list()]), Harm::KILL)
    });
    assert_ne!(one, other);
}

#[test]
fn without_other_faults_each_place_gets_a_plain_hold() {
    let mut system = cluster();
    system.settings.faults = Faults::NONE;
    let all = Vec::from_iter(series_after(&system, &mut [list()]).iter().flat_map(trials));
    assert!(all.len() as u64 == 3 * LOCKS && all.iter().all(|it| it.fault.is_none()), "{all:?}");
}

#[test]
fn a_series_keeps_the_limit_of_an_operator() {
    let mut system = cluster();
    let name = String::new();
    system.workload.operators =
        vec![Operator { name, node: DB, affects_server: false, times: 2, may_repeat: false }];
    let at = system.after_requests();
    let of_operator = observed((100..105).map(|lock| pass(lock, DB, 0, at)).collect());
    let all = series_after(&system, &mut [list(), of_operator]);
    let is_start = |it: &&Ask| matches!(it, Ask::Procedure(..));
    let starts = all.iter().map(|it| it.asks.iter().flatten().filter(is_start).count());
    assert_eq!(starts.max(), Some(2));
    assert_eq!(places_with(&all, Harm::KILL).iter().filter(|it| **it >= 100).count(), 5);
}

#[test]
fn work_that_occurs_only_once_gets_the_first_trial_of_a_run() {
    let at = Duration::from_secs(7);
    let list = observed((0..2).map(|lock| pass(lock, DB, 0, at)).collect());
    for series in series_after(&cluster(), &mut [list]) {
        let [trial] = trials(&series)[..] else { panic!("{series:?}") };
        assert!((trial.from..trial.until).contains(&at), "{trial:?}");
    }
}
