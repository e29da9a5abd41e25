//! Correct designs pass without an `accept`, and each fails with a flaw in its data.

use stormglass_simulator::GapKind;

use crate::Project;
use crate::written::{Event, request};

const BUY: Event = request("buy");
const ORDER: &str = "'POST /orders'";
const LOST_CHARGE: [Event; 2] = [
    BUY,
    Event::Fault {
        node: "outside-0",
        name: "POST pay.test/charges: it takes effect, and the answer is lost",
        nth: 0,
    },
];

/// A design of `designs.py` with its flaw, and further keys.
pub fn service_with(arguments: &str, keys: &str) -> Project {
    Project::new(&format!(
        "name = 'shop'
        nodes.web.run = '/usr/bin/python3 -S designs.py {arguments}'
        faults.only = ['lost answer', 'rate limit']
        clients.url = 'http://web'
        {keys}"
    ))
    .with("designs.py", include_str!("designs.py"))
}

pub fn service(arguments: &str, steps: &str) -> Project {
    service_with(arguments, &format!("clients.flow.buy = [{steps}]"))
}

/// The service and the worker of `paces.py`.
pub fn paced(flaw: &str) -> Project {
    Project::new(&format!(
        "name = 'paces'
        nodes.db.server = 'redis'
        nodes.web = {{ run = '/usr/bin/python3 -S paces.py web {flaw}', depends_on = 'db' }}
        nodes.worker = {{ run = '/usr/bin/python3 -S paces.py worker none', depends_on = 'db' }}
        faults = {{ only = ['delay'], latency = '2ms' }}
        clients = {{ url = 'http://web', flow.buy = [{ORDER}] }}"
    ))
    .with("paces.py", include_str!("paces.py"))
}

/// One replay, which fails at this one of the places between its writes.
fn fails_at(nth: u32) -> [Event; 2] {
    [
        BUY,
        Event::Fault {
            node: "outside-0",
            name: "GET pay.test/: it takes effect, and the answer is lost",
            nth,
        },
    ]
}

#[test]
#[ignore = "slow"]
fn a_recorded_failure_passes_if_its_compensation_is_whole() {
    service("saga none", ORDER).assert_run_passes(&LOST_CHARGE);
    service("saga codes", ORDER).assert_run_passes(&LOST_CHARGE);
    for (flaw, signature) in [
        ("error", "[rows: a, namely too few"),
        ("log", "failed c without undoing orders.state]"),
        (
            "no-release",
            "[half done: POST /orders, namely failed orders without undoing stock.amount]",
        ),
        ("no-void", "without undoing POST pay.test/charges]"),
        ("two-releases", "[values: stock.amount, namely too high after POST /orders]"),
    ] {
        service(&format!("saga {flaw}"), ORDER).assert_run_fails(
            &LOST_CHARGE,
            signature,
            "step 1 of `buy`",
        );
    }
}

#[test]
#[ignore = "slow"]
fn each_failed_order_needs_its_own_cancellation() {
    let name = "POST pay.test/charges: it takes effect, and the answer is lost";
    let second = [
        Event::Request { client: 1, name: "buy", at: 5_000 },
        Event::Fault { node: "outside-0", name, nth: 1 },
    ];
    let events = [LOST_CHARGE, second].concat();
    let gaps = service("saga none", ORDER).scope_of_run(&events).gaps(GapKind::Excused);
    assert_eq!(gaps, [r#"wrong data may hide behind the rows of orders with state = "cancelled""#]);
    let signature = "without undoing POST pay.test/charges]";
    service("saga one-void", ORDER).assert_run_fails(&events, signature, "");
}

#[test]
#[ignore = "slow"]
fn a_passing_state_is_no_record_of_a_failure() {
    let events = [BUY, Event::Kill { node: "web-0", at: 450 }];
    service("saga stuck", ORDER).assert_run_fails(
        &events,
        "[rows: a, namely too few",
        "\"values: orders.state, ",
    );
    service("saga none", ORDER).assert_run_passes(&events);
}

#[test]
#[ignore = "slow"]
fn a_further_row_passes_if_it_records_a_failed_attempt() {
    service("attempts none", ORDER).assert_run_passes(&LOST_CHARGE);
    service("attempts equal", ORDER).assert_run_fails(
        &LOST_CHARGE,
        "[rows: a, namely too many",
        "",
    );
}

#[test]
#[ignore = "slow"]
fn a_counter_that_reads_raise_counts_attempts() {
    let steps = "'POST /notes', 'GET /notes'";
    service("limiter none", steps).assert_run_passes(&fails_at(0));
    service("limiter writes", steps).assert_run_fails(&fails_at(0), "namely limits without a]", "");
}

#[test]
#[ignore = "slow"]
fn a_row_is_a_session_only_if_the_client_gets_its_token() {
    service("session none", "'POST /login'").assert_run_passes(&fails_at(0));
    service("plain none", "'POST /login'").assert_run_fails(
        &fails_at(0),
        "namely a without b]",
        "",
    );
}

#[test]
#[ignore = "slow"]
fn counters_beside_new_rows_filled_columns_and_indexes_are_compared() {
    for (step, name) in [
        ("reply", "values: orders.replies"),
        ("close", "values: orders.closed"),
        ("search", "rows: search"),
    ] {
        let steps = &format!("{ORDER}, 'POST /{step}/{{1.id}}'");
        service("plain silent", steps).assert_run_fails(
            &fails_at(0),
            &format!("[{name}, "),
            "step 2",
        );
        service("plain atomic", steps).assert_run_passes(&fails_at(0));
    }
}

#[test]
#[ignore = "slow"]
fn the_sweep_breaks_a_relay_that_runs_once_a_minute() {
    service("relay lossy", ORDER).assert_swept(&["[calls: POST pay.test/charges, namely too few"]);
    assert_eq!(service("relay none", ORDER).swept().verdict().to_string(), "shop: passed\n");
}

#[test]
#[ignore = "slow"]
fn a_hold_may_expire_if_its_user_does_not_go_on() {
    let project =
        service("hold none", &format!("{ORDER}, 'POST /notes', 'POST /confirm/{{1.id}}'"));
    project.assert_run_passes(&[BUY, fails_at(0)[1], fails_at(1)[1], fails_at(2)[1]]);
    assert!(project.report(1).scope().compared.iter().any(|it| it.name == "stock"));
}

#[test]
#[ignore = "slow"]
fn a_call_that_each_node_makes_fails_without_a_fault() {
    let service =
        |flaw| service_with(flaw, "nodes.web.count = 2\nclients.flow.buy = ['POST /mail']");
    service("plain both").assert_run_fails(&[BUY], "namely from two nodes after POST /mail]", "");
    service("plain none").assert_run_passes(&[BUY]);
}

#[test]
#[ignore = "slow"]
fn a_line_of_accept_hides_one_finding_and_a_line_without_particulars_hides_all() {
    let names = ["a without b + c", "a + b without c"]
        .map(|it| format!("half done: POST /abc, namely {it}"));
    let accepting = |line: &str| {
        service_with(
            "plain none",
            &format!("clients.flow.buy = ['POST /abc']\nchecks.accept = ['{line}']"),
        )
    };
    for (own, other) in [(0, 1), (1, 0)] {
        let (project, name) = (accepting(&names[own]), &names[other]);
        project.assert_run_passes(&fails_at(own as u32));
        project.assert_run_fails(&fails_at(other as u32), name, &format!("accept = [\"{name}\"]"));
    }
    accepting("half done: POST /abc").assert_run_passes(&[BUY, fails_at(0)[1], fails_at(2)[1]]);
}

#[test]
#[ignore = "slow"]
fn a_repetition_that_finds_its_work_done_changes_no_sum() {
    let with = |flaw, step| service(flaw, &format!("'{step}/{{fresh}}'"));
    for step in ["PUT /like", "POST /refund"] {
        with("plain again", step).assert_run_fails(&fails_at(0), "[values: stock.amount", "");
    }
    service("plain again", &format!("{ORDER}, 'POST /double/{{1.id}}'")).assert_run_fails(
        &fails_at(0),
        "[values: orders.replies",
        "",
    );
    with("plain none", "PUT /like").assert_run_passes(&fails_at(0));
    // It may count views beside their first visitors.
    with("plain again", "POST /like").assert_run_passes(&fails_at(0));
}

#[test]
#[ignore = "slow"]
fn a_row_must_not_name_an_empty_file() {
    let events = [BUY, fails_at(0)[1], fails_at(1)[1], fails_at(2)[1]];
    service("plain none", &format!("{ORDER}, 'POST /upload/{{1.id}}'")).assert_run_fails(
        &events,
        "[file: ",
        "1.txt, which is empty",
    );
}

#[test]
#[ignore = "slow"]
fn the_sweep_parts_two_commits_to_a_write_ahead_log() {
    let (kills, pair) = ("'crash', 'hold at call'", "'POST /pair'");
    for (faults, steps) in [(kills, pair), ("'failing sync'", pair), (kills, &[ORDER; 3].join(","))]
    {
        service("batch none", steps)
            .edited("'lost answer', 'rate limit'", faults)
            .assert_swept(&["steps take effect"]);
    }
}

#[test]
#[ignore = "slow"]
fn the_counts_in_a_json_object_are_compared() {
    service("plain none", "'POST /vote'").assert_run_fails(&fails_at(0), "a without polls", "");
}

#[test]
#[ignore = "slow"]
fn a_row_may_wait_for_the_number_that_a_call_with_a_key_returns() {
    let lost = |nth| Event::Fault {
        node: "outside-0",
        name: "POST pay.test/charges: it takes effect, and the answer is lost",
        nth,
    };
    service("plain none", &format!("{ORDER}, 'POST /price/{{1.id}}'")).assert_run_passes(&[
        BUY,
        lost(0),
        lost(1),
        lost(2),
    ]);
}

#[test]
#[ignore = "slow"]
fn the_retry_after_a_charge_needs_a_key_or_a_refund() {
    let with = |flaw| service(flaw, &format!("{ORDER}, 'POST /pay/{{1.id}}'"));
    let signature =
        "outside calls take effect once [POST pay.test/charges, namely for POST /pay/{1.id}]";
    with("plain again").assert_run_fails(&fails_at(0), signature, "less often in a serial run");
    with("plain none").assert_run_passes(&fails_at(0));
    with("plain voids").assert_run_passes(&fails_at(0));
}

#[test]
#[ignore = "slow"]
fn a_quick_worker_may_spare_its_request_a_row_but_must_do_its_own_work() {
    let report = paced("none").swept();
    let is_named = report.whole_scope().contains("only while a worker is still busy");
    assert!(report.passed && is_named, "{report}");
    paced("early").assert_swept(&["[rows: done:*"]);
    let late = paced("deadline").report(1).whole_scope();
    assert!(late.contains("order:* (string), waiting:* (set)"), "{late}");
}
