//! The runs for servers and their clients that random times seldom give.

use std::process::Command;

use stormglass_campaign::internal::{Extras, SweepSize};
use stormglass_campaign::{Found, Options, Report, Runnable as _};
use stormglass_replay::{RawLog, Simulate as _};
use stormglass_simulator::internal::execution::{Plan, Schedule, Spec};
use stormglass_simulator::internal::steps::Listing;

use crate::Project;

const ADDS: &str = "clients.requests = [{ type = 'add', number = '{number}' }]";

fn project(server: &str, fault: &str, keys: &str) -> Project {
    with_clients(2, server, fault, keys)
}

fn with_clients(count: u32, server: &str, fault: &str, keys: &str) -> Project {
    Project::new(&format!(
        "name = 'shapes'
        warm_up = '1s'
        nodes.db.run = '/usr/bin/python3 -S shapes.py {server}'
        faults = {{ only = [{fault}], lasts = '2s', latency = '1ms', grace_period = '100ms' }}
        clients.run = '/usr/bin/python3 -S shapes.py client none'
        clients.count = {count}
        {keys}"
    ))
    .with("shapes.py", include_str!("shapes.py"))
}

fn with_backend([server, backend]: [&str; 2], faults: &str, keys: &str) -> Project {
    let backend = format!("nodes.ledger.run = '/usr/bin/python3 -S shapes.py {backend} none'");
    project(server, faults, &format!("{ADDS}\n{backend}\n{keys}"))
}

/// The report of one seed, and of so many swept runs.
fn first_runs(project: &Project, swept_runs: u64) -> Report {
    searched(project, Extras { swept_runs, ..Extras::default() })
}

/// Asserts that a searcher's run has failed, and that its log has these texts and replays.
#[track_caller]
fn assert_logged(project: &Project, report: &Report, parts: &[&str]) {
    let found = report.failures.iter().find(|it| report.swept_failures(it) > 0);
    let log = found.and_then(|it| it.log.as_ref()).unwrap_or_else(|| panic!("{report}"));
    let text = std::fs::read_to_string(log).expect("it is written");
    assert!(parts.iter().all(|it| text.contains(it)), "{report}\n{text}");
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let replayed = scenario.replay(&RawLog::open(log).expect("it opens"));
    assert_eq!(replayed.expect("it is valid").verdict, "exact");
}

/// Asserts that so many swept runs find a flaw with a log that has these texts, and that they pass without the flaw.
#[track_caller]
fn assert_finds(project: impl Fn(&str) -> Project, flaw: &str, runs: u64, parts: &[&str]) {
    let flawed = project(flaw);
    assert_logged(&flawed, &first_runs(&flawed, runs), parts);
    let report = first_runs(&project("none"), runs);
    assert!(report.passed, "{report}");
}

#[test]
#[ignore = "slow"]
fn callers_give_up_behind_a_late_message() {
    let pooled = |flaw: &str| {
        with_backend(
            [&format!("pooled {flaw}"), "ledger"],
            "'delay', 'clog'",
            "clients.patience = '1200ms'",
        )
    };
    assert_finds(pooled, "waiter", 3, &["\"clog\""]);
    pooled("caller").assert_swept(&["1.26s"]);
}

#[test]
#[ignore = "slow"]
fn a_paused_node_finds_both_its_answer_and_its_timer() {
    let pooled = with_backend(["pooled timer", "ledger"], "'pause'", "");
    assert_logged(&pooled, &first_runs(&pooled, 10), &["\"pause\""]);
}

#[test]
#[ignore = "slow"]
fn the_buffers_of_sockets_are_full() {
    assert_finds(
        |flaw| project(&format!("greeter {flaw}"), "'short write', 'pause'", ADDS),
        "whole",
        3,
        &["\"site\""],
    );
}

#[test]
#[ignore = "slow"]
fn the_power_fails_during_a_slow_sync() {
    let counter = |flaw: &str| {
        with_clients(1, &format!("counter {flaw}"), "'power failure', 'slow sync'", ADDS)
    };
    assert_finds(counter, "early", 3, &["100 ms", "\"crash\""]);
}

#[test]
#[ignore = "slow"]
fn a_member_stays_away_while_another_one_restarts() {
    let faults = "'partition', 'crash', 'slow sync'";
    let primary = |flaw: &str| with_backend([&format!("primary {flaw}"), "replica"], faults, "");
    assert_finds(primary, "forgets", 14, &["\"cut\"", "\"crash\""]);
}

#[test]
#[ignore = "slow"]
fn a_disk_stalls_for_longer_than_any_other_hold() {
    let counter = |flaw: &str, faults| with_clients(1, &format!("counter {flaw}"), faults, ADDS);
    assert_finds(|it| counter(it, "'slow sync', 'hold at call'"), "watchdog", 3, &["before fsync"]);
    let report = counter("watchdog", "'slow sync', 'kill'").swept();
    assert!(report.passed, "{report}");
}

#[test]
#[ignore = "slow"]
fn the_power_fails_after_all_operators() {
    let store = |flaw: &str| {
        let synced = if flaw == "none" { "/table" } else { "/count" };
        let keys = format!(
            r#"{ADDS}
            operators.load = {{ in = 'db', run = "sh -c 'echo rows >>/table'" }}
            operators.mark = {{ in = 'db', run = "sh -c '[ -s /table ] && sync {synced} / && touch /mark && sync /; true'" }}"#
        );
        project("counter none", "'power failure', 'slow sync'", &keys)
    };
    assert_finds(store, "unsynced", 10, &["load", "mark", "\"crash\""]);
}

#[test]
#[ignore = "slow"]
fn requests_arrive_during_an_operator() {
    let store = |flaw: &str| {
        let copy = if flaw == "none" { "ln" } else { "cp" };
        let run = format!("sh -c '{copy} /count /copy; sleep 0.02; mv /copy /count; rm -f /copy'");
        let keys = format!("{ADDS}\noperators.rewrite = {{ in = 'db', run = \"{run}\" }}");
        project("counter none", "'slow sync', 'partition'", &keys)
    };
    assert_finds(store, "copies", 4, &["rewrite"]);
}

fn long_sweep() -> Extras<'static> {
    SweepSize::default().extras(&Options::new(0..100))
}

/// The report of the searchers of a long campaign, beside only one seed.
fn sampled(project: &Project) -> Report {
    searched(project, long_sweep())
}

#[test]
#[ignore = "slow"]
fn a_thread_is_held_between_two_readings_of_a_clock() {
    let flawed = project("sleeper twice", "'hold in code'", ADDS);
    assert_logged(&flawed, &sampled(&flawed), &["is held for 1000 ms before it reads a clock"]);
}

#[test]
#[ignore = "slow"]
fn a_thread_is_held_at_each_lock_of_a_stripped_program() {
    let [flawed, correct] = ["gap", "none"].map(|flaw| {
        let project = Project::new(&format!(
            "name = 'locks'
            nodes.db.run = './locks {flaw}'
            faults = {{ only = ['hold in code'], lasts = '2s', recovery = '1s' }}"
        ));
        let mut compiler = Command::new("cc");
        compiler
            .args(["-O2", "-s", "-pthread", "tests/locks.c", "-o"])
            .arg(project.0.path().join("locks"));
        assert!(compiler.status().expect("there is a C compiler").success());
        project
    });
    assert_logged(&flawed, &sampled(&flawed), &["is held for 1000 ms at atomic operation"]);
    let report = sampled(&correct);
    assert!(report.passed && report.whole_scope().contains("hold a thread"), "{report}");
}

/// No run with one hold shows the flaw. Its log begins with dozens of deviations, and needs only two holds.
#[test]
#[ignore = "slow"]
fn a_stress_test_holds_an_operator_twice_between_requests() {
    let [flawed, correct] = ["once", "none"].map(|flaw| {
        let run = format!("/usr/bin/python3 -S shapes.py scan {flaw}");
        let keys = format!("{ADDS}\noperators.scan = {{ in = 'db', run = '{run}' }}");
        with_clients(1, "counter none", "'slow sync', 'hold at call'", &keys)
    });
    // With this first seed, a test in slow motion shows the flaw before the first dense test does.
    let report = searched_with(&flawed, Extras { first_seed: 1, ..long_sweep() }, 200);
    assert_logged(&flawed, &report, &["scan", "is held for"]);
    let log = std::fs::read_to_string(report.failures[0].log.as_ref().unwrap()).unwrap();
    let size = report.failures[0].shrunk.expect("it is shrunk");
    assert!(log.contains("\"seed\": 48001008") && size.before.deviations > 24, "{report}");
    assert!(size.after.deviations <= 12 && !log.contains("of its holds"), "{report}");
    let report = sampled(&correct);
    assert!(report.passed && report.whole_scope().contains("stress tests"), "{report}");
}

/// The members of `members.go`, with a flaw. Their fault phase has room for a series of trials.
fn members(flaw: &str, fault: &str) -> Project {
    let project = Project::new(&format!(
        "name = 'members'
        warm_up = '1s'
        nodes.member = {{ count = 2, run = './members {flaw} {{index}}' }}
        faults = {{ only = ['hold in code', '{fault}'], recovery = '1s' }}"
    ));
    let mut compiler = Command::new("go");
    compiler.args(["build", "-o"]).arg(project.0.path().join("members")).arg("tests/members.go");
    compiler.envs([("GO111MODULE", "off"), ("CGO_ENABLED", "0")]);
    assert!(compiler.status().expect("Go is installed").success());
    project
}

/// Thousands of readings of the clock precede the one that matters, and Go makes them all at one depth.
#[test]
#[ignore = "slow"]
fn a_member_is_isolated_and_returns_while_its_thread_is_held() {
    let flawed = members("stale", "partition");
    assert_logged(&flawed, &sampled(&flawed), &["before it reads a clock", "\"cut\"", "its holds"]);
}

#[test]
#[ignore = "slow"]
fn a_member_is_killed_while_its_thread_is_held() {
    let [flawed, correct] = ["unlocked", "none"].map(|flaw| members(flaw, "kill"));
    assert_logged(&flawed, &sampled(&flawed), &["is held for {1000} ms", "\"crash\""]);
    let report = sampled(&correct);
    assert!(report.passed && report.whole_scope().contains("hold a thread"), "{report}");
}

/// A counter with operators, in a fault phase that a run may lengthen.
fn operated_counter(operators: &str) -> Project {
    Project::new(&format!(
        "name = 'shapes'
        warm_up = '1s'
        nodes.db.run = '/usr/bin/python3 -S shapes.py counter none'
        faults = {{ only = ['slow sync', 'pause'], latency = '1ms', recovery = '1s' }}
        clients.run = '/usr/bin/python3 -S shapes.py client none'
        {ADDS}
        {operators}"
    ))
    .with("shapes.py", include_str!("shapes.py"))
}

#[test]
#[ignore = "slow"]
fn a_dense_test_repeats_an_operator_unless_the_manifest_limits_it() {
    let [unlimited, limited] = ["", ", times = 3"].map(|limit| {
        let run = "sh -c 'echo >>/starts; [ $(wc -l </starts) -lt 14 ] || : >/count'";
        operated_counter(&format!("operators.wear = {{ in = 'db', run = \"{run}\"{limit} }}"))
    });
    assert_logged(&unlimited, &sampled(&unlimited), &["wear", "\"seed\": 4800000"]);
    let report = sampled(&limited);
    assert!(report.passed && report.whole_scope().contains("stress tests"), "{report}");
}

/// The bugs need a setting, since a failure of the fault-free run would end the campaign.
#[test]
#[ignore = "slow"]
fn the_bug_of_one_operator_hides_none_of_another() {
    let failures = |second: &str| {
        let project = operated_counter(&format!(
            "settings.size = ['+0', '0']
            operators.wipe = {{ in = 'db', run = 'truncate -cs {{settings.size}} /count' }}
            operators.tidy = {{ in = 'db', run = '{second}' }}"
        ));
        let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
        let options = project.options(0..12);
        let report = scenario.campaign_with(&options, Extras::default());
        let operators = |found: &Found| {
            let log = std::fs::read_to_string(found.log.as_ref().unwrap()).unwrap();
            let starts =
                ["wipe", "tidy"].map(|it| log.contains(&format!("\"Operator\": \"{it}\"")));
            (found.signature.ends_with("needs other operators]"), starts)
        };
        let mut all = Vec::from_iter(report.failures.iter().map(operators));
        all.sort_unstable();
        all
    };
    assert_eq!(failures("true"), [(false, [true, false])]);
    let both = failures("truncate -cs {settings.size} /count");
    let [(false, first), (true, second)] = both[..] else { panic!("{both:?}") };
    assert!(first[0] != first[1] && second == [first[1], first[0]], "{both:?}");
}

/// Only short scenes show the first bug, and only a dense load the second one. Both abort the server.
#[test]
#[ignore = "slow"]
fn the_bug_of_one_kind_of_run_hides_none_of_another() {
    let run = "sh -c 'echo >>/starts; [ $(wc -l </starts) -lt 4 ] || kill -ABRT 100'";
    let keys = format!("{ADDS}\noperators.wear = {{ in = 'db', run = \"{run}\" }}");
    let project =
        with_clients(1, "loader eager", "'slow sync', 'hold at call', 'graceful stop'", &keys);
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let options = Options { shrink_attempts: 100, ..project.options(0..1) };
    let report =
        scenario.campaign_with(&options, SweepSize::default().extras(&Options::new(0..300)));
    let mut logs = Vec::from_iter(report.failures.iter().map(|found| {
        let log = std::fs::read_to_string(found.log.as_ref().unwrap()).unwrap();
        let has = ["SIGTERM", "\"Operator\": \"wear\""].map(|it| log.contains(it));
        (found.signature.ends_with("in another kind of run]"), has)
    }));
    logs.sort_unstable();
    assert_eq!(logs, [(false, [true, false]), (true, [false, true])], "{report}");
}

#[test]
#[ignore = "slow"]
fn a_stress_test_restarts_a_server_whose_thread_begins_late() {
    let faults = "'slow sync', 'hold at call', 'graceful stop'";
    let [flawed, correct] =
        ["eager", "none"].map(|flaw| with_clients(1, &format!("loader {flaw}"), faults, ADDS));
    assert_logged(&flawed, &sampled(&flawed), &["\"seed\": 4800000", "SIGTERM", "is held for"]);
    let report = sampled(&correct);
    assert!(report.passed && report.whole_scope().contains("stress tests"), "{report}");
}

#[test]
#[ignore = "slow"]
fn the_comparisons_of_a_stress_test_expect_its_earlier_writes() {
    let keys = "clients.checker = 'store'\nclients.supports = ['cas']\nclients.operations = 1";
    let flawed = with_clients(1, "register room", "'slow sync'", keys);
    assert_logged(&flawed, &sampled(&flawed), &["\"seed\": 4800000", "SIGABRT"]);
}

#[test]
#[ignore = "slow"]
fn the_sweep_closes_a_connection_before_and_within_an_answer() {
    let relay = |flaw: &str, faults| with_backend([&format!("relay {flaw}"), "ledger"], faults, "");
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
    let report = first_runs(&project("store none", "'clog'", keys), 4);
    assert!(report.passed && report.swept_runs() == 4, "{report}");
}

/// The report of one seed and of the searchers.
fn searched(project: &Project, extras: Extras<'_>) -> Report {
    searched_with(project, extras, 0)
}

/// The report of one seed and of the searchers, with so many runs for shrinking.
fn searched_with(project: &Project, extras: Extras<'_>, shrink_attempts: u64) -> Report {
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let options = Options { fail_fast: true, shrink_attempts, ..project.options(0..1) };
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

/// Otherwise the holds of a program that polls its clock would take most of a campaign.
#[test]
fn the_trapped_readings_of_a_clock_count_as_cost() {
    let manifest = "name = 'poll'
        warm_up = '1s'
        nodes.db.run = '/usr/bin/python3 -S poll.py'
        faults = { only = ['hold in code'], lasts = '2s', recovery = '1s' }";
    let script = "import time\nwhile True: [time.time() for _ in range(1000)]; time.sleep(0.25)";
    let project = Project::new(manifest).with("poll.py", script);
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let [plain, trapped] = [false, true].map(|code| {
        let spec = Spec::new(0, Plan::Scheduled(Schedule::default()));
        let listing = Some(Listing { code, ..Listing::default() });
        scenario.world(false).execute(&Spec { listing, ..spec }).cost
    });
    assert!(trapped >= plain + 6_000, "{trapped} and {plain}");
}

#[test]
fn a_report_names_a_server_without_sites() {
    let manifest = "name = 'shell'
        nodes.db.run = '/bin/dash -c \"while :; do (cd /); sleep 0.5; done\"'
        faults = { only = ['hold in code'], lasts = '2s', recovery = '1s' }";
    let report = Project::new(manifest).report(9);
    assert!(report.scope().without_sites.iter().any(|it| it == "dash"), "{report}");
}
