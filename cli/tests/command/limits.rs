//! `--for` and `--fail-fast` with executables.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::fs;
use std::path::Path;
use std::time::Duration;

use crate::manifests::{project, stormglass};

/// Starts processes until the run ends.
const BUSY: &str = "sh -c 'sleep 1; while :; do sleep 0.0001; done'";

fn manifest(keys: &str, node: &str) -> String {
    format!("name = \"limited\"\n{keys}\n[faults]\nonly = []\n[nodes.db]\n{node}\n")
}

/// Asserts that all processes in this working folder end. Those that were killed may still need a core for that.
fn assert_no_process_in(folder: &Path) {
    let folder = folder.canonicalize().expect("it exists");
    let is_empty = |_| {
        std::thread::park_timeout(Duration::from_millis(50));
        let mut processes = fs::read_dir("/proc").expect("this is Linux").flatten();
        !processes.any(|it| it.path().join("cwd").read_link().is_ok_and(|cwd| cwd == folder))
    };
    assert!((0..200).any(is_empty), "a process is left");
}

#[test]
#[ignore = "slow"]
fn the_time_limit_ends_a_seed_with_its_processes() {
    let folder = project(&manifest("", &format!("run = \"{BUSY}\"")));
    let ran = stormglass(folder.path(), "campaign stormglass.toml --for 2s -j1 --json");
    assert_eq!((ran.code, &ran.object()["seeds_run"]), (1, &0.into()), "{ran:?}");
    assert_no_process_in(folder.path());
}

#[test]
#[ignore = "slow"]
fn the_time_limit_ends_a_preparation_with_its_processes() {
    let folder = project(&manifest("", &format!("run = \"sleep 1000\"\nprepare = \"{BUSY}\"")));
    stormglass(folder.path(), "campaign stormglass.toml --for 1ms")
        .assert_refused(&["--for", "prepared"]);
    assert_no_process_in(folder.path());
}

#[test]
#[ignore = "slow"]
fn no_seed_starts_after_the_first_failure() {
    let node = "run = \"sh -c 'sleep 0.1; echo up; sleep 5; exit 3'\"\nready = { output = \"up\" }";
    for keys in ["", "seeds_per_start = 20"] {
        let folder = project(&manifest(keys, node));
        let ran = stormglass(
            folder.path(),
            "campaign stormglass.toml --fail-fast -j1 --shrink-runs 0 --json",
        );
        assert_eq!((ran.code, &ran.object()["seeds_run"]), (1, &1.into()), "{ran:?}");
    }
}
