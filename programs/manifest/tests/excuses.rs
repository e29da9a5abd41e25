//! Each excuse of the checker of data shows in the scope, and hides no flaw beside its design. So does each gap.

use stormglass_simulator::GapKind;
use stormglass_simulator::internal::ScopePart;

use crate::Project;
use crate::written::{Event, request};

const BUY: Event = request("buy");
const ORDER: &str = "'POST /order/0'";
const ITEM: &str = "'POST /item/0'";
const NOTE: &str = "{ request = 'POST /note/0', json.text = 'Text {fresh}' }";
const REVIEW: &str = "{ request = 'POST /review/0', json.text = 'Review {fresh}' }";
const LOST_TEXT: &str = "[lost: POST /note/0, namely notes.text]";
const LOST_ITEM: &str = "[rows: items, namely too few";
const RECORDED: &str = "recorded a failure";
const NOISE: &str = "like any attempt";
/// All three attempts of a step fail, so its user leaves.
const GIVES_UP: [Event; 4] = [BUY, error(0), error(1), error(2)];

fn service(design: &str, steps: &[&str]) -> Project {
    Project::new(&format!(
        "name = 'shop'
        nodes.web.run = '/usr/bin/python3 -S excuses.py {design}'
        faults.only = ['lost answer']
        clients = {{ url = 'http://web', flow.buy = [{}] }}",
        steps.join(", ")
    ))
    .with("excuses.py", include_str!("excuses.py"))
}

const fn lost_answer(name: &'static str, nth: u32) -> Event {
    Event::Fault { node: "outside-0", name, nth }
}

const fn error(nth: u32) -> Event {
    lost_answer("GET pay.test/: it takes effect, and the answer is lost", nth)
}

const fn flaw(nth: u32) -> Event {
    lost_answer("GET pay.test/flaw: it takes effect, and the answer is lost", nth)
}

/// Asserts that a run needs exactly this excuse, and fails once it also has the flaw. Returns the gaps of the excuse.
#[track_caller]
fn assert_narrow(
    project: &Project,
    (events, [name, reason]): (&[Event], [&str; 2]),
    (flaw, signature): (Event, &str),
) -> Vec<String> {
    let scope = project.scope_of_run(events);
    let excuses = scope.of(ScopePart::Excused);
    assert!(matches!(excuses[..], [it] if it.0 == name && it.1.contains(reason)), "{excuses:?}");
    project.assert_run_fails(&[events, &[flaw]].concat(), signature, "");
    scope.gaps(GapKind::Excused)
}

/// Asserts that the checker's retry heals these data after their user has left, and that the run fails with the flaw.
#[track_caller]
fn assert_healed(project: &Project, names: [&str; 2], signature: &str) {
    let scope = project.scope_of_run(&GIVES_UP);
    assert_eq!(
        scope.of(ScopePart::Excused),
        names.map(|it| (it, "a retry or a later job has repaired them"))
    );
    project.assert_run_fails(&[&GIVES_UP[..], &[flaw(0)]].concat(), signature, "");
}

#[test]
#[ignore = "slow"]
fn a_recorded_failure_excuses_only_the_work_of_its_job() {
    let (project, name) = (service("jobs", &[ORDER, NOTE]), r#"orders with state = "cancelled""#);
    let excuse = (&[BUY, error(0)][..], [name, RECORDED]);
    // The checker has verified that no parcel is on its way, so there is no gap.
    assert_eq!(assert_narrow(&project, excuse, (flaw(0), LOST_TEXT)), [""; 0]);
    assert_eq!(project.scope_of_run(&[BUY]).of(ScopePart::Excused), []);
}

#[test]
#[ignore = "slow"]
fn a_pending_row_is_a_gap_and_excuses_only_its_request() {
    let (project, name) =
        (service("plain", &["'POST /transfer/0'", NOTE]), r#"orders with state = "pending""#);
    let gaps = assert_narrow(&project, (&[BUY, error(0)], [name, RECORDED]), (flaw(0), LOST_TEXT));
    assert_eq!(gaps, [format!("wrong data may hide behind the rows of {name}")]);
    let report = project.edited(NOTE, "").swept();
    assert!(report.passed && report.scope().reservations() == gaps, "{report}");
}

#[test]
#[ignore = "slow"]
fn a_pending_row_excuses_only_its_own_missing_file() {
    assert_narrow(
        &service("plain", &["'POST /upload/0'"]),
        (&[BUY, error(0)], [r#"orders with state = "pending""#, RECORDED]),
        (flaw(0), "[file: POST /upload/0, namely orders.file]"),
    );
}

#[test]
#[ignore = "slow"]
fn a_log_of_attempts_excuses_only_the_row_of_the_failed_attempt() {
    let gaps = assert_narrow(
        &service("attempts", &[ORDER]),
        (&[BUY, error(0)], [r#"log with entry = "error""#, RECORDED]),
        (flaw(0), "[rows: log, namely too many"),
    );
    assert!(gaps.is_empty(), "{gaps:?}");
}

#[test]
#[ignore = "slow"]
fn a_counter_of_attempts_excuses_only_itself() {
    assert_narrow(
        &service("limiter", &[ITEM, "'GET /show/0'"]),
        (&GIVES_UP[..3], ["limits.hits", NOISE]),
        (flaw(0), LOST_ITEM),
    );
}

#[test]
#[ignore = "slow"]
fn a_session_excuses_only_its_row() {
    let project = service("plain", &["'POST /login/0'"]);
    assert_narrow(&project, (&GIVES_UP[..3], ["log", NOISE]), (flaw(0), LOST_ITEM));
}

#[test]
#[ignore = "slow"]
fn a_login_may_lose_its_session_or_keep_its_attempt_but_a_logout_must_end_the_session() {
    const ENTER: &str = "{ request = 'POST /enter/0', json.password = 'sesame' }";
    let project = service("plain", &[ENTER]);
    for (nth, table) in [(0, "log"), (1, "errors")] {
        let gaps =
            assert_narrow(&project, (&[BUY, error(nth)], [table, NOISE]), (flaw(0), LOST_ITEM));
        assert_eq!(gaps, [format!("wrong data may hide behind the rows of {table}")]);
    }
    let with_logout = service("plain", &[ENTER, "'POST /leave/0'"]);
    with_logout.assert_run_fails(&[BUY, error(2)], "[rows: log, namely too many", "");
}

#[test]
#[ignore = "slow"]
fn a_repeated_mail_excuses_no_row() {
    let project = service("plain", &["'POST /announce/0'"]);
    assert_narrow(&project, (&GIVES_UP[..3], ["mail", NOISE]), (flaw(0), LOST_ITEM));
}

#[test]
#[ignore = "slow"]
fn a_retry_heals_a_row_that_it_reuses_but_no_second_one() {
    let project = service("plain", &["'POST /comment/{fresh}'"]);
    assert_healed(&project, ["items", "log"], "[rows: log, namely too many");
}

#[test]
#[ignore = "slow"]
fn a_retry_heals_an_open_call_but_no_further_row() {
    for step in ["'POST /charge/{1.id}'", "'POST /intend/{1.id}'"] {
        let project = service("plain", &[ORDER, step]);
        assert_healed(
            &project,
            ["POST pay.test/charges", "orders"],
            "[rows: orders, namely too many",
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_cancellation_excuses_one_charge() {
    let gaps = assert_narrow(
        &service("plain", &[ORDER, "'POST /pay/{1.id}'"]),
        (&GIVES_UP[..3], ["POST pay.test/charges", RECORDED]),
        (flaw(1), "outside calls take effect once"),
    );
    assert_eq!(gaps, ["a repeated POST pay.test/charges may not have been cancelled"]);
}

#[test]
#[ignore = "slow"]
fn a_further_call_excuses_no_charge_without_a_failure() {
    let events = [BUY, Event::Request { client: 1, name: "buy", at: 100 }];
    let project = service("plain", &["'POST /hurry/0'"]);
    project.assert_run_fails(
        &events,
        "outside calls take effect once",
        "less often in a serial run",
    );
}

#[test]
#[ignore = "slow"]
fn a_failed_row_excuses_one_lost_text_and_not_two() {
    let name = r#"orders with state = "cancelled""#;
    let events = [BUY, error(0), Event::Request { client: 1, name: "buy", at: 3_000 }];
    let gaps = assert_narrow(
        &service("jobs", &[REVIEW]),
        (&events, [name, RECORDED]),
        (flaw(1), "[lost: POST /review/0, namely orders.receipt]"),
    );
    assert_eq!(gaps, [format!("wrong data may hide behind the rows of {name}")]);
}

#[test]
#[ignore = "slow"]
fn a_dead_letter_excuses_only_a_step_with_a_job() {
    let (project, events) = (service("letters", &[REVIEW, NOTE]), [BUY, error(0)]);
    let scope = project.scope_of_run(&events);
    assert!(scope.of(ScopePart::Excused).iter().any(|it| it.0 == "errors"));
    assert!(!scope.gaps(GapKind::Excused).is_empty());
    project.assert_run_fails(&[&events[..], &[flaw(1)]].concat(), LOST_TEXT, "");
}

#[test]
#[ignore = "slow"]
fn a_log_of_errors_excuses_no_refusal() {
    let flows = format!("flow.other = ['POST /transfer/0'], flow.third = [{NOTE}], flow.buy");
    let project = service("errors", &["'POST /claim/{fresh}'"]).edited("flow.buy", &flows);
    let later = Event::Request { client: 1, name: "third", at: 40_000 };
    project.assert_run_fails(&[BUY, error(0), later, flaw(0)], "[blocked: ", "status 423");
}

#[test]
#[ignore = "slow"]
fn a_recorded_failure_excuses_only_the_refusals_of_its_step() {
    let flows = format!("flow.other = ['POST /transfer/0'], flow.third = [{NOTE}], flow.buy");
    let project = service("plain", &["'POST /claim/{fresh}'"]).edited("flow.buy", &flows);
    // The user comes back once the system has served another one after the check.
    let later = Event::Request { client: 1, name: "third", at: 40_000 };
    let events = [BUY, error(0), later];
    let excuses = project.scope_of_run(&events);
    assert!(excuses.gaps(GapKind::Excused).concat().contains(r#"items with name = "failed""#));
    project.assert_run_fails(&[&events[..], &[flaw(0)]].concat(), "[blocked: ", "status 423");
}

#[test]
#[ignore = "slow"]
fn an_access_log_excuses_only_its_rows() {
    let project = service("logs", &[ITEM, "'GET /show/0'"]);
    let lost_row = lost_answer("GET pay.test/log: it takes effect, and the answer is lost", 0);
    let scope = project.scope_of_run(&[BUY, lost_row]);
    assert!(scope.of(ScopePart::LeftOut).contains(&("log", "they log each request")));
    project.assert_run_fails(&[BUY, lost_row, flaw(0)], LOST_ITEM, "");
}

#[test]
#[ignore = "slow"]
fn a_note_about_a_busy_worker_excuses_no_lost_job() {
    let project = crate::designs::paced("none").edited("['delay']", "['crash']");
    let scope = project.scope_of_run(&[BUY]);
    assert!(scope.of(ScopePart::LeftOut).iter().any(|it| it.0 == "waiting:* (set)"));
    let events = [BUY, Event::Kill { node: "worker-0", at: 25 }];
    project.assert_run_fails(&events, "[rows: done:*", "");
}

#[test]
#[ignore = "slow"]
fn the_scope_names_the_columns_that_are_not_compared() {
    let scope = service("plain", &["'POST /invoice/0'"]).scope_of_run(&[BUY]);
    let names = Vec::from_iter(scope.of(ScopePart::LeftOut).iter().map(|it| it.0));
    assert_eq!(names, ["a repeated POST /invoice/0", "stock.buyers"]);
}

#[test]
#[ignore = "slow"]
fn an_error_in_the_study_is_a_gap_with_its_text() {
    let project = service("plain", &[&NOTE.replace("note", "strict")]);
    let gaps = project.scope_of_run(&[BUY]).gaps(GapKind::Unstudied).join("\n");
    assert!(gaps.contains("runs of refused requests: web") && gaps.contains("status 3"), "{gaps}");
}

#[test]
#[ignore = "slow"]
fn a_flow_with_more_writes_than_the_study_tries_has_a_gap() {
    let gaps = |writes| {
        service("plain", &vec![ORDER; writes]).scope_of_run(&[BUY]).gaps(GapKind::Unstudied)
    };
    assert_eq!(gaps(3), [""; 0]);
    assert!(gaps(5).contains(&"only 4 of 5 bursts are tried in `buy`".to_owned()), "{:?}", gaps(5));
}
