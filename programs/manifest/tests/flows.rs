//! Flows replay without rules, and the checkers that compare their data with their footprints find each planted flaw.

use stormglass_campaign::{Options, Report, Runnable as _};

use crate::Project;
use crate::written::{Event, request};

const RESETS: &str = "'connection reset'";
const BUY: Event = request("buy");
const SIGN_UP: &str = "{ request = 'POST /users', json = { name = '{fresh}' } }";

fn shop_with(flaw: &str, faults: &str, steps: &str, rest: &str) -> Project {
    Project::new(&format!(
        "name = 'shop'
        nodes.prices = {{ run = '/usr/bin/python3 -S orders.py prices', ready.port = 80 }}
        nodes.web.run = '/usr/bin/python3 -S orders.py {flaw}'
        faults.only = [{faults}]
        clients.url = 'http://web'
        clients.flow.buy = [{steps}]
        {rest}"
    ))
    .with("orders.py", include_str!("orders.py"))
}

fn shop(flaw: &str, faults: &str, rest: &str) -> Project {
    let steps = format!("{SIGN_UP}, 'GET /price', 'POST /orders', 'POST /orders/{{3.id}}/payment'");
    shop_with(flaw, faults, &steps, rest)
}

fn report(project: &Project, seeds: u64) -> Report {
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    scenario.campaign(&Options { shrink_attempts: 0, fail_fast: true, ..project.options(0..seeds) })
}

/// Asserts that the run passes, and that it compares data.
#[track_caller]
fn assert_passes(project: &Project, events: &[Event]) {
    project.assert_run_passes(events);
    let report = report(project, 1);
    assert!(report.passed && !report.scope().compared.is_empty(), "{report}");
}

/// One replay, in which this call to the supplier is reset.
fn with_reset(nth: u32) -> [Event; 2] {
    [BUY, Event::Fault { node: "prices-0", name: "GET /: connection reset", nth }]
}

#[test]
#[ignore = "slow"]
fn a_correct_shop_passes_with_retries_random_stock_and_heartbeats() {
    let report = report(&shop("none", &format!("{RESETS}, 'crash', 'delay'"), ""), 12);
    assert!(report.passed && !report.scope().compared.is_empty(), "{report}");
}

#[test]
#[ignore = "slow"]
fn the_sweep_and_the_seeds_find_flaws_by_themselves() {
    shop("half", RESETS, "").assert_swept(&["[half done: POST /orders, "]);
    shop("race", "", "").assert_fails(40, "answered steps take effect once", "stock.amount");
}

#[test]
#[ignore = "slow"]
fn a_half_done_step_is_found_unless_the_system_notes_it_or_the_manifest_accepts_it() {
    shop("half", RESETS, "").assert_run_fails(
        &with_reset(1),
        "steps take effect wholly or not at all [half done: POST /orders, ",
        "step 3 of `buy` (POST /orders) is half done",
    );
    assert_passes(&shop("noted", RESETS, ""), &with_reset(1));
    assert_passes(&shop("half", RESETS, "checks.accept = ['rows: orders']"), &with_reset(1));
}

#[test]
#[ignore = "slow"]
fn a_lost_write_is_found_unless_the_next_page_reports_it() {
    let shop = |flaw| shop_with(flaw, RESETS, "'POST /wishes/{fresh}', 'GET /pages/{fresh}'", "");
    shop("silent").assert_run_fails(&with_reset(0), "[rows: items, ", "in step 1");
    assert_passes(&shop("banner"), &with_reset(0));
}

#[test]
#[ignore = "slow"]
fn a_commit_that_a_power_failure_undoes_gets_its_remedy() {
    let shop = |flaw| shop_with(flaw, "'power failure'", SIGN_UP, "");
    let events = [BUY, Event::PowerFailure { node: "web-0", at: 200 }];
    shop("none").assert_run_fails(&events, "[rows: users, ", "PRAGMA synchronous");
    assert_passes(&shop("durable"), &events);
}

#[test]
fn a_failed_step_may_leave_a_row_that_its_repetition_reuses() {
    assert_passes(&shop_with("none", RESETS, "'POST /lists/{fresh}'", ""), &with_reset(0));
}

#[test]
#[ignore = "slow"]
fn a_skipped_id_is_no_finding_in_a_foreign_key() {
    let forum = |column| shop_with(column, RESETS, "'POST /posts'", "");
    forum("integer").assert_run_fails(
        &with_reset(0),
        "[half done: POST /posts, ",
        "the sum of forum.last_post",
    );
    assert_passes(&forum("\"references items\""), &with_reset(0));
}

#[test]
#[ignore = "slow"]
fn a_lost_update_is_found_without_a_fault() {
    let events = [BUY, Event::Request { client: 1, name: "buy", at: 40 }];
    shop("race", "", "").assert_run_fails(
        &events,
        "answered steps take effect once [values: stock.amount, ",
        "the sum of stock.amount has changed by -",
    );
    assert_passes(&shop("none", "", ""), &events);
}

#[test]
#[ignore = "slow"]
fn a_double_click_must_not_do_more_than_a_repetition() {
    let shop = |flaw| shop_with(flaw, "'pause'", "'POST /coupons/{fresh}'", "");
    let events = [
        BUY,
        Event::Pause { node: "prices-0", at: 0 },
        Event::DoubleClick { name: "buy", at: 100 },
    ];
    shop("twice").assert_run_fails(
        &events,
        "[rows: items, ",
        "A double click has sent step 1 twice",
    );
    assert_passes(&shop("none"), &events);
}

#[test]
#[ignore = "slow"]
fn work_that_a_crash_loses_after_its_answer_is_found() {
    let events = [BUY, Event::Kill { node: "web-0", at: 600 }];
    let signature = "answered steps take effect once [values: orders.state, ";
    shop("forgets", "'crash'", "").assert_run_fails(&events, signature, "with state = \"paid\"");
    assert_passes(&shop("none", "'crash'", ""), &events);
}

#[test]
#[ignore = "slow"]
fn a_deploy_that_drops_a_step_fails_although_its_retry_succeeds() {
    let deploy = |pre_stop: &str| {
        let text = format!(
            "name = 'prices'
            nodes.web = {{ count = 2, run = '/usr/bin/python3 -S orders.py prices' }}
            clients = {{ url = 'http://web', flow.look = ['GET /'] }}
            deploy = {{ groups = ['web'], drops_nothing = true, pre_stop = '{pre_stop}', grace_period = '3s' }}
            faults.only = []"
        );
        Project::new(&text).with("orders.py", include_str!("orders.py"))
    };
    deploy("0s").assert_fails(
        1,
        "a deploy drops no request [look]",
        "is only ok, after a retry of step 1",
    );
    deploy("2s").assert_passes(1);
}

#[test]
#[ignore = "slow"]
fn a_success_without_its_content_is_found() {
    let signature = "a success has its usual form [answer: GET /price]";
    shop("empty", RESETS, "").assert_run_fails(&with_reset(0), signature, "JSON without `price`");
    assert_passes(&shop("none", RESETS, ""), &with_reset(0));
}

#[test]
#[ignore = "slow"]
fn a_flow_that_does_not_replay_names_its_step_and_the_difference() {
    let error = |steps: &str| {
        let project = shop_with("none", "", steps, "");
        project.open().expect("it is valid").scenario().err().expect("it fails").to_string()
    };
    let anonymous = error("'POST /orders'");
    assert!(
        anonymous.contains("step 1 of `buy` (POST /orders) fails without any fault"),
        "{anonymous}"
    );
    assert!(anonymous.contains("→ 401") && !anonymous.contains("once = true"), "{anonymous}");
    let once = error(&SIGN_UP.replace("{fresh}", "ann"));
    assert!(once.contains("→ 409") && once.contains("An earlier replay has passed"), "{once}");
}

#[test]
fn wrong_flows_are_refused_with_their_places() {
    for (keys, error) in [
        ("flows = ['none.har']", "stormglass.toml:5: clients.flows: there is no file `none.har`"),
        ("flows = ['bad.har']", "bad.har: "),
        ("flows = []", "names no flow"),
        ("flow.a = []", "the flow has no step"),
        ("flow.a = ['/path']", "write a method and a path"),
        ("flow.a = ['GET /{2.id}']", "step 1"),
        ("flow.a = [{ request = 'GET /', stauts = 200 }]", "did you mean `status`?"),
        ("flow.a = [{ request = 'GET /', values.a = { jsno = 'id' } }]", "unknown field `jsno`"),
        ("flow.a = [{ request = 'GET /', values.a = {} }]", "the value `a` needs one origin"),
        (
            "flow.a = [{ request = 'GET /{a}', values.a.json = 'id' }]",
            "`{a}` names no earlier step",
        ),
        (
            "flow.a = [{ request = 'GET /', skip = true }, 'GET /{1.id}']",
            "step 1, which is skipped",
        ),
        (
            "flow.a = [{ request = 'GET /', values.a.secret = 'NO_SUCH' }]",
            "the secret NO_SUCH is not set",
        ),
        (
            "flow.a = [{ request = 'PUT /', sign = { as = 'svix', secret = '?' } }]",
            "`whsec_` and base64",
        ),
        ("flow.a = [{ request = 'PUT /', json_text = '{' }]", "is no object or list of JSON"),
        ("flow.a = [{ request = 'PUT /', body = '', base64 = '' }]", "a request has one body"),
        ("flows = ['a.har']\nflow.a = ['GET /']", "another flow is called `a`"),
        (
            "flow.a = ['GET /']\n[checks.work]\ndone = 'GET /'",
            "the automatic checks find the lost work of flows",
        ),
        ("flow.a = ['GET /']\nhttp.b = 'GET /'", "flows are the whole workload"),
        ("flow.a = ['GET /']\n[checks]\nstores = 'db:5432'", "this is no URL of PostgreSQL"),
        (
            "http.a = 'GET /'\n[checks]\nstores = 'redis://web'",
            "only the data of flows are compared",
        ),
    ] {
        let text =
            format!("name = 'a'\nnodes.web.run = 'true'\n[clients]\nurl = 'http://web'\n{keys}");
        let found = Project::new(&text).with("bad.har", "{").open().expect_err(keys);
        assert!(found.contains(error), "{keys}: {found}");
    }
}
