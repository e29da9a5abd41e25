//! The learned plan of faults, the faults of groups, and the length of runs.

use std::process::Command;
use std::time::Duration;

use stormglass_campaign::{Options, Runnable as _, campaign};
use stormglass_machine::{NodeId, Time};
use stormglass_replay::{RawLog, Simulate as _};
use stormglass_simulator::{Crash, Deviation, Recorded, Scenario};

use crate::Project;
use crate::checkers::project;

/// A server, a node that does nothing, and a client of `caller.c`. Further keys come first.
fn caller(mode: &str, keys: &str) -> Project {
    let project = Project::new(&format!(
        r#"name = "test"
        {keys}
        nodes.db.run = "./caller"
        nodes.db.ready.port = 80
        nodes.idle.run = "./caller"
        clients.count = 1
        clients.run = "./caller {mode}"
        clients.operations = 10
        clients.requests = [{{ type = "call" }}]"#
    ));
    let built = Command::new("cc")
        .args(["tests/caller.c", "-o"])
        .arg(project.0.path().join("caller"))
        .status();
    assert!(built.expect("there is a C compiler").success());
    project
}

fn scenario(project: &Project) -> impl Scenario {
    project.open().expect("it is valid").scenario().expect("its nodes start")
}

fn recorded(project: &Project, seeds: std::ops::Range<u64>) -> Vec<Recorded> {
    let scenario = scenario(project);
    let world = scenario.world(false);
    seeds.map(|seed| world.record(seed, None)).collect()
}

fn crashes(runs: &[Recorded], node: u32) -> Vec<&Crash> {
    let all = runs.iter().flat_map(|run| &run.deviations);
    let crashes =
        all.filter_map(|it| if let Deviation::Crash(crash) = it { Some(crash) } else { None });
    crashes.filter(|crash| crash.nodes.contains(&NodeId(node))).collect()
}

#[test]
#[ignore = "slow"]
fn an_outage_outlasts_a_timeout_that_is_longer_than_the_fault_phase() {
    caller("timeout", r#"faults.only = ["pause"]"#).assert_fails(100, "", "SIGABRT");
    caller("timeout", r#"faults = { only = ["pause"], lasts = "10s" }"#).assert_passes(20);
}

#[test]
fn one_of_the_first_seeds_outlasts_the_retries_of_a_client() {
    caller("retries", "").assert_fails(8, "", "SIGABRT");
}

#[test]
#[ignore = "slow"]
fn long_outages_leave_time_for_back_offs_and_replay_from_shared_starts() {
    let keys = "warm_up = \"1s\"\nfaults.only = [\"cut\", \"power failure\"]";
    let project = caller("back-off", keys);
    let scenario = scenario(&project);
    assert_eq!(scenario.hooks().seeds_per_start(), 16);
    let (world, mut extended) = (scenario.world(false), 0);
    for seed in 20..50 {
        let Recorded { outcome, deviations } = world.record(seed, None);
        assert_eq!(outcome.failure, None, "seed {seed}");
        if !Deviation::extension(&deviations).is_zero() {
            extended += 1;
            assert_eq!(world.search(seed), outcome);
            assert_eq!(world.replay(seed, &deviations, u64::MAX).outcome, outcome);
        }
    }
    assert!(extended >= 3, "{extended}");
}

#[test]
#[ignore = "slow"]
fn crashes_strike_the_servers_that_work_and_clients_only_on_request() {
    let runs =
        |keys| recorded(&caller("back-off", &format!("faults.only = [\"crash\"]\n{keys}")), 30..48);
    let usual = runs("");
    let [db, idle, client] = [0, 1, 2].map(|node| crashes(&usual, node).len());
    assert!(db > 4 * idle && client == 0, "{db} {idle} {client}");
    for keys in ["clients.faults.on = [\"crash\"]", "faults.learned_plan = false"] {
        assert!(!crashes(&runs(keys), 2).is_empty(), "{keys}");
    }
}

#[test]
#[ignore = "slow"]
fn a_group_meets_only_its_own_faults() {
    let runs = recorded(&caller("back-off", "nodes.db.faults.only = [\"crash\"]"), 20..60);
    assert_eq!(crashes(&runs, 0).iter().map(|crash| crash.lose).max(), Some(0));
    for mut deviation in runs.into_iter().flat_map(|run| run.deviations) {
        let is_spared = match &deviation {
            Deviation::Message(_) => false,
            Deviation::Cut(_) | Deviation::Clog(_) | Deviation::SlowLink(_) => {
                deviation.spares((NodeId(0), NodeId(2)), "", 3)
            }
            Deviation::Crash(_) => true,
            _ => deviation.node_mut().is_none_or(|node| node.0 > 0),
        };
        assert!(is_spared, "{deviation:?}");
    }
}

#[test]
fn a_bound_holds_for_any_list_of_deviations() {
    let project = Project::new(
        r#"name = "test"
        warm_up = "1s"
        nodes.db = { count = 3, run = "sleep 1000", faults.at_most."power failure" = 1 }
        faults.at_most.crash = 2"#,
    );
    let cases = [
        (0, 2_000, 1, true),
        (1, 2_100, 1, false),
        (1, 2_200, 0, true),
        (2, 2_300, 0, false),
        // The first two are up, and not yet ready.
        (2, 3_500, 1, false),
        (2, 4_100, 1, true),
    ];
    let plan = cases.map(|(node, at, lose, _)| {
        let (at, down) = (Duration::from_millis(at), Duration::from_secs(1));
        Deviation::Crash(Crash { nodes: vec![NodeId(node)], at, after_effects: None, down, lose })
    });
    let replayed = scenario(&project).world(false).replay(0, &plan, u64::MAX);
    assert_eq!(replayed.matched, cases.map(|case| case.3));
}

#[test]
fn wrong_faults_of_a_group_are_refused_with_a_remedy() {
    for (keys, remedy) in [
        ("faults.on = [\"cut\"]", "switch it on in [faults]"),
        ("faults.off = [\"blackout\"]", "`crash` stands for all crashes"),
        ("faults.at_most = 1", "write { \"power failure\" = 1 }"),
        ("faults.at_most.reboot = 1", "power failure"),
    ] {
        let error = project(keys).open().expect_err(keys);
        assert!(error.starts_with("stormglass.toml:7") && error.contains(remedy), "{error}");
    }
}

#[test]
fn a_run_ends_when_its_last_checks_have_passed() {
    let seconds = |run: &Recorded| run.outcome.time.since(Time::ZERO).as_secs();
    let runs = recorded(&caller("back-off", r#"faults = { only = [], recovery = "80s" }"#), 0..2);
    assert_eq!([0, 1].map(|seed| seconds(&runs[seed]) / 5 * 5), [90, 20]);
    let ticking = "[nodes.clock]\nrun = \"sh -c 'while sleep 2; do :; done'\"";
    let checked = project(&format!("{ticking}\n[checks]\nfinally = \"true\"\nwithin = \"10m\""));
    assert!(seconds(&recorded(&checked, 0..1)[0]) < 10);
}

#[test]
fn an_early_last_request_may_fail_until_the_recovery_time_is_over() {
    let ready_after = |seconds| {
        let script = format!(
            r#"(sleep {seconds}; : >/tmp/up) &
            while read line; do
                id=${{line#*msg_id\":}}; id=${{id%%[!0-9]*}}
                [ -e /tmp/up ] && type='"call_ok"' || type='"error","code":11'
                echo '{{"type":'$type',"in_reply_to":'$id'}}'
            done"#
        );
        let clients = r#"clients = { count = 1, run = "sh c.sh", requests = [{ type = "call" }], operations = 1 }"#;
        let rest = "nodes.idle.run = \"sleep 1000\"\nfaults = { only = [], recovery = \"20s\" }";
        let project =
            Project::new(&format!("name = \"test\"\n{clients}\n{rest}")).with("c.sh", script);
        scenario(&project).run(1, false).passed
    };
    assert_eq!([32, 40].map(ready_after), [true, false]);
}

#[test]
fn a_log_keeps_its_start_and_its_end_under_another_plan() {
    let manifest = |keys| {
        Project::new(&format!(
            "name = \"test\"\nwarm_up = \"1s\"\nchecks.finally = \"true\"\nfaults.only = []\n{keys}\n\
             nodes.db.run = \"sh -c 'sleep 18; sleep 1; sleep 1; exit 1'\""
        ))
    };
    let late = "faults.recovery = \"20s\"";
    for (then, now) in
        [("faults.learned_plan = false", ""), (late, &format!("seeds_per_start = 3\n{late}"))]
    {
        let (then, now) = (manifest(then.to_owned()), manifest(now.to_owned()));
        let options = Options { shrink_attempts: 0, ..then.options(7..8) };
        let log =
            campaign(&scenario(&then), &options).failures.remove(0).log.expect("it was written");
        let replay = scenario(&now).replay(&RawLog::open(&log).expect("it can be read"));
        assert_eq!(replay.expect("the log is valid").verdict, "exact");
    }
}

#[test]
fn the_report_shows_the_effort_on_one_screen() {
    let project = caller("back-off", "");
    let report = campaign(&scenario(&project), &project.options(0..8));
    let text = report.to_string();
    for part in
        ["faults that hit servers", "\n    kills ", "requests succeeded", "restarts after faults"]
    {
        assert!(text.contains(part), "{text}");
    }
    assert!(text.lines().count() <= 24 && !text.contains("buggify"), "{text}");
    assert!(report.details().to_string().contains("buggify point reached"));
}
