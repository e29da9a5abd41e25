//! The checker of work that is done later finds lost, duplicated and invented work.

use stormglass_campaign::Runnable as _;

use crate::Project;
use crate::http::{CLIENTS, NETWORK, assert_refused, canned, clients, web};

const DONE: &str = "accepted work is done [job]";
const ONCE: &str = "work is done once [job]";
const REQUESTED: &str = "only requested work is done [job]";
const READABLE: &str = "done work can be read [job]";

const JOBS: &str = "http.job = { request = 'POST /jobs', json = { id = '{number}' } }\n[checks.work]\nrequest = 'job'";
const IDS: [&str; 2] = ["{number}", "{answer.job.id}"];
const LIST: &str = "{ request = 'GET /items', value = '*.id', where = { done = true } }";
const EACH: &str = "{ request = 'GET /items/{id}', where = { done = true } }";

fn jobs(flaw: &str, id: &str, done: &str) -> Project {
    clients(flaw, &format!("{JOBS}\nid = '{id}'\ndone = {done}"))
}

#[test]
fn lost_work_is_found_and_slow_work_is_not() {
    for (id, done) in IDS.into_iter().zip([EACH, LIST]) {
        jobs("loses", id, done).assert_fails(
            1,
            DONE,
            "was accepted, but its work is not done after 2m",
        );
        jobs("slow", id, done).assert_passes(1);
    }
    jobs("slow", IDS[0], &format!("{LIST}\nwithin = '20s'")).assert_fails(1, DONE, "after 20s");
}

#[test]
fn a_worker_that_dies_with_an_empty_queue_is_found() {
    let project = jobs("dies", IDS[0], LIST);
    let scenario = project.open().expect("it is valid").scenario().expect("it starts");
    for seed in 0..4 {
        assert_eq!(scenario.run(seed, false).signature.as_deref(), Some(DONE));
    }
}

#[test]
fn a_retry_finds_work_that_is_half_accepted_and_its_refusal_proves_nothing() {
    let retried = JOBS.replace("json", "retries = 1, json");
    let retried = |flaw| clients(flaw, &format!("{retried}\nid = '{{number}}'\ndone = {LIST}"));
    jobs("halts", IDS[0], LIST).assert_passes(1);
    retried("halts").assert_fails(1, DONE, "raise `checks.work.within`");
    retried("errs").assert_passes(1);
}

#[test]
fn a_late_duplicate_fails_only_exactly_once() {
    for (id, done) in IDS.into_iter().zip([LIST, EACH]) {
        jobs("repeats", id, &format!("{done}\nexactly_once = true")).assert_fails(
            1,
            ONCE,
            "is done 2 times",
        );
    }
    jobs("repeats", IDS[0], "{ request = 'GET /items', value = '*.id' }").assert_passes(1);
}

#[test]
fn invented_work_is_found_and_that_of_an_unknown_outcome_is_not() {
    for id in IDS {
        jobs("invents", id, LIST).assert_fails(1, REQUESTED, "no request has: 9999");
        jobs("refuses", id, LIST).assert_fails(1, REQUESTED, "");
        jobs("errs", id, LIST).assert_passes(1);
    }
}

#[test]
#[ignore = "slow"]
fn a_correct_queue_passes_under_faults_and_load() {
    for (id, load, seeds) in [(IDS[0], "", 12), (IDS[1], "", 12), (IDS[1], "load = 3", 2)] {
        let keys = format!(
            "{CLIENTS}{load}\n{JOBS}\nid = '{id}'\ndone = {LIST}\nexactly_once = true\nwithin = '10s'"
        );
        web(NETWORK, "", &keys).assert_passes(seeds);
    }
}

#[test]
#[ignore = "slow"]
fn a_command_can_list_the_effects() {
    let script = r#"echo a warning >&2; exec 3<>/dev/tcp/web/80; printf 'GET /items HTTP/1.1\r\n\r\n' >/tmp/a; cat /tmp/a >&3
        printf %s "$(grep -oP '\d+(?=,"done":true)' <&3)""#;
    let with = |flaw, script| {
        jobs(flaw, IDS[0], "{ command = 'bash done.sh' }\nwithin = '2s'").with("done.sh", script)
    };
    with("", script).assert_passes(1);
    with("loses", script).assert_fails(1, DONE, "");
    with("", "echo no such table >&2; exit 1").assert_fails(1, READABLE, "no such table");
    with("", "exec sleep 1000").assert_fails(1, READABLE, "does not end");
}

#[test]
fn an_answer_for_one_id_counts_only_if_its_meaning_is_clear() {
    let (unclear, uncounted) =
        (Some((READABLE, "add exists = true")), Some((READABLE, "done twice")));
    let (missing, paid) = (Some((DONE, "")), r#"{"order":{"state":"paid","times":1,"at":"noon"}}"#);
    for (body, keys, is_exactly_once, failure) in [
        (r#"{"paid":0}"#, "value = 'paid'", false, missing),
        (r#"{"paid":""}"#, "value = 'paid', exists = true", false, missing),
        (r#"{"paid":1}"#, "value = 'paid'", false, None),
        ("true", "", false, None),
        ("pending", "", false, unclear),
        (r#"{"state":20}"#, "value = 'state'", false, unclear),
        (r#"[{"state":"pending"}]"#, "", false, unclear),
        (paid, "value = 'order.at'", false, unclear),
        (paid, "value = 'order.at', exists = true", false, None),
        (paid, "value = 'order.at', where.state = 'paid'", false, None),
        (paid, "value = 'order.at', where.order.state = 'sent'", false, missing),
        (paid, "value = 'order', where.state = 'paid'", true, uncounted),
        (paid, "value = 'order.times', where.order.state = 'paid'", true, None),
        (r#"{"times":"2"}"#, "value = 'times'", true, Some((ONCE, "is done 2 times"))),
    ] {
        println!("{body} {keys}");
        let done = format!("done = {{ request = 'GET /canned/{{id}}', {keys} }}");
        let keys =
            format!("id = '{{number}}'\n{done}\nwithin = '2s'\nexactly_once = {is_exactly_once}");
        let project = canned("", body, &format!("{JOBS}\n{keys}"));
        match failure {
            Some((signature, detail)) => project.assert_fails(1, signature, detail),
            None => project.assert_passes(1),
        }
    }
}

#[test]
fn mistakes_are_not_blamed_on_the_system() {
    jobs("", "{answer.id}", LIST).assert_fails(1, READABLE, "correct `checks.work.id`");
    jobs("", IDS[0], "'GET /items'").assert_fails(1, READABLE, "give the path of the ids");
    jobs("", IDS[0], "'GET /wrong'").assert_fails(1, READABLE, "GET http://web/wrong: HTTP 404");
    assert_refused(&jobs("", "id", LIST), "checks.work.id: is the same for all requests");
    assert_refused(&jobs("", IDS[0], "'psql -c x'"), "done = { command =");
    assert_refused(&web("", "", "[checks.work]\ndone = 'GET /'"), "add [clients]");
}
