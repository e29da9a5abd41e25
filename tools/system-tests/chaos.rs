//! Processes are killed during a campaign, and its report is that of an undisturbed one.

use std::collections::VecDeque;
use std::sync::LazyLock;
use std::time::Duration;

use serde_json::Value;
use stormglass_campaign::Stopwatch;

use crate::project::{Project, items, seeds_run, wait_until};

const BUGS: &str = "pays-twice fines panics";
/// The campaign, and its lease. The bank provides the failures.
const CAMPAIGN: (&str, &str) = match cfg!(feature = "raft") {
    true => ("campaign raft-* bank --seeds 0..500 --json", "2s"),
    false => ("campaign bank* --seeds 0..25000 --json", "1s"),
};
const KILL_EVERY: Duration = Duration::from_secs(5);

static UNDISTURBED: LazyLock<Value> = LazyLock::new(|| {
    let project = Project::with_bugs(BUGS);
    project.timeless(&project.run(CAMPAIGN.0).exits(1))
});

/// The report of a coordinator that has started again.
const CONTINUES: &str = "continues after";

/// Runs the campaign on four workers, and kills one every five seconds. Twice, it kills a worker and the
/// coordinator, and later calls `kill_server`.
pub fn survives(exchange: &str, kill_server: &mut dyn FnMut()) {
    let (project, all) = (Project::with_bugs(BUGS), seeds_run(&UNDISTURBED));
    let (campaign, lease) = CAMPAIGN;
    let coordinate = || {
        project
            .start(&format!("{campaign} --exchange {exchange} --coordinate-only --lease {lease}"))
    };
    let work = || project.start(&format!("worker --exchange {exchange} --jobs 1 --stay"));
    let mut coordinator = coordinate();
    let mut workers: VecDeque<_> = (0..4).map(|_| work()).collect();
    let mut since_kill = Stopwatch::start();
    let mut kill_worker_after = |time| {
        if since_kill.elapsed() >= time {
            workers.pop_front();
            workers.push_back(work());
            since_kill = Stopwatch::start();
        }
    };
    for tenths in 1..=4 {
        wait_until(|| {
            kill_worker_after(KILL_EVERY);
            coordinator.has_ended() || seeds_run(&project.status(exchange)) >= all * tenths / 10
        });
        assert!(!coordinator.has_ended(), "{:?}", coordinator.wait());
        if tenths % 2 == 0 {
            kill_server();
        } else {
            kill_worker_after(Duration::ZERO);
            drop(coordinator);
            coordinator = coordinate();
            // A coordinator needs its exchange until it reports its start.
            wait_until(|| coordinator.has_reported(CONTINUES));
        }
    }
    wait_until(|| {
        kill_worker_after(KILL_EVERY);
        coordinator.has_ended()
    });
    let ran = coordinator.wait().exits(1);
    assert!(ran.errors.contains(CONTINUES), "{}", ran.errors);
    assert_eq!(project.timeless(&ran), *UNDISTURBED);
    let status = project.status(exchange);
    assert_eq!((seeds_run(&status), &status["queued"]), (all, &0.into()));
    let failures =
        |all: &Value| items(&all["scenarios"]).flat_map(|job| items(&job["failures"])).count();
    assert_eq!(failures(&status), failures(&UNDISTURBED));
    println!("{all} seeds, {} failures, {}", failures(&status), status["warnings"]);
}

#[test]
fn a_campaign_in_a_folder_survives_its_processes() {
    survives("exchange", &mut || {});
}
