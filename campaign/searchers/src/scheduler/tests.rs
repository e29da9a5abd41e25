use stormglass_simulator::internal::execution::RunSpec;

use super::*;
use crate::Target;
use crate::toy_system::{execute, scheduler, search, system, unlimited};

fn specs(runs: &[Run]) -> Vec<&RunSpec> {
    runs.iter().map(|it| &it.proposal.spec).collect()
}

fn failing(scheduler: &Scheduler) -> Vec<u64> {
    scheduler.failures().map(|(run, _)| run.position).collect()
}

#[test]
fn the_order_of_results_changes_no_run() {
    let [mut one, mut five] = [(); 2].map(|()| scheduler(unlimited(), Results::default()));
    assert_eq!(specs(&search(&mut one, 1)), specs(&search(&mut five, 5)));
    assert_eq!((one.progress(), failing(&one)), (five.progress(), failing(&five)));
    assert_eq!((one.progress().left, failing(&one).len()), (0, 1));
}

#[test]
fn stored_results_continue_a_search() {
    let mut whole = scheduler(unlimited(), Results::default());
    let all = search(&mut whole, 1);
    for most in 0..all.len() {
        let mut first = scheduler(Rules { most: most as u64, ..unlimited() }, Results::default());
        assert_eq!(search(&mut first, 2).len(), most);
        let stored = serde_json::to_string(first.results()).expect("results are JSON");
        let mut second =
            scheduler(unlimited(), serde_json::from_str(&stored).expect("it is valid"));
        assert_eq!(specs(&search(&mut second, 1)), specs(&all[most..]));
        assert_eq!(second.progress(), whole.progress());
    }
}

#[test]
fn parts_have_all_runs_of_the_whole_search() {
    let mut whole = scheduler(unlimited(), Results::default());
    let all = search(&mut whole, 1).len();
    for parts in 2..6 {
        let mut results = Results::default();
        for nth in 0..parts {
            let mut part =
                scheduler(Rules { part: Some((nth, parts)), ..unlimited() }, Results::default());
            assert!(search(&mut part, 1).len() < all * 3 / 4, "part {nth} of {parts}");
            results.merge(part.results().clone());
        }
        let merged = scheduler(unlimited(), results);
        assert_eq!((merged.progress(), failing(&merged)), (whole.progress(), failing(&whole)));
    }
}

#[test]
fn a_cancelled_run_is_made_again() {
    let mut scheduler = scheduler(unlimited(), Results::default());
    let Work::Run(first) = scheduler.next(false) else { panic!("it lists the steps") };
    scheduler.put_back(&first);
    assert_eq!(search(&mut scheduler, 1)[0].proposal.spec, first.proposal.spec);
}

#[test]
fn seeds_get_half_of_the_cost_after_the_head_start() {
    let turns = |is_timed| {
        let mut scheduler = scheduler(Rules { is_timed, ..unlimited() }, Results::default());
        String::from_iter((0..12).map(|_| match scheduler.next(true) {
            Work::Run(run) => {
                scheduler.add(&run, execute(&run.proposal.spec));
                'r'
            }
            Work::Seeds => {
                scheduler.charge_seeds(200_000);
                'S'
            }
            other => panic!("{other:?}"),
        }))
    };
    assert_eq!([turns(false), turns(true)], ["rrrrSrrSrrSr", "rSrrSrrSrrSr"]);
}

#[test]
fn searchers_share_the_cost() {
    /// Proposes the runs of six seeds.
    struct Seeds(bool);

    impl Searcher for Seeds {
        fn propose(&mut self) -> Vec<Proposal> {
            let seeds = 0..if std::mem::take(&mut self.0) { 6 } else { 0 };
            let target = Target { number: 0, name: "a seed".to_owned(), cell: None, pass: None };
            let proposal = |seed| Proposal::new(RunSpec::of_seed(seed), Some(target.clone()));
            seeds.map(proposal).collect()
        }
    }

    let new: NewSearcher = |_| Some(Box::new(Seeds(true)));
    let mut scheduler = Scheduler::new(&[new, new], &system(), unlimited(), Results::default());
    let any = search(&mut self::scheduler(Rules { most: 1, ..unlimited() }, Results::default()), 1);
    let turns = (0..8).map(|_| {
        let Work::Run(run) = scheduler.next(false) else { panic!("runs are left") };
        let mut made = execute(&any[0].proposal.spec);
        made.observed.cost = [1, 3][run.searcher];
        scheduler.add(&run, made);
        run.searcher
    });
    assert_eq!(Vec::from_iter(turns), [0, 1, 0, 0, 0, 1, 0, 0]);
}
