//! The sweep of a shop that calls a provider over HTTPS, with default settings.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use serde_json::Value;

use crate::manifests::{project, stormglass};

/// The report on a variant of the shop.
fn report(variant: &str) -> Value {
    let folder = project(&format!(
        r#"name = "shop"
        nodes.shop.run = "/usr/bin/python3 -S charges.py {variant}"
        clients = {{ url = "http://shop", http.buy = "POST /buy" }}
        outside.answers."GET pay.test/v1/account".json.live = false"#
    ));
    let script = "../programs/manifest/tests/charges.py";
    std::fs::copy(script, folder.path().join("charges.py")).expect("the folder is writable");
    let line =
        "campaign stormglass.toml --seeds 1 --sweep all --fail-fast -j1 --shrink-runs 0 --json";
    stormglass(folder.path(), line).object()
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
