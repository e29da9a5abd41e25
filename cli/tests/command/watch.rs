//! `campaign --watch`.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::fs::{self, File};
use std::process::Command;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};

use crate::manifests::{project, stormglass};

const MANIFEST: &str = "name = \"watched\"\nfaults.only = []\nnodes.db.run = \"sh db.sh\"\n";

#[test]
#[ignore = "slow"]
fn each_change_replays_the_last_failure_and_then_searches() {
    let folder = project("name =");
    let write = |name, text: &str| fs::write(folder.path().join(name), text).unwrap();
    write("db.sh", "sleep 1; exit 3");
    // The output is no change of the project.
    let path = folder.path().join("output");
    let output = File::create(&path).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_stormglass"));
    command.args(["campaign", "stormglass.toml", "--watch", "--seeds=1"]).current_dir(&folder);
    command.env("STORMGLASS_CACHE", env!("CARGO_TARGET_TMPDIR"));
    command.env("STORMGLASS_PARENT", std::process::id().to_string());
    let mut child = command.stdout(output.try_clone().unwrap()).stderr(output).spawn().unwrap();
    let assert_round = |nth: usize, parts: &[&str]| {
        let round = (0..2_000).find_map(|_| {
            std::thread::park_timeout(Duration::from_millis(50));
            let text = fs::read_to_string(&path).unwrap();
            let rounds = Vec::from_iter(text.split("waits for a change"));
            (rounds.len() > nth + 1).then(|| rounds[nth].to_owned())
        });
        let round = round.expect("the round ends");
        assert!(parts.iter().all(|part| round.contains(part)), "{round}");
        round
    };
    assert_round(0, &["stormglass.toml:1: "]);
    write("stormglass.toml", MANIFEST);
    assert_round(1, &["stormglass.toml has changed", "watched: FAILED"]);
    write("db.sh", "sleep 2; exit 3 # still");
    assert!(!assert_round(2, &["db.sh has changed", "still happens"]).contains("FAILED"));
    write("stormglass.toml", &format!("{MANIFEST}# may accept the failure\n"));
    assert!(!assert_round(3, &["watched: FAILED"]).contains("still happens"));
    write("db.sh", "sleep 1000");
    assert_round(4, &["absent", "watched: passed"]);
    kill_process(Pid::from_child(&child), Signal::TERM).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(143));
}

#[test]
fn only_one_manifest_can_be_watched() {
    let folder = project(MANIFEST);
    stormglass(folder.path(), "campaign stormglass.toml --watch --out .")
        .assert_refused(&["--out"]);
    stormglass(folder.path(), "campaign other.toml --watch").assert_refused(&["one manifest"]);
    stormglass(folder.path(), "campaign stormglass.toml --watch --json")
        .assert_refused(&["--json"]);
}
