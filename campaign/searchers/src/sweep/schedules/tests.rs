use stormglass_machine::Time;
use stormglass_simulator::Outcome;
use stormglass_simulator::internal::execution::Preemptions;
use stormglass_simulator::internal::strategy::Workload;

use super::*;
use crate::toy_system::{WEB, system, unlimited};
use crate::{Made, Results, Rules, Scheduler, Work};

/// Only a survey with priorities passes this place.
const HIDDEN: u64 = 9;

fn passed(place: u64, touch: Touch, part: u32) -> Passed {
    Passed {
        part,
        threads: vec![1],
        may_hold: true,
        ..Passed::new(WEB, place, place as u32, touch)
    }
}

fn holds(spec: &RunSpec) -> Vec<Holds> {
    spec.schedule().unwrap().holds.iter().map(|(_, holds)| *holds).collect()
}

/// Makes the runs of a job with these places. Returns them with the coverage.
fn search(places: &[Passed], rules: Rules) -> (Vec<RunSpec>, Places) {
    let workload = Workload { is_drawn: true, jobs: vec![WEB], ..Workload::default() };
    let system = System { workload, ..system() };
    let mut scheduler = Scheduler::new(&[searcher], &system, rules, Results::default());
    let mut specs = Vec::new();
    while let Work::Run(run) = scheduler.next(false) {
        let hidden = places.first().map(|_| passed(HIDDEN, Touch::Shared, 0));
        let places = match holds(&run.proposal.spec)[..] {
            [Holds::Surveyed] => places.to_vec(),
            [Holds::Surveyed, Holds::ByPriorities] => {
                places.iter().cloned().chain(hidden).collect()
            }
            _ => Vec::new(),
        };
        let outcome = Outcome { failure: None, chain: 0, events: 1, time: Time::ZERO };
        let observed = Observed { places, ..Observed::of(outcome) };
        scheduler.add(&run, Made { observed, fatal: None, is_partial: false });
        specs.push(run.proposal.spec);
    }
    (specs, scheduler.progress().coverage.places)
}

/// The only preemptions of a run.
fn single(spec: &RunSpec) -> Option<Preemptions> {
    let is_of_survey = spec.seed < SURVEYS;
    if let [Holds::AtPlace(it), ..] = holds(spec)[..] { is_of_survey.then_some(it) } else { None }
}

#[test]
fn shared_places_come_first_and_their_shortest_runs_too() {
    let places =
        [passed(1, Touch::Private, 0), passed(2, Touch::Shared, 0), passed(3, Touch::Shared, 0)];
    let (specs, _) = search(&places, unlimited());
    let first = specs.iter().filter_map(single).take(4).map(|it| (it.place, it.times > 1));
    assert_eq!(Vec::from_iter(first), [(2, false), (3, false), (2, true), (3, true)]);
}

#[test]
fn a_runtime_takes_turns_with_the_program() {
    let places =
        [(1, 0), (2, 0), (3, 0), (4, 7), (5, 7)].map(|(it, part)| passed(it, Touch::Shared, part));
    assert_eq!(Vec::from_iter(order::ranked(&places).iter().map(|it| it.place)), [1, 4, 2, 5, 3]);
}

#[test]
fn the_search_ends_after_each_kind_of_run_at_each_place() {
    let places =
        [passed(1, Touch::Private, 0), passed(2, Touch::Shared, 0), passed(3, Touch::Call, 0)];
    let (specs, coverage) = search(&places, unlimited());
    for place in [1, 2, 3, HIDDEN] {
        let own = specs.iter().filter_map(single).filter(|it| it.place == place);
        let kinds = BTreeSet::from_iter(own.map(|it| (it.times > 1, it.milliseconds > 0)));
        assert_eq!(kinds.len(), 4, "{place}");
    }
    assert_eq!(coverage, Places { passed: 4, tried: 4, shared: [2, 2] });
}

#[test]
fn a_place_is_tried_in_the_order_that_has_reached_it() {
    let (specs, _) = search(&[passed(1, Touch::Shared, 0)], unlimited());
    let hidden =
        Vec::from_iter(specs.iter().filter(|it| single(it).is_some_and(|it| it.place == HIDDEN)));
    assert_eq!(hidden.len(), 4, "equal surveys repeat no run");
    assert!(hidden.iter().all(|it| it.seed == 1 && holds(it).contains(&Holds::ByPriorities)));
}

#[test]
fn a_short_search_counts_only_the_places_that_it_has_tried() {
    let places = Vec::from_iter((1..=8).map(|it| passed(it, Touch::Shared, 0)));
    let (_, coverage) = search(&places, Rules { most: 6, ..Rules::default() });
    assert_eq!(coverage, Places { passed: 8, tried: 2, shared: [8, 2] });
}

#[test]
fn a_job_with_one_thread_needs_one_run() {
    assert_eq!(search(&[], unlimited()).0.len(), 1);
}
