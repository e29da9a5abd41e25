//! Each check of values, limits and events finds its planted flaw, and spares the correct designs that it could accuse.

use stormglass_campaign::Runnable as _;
use stormglass_replay::RawLog;
use stormglass_simulator::GapKind;

use crate::Project;
use crate::written::{Event, request};

const USE: Event = request("use");
const HOLDS: &str = "'hold at call'";
const SHOW: &str = "'GET /show/{1.id}'";
const RENAME: &str = "{ request = 'POST /change/{1.id}', json.title = 'Final {fresh}' }";
const CREATE: &str = "{ request = 'POST /create/0', json.title = 'Draft {fresh}' }";

fn service(mode: &str, faults: &str, steps: &[&str]) -> Project {
    Project::new(&format!(
        "name = 'notes'
        nodes.web.run = '/usr/bin/python3 -S detours.py {mode}'
        faults = {{ only = [{faults}], latency = '500us' }}
        clients = {{ url = 'http://web', operations = 1, flow.use = [{}] }}",
        steps.join(", ")
    ))
    .with("detours.py", include_str!("detours.py"))
}

/// Asserts that a run fails in the first of these modes, and passes in the others.
#[track_caller]
fn assert_only_first_fails(
    modes: &[&str],
    steps: &[&str],
    events: &[Event],
    [name, detail]: [&str; 2],
) {
    let notes = |mode| service(mode, "'crash'", &[&[CREATE], steps].concat());
    notes(modes[0]).assert_run_fails(events, name, detail);
    modes[1..].iter().for_each(|it| notes(it).assert_run_passes(events));
}

/// A detour that begins within the window of the first slow step.
const fn beside(detour: &'static str) -> Event {
    Event::Detour { client: 1, detour, at: 70 }
}

const fn alone(detour: &'static str) -> Event {
    Event::Detour { client: 0, detour, at: 0 }
}

#[test]
#[ignore = "slow"]
fn a_stored_log_with_detours_has_its_violation() {
    let place = "{ request = 'POST /place/{1.id}', json.name = 'Item {fresh}' }";
    for (name, mode, steps) in
        [("looks", "early", &[CREATE, RENAME, SHOW][..]), ("forks", "unlocked", &[CREATE, place])]
    {
        let path = format!("{}/tests/detours/{name}.json", env!("CARGO_MANIFEST_DIR"));
        let log = RawLog::open(path.as_ref()).expect("it opens");
        let project = service(mode, HOLDS, steps);
        let scenario = project.open().expect("it is valid").scenario().expect("it starts");
        assert_ne!(scenario.replay(&log).expect("it is valid").verdict, "absent", "{name}");
    }
}

#[test]
#[ignore = "slow"]
fn a_cache_may_be_stale_only_for_a_time() {
    let finding = ["[stale: POST /change/{1.id}, namely GET /show/{1.id}]", "still has \"Draft sg"];
    assert_only_first_fails(
        &["early", "none", "expiring"],
        &[RENAME, SHOW],
        &[USE, beside(r#"{"looks":1}"#)],
        finding,
    );
}

#[test]
#[ignore = "slow"]
fn two_writes_that_overlap_keep_both_values() {
    let steps = [RENAME, "{ request = 'POST /change/{1.id}', json.body = 'Text {fresh}' }"];
    let finding = ["[lost: POST /change/{1.id}, namely notes.title]", "no row has \"Final sg"];
    assert_only_first_fails(
        &["unlocked", "none"],
        &steps,
        &[USE, beside(r#"{"overtakes":2}"#)],
        finding,
    );
}

#[test]
#[ignore = "slow"]
fn the_later_of_two_writes_to_one_field_may_be_either() {
    let steps = [CREATE, RENAME, &RENAME.replace("Final", "Other"), SHOW];
    let report = service("none", HOLDS, &steps).swept();
    assert!(report.passed && report.whole_scope().contains("the 3 commits"), "{report}");
}

#[test]
#[ignore = "slow"]
fn only_a_shared_list_may_show_the_values_of_others() {
    let events = [USE, Event::Request { client: 1, name: "use", at: 30 }];
    assert_only_first_fails(
        &["global", "none", "lists"],
        &["'GET /own/{1.id}'"],
        &events,
        ["[foreign: GET /own/{1.id}]", "another user"],
    );
}

#[test]
#[ignore = "slow"]
fn a_user_who_gives_up_leaves_no_row_without_its_file_and_no_broken_page() {
    let steps = [CREATE, SHOW, "'DELETE /remove/{1.id}'"];
    let events = [USE, beside(r#"{"gives_up":2}"#), Event::Kill { node: "web-0", at: 80 }];
    assert_only_first_fails(
        &["unlinks", "none"],
        &steps[1..],
        &events,
        ["[file: DELETE /remove/{1.id}, namely notes.file]", "does not exist"],
    );
    let opens = service("opens", "'crash'", &steps);
    let text = std::fs::read_to_string(opens.0.path().join("stormglass.toml")).unwrap()
        + "\nchecks.accept = ['file: *']";
    opens.with("stormglass.toml", text).assert_run_fails(
        &events,
        "[broken: DELETE /remove/{1.id}, ",
        "status 500",
    );
}

#[test]
#[ignore = "slow"]
fn a_failed_write_keeps_the_values_of_earlier_users() {
    let steps = [
        CREATE,
        "{ request = 'PUT /paste/{fresh}', json.text = 'Text {fresh}' }",
        "'GET /pasted/{fresh}'",
    ];
    service("in-place", "'kill'", &steps)
        .assert_swept(&["[lost: PUT /paste/{fresh}, ", "an earlier user"]);
    let report = service("none", "'kill'", &steps).swept();
    assert!(report.passed, "{report}");
}

fn at_edge(approach: &'static str) -> [Event; 3] {
    [
        alone(approach),
        Event::Detour { client: 0, detour: r#""resumes""#, at: 1_000 },
        Event::Detour { client: 1, detour: r#""repeats""#, at: 1_050 },
    ]
}

#[test]
#[ignore = "slow"]
fn the_rest_of_a_balance_is_spent_once() {
    let events = at_edge(r#"{"approaches":[1,{"repeated":2}]}"#);
    assert_only_first_fails(
        &["unlocked", "none"],
        &["'POST /spend/{1.id}'"],
        &events,
        ["[limit: POST /spend/{1.id}]", "succeeds 4 times"],
    );
}

#[test]
#[ignore = "slow"]
fn a_state_that_only_a_limit_brings_is_no_recorded_failure() {
    let events = at_edge(r#"{"approaches":[1,{"repeated":2}]}"#);
    let finding = ["[limit: POST /spend/{1.id}]", "succeeds 4 times"];
    // The last two have a job, which does not fail.
    for mode in ["labels", "counts", "alerts"] {
        assert_only_first_fails(&[mode], &["'POST /spend/{1.id}'"], &events, finding);
    }
}

/// Asserts that a run of a correct design passes with the gap of these rows.
#[track_caller]
fn assert_excused(mode: &str, steps: &[&str], events: &[Event], rows: &str) {
    let scope = service(mode, "'crash'", &[&[CREATE], steps].concat()).scope_of_run(events);
    let gap = format!("wrong data may hide behind the rows of {rows}");
    assert_eq!(scope.gaps(GapKind::Excused), [gap]);
}

#[test]
#[ignore = "slow"]
fn a_declined_payment_at_a_limit_is_a_gap_unless_it_keeps_the_money() {
    let events = at_edge(r#"{"approaches":[1,{"repeated":2}]}"#);
    let finding = ["[limit: POST /debit/{1.id}]", "succeeds 4 times"];
    for step in ["'POST /debit/{1.id}'", "{ request = 'POST /debit/{1.id}', json.later = true }"] {
        assert_excused("none", &[step], &events, r#"deliveries with event = "declined""#);
        assert_only_first_fails(&["keeps"], &[step], &events, finding);
    }
}

#[test]
#[ignore = "slow"]
fn a_failed_job_excuses_an_old_page_but_no_broken_one() {
    let steps = [
        "{ request = 'POST /publish/{1.id}', json.title = 'Final {fresh}' }",
        "'GET /view/{1.id}'",
    ];
    let events = [USE, beside(r#"{"looks":1}"#), Event::Kill { node: "web-0", at: 400 }];
    assert_excused("fails", &steps, &events, r#"notes with state = "failed""#);
    let finding = ["[broken: POST /publish/{1.id}, ", "status 500"];
    assert_only_first_fails(&["breaks"], &steps, &events, finding);
}

#[test]
#[ignore = "slow"]
fn a_mark_excuses_the_removed_row_of_its_step_but_no_file() {
    let steps = ["'POST /attach/{1.id}'", "'POST /refill/{1.id}'"];
    let leaves = Event::Detour { client: 1, detour: r#"{"gives_up":2}"#, at: 170 };
    let events = [USE, leaves, Event::Kill { node: "web-0", at: 180 }];
    assert_excused("none", &steps, &events, "notes with an unusual stamp");
    let lost = ["[lost: POST /refill/{1.id}, namely deliveries]", ""];
    assert_only_first_fails(&["unmarked"], &steps, &events, lost);
    assert_only_first_fails(&["unlinks"], &steps, &events, ["[file: ", "does not exist"]);
}

#[test]
#[ignore = "slow"]
fn a_state_that_only_a_second_item_brings_excuses_no_lost_update() {
    assert_only_first_fails(
        &["labels"],
        &["{ request = 'POST /tag/{1.id}', json = { name = 'Tag {fresh}', most = 99 } }"],
        &prepared_race(r#"{"forks":{"from":1,"step":1,"earlier":0}}"#),
        ["[values: notes.stamp, namely too low", ""],
    );
}

#[test]
#[ignore = "slow"]
fn a_token_is_redeemed_once_unless_that_yields_nothing() {
    let steps = [
        "{ request = 'POST /redeem/{1.id}', json.token = '{1.token}' }",
        "{ request = 'GET /show/{1.id}', headers.Token = '{2.token}' }",
    ];
    let events = at_edge(r#"{"approaches":[1,{"repeated":0}]}"#);
    assert_only_first_fails(
        &["unlocked", "none"],
        &steps,
        &events,
        ["[limit: POST /redeem/{1.id}]", "succeeds 2 times"],
    );
    service("unlocked", "", &[CREATE, steps[0]]).assert_run_passes(&events);
}

#[test]
#[ignore = "slow"]
fn the_sweep_waits_until_a_token_expires() {
    let steps = [&CREATE.replace("json.", "json.short = true, json."), "'GET /renew/{1.id}'"];
    service("unlocked", HOLDS, &steps).assert_swept(&["[expiry: GET /renew/{1.id}]"]);
    let report = service("none", HOLDS, &steps).swept();
    assert!(report.passed, "{report}");
}

#[test]
#[ignore = "slow"]
fn events_may_arrive_twice_and_out_of_order() {
    let steps = [(1, "paid"), (2, "ended")].map(|(nth, state)| {
        format!("{{ request = 'POST /hook/{{1.id}}', json = {{ id = 'e{nth}-{{fresh}}', type = 'plan.changed', sequence = {nth}, state = '{state}' }} }}")
    });
    let steps = steps.each_ref().map(String::as_str);
    assert_only_first_fails(
        &["forgets", "none"],
        &steps,
        &[alone(r#"{"redelivers":1}"#)],
        ["[redelivery: POST /hook/{1.id}]", "notes.credit"],
    );
    assert_only_first_fails(
        &["trusts", "none"],
        &steps,
        &[alone(r#"{"swaps":[1,2]}"#)],
        ["[order: POST /hook/{1.id}]", "\"ended\""],
    );
}

#[test]
fn a_detour_that_fits_no_step_does_no_harm() {
    let notes = service("none", "", &[CREATE, RENAME, SHOW]);
    for detour in [
        r#"{"looks":9}"#,
        r#"{"overtakes":9}"#,
        r#"{"swaps":[1,9]}"#,
        r#"{"redelivers":9}"#,
        r#""resumes""#,
        r#"{"forks":{"from":9,"step":1,"earlier":255}}"#,
        r#"{"crosses":[{"first":9,"second":2,"is_repeated":true},7]}"#,
        r#"{"resends":9}"#,
        r#"{"floods":9}"#,
        r#"{"approaches":[9,{"repeated":255}]}"#,
    ] {
        notes.assert_run_passes(&[USE, beside(detour)]);
    }
    notes.assert_run_passes(&[alone(r#"{"forks":{"from":2,"step":0,"earlier":255}}"#)]);
}

#[test]
#[ignore = "slow"]
fn an_access_log_may_lose_its_buffer() {
    let report = service("logs", "'crash'", &[CREATE, SHOW]).swept();
    assert!(
        report.passed && report.whole_scope().contains("they log each request: deliveries"),
        "{report}"
    );
}

#[test]
#[ignore = "slow"]
fn an_id_in_a_path_is_no_token_although_a_header_repeats_it() {
    let holds_tokens = |key: &str| {
        let step =
            format!("{{ request = 'DELETE /remove/{key}', headers.X-Route = '{{1.token}}' }}");
        service("none", "'crash'", &[CREATE, &step]).swept().whole_scope().contains("hold tokens")
    };
    assert_eq!(["0", "{1.token}"].map(holds_tokens), [true, false]);
}

#[test]
#[ignore = "slow"]
fn two_users_get_different_serial_numbers() {
    let events = [USE, Event::Request { client: 1, name: "use", at: 30 }];
    let finding = ["[limit: POST /number/{1.id}, namely notes.body]", "two rows have \"No. 0\""];
    assert_only_first_fails(&["unlocked", "none"], &["'POST /number/{1.id}'"], &events, finding);
}

#[test]
#[ignore = "slow"]
fn a_double_click_takes_effect_only_if_a_later_step_has_undone_its_step() {
    let steps = [CREATE, "'POST /enter/{1.id}'", "'POST /leave/{1.id}'"];
    let (notes, click) =
        (service("forgets", "'crash'", &steps), |at| [USE, Event::DoubleClick { name: "use", at }]);
    notes.assert_run_passes(&click(70));
    notes.assert_run_fails(&click(180), "[values: notes.stamp, namely too low", "");
}

/// The race of two requests of one user, after a detour that leads to both.
fn prepared_race(detour: &'static str) -> [Event; 3] {
    [
        alone(detour),
        Event::Detour { client: 0, detour: r#""resumes""#, at: 1_000 },
        Event::Detour { client: 1, detour: r#""second""#, at: 1_050 },
    ]
}

#[test]
#[ignore = "slow"]
fn two_items_of_one_user_both_count_and_keep_their_limit() {
    let tag = |most| {
        format!(
            "{{ request = 'POST /tag/{{1.id}}', json = {{ name = 'Tag {{fresh}}', most = {most} }} }}"
        )
    };
    assert_only_first_fails(
        &["unlocked", "none"],
        &[&tag(99)],
        &prepared_race(r#"{"forks":{"from":1,"step":1,"earlier":0}}"#),
        ["[values: notes.stamp, namely too low", ""],
    );
    assert_only_first_fails(
        &["unlocked", "cools", "none"],
        &[&tag(3)],
        &prepared_race(r#"{"forks":{"from":1,"step":1,"earlier":2}}"#),
        ["[limit: POST /tag/{1.id}]", "for 4 items"],
    );
}

#[test]
#[ignore = "slow"]
fn the_sweep_lets_two_orders_race_for_one_credit() {
    let steps = [
        CREATE,
        &CREATE.replace("Draft", "Order"),
        "{ request = 'POST /pay/{2.id}', json.from = '{1.id}' }",
    ];
    let accepting = |mode| {
        let notes = service(mode, HOLDS, &steps);
        let text = std::fs::read_to_string(notes.0.path().join("stormglass.toml")).unwrap();
        notes.with("stormglass.toml", text + "\nchecks.accept = ['values: *, namely *']")
    };
    accepting("unlocked").assert_swept(&["[limit: POST /pay/{2.id}]", "for 2 items"]);
    let report = service("none", HOLDS, &steps).swept();
    assert!(report.passed, "{report}");
}

#[test]
#[ignore = "slow"]
fn a_page_shows_both_items_unless_it_keeps_only_the_latest() {
    assert_only_first_fails(
        &["unlocked", "latest", "none"],
        &[
            "{ request = 'POST /remark/{1.id}', json.text = 'Remark {fresh}' }",
            "'GET /remarks/{1.id}'",
        ],
        &prepared_race(r#"{"forks":{"from":1,"step":1,"earlier":0}}"#),
        ["[lost: POST /remark/{1.id}, namely GET /remarks/{1.id}]", "still lacks \"Remark sg"],
    );
}

#[test]
#[ignore = "slow"]
fn a_repeated_put_may_count_a_revision_but_not_break_a_page() {
    assert_only_first_fails(
        &["counts", "none"],
        &["'PUT /part/{1.id}'", "'GET /whole/{1.id}'"],
        &[alone(r#"{"resends":1}"#)],
        ["[retry: PUT /part/{1.id}, namely GET /whole/{1.id}]", "status 409"],
    );
    let awaits = "{ request = 'GET /whole/{1.id}', until.parts = '1' }";
    service("revises", "", &[CREATE, "'PUT /part/{1.id}'", awaits])
        .assert_run_passes(&[alone(r#"{"resends":1}"#)]);
    let posts = service("counts", "", &[CREATE, "'POST /part/{1.id}'", "'GET /whole/{1.id}'"]);
    posts.assert_run_passes(&[alone(r#"{"resends":1}"#)]);
}

#[test]
#[ignore = "slow"]
fn a_burst_may_be_slow_but_must_not_stall() {
    assert_only_first_fails(
        &["nests", "batches", "none"],
        &["'POST /pooled/{1.id}'"],
        &[alone(r#"{"floods":1}"#)],
        ["[burst: POST /pooled/{1.id}]", "16 requests"],
    );
}

#[test]
#[ignore = "slow"]
fn a_cache_may_keep_a_right_only_briefly() {
    assert_only_first_fails(
        &["early", "expiring", "none"],
        &["'GET /private/{1.id}'", "{ request = 'POST /change/{1.id}', json.body = 'locked' }"],
        &[USE, beside(r#"{"looks":2}"#)],
        [
            "[access: POST /change/{1.id}, namely GET /private/{1.id}]",
            "in a serial run it gets 403",
        ],
    );
}

const LINE: &str = "'POST /line/{1.id}'";

#[test]
#[ignore = "slow"]
fn a_further_line_is_charged_or_refused() {
    let steps = [CREATE, LINE, "'POST /close/{1.id}'"];
    let events = prepared_race(r#"{"crosses":[{"first":1,"second":2,"is_repeated":true},2]}"#);
    let finding = ["[lost: POST /close/{1.id}, namely notes.credit]", "a serial run leaves 10"];
    assert_only_first_fails(&["unlocked", "none"], &steps[1..], &events, finding);
    let (ships, finding) = (
        "{ request = 'POST /close/{1.id}', json.ships = true }",
        ["[rows: deliveries, namely too few", ""],
    );
    assert_only_first_fails(&["unlocked", "none"], &[LINE, ships], &events, finding);
    let report = service("none", HOLDS, &steps).swept();
    assert!(report.passed, "{report}");
}

#[test]
#[ignore = "slow"]
fn two_writes_that_refuse_each_other_do_not_both_succeed() {
    let steps = [
        LINE,
        "{ request = 'POST /change/{1.id}', json.body = 'Home' }",
        "{ request = 'POST /close/{1.id}', json.needs = 'body' }",
    ];
    let events = prepared_race(r#"{"crosses":[{"first":1,"second":3,"is_repeated":true},3]}"#);
    let finding = ["[limit: POST /close/{1.id}, namely POST /line/{1.id}]", "is refused"];
    assert_only_first_fails(&["unlocked", "none"], &steps, &events, finding);
}

#[test]
#[ignore = "slow"]
fn a_postponed_write_keeps_the_value_of_a_later_one() {
    let steps = ["{ request = 'POST /change/{1.id}', json.body = 'Text {fresh}' }", RENAME];
    let events = prepared_race(r#"{"crosses":[{"first":1,"second":2,"is_repeated":false},2]}"#);
    let finding = ["[lost: POST /change/{1.id}, namely notes.title]", "no row has \"Final sg"];
    assert_only_first_fails(&["unlocked", "none"], &steps, &events, finding);
}

#[test]
#[ignore = "slow"]
fn the_lock_of_a_killed_request_must_expire_soon() {
    service("none", "'kill'", &[CREATE, "'POST /claim/{1.id}'"])
        .assert_swept(&["[blocked: POST /claim/{1.id}]", "status 423"]);
    let report = service("expiring", "'kill'", &[CREATE, "'POST /claim/{1.id}'"]).swept();
    assert!(report.passed, "{report}");
}

#[test]
#[ignore = "slow"]
fn a_retry_is_not_refused_as_done_while_its_work_stays_open() {
    let (steps, finding) = ([CREATE, "'POST /build/{1.id}'"], "[blocked: POST /build/{1.id}]");
    service("none", "'kill'", &steps).assert_swept(&[finding, "status 400"]);
    for mode in ["resumes", "fails"] {
        let report = service(mode, "'kill'", &steps).swept();
        assert!(report.passed, "{report}");
    }
}

#[test]
#[ignore = "slow"]
fn a_repeated_confirmation_books_no_second_bonus_but_a_deposit_may_repeat() {
    let (events, step) =
        ([USE, Event::DoubleClick { name: "use", at: 70 }], "'POST /reward/{1.id}'");
    let finding = ["[values: notes.credit, namely too high", ""];
    assert_only_first_fails(&["forgets", "none"], &[step], &events, finding);
    let deposit = format!("{{ request = {step}, json.amount = 10 }}");
    service("forgets", "", &[CREATE, &deposit]).assert_run_passes(&events);
}

#[test]
#[ignore = "slow"]
fn a_refused_repetition_keeps_the_rows_of_the_first_request() {
    let events = [USE, Event::DoubleClick { name: "use", at: 70 }];
    let finding = ["[rows: deliveries, namely too few", "double click"];
    assert_only_first_fails(&["cleans", "none"], &["'POST /attach/{1.id}'"], &events, finding);
}

#[test]
#[ignore = "slow"]
fn a_running_balance_skips_no_row() {
    let steps =
        [10, -4].map(|it| format!("{{ request = 'POST /book/{{1.id}}', json.amount = {it} }}"));
    let steps = [CREATE, &steps[0], &steps[1]];
    service("unlocked", HOLDS, &steps).assert_swept(&[
        "[lost: ",
        "namely entries.balance]",
        "adds its amount",
    ]);
    let report = service("none", HOLDS, &steps).swept();
    assert!(report.passed, "{report}");
}

#[test]
#[ignore = "slow"]
fn two_workers_do_not_send_one_mail_unless_a_fault_has_hit() {
    let (steps, second) =
        ([CREATE, "'POST /announce/{1.id}'"], Event::Request { client: 1, name: "use", at: 30 });
    let finding = [
        "outside calls take effect once [mail, namely for POST /announce/{1.id}]",
        "in a serial run",
    ];
    assert_only_first_fails(&["unlocked", "none"], &steps[1..], &[USE, second], finding);
    let fault = Event::Pause { node: "web-0", at: 5_000 };
    service("unlocked", "'pause'", &steps).assert_run_passes(&[USE, second, fault]);
}

#[test]
#[ignore = "slow"]
fn two_items_of_one_user_get_different_positions() {
    assert_only_first_fails(
        &["unlocked", "times", "ids", "none"],
        &["{ request = 'POST /place/{1.id}', json.name = 'Item {fresh}' }"],
        &prepared_race(r#"{"forks":{"from":1,"step":1,"earlier":0}}"#),
        ["[lost: POST /place/{1.id}, namely entries.amount]", "a serial run leaves 1"],
    );
}
