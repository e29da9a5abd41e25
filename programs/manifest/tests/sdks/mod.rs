//! The SDKs of Antithesis: their native library, the file that they use without it, and the real ones.

use std::fs;

use stormglass_campaign::{Runnable as _, campaign};
use stormglass_replay::RawLog;

use crate::Project;
use crate::checkers::{assertion, project};

/// A node that runs statements in C, and then waits.
fn compiled(keys: &str, flags: &str, body: &str) -> Project {
    project(&format!("[nodes.app]\nrun = './app'\n{keys}"))
        .with("app.c", format!("{}int main() {{ {body}; sleep(1000); }}", include_str!("sdk.h")))
        .after(&format!("cc {flags} app.c -o app -ldl 2>errors || ! cat errors"))
}

/// A node that writes a text to the file of reports, and keeps that open.
fn reporting(text: &str, tables: &str) -> Project {
    let run = "run = \"sh -c 'exec >/dev/sdk.jsonl; cat text; exec sleep 1000'\"";
    project(&format!("[nodes.app]\n{run}\n{tables}")).with("text", text)
}

fn report(id: &str, hit: bool, condition: &str) -> String {
    format!(
        r#"{{"antithesis_assert":{{"id":"{id}","assert_type":"always","hit":{hit},"must_hit":true,"condition":{condition}}}}}"#
    )
}

#[test]
fn an_assertion_arrives_with_and_without_the_library() {
    for (keys, flags, way) in
        [("", "", "library"), ("sdk_library = false", "", "file"), ("", "-static", "file")]
    {
        let signature = format!("assertions hold [{way}]");
        compiled(keys, flags, r#"always(0, "{}")"#).assert_fails(1, &signature, "on app-0");
    }
}

#[test]
fn the_library_has_all_functions_and_needs_no_descriptor() {
    let body = r#"symbol("fuzz_flush"), symbol("init_coverage_module"), symbol("notify_coverage");
        symbol("__sanitizer_cov_trace_pc_guard_init"), symbol("__sanitizer_cov_trace_pc_guard");
        symbol("__sanitizer_cov_trace_pc_guard_internal");
        setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, 0});
        always(0, "[\"a\nb\\\" nan\", -nan, inf]")"#;
    let details = r#"["a b\" nan","-nan","inf"]"#;
    compiled("", "", body).assert_fails(1, "assertions hold [library]", details);
}

#[test]
fn a_program_can_link_the_library_and_a_given_one_replaces_it() {
    let linked = |keys| {
        project(&format!("[nodes.app]\nrun = './app'\n{keys}"))
            .with("own.c", "_Bool notify_coverage(long edge) { return 1; }")
            .with(
                "app.c",
                "_Bool notify_coverage(long); int main() { return 3 + notify_coverage(0); }",
            )
            .after("cc -shared -fPIC own.c -o libvoidstar.so; cc app.c -L. -lvoidstar -o app")
    };
    let search = "env = { LD_LIBRARY_PATH = '/usr/lib' }";
    linked(search).assert_fails(1, "", "status 3");
    let given = format!("{search}\nfiles = {{ '/usr/lib/libvoidstar.so' = 'libvoidstar.so' }}");
    linked(&given).assert_fails(1, "", "status 4");
}

#[test]
fn too_long_a_report_ends_the_run() {
    let body = r#"((void (*)(char *, size_t))symbol("fuzz_json_data"))("", -1)"#;
    compiled("", "", body).assert_fails(1, "", "more than 16 MiB");
}

#[test]
fn choices_are_uniform_and_the_first_thousand_are_deviations() {
    let body = r#"for (int part = 0; part < 2; part++) {
        int ones = 0;
        for (int n = 0; n < 1000; n++) ones += __builtin_popcountll(draw());
        always(abs(ones - 32000) < 1000, "{}");
    }"#;
    let project = compiled("", "", body);
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    for run in (0..4).map(|seed| scenario.run(seed, false)) {
        assert_eq!((run.detail, run.deviations), (None, 1_000));
    }
}

#[test]
#[ignore = "slow"]
fn choices_shrink_to_the_one_that_matters() {
    let body = r#"for (int n = 0; n < 50; n++) always(draw() % 1000 != 777, "{}")"#;
    let project = compiled("", "", body);
    let seed = project.failure(500).expect("a seed draws it").seed;
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let options = project.options(seed..seed + 1);
    let log = campaign(&scenario, &options).failures.remove(0).log.expect("it was written");
    let text = fs::read_to_string(&log).expect("it is text");
    let values = text.split("a random choice is {").skip(1).map(|rest| &rest[..4]);
    assert_eq!(Vec::from_iter(values), ["777}"]);
    let replay = scenario.replay(&RawLog::open(&log).expect("it can be read"));
    assert_eq!(replay.expect("it is valid").verdict, "exact");
}

#[test]
fn a_report_ends_with_its_object() {
    let fine = report(r#"}} \" }} \\"#, true, "true");
    reporting(&format!("{fine}{fine}\n\n"), "").assert_passes(1);
    reporting(&report("a", true, "false"), "").assert_fails(1, "assertions hold [a]", "is false");
}

#[test]
fn a_condition_is_true_unless_it_is_empty() {
    let fine = ["\"a\"", "0.5", "[0]", "{\"a\":0}"].map(|value| report("a", true, value));
    reporting(&fine.join("\n"), "").assert_passes(1);
    for value in ["\"\"", "0", "[]", "{}", "null"] {
        reporting(&report("a", true, value), "").assert_fails(1, "assertions hold [a]", "is false");
    }
    reporting(&report("a", true, "\"false\""), "").assert_fails(1, "", "pass a boolean");
}

#[test]
fn the_last_assertion_of_a_large_catalog_is_seen() {
    let catalog = Vec::from_iter((0..1_000).map(|nth| report(&nth.to_string(), false, "false")));
    let text = format!("{}\n{}\n", catalog.join("\n"), report("last", true, "true"));
    let project = reporting(&text, "[checks]\nsometimes = ['last']");
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    assert_eq!(campaign(&scenario, &project.options(0..1)).sometimes["last"], 1);
}

#[test]
fn a_false_assertion_of_a_preparation_fails_also_from_the_cache() {
    let project = project("[nodes.app]\nprepare = 'sh a.sh'\nrun = 'sleep 1000'");
    let project = project.with("a.sh", assertion("always", "false"));
    for _ in 0..2 {
        project.assert_fails(1, "assertions hold [in stock]", "is false on app-0 in `prepare`");
    }
    project.with("a.sh", assertion("always", "true")).assert_passes(1);
}

const PYTHON_CLIENT: &str = r#"
import json, sys
from antithesis.assertions import always
from antithesis.random import random_choice

for line in sys.stdin:
    always(random_choice(range(10)) != int(sys.argv[1]) and line, "lucky")
    print(json.dumps({"type": "ping_ok", "in_reply_to": json.loads(line)["msg_id"]}))
"#;

#[test]
#[ignore = "needs the SDKs that .ci/sdks installs"]
fn the_real_sdks_assert_and_choose_in_a_client() {
    let sdks = fs::canonicalize("../../target/sdks").expect(".ci/sdks has run");
    for command in ["/usr/bin/python3 client.py", "./client"] {
        let client = |unlucky| {
            let keys = "count = 1\nrequests = [{ type = 'ping' }]";
            project(&format!("[clients]\nrun = '{command} {unlucky}'\n{keys}"))
                .with("client.py", PYTHON_CLIENT)
                .after(&format!("cp -a '{}'/* .", sdks.display()))
        };
        client(10).assert_passes(1);
        let project = client(7);
        let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
        let run = (0..10).map(|seed| scenario.run(seed, true)).find(|run| !run.passed);
        let run = run.expect("a seed draws the digit");
        assert_eq!(run.signature.as_deref(), Some("assertions hold [lucky]"), "{command}");
        assert!(run.story.concat().contains("random choice"), "{command}");
    }
}
