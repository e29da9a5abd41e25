//! The sweep of a shop that calls a provider over HTTPS, with default settings.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use serde_json::Value;

use crate::manifests::{project, stormglass};

/// A variant of the shop.
fn shop(variant: &str) -> tempfile::TempDir {
    let folder = project(&format!(
        r#"name = "shop"
        nodes.shop.run = "/usr/bin/python3 -S charges.py {variant}"
        clients = {{ url = "http://shop", http.buy = "POST /buy" }}
        outside.answers."GET pay.test/v1/account".json.live = false"#
    ));
    let script = "../programs/manifest/tests/charges.py";
    std::fs::copy(script, folder.path().join("charges.py")).expect("the folder is writable");
    folder
}

fn report(variant: &str) -> Value {
    let line =
        "campaign stormglass.toml --seeds 1 --sweep all --fail-fast -j1 --shrink-runs 0 --json";
    stormglass(shop(variant).path(), line).object()
}

#[test]
#[ignore = "slow"]
fn a_double_charge_is_found() {
    let signature = "outside calls take effect once [POST pay.test/v1/charges]";
    assert_eq!(report("retries")["failures"][0]["signature"], signature);
}

#[test]
#[ignore = "slow"]
fn an_idempotency_key_prevents_it() {
    let report = report("key");
    assert_eq!(report["passed"], true, "{report}");
    assert!(report["facts"].as_object().expect("a table").keys().any(|it| it.starts_with("sweep")));
}

#[test]
#[ignore = "slow"]
fn an_incomplete_sweep_is_no_bare_pass_in_any_form() {
    let folder = shop("key");
    let report = stormglass(
        folder.path(),
        "campaign stormglass.toml --seeds 1 --sweep 3 -j1 --json --junit a.xml --sarif a.sarif",
    )
    .object();
    assert!(
        report["scope"]["sweep"]["runs"] == 3 && report["scope"]["sweep"]["complete"] == false,
        "{report}"
    );
    assert!(
        report["text"]["verdict"].to_string().contains("passed, but the sweep has made only 3 of"),
        "{report}"
    );
    let xml = std::fs::read_to_string(folder.path().join("a.xml")).expect("it is written");
    assert!(xml.contains("\n  sweep: ") && xml.contains("more would take"), "{xml}");
    let gap = &report["scope"]["gaps"][0];
    assert_eq!(gap["kind"], "unfinished", "{report}");
    let text = gap["text"].as_str().expect("a text");
    assert!(xml.contains(&format!(r#"name="gap of shop: unfinished" value="{text}""#)), "{xml}");
    let sarif = std::fs::read(folder.path().join("a.sarif")).expect("it is written");
    let sarif: Value = serde_json::from_slice(&sarif).expect("it is JSON");
    let invocation = &sarif["runs"][0]["invocations"][0];
    assert_eq!(invocation["executionSuccessful"], false);
    let notice = &invocation["toolExecutionNotifications"][0];
    assert_eq!(notice["descriptor"]["id"], "unfinished");
    assert_eq!(notice["message"]["text"], format!("shop: {text}"));
}
