//! A report says what it has compared, and shows no secret.

use serde_json::{Value, json};
use stormglass_campaign::{Report, Runnable as _};
use stormglass_replay::RawLog;

use crate::Project;
use crate::designs::{service, service_with};

fn compared(report: &Report) -> Vec<String> {
    report.scope().compared.iter().map(|it| format!("{} in {}", it.name, it.store)).collect()
}

fn post(target: &str, status: u16, body: Value) -> Value {
    let request =
        json!({ "method": "POST", "url": format!("http://localhost{target}"), "postData": body });
    json!({ "request": request, "response": { "status": status } })
}

fn recorded(entries: &[Value], keys: &str) -> Project {
    service_with("plain none", &format!("clients.flows = ['buy.har']\n{keys}"))
        .with("buy.har", json!({ "log": { "entries": entries } }).to_string())
}

#[test]
#[ignore = "slow"]
fn a_report_names_its_tables_its_dropped_writes_and_its_idle_lines() {
    let entries = [post("/abc", 200, json!({})), post("/cancelled", 0, json!({}))];
    let report =
        recorded(&entries, "checks.accept = ['rows: c', 'half done: *', 'rows: d']").swept();
    assert_eq!(compared(&report), ["a in /tmp/app.db of web-0", "b in /tmp/app.db of web-0"]);
    let scope = report.scope();
    assert_eq!(
        [&scope.left_out[0].name, &scope.left_out[1].name, &scope.dropped_requests[0].name],
        ["a repeated POST /abc", "c", "POST /cancelled"]
    );
    assert_eq!(scope.unused_accepts, ["rows: d"]);
    assert!(scope.sweep.is_some_and(|it| it.complete));
    let verdict = "shop: passed, but the recorded write POST /cancelled is not replayed\n";
    assert_eq!(report.verdict().to_string(), verdict);
}

#[test]
#[ignore = "slow"]
fn a_campaign_that_compares_nothing_fails_unless_it_has_no_data() {
    let project = service("plain none", "'POST /nothing'");
    let report = project.report(1);
    assert!(!report.passed && report.verdict().to_string().contains("`stores = []`"), "{report}");
    let (_, scope) = project
        .open()
        .expect("it is valid")
        .scenario()
        .expect("it starts")
        .run_with_scope(0, false);
    assert!(scope.warnings[0].starts_with("no data are compared"), "{scope}");
    let report =
        service_with("plain none", "clients.flow.buy = ['POST /nothing']\nchecks.stores = []")
            .swept();
    assert_eq!(report.verdict().to_string(), "shop: passed\n");
}

#[test]
#[ignore = "slow"]
fn each_database_is_read_despite_row_security_a_large_table_and_a_standby() {
    let schema = "create role app login; create table orders(n int); alter table orders enable row level security;
        create table codes as select generate_series(1, 3000); grant all on orders, codes to app;
        create database queue; \\c queue\n create table jobs(n int);";
    let server = r#"import os, socket
listener = socket.create_server(("", 80))
psql = [os.popen(f"$(ls /usr/lib/postgresql/*/bin/psql | tail -1) -qh db -U postgres {it}", "w") for it in ("", "queue")]
while client := listener.accept()[0]:
    if client.recv(999):
        for session, table in zip(psql, ("orders", "jobs")):
            print(f"insert into {table} values (1);", file=session, flush=True)
        client.sendall(b"HTTP/1.0 204 X\r\n\r\n")
    client.close()"#;
    let report = Project::new(
        "name = 'shop'
        nodes.db = { server = 'postgres', failover = 'postgres' }
        nodes.migrate = { run = 'psql -h db -U postgres -f schema.sql', once = true, cache = true, depends_on = 'db' }
        nodes.web = { run = '/usr/bin/python3 -S web.py', env.URL = 'postgres://app@db/postgres', depends_on = 'migrate' }
        clients = { url = 'http://web', flow.buy = ['POST /'], operations = 1, count = 1 }
        faults = { only = [], lasts = '1s' }",
    )
    .with("schema.sql", schema)
    .with("web.py", server)
    .report(1);
    let stores = [
        "jobs in postgres://postgres@db:5432/queue",
        "orders in postgres://postgres@db:5432/postgres",
    ];
    assert_eq!(compared(&report), stores, "{report}");
    assert!(report.scope().left_out.iter().any(|it| it.name == "the columns of codes"), "{report}");
}

#[test]
#[ignore = "slow"]
fn no_output_has_the_secrets_of_a_recording_or_of_its_attachment() {
    let entries =
        [post("/login/HIDDEN0123456789abc?api_key=HIDDEN%2Bkey", 200, json!({ "_file": "body" }))];
    let project = recorded(&entries, "")
        .with("body", r#"{"operationName":"Enter","password":"HIDDEN \"word"}"#);
    let report = project.swept();
    let log = report.failures[0].log.as_ref().expect("it has a log");
    let text = format!(
        "{report}{:?}{}",
        report.failures[0].story,
        std::fs::read_to_string(log).expect("it is text")
    );
    assert!(text.contains("namely a without b in Enter") && text.contains("api_key=***"), "{text}");
    assert!(!text.contains("HIDDEN"), "{text}");

    // A log of 0.1.4 lacks the particulars of its finding.
    let former = std::fs::read_to_string(log)
        .expect("it is text")
        .replace(", namely a without b in Enter", "");
    std::fs::write(log, former).expect("it is writable");
    let scenario = project.open().expect("it is valid").scenario().expect("it starts");
    assert_eq!(
        scenario.replay(&RawLog::open(log).expect("it opens")).expect("it is valid").verdict,
        "exact"
    );
}

#[test]
fn an_attachment_lies_beside_its_recording_or_in_its_archive() {
    let with = |name: &str| recorded(&[post("/a", 200, json!({ "_file": name }))], "");
    assert!(
        with("../body")
            .open()
            .expect_err("it is outside")
            .contains("outside of the recording's folder")
    );
    assert!(
        with("body")
            .open()
            .expect_err("it is missing")
            .contains("entry 1: the attachment \"body\"")
    );
    let (source, project) = (
        with("body").with("body", "{}"),
        service_with("plain none", "clients.flows = ['buy.zip']"),
    );
    let mut zip = std::process::Command::new("/usr/bin/python3");
    zip.args(["-m", "zipfile", "-c"])
        .arg(project.0.path().join("buy.zip"))
        .args(["buy.har", "body"]);
    assert!(zip.current_dir(source.0.path()).status().is_ok_and(|it| it.success()));
    project.open().expect("it is valid");
    assert!(
        project
            .with("buy.zip", "PK")
            .open()
            .expect_err("it is cut")
            .contains("the archive cannot be read")
    );
}

#[test]
#[ignore = "slow"]
fn one_key_for_all_calls_is_a_gap_whose_name_lacks_the_token() {
    let gaps = |flaw| {
        let project = service_with(
            flaw,
            "env_file = 'env'\nclients.flow.buy = ['POST /hook', 'POST /orders']",
        );
        let report = project.with("env", "TOKEN=OnlyLettersInIt").report(1);
        assert!(report.passed, "{report}");
        report.scope().reservations()
    };
    let unswept = "only random faults have hit the flows";
    assert_eq!(gaps("plain one-key"), [unswept, "the comparison lacks POST pay.test/hooks/*"]);
    assert_eq!(gaps("plain none"), [unswept]);
}

#[test]
#[ignore = "slow"]
fn a_counter_that_begins_anew_each_minute_is_left_out() {
    let scope = service("window none", "'POST /orders', 'POST /notes/{1.id}'").report(1).scope();
    assert!(scope.left_out.iter().any(|it| it.name == "orders.replies"), "{scope}");
}
