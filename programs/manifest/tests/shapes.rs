//! The runs for servers and their clients that random times seldom give.

use stormglass_campaign::internal::{Extras, SweepSize};
use stormglass_campaign::{Options, Report, Runnable as _};

use crate::Project;

const ADDS: &str = "clients.requests = [{ type = 'add', number = '{number}' }]";

fn project(server: &str, fault: &str, keys: &str) -> Project {
    Project::new(&format!(
        "name = 'shapes'
        warm_up = '1s'
        nodes.db.run = '/usr/bin/python3 -S shapes.py {server}'
        faults = {{ only = [{fault}], lasts = '2s', latency = '1ms' }}
        clients.run = '/usr/bin/python3 -S shapes.py client none'
        clients.count = 2
        {keys}"
    ))
    .with("shapes.py", include_str!("shapes.py"))
}

#[test]
#[ignore = "slow"]
fn the_sweep_closes_a_connection_before_and_within_an_answer() {
    let relay = |flaw: &str, faults| {
        let keys =
            format!("{ADDS}\nnodes.ledger.run = '/usr/bin/python3 -S shapes.py ledger none'");
        project(&format!("relay {flaw}"), faults, &keys)
    };
    let both = "'connection reset', 'connection closed'";
    relay("empty", both).assert_swept(&["closed after 0 % of the answer"]);
    relay("part", both).assert_swept(&["% of the answer"]);
    let report = relay("empty", "'connection reset'").swept();
    assert!(report.passed, "{report}");
}

#[test]
#[ignore = "slow"]
fn two_transactions_pass_a_stalled_one() {
    let keys = "clients.checker = 'transactions'\nclients.keys = 100\nclients.operations = 1";
    project("store latest", "'clog'", keys).assert_swept(&["transactions are isolated"]);
    let four_runs = Extras { swept_runs: 4, ..Extras::default() };
    let report = searched(&project("store none", "'clog'", keys), four_runs);
    assert!(report.passed && report.swept_runs() == 4, "{report}");
}

/// The report of one seed and of the searchers.
fn searched(project: &Project, extras: Extras<'_>) -> Report {
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let out = project.0.path().join("logs");
    let options = Options { out, fail_fast: true, shrink_attempts: 0, ..Options::new(0..1) };
    scenario.campaign_with(&options, extras)
}

#[test]
#[ignore = "slow"]
fn a_compaction_that_only_seeds_reach_is_swept() {
    let project = project("journal gap", "'kill'", &format!("{ADDS}\nclients.operations = 40"));
    let [few, many] = [10, 100]
        .map(|seeds| searched(&project, SweepSize::default().extras(&Options::new(0..seeds))));
    assert!(few.passed, "{few}");
    assert!(
        many.failures.first().is_some_and(|it| many.swept_failures(it) > 0 && it.log.is_some()),
        "{many}"
    );
    assert!(many.whole_scope().contains("that only seeds reach"), "{many}");
}

#[test]
fn a_report_names_a_server_without_sites() {
    let manifest = "name = 'shell'
        nodes.db.run = '/bin/dash -c \"while :; do (cd /); sleep 0.5; done\"'
        faults = { only = ['hold in code'], lasts = '2s', recovery = '1s' }";
    let report = Project::new(manifest).report(9);
    assert!(report.scope().without_sites.iter().any(|it| it == "dash"), "{report}");
}
