//! The checker of servers that stay down or keep dying.

use stormglass_campaign::Runnable as _;
use stormglass_replay::{Form, RawLog, Simulate as _};

use crate::Project;
use crate::compose::running::services;
use crate::http::web;

const UP: &str = "servers stay up after the faults";
/// A service that dies until shortly before its time is up.
const RECOVERS_LATE: &str = "a: { @, restart: always, command: sh -c 'tool create=/ran serve; for n in 1 2 3 4 5 6; do tool create=/$$n sleep=5 && exit 1; done; tool serve' }";

#[test]
#[ignore = "slow"]
fn a_service_fails_that_never_comes_back() {
    for (keys, script, detail) in [
        ("restart: always", "tool create=/lock serve", "a keeps dying"),
        (
            "restart: always, healthcheck: { test: exit 0 }",
            "tool create=/lock serve || tool sleep=1 late",
            "The last one has exited with status 1 [log: ",
        ),
        (
            "expose: [80]",
            "tool create=/lock serve || echo running",
            "port 80: it has exited with status 0, and stays down",
        ),
        ("expose: [80], restart: always", "tool create=/lock serve; exit 0", "after start "),
        ("restart: always", "exec 2>/log; tool create=/lock serve || cd /cause", "/cause"),
        ("expose: [80]", "tool create=/lock serve || tool sleep=9999", "it is still running"),
        (
            "expose: [80]",
            "tool create=/lock serve; tool serve & tool sleep=1; kill $$!; tool sleep=9999",
            "it is still running",
        ),
    ] {
        let service = format!("a: {{ @, {keys}, command: [sh, -c, '{script}'] }}");
        services("kill", &service).assert_fails(6, UP, detail);
    }
    let slow =
        "a: { @, restart: always, command: sh -c 'tool create=/lock serve || tool sleep=12 late' }";
    services("kill", slow)
        .with("stormglass.toml", "compose = 'compose.yaml'\nfaults.lasts = '20s'")
        .assert_fails(6, UP, "a keeps dying");
}

#[test]
#[ignore = "slow"]
fn a_service_that_gives_up_fails_unlike_a_job_that_finishes() {
    let detail = "a keeps running without faults, but in this run it has exited with status 0";
    let locked = "a: { @, command: sh -c 'tool create=/lock sleep=9999; exit 0' }";
    services("kill", locked).assert_fails(6, UP, detail);
    let impatient = "db: { @, command: tool serve, expose: [80] }
  a: { @, depends_on: [db], command: sh -c 'while tool reach=db sleep=1; do :; done; exit 0' }";
    let project = services("kill", impatient);
    let report = project.report(6);
    assert!(report.failures[0].detail.contains(detail), "{report}");
    let log = RawLog::open(report.failures[0].log.as_ref().unwrap()).unwrap();
    assert_eq!(project.open().unwrap().scenario().unwrap().replay(&log).unwrap().verdict, "exact");
    // One job ends within the fault phase. The other outlasts it, and resumes its work after a restart.
    let jobs = "a: { @, command: tool sleep=2 }
  b: { @, command: sh -c 'for n in 1 2 3 4 5 6 7 8; do test -e /$$n || tool sleep=1 create=/$$n; done' }";
    services("kill", jobs).assert_passes(6);
}

#[test]
#[ignore = "slow"]
fn a_stable_start_ends_a_series_of_failed_ones() {
    // Two starts fail at once. The third one fails only during the final check, and the fourth one stays up.
    Project::new(
        "name = 'test'
        warm_up = '2s'
        faults = { only = [], lasts = '70s', recovery = '1s' }
        checks = { finally = 'sleep 5', within = '6s' }
        nodes.a = { run = 'sh a.sh', restart = true }",
    )
    .with(
        "a.sh",
        "mkdir /tmp/1 || mkdir /tmp/2 || { mkdir /tmp/3 && sleep 76; } || sleep 999; exit 1",
    )
    .assert_passes(1);
}

#[test]
#[ignore = "slow"]
fn a_spare_that_joins_must_come_back_and_excuses_no_other_member() {
    for host in ["web-0", "web-1"] {
        // This member never listens after its restart. Both members listen at the same port.
        let manifest = format!(
            r#"name = "test"
            faults = {{ only = [], lasts = "2s" }}
            operators.deploy = {{ in = "{host}", effect = "restart" }}
            operators.grow = {{ in = "web", effect = "join", run = "true" }}
            [nodes.web]
            run = "sh -c 'mkdir /tmp/ran && exec ./web none; exec sleep 999'"
            ready.port = 80
            count = 2
            spare = 1"#
        );
        let project = web("", "", "").with("stormglass.toml", manifest);
        let scenario = project.open().unwrap().scenario().unwrap();
        let world = scenario.world(false);
        let restarts_after_join = |seed: &u64| {
            let timeline = world.timeline_of(*seed, &world.record(*seed, None).deviations, None);
            let story = timeline.story(Form { width: 900, full: true }).join("\n");
            let before = story.split_once("requests run `deploy`").map(|it| it.0);
            before.is_some_and(|it| it.matches("creates the folder /tmp/ran").count() == 2)
        };
        let seed = (0..20).find(restarts_after_join).expect("a seed runs both operators");
        let detail = scenario.run(seed, false).detail.unwrap_or_default();
        assert!(detail.contains(&format!("{host} no longer listens")), "{detail}");
    }
}

#[test]
#[ignore = "slow"]
fn a_run_with_a_final_check_judges_servers_too() {
    let manifest = "compose = 'compose.yaml'\nchecks.finally = 'true'";
    let project =
        || services("crash", "a: { @, restart: always, command: tool create=/lock serve }");
    project().with("stormglass.toml", manifest).assert_fails(6, UP, "`must_recover: false` in");
    project()
        .with("stormglass.toml", format!("{manifest}\nnodes.a.must_recover = false"))
        .assert_passes(3);
    services("crash", RECOVERS_LATE).with("stormglass.toml", manifest).assert_passes(4);
}

#[test]
#[ignore = "slow"]
fn unusual_services_pass_that_work() {
    for all in [
        // A worker and a job that end by design.
        "a: { @, restart: always, command: tool sleep=1 }
  b: { @, expose: [80], command: sh -c 'tool serve & tool sleep=1' }",
        // It dies until its database is back, which takes longer than `checks.within`.
        "db: { image: ./server, healthcheck: { start_period: 1m }, command: sh -c 'tool create=/ran serve || tool sleep=45 serve' }
  a: { @, restart: always, depends_on: [db], command: sh -c 'while tool reach=db sleep=1; do :; done; tool sleep=2 fails' }",
        RECOVERS_LATE,
        // A standby takes over, and the former leader becomes the standby.
        "a: { @, expose: [80], command: sh -c 'tool create=/ran serve || tool sleep=9999' }
  b: { @, expose: [80], x-stormglass: { faults: { only: [] } }, command: sh -c 'while tool sleep=1 reach=a; do :; done; tool serve' }",
    ] {
        services("crash", all).assert_passes(4);
    }
}
