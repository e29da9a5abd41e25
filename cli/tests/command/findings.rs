//! The findings of flows: their text and files, severities, the baseline, and their confirmation on real Linux.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::process::{Child, Command, Stdio};

use serde_json::Value;
use tempfile::TempDir;

use crate::Ran;
use crate::manifests::{command_in, stormglass};

const SOURCE: &str = include_str!("shop.py");
const TOKEN: &str = "a-secret-of-the-shop";
/// A campaign prints this between its two halves.
const SCRIPTS: &str = "the sweep continues after the reference runs of its scripts";

struct Shop(TempDir);

impl Shop {
    fn new(flaws: &str, fault: &str, rest: &str) -> Shop {
        let manifest = format!(
            "name = 'shop'
            env_file = 'secrets'
            nodes.db.server = 'redis'
            nodes.web = {{ run = '/usr/bin/python3 -S shop.py 80 db 6379', depends_on = 'db' }}
            faults = {{ only = ['{fault}'], lasts = '4s', latency = '500us' }}
            clients = {{ url = 'http://web', operations = 1, flow.buy = [
                {{ request = 'POST /orders/{{fresh}}', status = 201 }}, {{ request = 'POST /payments/{{fresh}}', status = 201 }}] }}
            {rest}"
        );
        let (shop, secrets) = (Shop(tempfile::tempdir().unwrap()), format!("API_TOKEN={TOKEN}"));
        [
            ("stormglass.toml", &*manifest),
            ("shop.py", SOURCE),
            ("flaws", flaws),
            ("secrets", &secrets),
        ]
        .into_iter()
        .for_each(|(file, it)| shop.write(file, it));
        shop
    }

    fn write(&self, file: &str, content: &str) {
        fs::write(self.0.path().join(file), content).unwrap();
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.0.path().join(file)).unwrap()
    }

    #[track_caller]
    fn run(&self, line: &str, code: u8) -> Ran {
        let ran = stormglass(self.0.path(), line);
        assert_eq!(ran.code, code, "{}{}", ran.errors, ran.out);
        ran
    }

    #[track_caller]
    fn campaign(&self, flags: &str, code: u8) -> Ran {
        self.run(format!("campaign stormglass.toml --seeds 1 --sweep all {flags}").trim_end(), code)
    }

    /// Confirms a log against the real application with these flaws.
    #[track_caller]
    fn confirm(&self, log: &str, flaws: &str, code: u8) -> Ran {
        self.write("flaws", flaws);
        let sockets = [(); 3].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let [web, proxy, db] = sockets.map(|it| it.local_addr().unwrap().port());
        let start = |line: String| {
            let mut command = Command::new("sh");
            command
                .args(["-c", &format!("exec {line}")])
                .current_dir(&self.0)
                .stdout(Stdio::piped());
            Running(command.envs([("API_TOKEN", TOKEN), ("BIND", "127.0.0.1")]).spawn().unwrap())
        };
        let mut redis = start(format!("redis-server --bind 127.0.0.1 --port {db} --save ''"));
        assert!(
            BufReader::new(redis.0.stdout.as_mut().unwrap())
                .lines()
                .any(|it| it.unwrap().contains("Ready to accept"))
        );
        let _web = start(format!("/usr/bin/python3 -S shop.py {web} 127.0.0.1 {proxy}"));
        let system = format!(
            "--url http://127.0.0.1:{web} --database redis://127.0.0.1:{db} --listen {proxy}"
        );
        self.run(&format!("confirm {log} {system} --wait 6s"), code)
    }
}

struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        self.0.kill().and_then(|()| self.0.wait()).unwrap();
    }
}

fn line_of(code: &str) -> usize {
    1 + SOURCE.lines().position(|it| it.contains(code)).unwrap()
}

fn only_finding(ran: &Ran) -> Value {
    let findings = ran.object()["findings"].take();
    assert_eq!(findings.as_array().map(Vec::len), Some(1), "{findings:#}");
    findings[0].clone()
}

#[test]
#[ignore = "slow"]
fn a_finding_has_its_line_in_each_form_and_shows_on_real_linux() {
    let (shop, line) = (Shop::new("order", "connection reset", ""), line_of("f\"item:"));
    let ran = shop.campaign("--json --github --sarif out.sarif --junit out.xml", 1);
    let finding = only_finding(&ran);
    let (text, log) = (finding["text"].as_str().unwrap(), finding["log"].as_str().unwrap());
    for part in [
        &format!("--> shop.py:{line}\n"),
        "saved      HSET order:",
        "skipped    HSET item:",
        "503; a retry gets 409",
    ] {
        assert!(text.contains(part) && text.lines().count() <= 20, "{part}: {text}");
    }
    assert!(ran.errors.contains(&format!("\n::error file=shop.py,line={line},")), "{}", ran.errors);
    let sarif: Value = serde_json::from_str(&shop.read("out.sarif")).unwrap();
    assert_eq!(
        sarif["runs"][0]["results"][0]["locations"][0]["physicalLocation"]["region"]["startLine"],
        line
    );
    assert_eq!(sarif["runs"][0]["invocations"][0]["executionSuccessful"], true);
    let rule = &sarif["runs"][0]["tool"]["driver"]["rules"][0];
    assert_eq!(rule["fullDescription"]["text"], "A failed request leaves a part of its changes.");
    assert!(rule["help"]["text"].as_str().unwrap().contains("one transaction"), "{rule}");
    let [page, report] = [".html", ".md"].map(|it| log.replace(".json", it));
    for file in [&*page, &report, "out.sarif", "out.xml", "stormglass-logs/shop.findings"] {
        assert!(
            shop.read(file).contains("HSET item:") && !shop.read(file).contains(TOKEN),
            "{file}"
        );
    }
    let table = shop.read("stormglass-logs/shop.html");
    assert!(table.contains(">fails (1)</a>") && table.contains(">survives"), "{table}");
    assert!(table.contains(">POST /orders/{fresh}\n"), "{table}");
    let replayed = shop.run(&format!("replay {log}"), 0).out;
    assert!(replayed.starts_with("exact") && replayed.contains(text), "{replayed}");

    let shown = shop.confirm(log, "order", 0);
    assert!(
        shown.errors.lines().next().unwrap().contains("WRITES DATA")
            && shown.errors.contains("with fault   503")
            && shown.out.starts_with("confirmed: POST /orders"),
        "{shown:?}"
    );
    assert_eq!(shop.confirm(log, "", 1).out, "not confirmed: the data are right\n");
}

#[test]
#[ignore = "slow"]
fn a_baseline_survives_moved_lines_and_fails_only_for_new_findings() {
    let shop = Shop::new("order", "connection reset", "");
    shop.run("accept", 2).assert_refused(&["shop.findings", "campaign stormglass.toml"]);
    shop.campaign("", 1);
    assert!(shop.run("accept", 0).out.contains("accepts 1 finding"));
    shop.write("shop.py", &format!("\n{SOURCE}"));
    let green = shop.campaign("", 0).out;
    assert!(green.contains("accepted, in ") && !green.contains("matched nothing"), "{green}");

    shop.write("flaws", "order pay");
    assert_eq!(only_finding(&shop.campaign("--json", 1))["line"], 1 + line_of("f\"receipt:"));
    shop.write("flaws", "");
    let mended = shop.campaign("", 0).out;
    assert!(mended.contains("has matched nothing: steps take effect wholly"), "{mended}");
}

#[test]
#[ignore = "slow"]
fn a_finding_is_explained_before_the_sweep_goes_on() {
    let shop = Shop::new("order pay", "connection reset", "");
    let ran = shop.campaign("-j1", 1);
    let parts = Vec::from_iter(ran.errors.split("a fault at this step fails").skip(1));
    assert_eq!(parts.len(), 2, "{}", ran.errors);
    for (part, line) in parts.iter().zip([line_of("f\"item:"), line_of("f\"receipt:")]) {
        let place = format!("--> shop.py:{line}\n");
        assert!(part.contains(&place) && ran.out.contains(&place), "{place}{}", ran.errors);
        assert!(part.contains("fault      the connection to db breaks before HSET"), "{part}");
    }
}

#[test]
#[ignore = "slow"]
fn further_findings_are_explained_after_the_first_pass() {
    let ran = Shop::new("order pay job", "connection reset", "").campaign("-j1", 1);
    let letter = |line: &str| match line {
        _ if line.contains("VIOLATED in the sweep") => Some('V'),
        _ if line.starts_with("  error[") => Some('e'),
        _ if line.contains("the first pass is complete") => Some('|'),
        _ => None,
    };
    let events = String::from_iter(ran.errors.lines().filter_map(letter));
    let are_all_explained = events.matches('V').count() == events.matches('e').count();
    assert!(events.starts_with("VeVV|") && are_all_explained, "{}", ran.errors);
}

#[test]
#[ignore = "slow"]
fn deferred_scripts_follow_the_first_pass_and_change_no_result() {
    let results = |ran: Ran| {
        let report = ran.object();
        let parts = |it: &Value| ["signatures", "line", "text"].map(|key| it[key].clone());
        let findings = Vec::from_iter(report["findings"].as_array().unwrap().iter().map(parts));
        (findings, report["scope"].clone())
    };
    let new = || Shop::new("order pay", "connection reset', 'delay", "");
    let (eager, lazy) = (new(), new());
    let whole = eager.campaign("--json -j1", 1);
    assert!(!whole.errors.contains(SCRIPTS), "{}", whole.errors);

    // This command leaves a study without scripts in the cache, as a long study does.
    lazy.run("flow stormglass.toml", 0);
    let early = lazy.campaign("--json -j1 --fail-fast --anew", 1);
    assert!(
        early.object()["scope"].to_string().contains("no script has had a run"),
        "{}",
        early.out
    );
    let log = only_finding(&early)["log"].take();
    assert!(lazy.run(&format!("replay {}", log.as_str().unwrap()), 0).out.starts_with("exact"));
    fs::remove_dir_all(lazy.0.path().join("stormglass-logs")).unwrap();

    let split = lazy.campaign("--json -j2 --anew", 1);
    let (first, second) = split.errors.split_once(SCRIPTS).expect(&split.errors);
    assert!(
        first.contains("the first pass is complete") && !second.contains("half done"),
        "{}",
        split.errors
    );
    assert_eq!(results(split), results(whole));
    assert!(!lazy.campaign("-j1", 1).errors.contains(SCRIPTS));
}

/// A shop with a table that is wrong without faults and with a further bug. Its next campaign defers the scripts.
fn split_shop() -> Shop {
    let shop = Shop::new("order visits", "connection reset", "");
    let manifest = shop.read("stormglass.toml").replace("operations = 1", "operations = 4");
    shop.write("stormglass.toml", &manifest);
    shop.run("flow stormglass.toml", 0);
    shop
}

#[track_caller]
fn assert_both_findings(shop: &Shop, report: &Value) {
    let [lost, half] = &report["findings"].as_array().unwrap()[..] else { panic!("{report:#}") };
    assert!(lost["title"].as_str().unwrap().contains("visits too low"), "{lost:#}");
    assert_eq!(half["line"], line_of("f\"item:"));
    for finding in [lost, half] {
        assert!(shop.0.path().join(finding["log"].as_str().unwrap()).is_file(), "{finding:#}");
    }
}

#[test]
#[ignore = "slow"]
fn the_second_half_of_a_campaign_keeps_the_failure_without_faults() {
    let shop = split_shop();
    let ran = shop.campaign("--json -j1", 1);
    let (_, second) = ran.errors.split_once(SCRIPTS).expect(&ran.errors);
    assert!(!second.contains("statistics"), "{second}");
    assert_eq!(ran.object()["scope"]["sweep"]["complete"], true);
    assert_both_findings(&shop, &ran.object());
}

#[test]
#[ignore = "slow"]
fn ctrl_c_between_the_halves_of_a_campaign_keeps_the_first_report() {
    let shop = split_shop();
    let line = "campaign stormglass.toml --seeds 1 --sweep all --json -j1";
    let mut command = command_in(shop.0.path(), line);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut errors = BufReader::new(child.stderr.take().unwrap()).lines();
    assert!(errors.any(|it| it.unwrap().contains(SCRIPTS)));
    let interrupt = format!("kill -INT {}", child.id());
    assert!(Command::new("sh").args(["-c", &interrupt]).status().unwrap().success());
    let output = child.wait_with_output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!((output.status.code(), &report["interrupted"]), (Some(1), &true.into()));
    assert_both_findings(&shop, &report);
}

#[test]
#[ignore = "slow"]
fn the_writes_to_a_cache_are_not_in_the_first_pass() {
    const WITH_CACHE: &str = r#"import socket
listener, store = socket.create_server(("", 80)), socket.create_connection(("db", 6379))
while client := listener.accept()[0]:
    if client.recv(999):
        for command in [f"set page:7:{it} html ex 9000" for it in "abc"] + ["rpush orders 1"]:
            store.sendall(command.encode() + b"\r\n")
            store.recv(99)
        client.sendall(b"HTTP/1.0 201 X\r\nContent-Length: 0\r\n\r\n")
    client.close()"#;
    let first_pass = |source: &str| {
        let shop = Shop::new("", "connection reset", "");
        shop.write("shop.py", source);
        let line = "campaign stormglass.toml -j1 --seeds 1 --sweep 6 --shrink-runs 0";
        let errors = stormglass(shop.0.path(), line).errors;
        let (_, rest) = errors.split_once("the first pass has ").expect(&errors);
        rest.split(' ').next().unwrap().parse::<u32>().unwrap()
    };
    let lasting = first_pass(&WITH_CACHE.replace(" ex 9000", ""));
    // Each of the two steps has three writes to the cache, in the first use and in a later one.
    assert_eq!(first_pass(WITH_CACHE), lasting - 2 * 3 * 2);
}

#[test]
#[ignore = "slow"]
fn after_a_change_the_sweep_begins_with_the_steps_that_run_the_changed_file() {
    let shop = Shop::new("order pay", "connection reset", "");
    let source = SOURCE.replace("else pay)", "else lambda *it: till.run(pay, *it))");
    shop.write("shop.py", &source.replace("import os\n", "import os, till\n"));
    let first_failure = |comment: &str| {
        shop.write(
            "till.py",
            &format!("# {comment}\ndef run(work, *arguments):\n    return work(*arguments)\n"),
        );
        let errors = shop.campaign("-j1", 1).errors;
        let line = errors.lines().find(|it| it.contains("VIOLATED")).unwrap_or_default();
        (line.contains("POST /payments"), errors)
    };
    let (is_of_payments, errors) = first_failure("old");
    assert!(!is_of_payments && !errors.contains("changed code"), "{errors}");
    let (is_of_payments, errors) = first_failure("changed");
    let note = "changed code runs in `buy`, so the sweep begins with POST /payments/{fresh}\n";
    assert!(is_of_payments && errors.contains(note), "{errors}");
}

#[test]
#[ignore = "slow"]
fn a_table_that_is_wrong_without_faults_hides_no_other_finding() {
    let shop = Shop::new("order visits", "connection reset", "");
    let manifest = shop.read("stormglass.toml").replace("operations = 1", "operations = 4");
    shop.write("stormglass.toml", &manifest);
    let mut report = shop.campaign("--json", 1).object();
    assert_eq!(report["scope"]["sweep"]["complete"], true);
    let page = shop.read("stormglass-logs/shop.html");
    assert!(page.contains("write to item") && !page.contains("write to statistics"), "{page}");
    let findings = report["findings"].take();
    let [lost, half] = &findings.as_array().unwrap()[..] else { panic!("{findings:#}") };
    assert!(lost["title"].as_str().unwrap().contains("visits too low"), "{lost:#}");
    assert_eq!(half["line"], line_of("f\"item:"));
    for finding in [lost, half] {
        let replayed = shop.run(&format!("replay {}", finding["log"].as_str().unwrap()), 0).out;
        let text = finding["text"].as_str().unwrap();
        assert!(replayed.starts_with("exact") && replayed.contains(text), "{replayed}");
    }
    assert!(shop.run("accept", 1).out.contains("accepts 1 finding"));
    let left = shop.campaign("", 1).out;
    assert!(left.contains("wrong without any fault: statistics (hash)\n"), "{left}");
    assert!(left.contains("shop: 1 error,") && !left.contains("only for new findings"), "{left}");
    assert!(shop.campaign("--fail-fast", 1).out.contains("FAILED: this fails without any fault"));
}

#[test]
#[ignore = "slow"]
fn one_cause_gets_one_line_although_it_damages_two_tables() {
    let shop = Shop::new("ship", "kill", "");
    let spared = "nodes.db = { server = 'redis', faults.off = ['crash'] }";
    let manifest = shop.read("stormglass.toml").replace("nodes.db.server = 'redis'", spared);
    for (flags, signatures) in [("--fail-fast", 1), ("", 2)] {
        shop.write("stormglass.toml", &manifest);
        let finding = only_finding(&shop.campaign(&format!("--json -j1 {flags}"), 1));
        assert_eq!(finding["signatures"].as_array().unwrap().len(), signatures, "{finding:#}");
        shop.run("accept", 0);
        let text = shop.read("stormglass.toml");
        assert_eq!(text.lines().filter(|it| it.contains("namely")).count(), 1, "{text}");
        let green = shop.campaign("", 0).out;
        assert!(!green.contains("matched nothing"), "{green}");
    }
    shop.write("flaws", "ship order");
    assert_eq!(only_finding(&shop.campaign("--json", 1))["rule"], "half-done");
}

#[test]
#[ignore = "slow"]
fn a_mended_application_may_send_the_statement_of_a_finding_less_often() {
    let shop = Shop::new("split", "connection reset", "");
    let log = only_finding(&shop.campaign("--json --fail-fast -j1", 1))["log"].take();
    let mended = shop.confirm(log.as_str().unwrap(), "", 1).out;
    let evidence =
        "once, and the finding needs it twice. With the fault at the last one, the data are right";
    assert!(mended.starts_with("not confirmed") && mended.contains(evidence), "{mended}");
}

#[test]
#[ignore = "slow"]
fn confirm_waits_for_an_application_that_is_still_starting() {
    let shop = Shop::new("order", "connection reset", "");
    let log = only_finding(&shop.campaign("--json --fail-fast -j1", 1))["log"].take();
    let log = log.as_str().unwrap();
    shop.confirm(log, "order starts-slowly", 0);
    let errors = shop.confirm(log, "order never-starts", 2).errors;
    assert!(
        errors.contains("gets 503") && errors.contains("still starting, raise --wait"),
        "{errors}"
    );
}

#[test]
#[ignore = "slow"]
fn a_mild_finding_only_warns_if_the_manifest_says_so() {
    assert_eq!(
        only_finding(&Shop::new("race", "delay", "").campaign("--json --fail-fast", 1))["level"],
        "error"
    );
    let shop = Shop::new("race", "delay", "checks.fail_on = 'stuck'");
    let ran = shop.campaign("--json --fail-fast", 0);
    let finding = only_finding(&ran);
    assert_eq!([&finding["level"], &finding["severity"]], ["warning", "transient"]);
    assert_eq!(ran.object()["scope"]["sweep"]["complete"], true);
    let (text, line) = (finding["text"].as_str().unwrap(), line_of("raise RuntimeError"));
    for part in [
        "│ its double click",
        "exception  RuntimeError: no new order",
        &format!("shop.py:{line} in order"),
    ] {
        assert!(text.contains(part) && !text.contains(TOKEN), "{part}: {text}");
    }
    assert!(shop.confirm(finding["log"].as_str().unwrap(), "race", 0).out.contains("gets 500"));

    shop.campaign("--strict --fail-fast", 1);
    assert!(shop.run("accept", 0).out.contains("accepts 0 findings"));
}

#[test]
#[ignore = "slow"]
fn the_later_warnings_of_a_run_are_named() {
    let out = Shop::new("race stuck", "delay", "checks.fail_on = 'data'")
        .campaign("--shrink-runs 0", 0)
        .out;
    assert!(
        out.contains("warning[transient]")
            && out.contains("a run has a further warning: changes complete"),
        "{out}"
    );
}

#[test]
#[ignore = "slow"]
fn a_failure_without_any_fault_cannot_join_the_baseline() {
    let shop = Shop::new("", "kill", "checks.finally = 'false'");
    let manifest = shop.read("stormglass.toml");
    shop.campaign("--shrink-runs 0", 1);
    assert!(shop.run("accept", 1).out.contains("would hide other failures"));
    assert_eq!(shop.read("stormglass.toml"), manifest);
}

#[test]
#[ignore = "slow"]
fn a_job_that_is_repeated_after_a_pause_is_confirmed() {
    let shop = Shop::new("job", "connection reset", "");
    let findings = shop.campaign("--json", 1).object()["findings"].take();
    let is_repeated = |it: &&Value| it["text"].as_str().unwrap().contains("just after HINCRBY");
    let finding = findings.as_array().unwrap().iter().find(is_repeated);
    let log = finding.unwrap_or_else(|| panic!("{findings:#}"))["log"].as_str().unwrap();
    assert!(shop.confirm(log, "job", 0).out.contains("totals"));
}

#[test]
#[ignore = "slow"]
fn a_fault_that_no_proxy_can_make_is_named() {
    let shop = Shop::new("order", "kill", "");
    let log = only_finding(&shop.campaign("--json --fail-fast -j1", 1))["log"].take();
    shop.confirm(log.as_str().unwrap(), "order", 2)
        .assert_refused(&["cannot make this fault: web is killed"]);
}
