//! Known defects.

use stormglass_campaign::{Options, Runnable as _, campaign};

use crate::Project;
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
fn a_verdict_says_that_known_defects_have_prevented_a_check() {
    let keys = "faults.only = []\nchecks.finally = 'true'";
    let project = project(keys, "sleep 1; exit 3", "failure = 'exit'");
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let report = campaign(&scenario, &Options::new(0..2));
    let expected = "FAILED: only known defects occur, but in 2 seeds the check `true` of finally-0 \
                    has never ended; a known defect has ended each run, so try more seeds";
    assert!(!report.passed && report.verdict().to_string().contains(expected), "{report}");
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
    let script = "while sleep 0.2; do exec 3<>/dev/tcp/web/80; echo 'GET /' >&3; read -t 1 <&3; [ $? -lt 128 ] || exit; done";
    for (port, is_known) in [(80, true), (8, false)] {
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
        ("failure = 'x'\nfault = 'failing synk'", "failing sync"),
    ] {
        let error = project("", "", signs).open().expect_err("it is invalid");
        assert!(error.starts_with("stormglass.toml:") && error.contains(problem), "{error}");
    }
}
