//! The judge of servers that stay down or keep dying.

use crate::compose::running::services;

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
        ("expose: [80]", "tool create=/lock serve || tool sleep=9999", "it is still running"),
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
