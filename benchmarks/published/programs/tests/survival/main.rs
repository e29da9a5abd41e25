//! Logs survive changes of a program. Compares the table in the package's README.

use std::rc::Rc;

use stormglass::logs::{LogOf, Verdict, repair, replay, shrink};
use stormglass::shrinker::Budget;
use stormglass_replay::TypedWorld;

use crate::shop::{Bug, Change, Shop, shop};

mod shop;

const CHANGES: [(Change, &str); 7] = [
    (Change::Nothing, "nothing"),
    (Change::Header, "one more header"),
    (Change::TwoWrites, "a body in two writes, 1 ms apart"),
    (Change::HealthCheck, "a health check each second"),
    (Change::Connection, "one connection more"),
    (Change::Pool, "a pool without idle connections"),
    (Change::Await, "one more `await`, of 1 ms"),
];

/// The shrunk logs of the first 30 seeds that fail.
fn logs(bug: Bug) -> Vec<(Bug, LogOf<Shop>)> {
    let shop = shop(bug, Change::Nothing);
    let world = Rc::new(TypedWorld::new(&shop));
    let logs = (0..2_000).filter_map(|seed| {
        let recorded = world.any().record(seed, None);
        recorded.outcome.failure?;
        let shrunk = shrink(&shop, seed, world.deviations(recorded.deviations), Budget::new(200));
        Some((bug, shrunk.expect("the recording fails, too").log))
    });
    logs.take(30).collect()
}

#[test]
fn the_table_of_survival_is_up_to_date() {
    let logs: Vec<_> =
        [Bug::Repeated, Bug::Lost, Bug::Overtaken].into_iter().flat_map(logs).collect();
    assert_eq!(logs.len(), 90);
    let mut table =
        "| change | exact | drifted | absent | reproduced | after repair |\n".to_owned();
    table += "|---|---|---|---|---|---|\n";
    let mut lowest = 100;
    for (change, name) in CHANGES {
        let [mut exact, mut drifted, mut absent, mut repaired] = [0; 4];
        for (bug, log) in &logs {
            let changed = shop(*bug, change);
            match replay(&changed, log).verdict {
                Verdict::Exact => exact += 1,
                Verdict::Drifted => drifted += 1,
                Verdict::Absent => {
                    absent += 1;
                    repaired +=
                        usize::from(repair(&changed, log, &|runs| runs < 200).log.is_some());
                }
            }
        }
        let [before, after] = [0, repaired].map(|more| 100 * (exact + drifted + more) / logs.len());
        table += &format!("| {name} | {exact} | {drifted} | {absent} | {before} % | {after} % |\n");
        lowest = lowest.min(before);
    }
    stormglass_generated::check_section("README.md", "survival", &table);
    assert!(lowest >= 90, "\n{table}");
}
