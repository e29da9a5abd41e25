//! The effects of the keys that stand for options of `Programs`.

use std::time::Duration;

use stormglass_campaign::Runnable as _;
use stormglass_machine::NodeId;
use stormglass_replay::Simulate as _;
use stormglass_simulator::{Crash, Deviation, Scenario};

use crate::Project;

/// Two servers that run a script, with further dotted keys.
fn project(keys: &str, script: &str) -> Project {
    let start = "name = \"test\"\nnodes.db.count = 2\nnodes.db.run = \"sh /project/db.sh\"";
    Project::new(&format!("{start}\n{keys}")).with("db.sh", format!("{script}\nexec sleep 1000"))
}

fn scenario(project: &Project) -> impl Scenario + use<> {
    project.open().expect("it is valid").scenario().expect("its nodes start")
}

#[test]
fn keys_reach_the_scenario() {
    let keys = r#"warm_up = "7s"
        seeds_per_start = 4
        [faults]
        only = ["plane", "domain"]
        ports = [80, 443]
        domains = [["db-1", "db-0", "db-1"], ["db-1"]]
        sync_latency = "3ms"
        max_events = 5_000_000"#;
    let project = project(keys, "");
    let scenario = &scenario(&project);
    assert_eq!(
        (Scenario::warm_up(scenario), Scenario::hooks(scenario).seeds_per_start()),
        (Duration::from_secs(7), 4)
    );
    assert_eq!(scenario.machine_info().planes, ["port 80", "port 443"]);
    assert_eq!(scenario.domains(2), [vec![NodeId(0), NodeId(1)], vec![NodeId(1)]]);
    let settings = Scenario::settings(scenario);
    assert_eq!((settings.flush, settings.max_events), (Duration::from_millis(3), 5_000_000));
    assert!(settings.faults.plane && settings.faults.domain);
}

#[test]
fn a_node_sees_its_date_name_and_folder() {
    for (date, seen) in
        [("2028-02-29", "2028-02-29 00:00"), ("\"2038-01-19T03:14:00Z\"", "2038-01-19 03:14")]
    {
        let keys = format!(
            "start_date = {date}\nfaults.only = []\nnodes.db.working_folder = \"data\"\n\
             nodes.db.host_name = \"shop{{index}}.test\""
        );
        let project = project(&keys, "echo $(date -u '+%F %R') $(pwd) $(uname -n); exit 1");
        project.assert_fails(1, "", &format!("{seen} /project/data shop0.test"));
    }
}

#[test]
#[ignore = "slow"]
fn only_the_named_files_are_damaged() {
    let keys = "faults.off = [\"full disk\", \"failing flush\"]\nnodes.db.prepare = \"sh -c 'mkdir data; echo a >data/a'\"";
    let script = "test -f data/a || { echo lost on $(uname -n); exit 1; }";
    project(&format!("{keys}\nfaults.damage_files.db-1 = \"data\""), script).assert_fails(
        200,
        "",
        "lost on db-1",
    );
    project(keys, script).assert_passes(10);
}

#[test]
#[ignore = "slow"]
fn keys_of_faults_change_runs_unless_they_name_the_default() {
    let script = "trap '' TERM; for n in 1 2 3; do echo $n >/tmp/$n; sync /project; sleep 1; done";
    let with = |key: &str| {
        project(&format!("[faults]\noff = [\"full disk\", \"failing flush\"]\n{key}"), script)
    };
    for (usual, other) in [
        ("aimed = false", "aimed = true"),
        ("crash_model = \"ext4\"", "crash_model = \"posix\""),
        ("grace_period = \"2s\"", "grace_period = \"100ms\""),
    ] {
        let projects = ["", usual, other].map(with);
        let scenarios = projects.each_ref().map(scenario);
        let hash = |nth: usize, seed| scenarios[nth].run(seed, false).chain;
        // Lower seeds aim no faults.
        let seed = (100..200).find(|seed| hash(0, *seed) != hash(2, *seed)).expect(other);
        assert_eq!(hash(0, seed), hash(1, seed), "{usual}");
    }
}

#[test]
fn a_wrong_option_names_its_remedy() {
    for (key, remedy) in [
        ("start_date = 1969-12-31", "write a date from 1970"),
        ("start_date = 2201-01-01", "write a date from 1970"),
        ("start_date = 2030-01-01T00:00:00.5+02:00", "in UTC"),
        ("faults.crash_model = \"Posix\"", "did you mean `posix`?"),
        ("faults.ports = [0]", "from 1 to 65535"),
        ("faults.domains = [\"db-0\", \"db-1\"]", "a domain is a list of servers"),
        ("faults.domains = [[]]", "a domain is a list of servers"),
        ("faults.domains = [[\"db-2\"]]", "`db-2` is unknown"),
        ("faults.damage_files = \"/data\"", "names no server"),
        ("faults.damage_files.db = \"/data\"", "did you mean `db-"),
    ] {
        let error = project(key, "").open().expect_err(key);
        assert!(error.starts_with("stormglass.toml:4: ") && error.contains(remedy), "{error}");
    }
}

#[test]
fn an_age_does_not_lengthen_the_recovery_phase() {
    let [usual, aged] =
        ["", "age = '20s'"].map(|keys| Scenario::settings(&scenario(&project(keys, ""))));
    assert_eq!((aged.storm - usual.storm, aged.calm), (Duration::from_secs(20), usual.calm));
    let error = project("age = '20s'\nwarm_up = '2h'", "").open().expect_err("both are ages");
    assert!(error.contains("age") && error.contains("remove one"), "{error}");
}

#[test]
#[ignore = "slow"]
fn a_crash_loop_waits_for_the_end_of_an_outage() {
    // The first node exits at each start, and prints the seconds of its first five starts.
    let script = "[ $(uname -n) = db-1 ] && exec sleep 1000; [ -e /starts ] || sleep 2\n\
        date +%S >> /starts; [ $(wc -l < /starts) = 5 ] && echo starts $(cat /starts); exit 1";
    for (waits, expected) in [(false, "starts 02 02 03 03 04"), (true, "starts 02 02 08 08 09")] {
        let keys = format!(
            "nodes.db.restart = true\nnodes.db.fail_on_output = 'starts'\nfaults.wait_out_outages = {waits}"
        );
        let project = project(&keys, script);
        let (at, down) = (Duration::from_secs(1), Duration::from_millis(7_100));
        let crash = Crash { at, nodes: vec![NodeId(1)], down, lose: 0, after_effects: None };
        let run = scenario(&project).world(false).replay(0, &[Deviation::Crash(crash)], u64::MAX);
        let detail = run.outcome.failure.expect("it prints the line").violation.detail;
        assert!(detail.contains(expected), "{detail}");
    }
}

#[test]
#[ignore = "slow"]
fn a_long_crash_loop_slows_down() {
    let script = "[ $(uname -n) = db-1 ] && exec sleep 1000; [ -e /starts ] || sleep 2\n\
        echo >> /starts; [ $(wc -l < /starts) = 20 ] && echo starts at $(date +%S); exit 1";
    for (waits, expected) in [(false, "starts at 11"), (true, "starts at 15")] {
        let keys = format!(
            "nodes.db.restart = true\nnodes.db.fail_on_output = 'starts at'\nfaults.wait_out_outages = {waits}"
        );
        let run = scenario(&project(&keys, script)).world(false).replay(0, &[], u64::MAX);
        let detail = run.outcome.failure.expect("it prints the line").violation.detail;
        assert!(detail.contains(expected), "{detail}");
    }
}
