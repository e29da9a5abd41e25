//! Known defects.

use stormglass_campaign::Runnable as _;

use crate::Project;
use crate::checkers::assertion;
use crate::summaries::shop;

fn project(keys: &str, script: &str, signs: &str) -> Project {
    let start = "name = 'test'\nnodes.db.run = 'sh db.sh'\nfaults.lasts = '2s'";
    Project::new(&format!("{start}\n{keys}\n[[known]]\nname = 'old bug'\n{signs}"))
        .with("db.sh", script)
}

#[test]
fn a_failure_is_known_only_with_all_its_signs() {
    let script = "printf 'bad '; sleep 0.1; echo index; sleep 0.1; seq 2000; sleep 0.1; echo ok; exec sleep 1000";
    for (signs, is_known) in [
        ("failure = 'checks pass'", true),
        ("failure = ['other', '[false]']\noutput = ['bad log', 'bad index']", true),
        ("failure = 'checks pass'\noutput = 'bad log'", false),
        ("failure = 'checks pass'\noutput = 'with status 1'", true),
        ("failure = 'checks pass'\noutput = 'bad index'\nalso_output = '1999'", true),
        ("failure = 'checks pass'\noutput = 'bad index'\nalso_output = '2001'", false),
        ("failure = 'assertions hold'\noutput = 'bad index'", false),
        ("failure = 'checks pass'\noutput = 'bad index'\nfault = 'failing sync'", false),
    ] {
        let run = project("faults.only = []\nchecks.finally = 'false'", script, signs)
            .failure(1)
            .expect("it fails");
        let expected =
            if is_known { "checks pass [false; known as: old bug]" } else { "checks pass [false]" };
        assert_eq!((run.known, run.signature.as_deref()), (is_known, Some(expected)), "{signs}");
    }
}

#[test]
fn a_crash_is_known_by_the_fault_and_the_output_of_its_own_step() {
    let script = "for n in 1 2 3; do sleep 0.5; echo $n >/tmp/log; sync /tmp/log || break; done; echo gone; kill -SEGV $$";
    let signs =
        "failure = 'programs keep running [SIGSEGV'\noutput = 'gone'\nfault = 'failing sync'";
    let project = project("faults.only = ['failing sync']", script, signs);
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let runs = Vec::from_iter((0..12).map(|seed| scenario.run(seed, false)));
    for run in &runs {
        let detail = run.detail.as_deref().expect("it fails");
        assert_eq!(run.known, detail.contains("Input/output error"), "{}: {detail}", run.seed);
    }
    assert!(runs.iter().any(|run| run.known));
}

#[test]
fn a_campaign_fails_if_known_defects_leave_nothing_to_judge() {
    for (keys, script, failure) in [
        ("", "sleep 1; exit 3", "exit"),
        ("checks.finally = 'false'", "exec sleep 1000", "checks pass"),
        ("checks.finally = 'true'", "exit 3", "exit"),
    ] {
        let keys = format!("faults.only = []\n{keys}");
        let report = project(&keys, script, &format!("failure = '{failure}'")).report(2);
        let expected = "FAILED: only known defects occur, but in 2 seeds nothing was judged; each \
                        run has had a known defect, so try more seeds";
        assert!(!report.passed && report.verdict().to_string().contains(expected), "{report}");
    }
}

#[test]
fn the_output_of_one_node_excuses_no_other() {
    let keys = "faults.only = []\nnodes.app.run = \"sh -c 'sleep 1; exit 1'\"";
    for (signs, is_known) in [
        ("output = 'refused'", false),
        ("node = 'db'", false),
        ("node = 'app-0'", true),
        ("node = ['app', 'db']\noutput = 'refused'", true),
    ] {
        let signs = format!("failure = 'programs keep running'\n{signs}");
        let run =
            project(keys, "echo refused; exec sleep 1000", &signs).failure(1).expect("it fails");
        assert_eq!(run.known, is_known, "{signs}");
    }
}

#[test]
fn a_known_assertion_of_one_node_hides_none_of_another() {
    let script = format!("sleep ${{1:-1}}; {}; exec sleep 1000", assertion("always", "false"));
    let keys = "faults.only = []\nnodes.app.run = 'sh db.sh 2'";
    for (nodes, is_known) in [("'db'", false), ("['db', 'app']", true)] {
        let signs = format!("failure = 'in stock'\nnode = {nodes}");
        assert_eq!(project(keys, &script, &signs).failure(1).expect("it fails").known, is_known);
    }
}

#[test]
fn a_known_assertion_hides_no_other_one_of_its_step() {
    let known = assertion("always", "false");
    let script = format!("{known}; {}; exec sleep 1000", known.replace("in stock", "is paid"));
    let run = project("faults.only = []", &script, "failure = 'in stock'").failure(1);
    assert_eq!(run.expect("it fails").signature.as_deref(), Some("assertions hold [is paid]"));
}

/// A server that ends once by the known defect, and then runs a command.
fn ending_once(then: &str, check: &str) -> Project {
    let script = format!("if mkdir /tmp/lock; then sleep 1; echo old; exit 3; fi; {then}");
    let keys = format!("faults.only = []\nchecks.finally = {check}");
    project(&keys, &script, "failure = 'programs keep running'\noutput = 'old'")
}

#[test]
fn a_run_continues_after_a_known_end() {
    for (then, check, new) in [
        ("exec sleep 1000", "'true'", None),
        ("exec sleep 1000", "'false'", Some("checks pass [false]")),
        ("sleep 1; echo corrupt; exit 3", "'true'", Some("nothing panics [exit of sh]")),
        ("sleep 1; kill -SEGV $$", "'true'", Some("nothing panics [SIGSEGV of sh]")),
    ] {
        let project = ending_once(then, check);
        let run = project.failure(1).expect("it fails");
        assert_eq!(run.signature.as_deref().filter(|_| !run.known), new);
    }
    let report = ending_once("exec sleep 1000", "'true'").report(1);
    assert!(report.passed && report.known.len() == 1, "{report}");
}

#[test]
fn a_server_that_cannot_start_excuses_the_checks_that_need_it() {
    let run = ending_once("exit 3", "'false'").failure(1).expect("it fails");
    assert_eq!(run.signature.as_deref(), Some("nothing panics [exit of sh; known as: old bug]"));
}

#[test]
fn a_known_failure_of_a_check_hides_no_other_check() {
    let keys = "faults.only = []\nchecks.finally = ['false', \"sh -c 'sleep 1; exit 2'\"]";
    let report = project(keys, "exec sleep 1000", "failure = '[false]'").report(1);
    let [found] = &report.failures[..] else { panic!("{report}") };
    assert!(found.signature.contains("exit 2") && found.log.is_some(), "{report}");
}

#[test]
fn a_crash_of_a_node_is_a_sign() {
    let script = "[ ! -e /tmp/lock ] || exit 3; touch /tmp/lock; exec sleep 1000";
    for (fault, is_known) in [("crash", true), ("cut", false)] {
        let signs = format!("failure = 'exit'\nfault = '{fault}'");
        let run = project("faults.only = ['crash']", script, &signs).failure(12).expect("it fails");
        assert_eq!(run.known, is_known, "{:?}", run.signature);
    }
}

#[test]
fn the_port_of_a_fault_is_a_sign() {
    let script = "while sleep 0.2; do exec 3<>/dev/tcp/web/80; printf 'REQUEST' >&3; read -t 1 <&3; [ $? -lt 128 ] || exit; done";
    // The names of faults have the port only if the protocol is unknown.
    let (plain, http) = (r"GET /\n", r"GET / HTTP/1.1\r\n\r\n");
    for (request, port, is_known) in [(plain, 80, true), (http, 80, true), (http, 8, false)] {
        let script = script.replace("REQUEST", request);
        let manifest = format!(
            r#"name = "test"
            faults = {{ only = ["connection forgotten"], lasts = "2s" }}
            nodes.web = {{ run = "./shop web", ready.port = 80 }}
            nodes.app = {{ run = "bash app.sh", depends_on = "web" }}
            known = [{{ name = "hang", failure = "exit", fault = "connection forgotten", port = {port} }}]"#
        );
        let run = shop(&manifest).with("app.sh", script).failure(20).expect("it fails");
        assert_eq!(run.known, is_known, "{:?}", run.detail);
    }
}

#[test]
fn a_defect_that_would_match_all_failures_or_none_is_refused() {
    for (signs, problem) in [
        ("output = 'x'", "failure = "),
        ("failure = ' '", "is empty"),
        ("failure = 'x'\nfault = 'cut'\nport = 80", "needs a fault of connections"),
        ("failure = 'x'\nfault = 'full disk'\nport = 80", "needs a fault of connections"),
        ("failure = []", "is empty"),
        ("failure = 'x'\nnode = 'bd'", "no such group or host"),
        ("failure = 'x'\nfault = 'failing synk'", "failing sync"),
    ] {
        let error = project("", "", signs).open().expect_err("it is invalid");
        assert!(error.starts_with("stormglass.toml:") && error.contains(problem), "{error}");
    }
}
