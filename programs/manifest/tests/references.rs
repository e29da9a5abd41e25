//! The study makes reference runs and writes scripts, with which a sweep finds these flaws and spares their fixes.

use stormglass_simulator::internal::ScopePart;

use crate::Project;
use crate::written::{Event, request};

const HOLDS: &str = "'hold at call'";
const LOST_ANSWER: [Event; 2] = [
    request("use"),
    Event::Fault {
        node: "outside-0",
        name: "GET pay.test/ping/*: it takes effect, and the answer is lost",
        nth: 0,
    },
];

fn service(mode: &str, faults: &str, steps: &str) -> Project {
    Project::new(&format!(
        "name = 'teams'
        nodes.web.run = '/usr/bin/python3 -S references.py {mode}'
        nodes.peer.run = '/usr/bin/python3 -S references.py none'
        faults = {{ only = [{faults}], latency = '500us' }}
        clients = {{ url = 'http://web', operations = 1, flow.use = [{steps}] }}"
    ))
    .with("references.py", include_str!("references.py"))
}

/// Asserts that the sweep finds the flaw of a mode, with these texts, and passes without that flaw.
#[track_caller]
fn assert_only_flaw_fails(mode: &str, faults: &str, steps: &str, texts: &[&str]) {
    service(mode, faults, steps).assert_swept(texts);
    let report = service("none", faults, steps).swept();
    assert!(report.passed, "{report}");
}

#[test]
#[ignore = "slow"]
fn an_amount_in_a_new_row_is_compared_but_no_random_code_and_no_duration() {
    let (faults, step) = ("'lost answer', 'delay'", "'POST /invoice/0'");
    let texts = [
        "[lost: POST /invoice/0, namely invoices.cents]",
        "a row has 0, where a serial run leaves 1999",
    ];
    assert_only_flaw_fails("ignores", faults, step, &texts);
    let scope = service("none", faults, step).scope_of_run(&[request("use")]);
    let names = Vec::from_iter(scope.of(ScopePart::LeftOut).iter().map(|it| it.0));
    assert_eq!(names, ["a repeated POST /invoice/0", "invoices.code", "invoices.millis"]);
}

#[test]
#[ignore = "slow"]
fn a_write_races_with_that_to_a_sibling_row() {
    let steps = "'POST /team/0', 'POST /demote/{1.id}', 'GET /members/{1.team}'";
    assert_only_flaw_fails("unlocked", HOLDS, steps, &["[limit: POST /demote/{1.id}]"]);
}

#[test]
#[ignore = "slow"]
fn two_users_race_for_a_flag_that_only_one_row_has() {
    let steps = "'POST /team/0', 'POST /release/0'";
    assert_only_flaw_fails(
        "unlocked",
        HOLDS,
        steps,
        &["[limit: POST /release/0, namely releases.is_live]"],
    );
}

#[test]
#[ignore = "slow"]
fn a_user_goes_on_after_a_race_that_only_a_later_step_shows() {
    let steps =
        "'POST /team/0', 'POST /pick/{1.team}-a', 'POST /pick/{1.team}-b', 'POST /order/{1.team}'";
    let events =
        [request("use"), Event::Detour { client: 1, detour: r#"{"overtakes":2}"#, at: 50 }];
    let signature = "[rows: invoices, namely too few after POST /order/";
    service("unlocked", HOLDS, steps).assert_run_fails(&events, signature, "");
    service("none", HOLDS, steps).assert_run_passes(&events);
}

#[test]
#[ignore = "slow"]
fn a_page_that_needs_a_value_of_the_overtaken_write_is_compared() {
    let steps =
        "'POST /account/0', 'POST /login/{1.id}', 'GET /profile/{2.token}', 'POST /revoke/{1.id}'";
    let project = service("unlocked", HOLDS, steps);
    project.assert_swept(&["[access: POST /revoke/{1.id}, namely GET /profile/"]);
}

#[test]
#[ignore = "slow"]
fn a_page_gets_a_burst() {
    assert_only_flaw_fails(
        "nests",
        "",
        "'POST /team/0', 'GET /report/0'",
        &["[burst: GET /report/0]"],
    );
}

#[test]
#[ignore = "slow"]
fn a_user_leaves_if_the_server_then_cancels_its_work() {
    assert_only_flaw_fails("keeps", "'delay'", "'POST /careful/0'", &["POST /careful/"]);
}

#[test]
#[ignore = "slow"]
fn a_run_that_would_fail_waits_for_the_next_job() {
    let scope = service("repairs", "'lost answer'", "'POST /counted/0'").scope_of_run(&LOST_ANSWER);
    assert_eq!(
        scope.of(ScopePart::Excused),
        [("totals", "a retry or a later job has repaired them")]
    );
    let project = service("none", "'lost answer'", "'POST /counted/0'");
    project.assert_run_fails(&LOST_ANSWER, "[values: totals.invoices, namely too low", "");
}

#[test]
#[ignore = "slow"]
fn the_late_work_of_a_use_after_the_faults_must_be_done() {
    let texts = ["[values: mails.state, namely too few", "sent after the faults"];
    assert_only_flaw_fails("ends", "'lost answer'", "'POST /mail/0'", &texts);
}
