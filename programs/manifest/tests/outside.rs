//! The outside world: its names, the trust in its certificates, and the checker of its calls.

use stormglass_campaign::Runnable as _;
use stormglass_replay::RawLog;

use crate::Project;
use crate::http::assert_refused;
use crate::written::{Event, request};

const ONCE: &str = "outside calls take effect once [POST pay.test/v1/charges]";

/// A variant of `charges.py`. The `keys` continue the table `[outside]`.
fn shop(variant: &str, keys: &str) -> Project {
    let manifest = format!(
        r#"name = "shop"
        [nodes.shop]
        run = "/usr/bin/python3 -S charges.py {variant}"
        [clients]
        url = "http://shop"
        http.buy = "POST /buy"
        operations = 6
        [outside]
        answers."GET pay.test/v1/account".json.live = false
        {keys}"#
    );
    Project::new(&manifest).with("charges.py", include_str!("charges.py"))
}

fn only(faults: &str) -> String {
    format!("[faults]\nonly = [{faults}]\nlasts = '3s'")
}

#[test]
fn a_retry_after_a_lost_answer_charges_twice_unless_it_has_an_idempotency_key() {
    let name = "POST pay.test/v1/charges: it takes effect, and the answer is lost";
    let events = [request("buy"), Event::Fault { node: "outside-0", name, nth: 0 }];
    shop("retries", "").assert_run_fails(&events, ONCE, "shop-0 has repeated it");
    shop("key", "").assert_run_passes(&events);
}

#[test]
#[ignore = "slow"]
fn a_late_answer_shows_a_double_charge_and_a_refusal_does_not() {
    shop("order_id", &only("'late answer'")).assert_fails(10, ONCE, "shop-0 has repeated it");
    shop("order_id", &only("'rate limit', 'unavailable provider'")).assert_passes(4);
}

#[test]
#[ignore = "slow"]
fn a_line_of_a_baseline_hides_the_repeated_call_of_one_step() {
    let at = |step: &str| ONCE.replace(']', &format!(", namely for POST /{step}]"));
    let swept_with = |table: &str| {
        let flows = "flow.buy = ['POST /orders', 'POST /tips']\noperations = 1";
        shop("order_id", &format!("{}\n{table}", only("'lost answer'")))
            .edited("http.buy = \"POST /buy\"\n        operations = 6", flows)
            .swept()
    };
    let swept = |line: &str| swept_with(&format!("[checks]\naccept = ['{line}']"));
    // A known defect of a step does not list the calls that this step repeats.
    let known = "[[known]]\nname = 'a'\nfailure = ['POST /orders', 'namely for POST /tips']";
    for report in [swept(&at("tips")), swept_with(known)] {
        let failures = Vec::from_iter(report.failures.iter().map(|it| it.signature.clone()));
        assert_eq!(failures, [at("orders")], "{report}");
    }
    // The second line is that of release 0.1.5.
    for line in [&format!("{} and {}", at("orders"), at("tips")), ONCE] {
        let report = swept(line);
        assert!(report.passed && report.scope().unused_accepts.is_empty(), "{report}");
    }
}

#[test]
#[ignore = "slow"]
fn a_repeated_event_only_warns() {
    let report = shop("event", &only("'lost answer'")).report(10);
    let is_warning = |name: &String| name.starts_with("WARNING: `POST pay.test/v1/charges`");
    assert!(report.failures.is_empty() && report.facts.keys().any(is_warning), "{report}");
    let gap = "`POST pay.test/v1/charges` is repeated after a lost or late answer".to_owned();
    assert!(report.scope().reservations().contains(&gap), "{report}");
}

#[test]
#[ignore = "slow"]
fn a_seed_with_tls_has_one_hash() {
    let project = shop("key", "");
    let scenario = project.open().expect("it is valid").scenario().expect("it starts");
    let [first, second] = [(); 2].map(|()| scenario.run(1, false));
    assert!(first.passed && first.chain == second.chain);
}

#[test]
fn nodes_keep_their_names_and_only_bundles_get_the_authority() {
    let script = r#"set -ex
        address() { getent ahostsv4 $1 | head -1 | cut -d ' ' -f 1; }
        [ "$(address any.example) $(address s3.test) $(address a.invalid)" = "11.0.0.1 10.0.0.1 " ]
        [ "$(tail -c 200 roots)" = "$(tail -c 200 $SSL_CERT_FILE)" ]
        [ "$(cat chain source | wc -c)" = LENGTH ]
        [ "${JAVA_TOOL_OPTIONS#*.jks} $NODE_EXTRA_CA_CERTS" = " -Xmx1g own" ]"#;
    let pem =
        format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", "A".repeat(2000));
    let (chain, source) = (pem.repeat(3), format!("ROOTS = '''{}'''", pem.repeat(9)));
    let manifest = r#"name = "names"
        outside = true
        env = { JAVA_TOOL_OPTIONS = "-Xmx1g", NODE_EXTRA_CA_CERTS = "own" }
        nodes.outside = { run = "sleep 1000", aliases = ["s3.test"] }
        checks.finally = "sh check.sh"
        faults = { only = [], lasts = "1s" }"#;
    Project::new(manifest)
        .with("check.sh", script.replace("LENGTH", &(chain.len() + source.len()).to_string()))
        .with("roots", pem.repeat(9))
        .with("chain", chain)
        .with("source", source)
        .assert_passes(1);
}

/// A node that makes one call of Python again and again, and ends with an error if the call has one.
fn calling(call: &str, keys: &str) -> Project {
    let script = format!(
        "import smtplib, time, http.client\nwhile True:\n    time.sleep(1)\n    try:\n        {call}\n    except ConnectionError:\n        pass"
    );
    let manifest = format!(
        "name = 'caller'
        outside = true
        faults = {{ only = ['rate limit'], lasts = '3s' }}
        nodes.caller.run = '/usr/bin/python3 -S call.py'
        {keys}"
    );
    Project::new(&manifest).with("call.py", script)
}

#[test]
fn a_call_that_is_not_simulated_is_no_bug_of_its_caller() {
    let call = "(link := http.client.HTTPConnection('b.s3.amazonaws.com')).request('GET', '/a?versionId=7'); link.getresponse()";
    let part = "does not simulate the parameter `versionId` of `GET b.s3.amazonaws.com/a`";
    calling(call, "").assert_run_fails(&[], "Stormglass simulates each call", part);
    let report = calling(call, "nodes.caller.allow_unsimulated_calls = true").report(1);
    assert!(
        report.passed && report.scope().reservations().iter().any(|it| it.contains(part)),
        "{report}"
    );
}

#[test]
#[ignore = "slow"]
fn a_refused_mail_has_the_code_of_smtp_and_older_logs_keep_their_run() {
    let call =
        "smtplib.SMTP('mail.test', local_hostname='a').sendmail('a@a.test', 'b@b.test', 'Hi')";
    let project = calling(call, "nodes.caller.fail_on_error_exit = true");
    let report = project.report(20);
    let log = report.failures.first().and_then(|it| it.log.as_ref()).expect("a seed fails");
    let text = std::fs::read_to_string(log).expect("it is text");
    assert!(
        text.contains("mail: the provider refuses it with 450") && !text.contains("with 429"),
        "{text}"
    );
    std::fs::write(log, text.replace("refuses it with 450", "refuses it with 429"))
        .expect("it is writable");
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let replay = scenario.replay(&RawLog::open(log).expect("it opens")).expect("it is valid");
    assert_eq!(replay.verdict, "exact");
}

#[test]
fn mistakes_are_explained() {
    for (keys, problem) in [
        ("answers.'post a.test' = {}", "this names no calls"),
        ("answers.'a.test' = { json = 1, text = '' }", "an answer has one body"),
        ("answers.'a.test'.status = 99", "from 200 to 599"),
        ("answers.'a.test'.headers.Content-Length = 1", "remove this header"),
        ("recordings = 'missing.har'", "there is no file `missing.har`"),
        ("recordings = 'charges.py'", "this is not a HAR file"),
        ("acept = []", "did you mean `accept`"),
    ] {
        assert_refused(&shop("key", keys), problem);
    }
}
