//! Each checker catches a planted bug, and passes without it.

use stormglass_campaign::{Options, campaign};

use crate::Project;

/// A project with an idle server and no faults.
pub fn project(tables: &str) -> Project {
    Project::new(&format!(
        "name = \"test\"\n[faults]\nonly = []\nlasts = \"1s\"\n[nodes.idle]\nrun = \"sleep 1000\"\n{tables}"
    ))
}

/// A client in the shell, which runs `answer` for each request. The variable `id` has its `msg_id`.
pub fn client(keys: &str, answer: &str) -> Project {
    let script = format!(
        "while read -r line; do id=${{line#*msg_id\\\":}}; id=${{id%%[!0-9]*}}; {answer}; done"
    );
    project(&format!("[clients]\nrun = \"sh client.sh\"\noperations = 5\n{keys}"))
        .with("client.sh", script)
}

/// A command of the shell that reports an assertion.
pub fn assertion(kind: &str, condition: &str) -> String {
    format!(
        r#"echo '{{"antithesis_assert":{{"id":"in stock","assert_type":"{kind}","hit":true,"must_hit":true,"condition":'{condition}'}}}}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"#
    )
}

#[test]
fn a_check_fails_with_its_status_and_output() {
    for key in ["finally", "anytime"] {
        let check = |script| {
            project(&format!("[checks]\n{key} = \"sh audit.sh\"")).with("audit.sh", script)
        };
        check("echo all is there").assert_passes(1);
        let detail = "`sh audit.sh` has exited with status 3 [log: an order is lost]";
        check("echo an order is lost; exit 3").assert_fails(1, "checks pass [sh audit.sh]", detail);
    }
}

#[test]
fn an_anytime_check_runs_as_often_as_it_says_and_keeps_its_files() {
    let script = "echo >>/tmp/runs; { read a && read b && read c && exit 1; } </tmp/runs; exit 0";
    let check = |times| {
        project(&format!("[checks]\nanytime = \"sh a.sh\"\ntimes = {times}")).with("a.sh", script)
    };
    check(2).assert_passes(1);
    check(3).assert_fails(1, "checks pass", "status 1");
}

#[test]
fn a_final_check_must_end_in_time() {
    let check =
        |seconds| project(&format!("[checks]\nfinally = \"sleep {seconds}\"\nwithin = \"9s\""));
    check(8).assert_passes(1);
    check(10).assert_fails(1, "checks end in time [sleep 10]", "has not ended within 9s");
}

#[test]
fn a_false_assertion_fails_the_run() {
    let server = |condition| {
        let script = format!("{}; exec sleep 1000", assertion("always", condition));
        project("[nodes.shop]\nrun = \"sh shop.sh\"").with("shop.sh", script)
    };
    server("true").assert_passes(1);
    server("false").assert_fails(1, "assertions hold [in stock]", "is false on shop-0");
}

#[test]
fn a_run_continues_after_an_allowed_assertion() {
    for (allowed, signature) in [("in stock", "checks pass"), ("stock", "assertions hold")] {
        let tables = format!("[checks]\nfinally = 'sh a.sh'\nallow_assertions = ['{allowed}']");
        let script = format!("{}; sleep 1; exit 1", assertion("always", "false"));
        project(&tables).with("a.sh", script).assert_fails(1, signature, "");
    }
}

#[test]
fn a_listed_assertion_is_a_sometimes_property() {
    for (condition, seen) in [("true", 1), ("false", 0)] {
        let tables = "[checks]\nfinally = \"sh a.sh\"\nsometimes = [\"in stock\"]";
        let project = project(tables).with("a.sh", assertion("sometimes", condition));
        let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
        let report = campaign(&scenario, &Options::new(0..1));
        assert_eq!(report.sometimes["in stock"], seen);
    }
}

#[test]
fn a_node_is_ready_once_it_reports_its_setup() {
    let script = r#"sleep 20; echo '{"antithesis_setup":{}}' >$ANTITHESIS_SDK_LOCAL_OUTPUT; exec sleep 1000"#;
    let tables = "[nodes.late]\nrun = \"sh a.sh\"\nready = { output = \"antithesis_setup\" }";
    let scenario = project(tables).with("a.sh", script);
    let scenario = scenario.open().expect("it is valid").scenario().expect("its nodes start");
    assert!(stormglass_simulator::Scenario::warm_up(&scenario).as_secs() >= 20);
}

#[test]
fn listed_requests_reach_the_client_with_their_numbers() {
    let shop = |stock| {
        let check = assertion("always", "false");
        let answer = format!(
            r#"case $line in *'"order":{stock},'*) {check};; esac; echo '{{"type":"buy_ok","in_reply_to":'$id'}}'"#
        );
        client("requests = [{ type = \"buy\", order = \"{number}\" }]", &answer)
    };
    shop(8).assert_passes(1);
    shop(5).assert_fails(1, "assertions hold [in stock]", "is false on client-");
}

#[test]
fn a_client_that_prints_other_text_is_told_so() {
    let detail = "print other text to standard error; the line is: hello";
    client("checker = \"set\"", "echo hello").assert_fails(
        1,
        "clients follow the protocol",
        detail,
    );
}

#[test]
fn reads_must_succeed_after_the_faults() {
    let refuses = r#"echo '{"type":"error","code":11,"in_reply_to":'$id'}'"#;
    for answer in [refuses, "true"] {
        client("checker = \"counter\"", answer).assert_fails(
            1,
            "reads complete after",
            "read of client",
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_campaign_misses_the_success_of_requests_if_all_are_refused() {
    for (answer, is_missed) in [(r#""buy_ok""#, false), (r#""error","code":11"#, true)] {
        let answer = format!(r#"echo '{{"type":{answer},"in_reply_to":'$id'}}'"#);
        let project = client("requests = [{ type = \"buy\" }]", &answer);
        let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
        let options = Options { out: project.0.path().into(), ..Options::new(0..1) };
        let report = campaign(&scenario, &options);
        let seeds = report.sometimes.get("a request of a client succeeds");
        assert_eq!((seeds != Some(&1), !report.passed), (is_missed, is_missed));
    }
}

#[test]
#[ignore = "slow"]
fn each_checker_notices_clients_that_do_not_share_their_data() {
    for (checker, signature) in [
        ("store", "results are consistent"),
        ("counter", "results are consistent"),
        ("set", "results are consistent"),
        ("identifiers", "identifiers are unique"),
        ("bank", "results are consistent [the total is constant]"),
        ("stream", "results are consistent [watches agree]"),
        ("transactions", "transactions are isolated"),
    ] {
        let clients = |count| {
            let keys = format!("count = {count}\nchecker = \"{checker}\"");
            project(&format!("[clients]\nrun = \"python3 memory.py {checker} {{index}}\"\n{keys}"))
                .with("memory.py", include_str!("memory.py"))
        };
        clients(1).assert_passes(2);
        clients(2).assert_fails(2, signature, "");
    }
}

#[test]
fn a_node_gets_its_placeholders_variables_and_files() {
    let tables = r#"
        [nodes.db]
        count = 2
        run = "sleep 1000"
        [checks]
        finally = "sh a.sh {name} {ip} {nodes.db:80} '{{count}} ${count} {\"a\":{count}}' 'a;b'"
        env = { PEERS = "{nodes.db}" }
        files = { "/etc/a" = "given", "/etc/b" = { text = "{index}\n" } }
    "#;
    let script = r#"read a </etc/a; read b </etc/b; echo "$* $PEERS $a $b"; exit 1"#;
    let ip = stormglass_kernel::address_of(stormglass_machine::NodeId(3));
    let detail = format!(
        r#"finally-0 {ip} db-0:80,db-1:80 {{count}} ${{count}} {{"a":1}} a;b db-0,db-1 text 0]"#
    );
    project(tables).with("a.sh", script).with("given", "text\n").assert_fails(
        1,
        "checks pass",
        &detail,
    );
}

#[test]
fn an_exit_fails_the_run_unless_the_node_restarts() {
    let server =
        |restart| project(&format!("[nodes.short]\nrun = \"sleep 2\"\nrestart = {restart}"));
    server(true).assert_passes(1);
    server(false).assert_fails(1, "", "has exited with status 0");
}

#[test]
fn seeds_upgrade_nodes_unless_that_is_off() {
    let with = |faults| {
        Project::new(&format!(
            "name = \"test\"\n[faults]\nonly = [{faults}]\n[nodes.db]\nrun = \"sleep 1000\"\nupgrade = \"sh -c 'exit 7'\""
        ))
    };
    with("").assert_passes(5);
    with("\"upgrade\"").assert_fails(30, "", "has exited with status 7");
}
