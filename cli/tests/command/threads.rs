//! Races and stalls of threads as findings, in JSON and SARIF.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::fs;
use std::process::Command;

use serde_json::{Value, json};

use crate::manifests::{project, stormglass};

/// The worker is late at line 8, or races with the first thread there.
const SOURCE: &str = "#include <pthread.h>
#include <unistd.h>
static volatile int count;
static void *add(void *unused) {
    // Only the first thread counts, and it counts twice.
    if (count) return unused;
    count = 1;
    getppid();
    count += 1;
    return unused;
}
int main(int arguments, char **_) {
    pthread_t thread;
    pthread_create(&thread, 0, add, 0);
    if (arguments > 1) return usleep(20500), count == 1;
    pthread_t other;
    pthread_create(&other, 0, add, 0);
    return pthread_join(other, 0), count == 1;
}";

/// The finding of the first failing seed in the JSON, and in the SARIF.
fn finding(arguments: &str) -> [Value; 2] {
    let node = format!("nodes.test = {{ run = './test {arguments}', must_end = true }}");
    let folder = project(&format!("name = 'test'\n{node}\nfaults.only = ['hold at call']"));
    fs::write(folder.path().join("test.c"), SOURCE).expect("the folder is writable");
    let compile = ["-g", "-pthread", "test.c", "-o", "test"];
    assert!(Command::new("cc").args(compile).current_dir(&folder).status().unwrap().success());
    let line = "campaign stormglass.toml --seeds 2000 --fail-fast --json --sarif out.sarif";
    let report = stormglass(folder.path(), line).object();
    let sarif: Value =
        serde_json::from_slice(&fs::read(folder.path().join("out.sarif")).unwrap()).unwrap();
    [report["findings"][0].clone(), sarif["runs"][0]["results"][0].clone()]
}

#[test]
#[ignore = "slow"]
fn a_race_and_a_stall_have_their_rules_and_their_line() {
    for (arguments, rule, stall) in [("", "thread-race", json!(null)), ("late", "stall", json!(21))]
    {
        let [json, sarif] = finding(arguments);
        let facts = json!([json["rule"], json["file"], json["line"], json["stall_ms"]]);
        assert_eq!(facts, json!([rule, "test.c", 8, stall]), "{json}");
        let place = &sarif["locations"][0]["physicalLocation"];
        assert_eq!(json!([sarif["ruleId"], place["region"]["startLine"]]), json!([rule, 8]));
    }
}
