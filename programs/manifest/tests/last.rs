//! The system must work again after the faults, and a campaign must have judged it.

use std::process::Command;

use stormglass_campaign::{Options, campaign};

use crate::Project;
use crate::checkers::{assertion, client, project};

const READS: &str = "reads complete after the faults";
const CHANGES: &str = "changes complete after the faults";
const EFFECTS: &str = "confirmed changes take effect";
const CONSISTENT: &str = "results are consistent";

/// Functions of the shell that answer a request.
const ANSWERS: &str = r#"ok() { echo '{"type":"'$1'_ok","in_reply_to":'$id'}'; }
    error() { echo '{"type":"error","code":'$1',"in_reply_to":'$id'}'; }"#;
const BUY: &str = "requests = [{ type = \"buy\" }]";

/// Compiles a client. Returns a function of a checker, further keys and a flaw.
pub fn compiled(source: &str) -> impl Fn(&str, &str, &str) -> Project + use<> {
    let folder = tempfile::tempdir().expect("a folder");
    let built = Command::new("cc").args([source, "-o"]).arg(folder.path().join("a")).status();
    assert!(built.expect("there is a C compiler").success());
    move |checker, keys, flaw| {
        let run = format!("run = \"./flawed {checker} {flaw}\"");
        let project =
            project(&format!("[clients]\ncount = 1\n{run}\nchecker = \"{checker}\"\n{keys}"));
        let copy = project.0.path().join("flawed");
        std::fs::copy(folder.path().join("a"), copy).expect("the folder is writable");
        project
    }
}

#[test]
#[ignore = "slow"]
fn each_checker_notices_a_system_that_refuses_ignores_or_forgets_changes() {
    let flawed = compiled("tests/flawed.c");
    for (checker, keys, refused, lost) in [
        ("store", "", CHANGES, CONSISTENT),
        ("counter", "", CHANGES, CONSISTENT),
        ("set", "", CHANGES, CONSISTENT),
        ("durable-set", "", CHANGES, CONSISTENT),
        ("identifiers", "", READS, "identifiers are unique"),
        ("bank", "", CHANGES, EFFECTS),
        ("stream", "", CHANGES, EFFECTS),
        ("transactions", "operations = 3", CHANGES, EFFECTS),
        ("transactions", "data = \"registers\"\nlevel = \"read-committed\"", CHANGES, EFFECTS),
        ("transactions", "level = \"strict-serializable\"", CHANGES, "transactions are isolated"),
    ] {
        let with = |flaw| {
            println!("{checker} {keys} {flaw}");
            flawed(checker, keys, flaw)
        };
        with("stale-pool").assert_passes(2);
        for flaw in ["refuses", "refuses-later"] {
            with(flaw).assert_fails(1, refused, "The last answer is error 11 (no effect)");
        }
        for flaw in ["ignores", "ignores-later", "forgets"] {
            with(flaw).assert_fails(3, lost, "");
        }
    }
}

#[test]
fn a_read_without_an_answer_is_repeated_and_lasting_silence_is_explained() {
    let flawed = compiled("tests/flawed.c");
    let with = |flaw| flawed("counter", "operations = 1", flaw);
    with("hangs-once").assert_passes(1);
    with("no-flush").assert_fails(1, READS, "has printed nothing on standard output");
    with("no-newline").assert_fails(1, READS, "ends within a line");
}

#[test]
fn each_type_of_listed_request_must_succeed_or_be_declined() {
    let shop = |keys, buy| {
        let keys = format!("requests = [{{ type = \"buy\" }}, {{ type = \"fill\" }}]\n{keys}");
        client(&keys, &format!("{ANSWERS}; case $line in *buy*) {buy};; *) at=$id; ok fill;; esac"))
    };
    shop("", "error 11").assert_fails(1, &format!("{CHANGES} [buy]"), "`clients.may_fail`");
    shop("", "error 22").assert_passes(1);
    shop("may_fail = [\"buy\"]", "error 11").assert_passes(1);
    shop("", "[ $id -gt 6 -a $((at + 1)) = $id ] && ok buy || error 11").assert_passes(1);
    let error = shop("may_fail = [\"by\"]", "").open().expect_err("it is misspelt");
    assert!(error.contains("none of your own `requests` has this type"), "{error}");
}

#[test]
fn only_a_client_that_has_made_changes_must_make_them_again() {
    let first_client = |successes| {
        let answer = format!("{ANSWERS}; [ $N = 1 -o $id -le {successes} ] && ok buy || error 11");
        client(&format!("{BUY}\nenv = {{ N = \"{{index}}\" }}"), &answer)
    };
    first_client(0).assert_passes(1);
    first_client(1).assert_fails(2, CHANGES, "of client 0");
}

#[test]
fn a_final_check_waits_for_a_backlog_and_keeps_its_time() {
    let check = |command| {
        let keys = format!("count = 1\n{BUY}\n[checks]\nfinally = \"{command}\"\nwithin = \"9s\"");
        client(&keys, &format!("{ANSWERS}; sleep 2.9; ok buy"))
    };
    check("sleep 8").assert_passes(1);
    check("false").assert_fails(1, "checks pass", "status 1");
    check("sleep 10").assert_fails(1, "checks end in time", "within 9s");
}

#[test]
fn a_campaign_that_has_judged_nothing_fails_with_one_seed() {
    let listed = |message| {
        project(&format!("[checks]\nfinally = \"sh a.sh\"\nsometimes = [\"{message}\"]"))
            .with("a.sh", assertion("sometimes", "false"))
    };
    let anytime = |seconds| project(&format!("[checks]\nanytime = \"sleep {seconds}\""));
    for (project, passes, text) in [
        (
            client(BUY, &format!("{ANSWERS}; error 22")),
            false,
            "no request of a client has succeeded",
        ),
        (
            client(
                &format!("{BUY}\n[checks]\nfinally = \"true\""),
                &format!("{ANSWERS}; error 22"),
            ),
            false,
            "no request of a client has succeeded",
        ),
        (anytime(999), false, "`sleep 999` of anytime-0 has never ended"),
        (anytime(1), true, "passed"),
        (listed("in stok"), false, "the assertion \"in stok\": check its spelling"),
        (listed("in stock"), true, "passed"),
    ] {
        let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
        let report = campaign(&scenario, &Options::new(0..1));
        assert!(report.passed == passes && report.verdict().to_string().contains(text), "{report}");
    }
}
