//! The order of the runs, and the runs that are brief.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_simulator::internal::execution::{Ask, Job, Occasion};
use stormglass_simulator::internal::steps::{Change, Meaning, Protocol, Step, Way};
use stormglass_simulator::{Failure, NO_PANIC, Violation};

use super::{
    Trace, broken, execute, reduced, scheduler, search, search_with, shop, variation,
    whole_sweep_of,
};
use crate::toy_system::{DB, WEB, unlimited};
use crate::{Depth, Pass, Results, Rules, Run, Work};

fn of_pass(runs: &[Run], pass: Pass) -> Vec<Run> {
    runs.iter().filter(|it| it.proposal.pass() == Some(pass)).cloned().collect()
}

fn is_brief(run: &Run) -> bool {
    run.proposal.spec.schedule().is_some_and(|it| it.is_brief)
}

#[test]
fn the_passes_follow_each_other_and_begin_with_their_predictions() {
    let runs = reduced(&[]);
    assert!(runs.iter().map(|it| it.proposal.pass()).is_sorted());
    let (effects, races) = (of_pass(&runs, Pass::Effects), of_pass(&runs, Pass::Races));
    let names = ["INSERT order", "COMMIT stock", "reply to INSERT order"];
    assert_eq!(broken(&effects, Way::Error, false), names.map(|it| format!("receives {it}")));
    assert!(effects.len() == names.len() && effects.iter().all(is_brief));
    assert_eq!(broken(&races[..2], Way::Delay(DB), false), ["sends UPDATE stock"; 2]);
}

#[test]
fn changed_work_gets_its_errors_and_races_before_all_other_work() {
    let mut system = shop(&["buy", "return"]);
    let order = |system: &_| {
        let runs = search(&mut whole_sweep_of(system), &[]);
        let all = runs.iter().filter_map(|it| it.proposal.pass().zip(it.proposal.request));
        Vec::from_iter(all.filter(|(pass, _)| *pass != Pass::Rest))
    };
    let mut usual = order(&system);
    system.changed = [(1, Job::Request(0))].into();
    let changed = order(&system);
    assert_ne!(changed, usual);
    usual.sort_by_key(|&(pass, request)| (request != 1, pass));
    assert_eq!(changed, usual);
}

#[test]
fn the_user_of_a_brief_run_stops_after_the_broken_step() {
    let mut system = shop(&["buy"]);
    system.workload.variations = vec![variation(0, Occasion::EachEffect)];
    let runs = search(&mut whole_sweep_of(&system), &[]);
    let has_note = |run: &Run| {
        let asks = run.proposal.spec.schedule().and_then(|it| it.asks.as_deref());
        matches!(asks, Some([.., Ask::Varied(_, [0, 0])]))
    };
    let stops = |run: &Run| is_brief(run) && run.proposal.spec.faults[0].way == Way::Error;
    assert!(runs.iter().any(has_note) && runs.iter().all(|it| has_note(it) == stops(it)));
}

#[test]
fn each_kind_of_race_in_a_step_has_one_whole_run() {
    let mut races = of_pass(&reduced(&[]), Pass::Races);
    races.retain(|it| it.proposal.spec.faults[0].step.nth == 1);
    let (brief, whole): (Vec<Run>, Vec<Run>) = races.into_iter().partition(is_brief);
    let earlier = ["sends UPDATE stock", "sends UPDATE stock", "sends COMMIT stock"];
    assert_eq!(broken(&brief, Way::Delay(DB), false), earlier);
    assert_eq!(broken(&whole, Way::Delay(DB), false), ["sends INSERT order"; 2]);
}

#[test]
fn a_time_limit_lets_no_seed_precede_the_races() {
    let rules = Rules { is_timed: true, ..unlimited() };
    let mut sweep = scheduler(Depth::Reduced, rules, Results::default());
    while let Work::Run(run) = sweep.next(true) {
        let mut made = execute(&run.proposal.spec, &[]);
        made.observed.cost = if run.proposal.target.is_some() { 10_000_000 } else { 0 };
        sweep.add(&run, made);
    }
    let [effects, races, rest] = sweep.progress().passes;
    assert_eq!([effects[1], races[1], rest[0]], [0; 3]);
    assert!(effects[0] > 0 && races[0] > 0 && rest[1] > 0);
}

#[test]
fn the_commits_to_an_ignored_table_get_no_faults() {
    let mut system = shop(&["buy"]);
    system.workload.ignored.tables = vec!["shop.stock".to_owned()];
    let mut sweep = whole_sweep_of(&system);
    let runs = search(&mut sweep, &[]);
    let mut names = runs.iter().filter_map(|it| Some(&it.proposal.target.as_ref()?.name));
    assert!(!names.any(|it| it.contains("stock")));
    assert_eq!(sweep.progress().coverage.claims[0].commits, 1);
}

#[test]
fn the_errors_at_keys_that_expire_come_last_and_their_races_do_not() {
    let passes = |expiring: &[&str]| {
        let mut system = shop(&["buy"]);
        system.workload.expiring.tables = expiring.iter().map(|it| (*it).to_owned()).collect();
        let runs = search(&mut whole_sweep_of(&system), &[]);
        let targets = runs.iter().filter_map(|it| it.proposal.target.as_ref());
        let of_stock = targets.filter(|it| it.name.contains("stock"));
        Vec::from_iter(of_stock.filter_map(|it| it.pass))
    };
    let (usual, cached) = (passes(&[]), passes(&["stock (string, expiring)"]));
    assert!(usual.contains(&Pass::Effects) && !cached.contains(&Pass::Effects), "{cached:?}");
    assert!(cached.contains(&Pass::Races) && cached.len() == usual.len(), "{cached:?}");
}

#[test]
fn the_messages_of_an_opaque_protocol_follow_the_commits_in_the_first_pass() {
    const ENGINE: NodeId = NodeId(7);
    let call_first = |steps: &mut Vec<Step>| {
        let mut trace = Trace { now: steps[0].at, steps: Vec::new() };
        let call = Meaning { protocol: Protocol::Http2, ..Meaning::default() };
        trace.message("CALL", [WEB, ENGINE], false, &call);
        trace.message("CALL", [ENGINE, WEB], true, &call);
        steps.splice(1..1, trace.steps);
    };
    let runs = search_with(&mut whole_sweep_of(&shop(&["buy"])), &[], |observed| {
        if !observed.requests.is_empty() && observed.steps.iter().any(|it| it.request.is_some()) {
            call_first(&mut observed.steps);
        }
    });
    let first = of_pass(&runs, Pass::Effects);
    let calls = Vec::from_iter(
        first.iter().flat_map(|it| &it.proposal.target).map(|it| it.name.contains("CALL")),
    );
    assert!(calls.is_sorted() && calls.contains(&true) && calls.contains(&false), "{calls:?}");
}

#[test]
fn the_commits_that_an_idle_worker_makes_too_come_last() {
    const WORKER: NodeId = NodeId(7);
    let poll = |steps: Vec<Step>| {
        let mut trace = Trace { now: steps.last().map_or(Duration::ZERO, |it| it.at), steps };
        let writes = ["jobs".to_owned()].into();
        let commit = Meaning {
            protocol: Protocol::Postgres,
            change: Change::Durable,
            writes,
            ..Meaning::default()
        };
        trace.message("POLL", [WORKER, DB], false, &commit);
        trace.message("POLL", [DB, WORKER], true, &commit);
        trace.steps
    };
    let runs = search_with(&mut whole_sweep_of(&shop(&["buy"])), &[], |observed| {
        observed.steps = poll(std::mem::take(&mut observed.steps));
    });
    let is_poll =
        |it: &&Run| it.proposal.target.as_ref().is_some_and(|it| it.name.contains("POLL"));
    let passes = BTreeSet::from_iter(runs.iter().filter(is_poll).map(|it| it.proposal.pass()));
    assert_eq!(passes, [Some(Pass::Rest)].into());
}

#[test]
fn the_runs_that_would_repeat_a_crash_wait_for_the_other_runs_of_their_wave() {
    // Each error at the database fails. Returns a letter for each run, with `x` for a failure, and the progress.
    let sweep = |property: &str, threads: usize| {
        let mut scheduler = scheduler(Depth::Reduced, unlimited(), Results::default());
        let mut order = String::new();
        while !scheduler.is_done() {
            let take =
                |_| if let Work::Run(run) = scheduler.next(false) { Some(run) } else { None };
            for run in Vec::from_iter((0..threads).map_while(take)) {
                let (spec, mut made) = (&run.proposal.spec, execute(&run.proposal.spec, &[]));
                let fails = spec
                    .faults
                    .first()
                    .is_some_and(|it| it.way == Way::Error && it.step.node == DB);
                let violation = Violation::new("limit of memory".to_owned());
                made.observed.outcome.failure =
                    fails.then(|| Failure { property: property.to_owned(), violation, event: 1 });
                order.push(if fails { 'x' } else { '.' });
                scheduler.add(&run, made);
            }
        }
        (order, scheduler.progress())
    };
    let ((plain, usual), (crashing, progress)) = (sweep("atomic", 1), sweep(NO_PANIC, 1));
    // After the third crash, the other failing runs move to the end of their wave.
    assert_eq!(plain, "...xx........xxxx..x..xx...");
    assert_eq!(crashing, "...xx........x....xxx.xxx..");
    assert_eq!(progress, usual);
    assert_eq!(sweep(NO_PANIC, 4).1, usual);
}
