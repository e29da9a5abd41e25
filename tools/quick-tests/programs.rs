//! A bug of a function and a bug of an executable, each beside its repair.

use std::fs;
use std::io::Write;
use std::time::Duration;

use stormglass_campaign::{Options, campaign};
use stormglass_process::{Executable, Programs};

use crate::{say_left_out, stormglass};

fn can_run(tests: &str, can: bool) -> bool {
    can || {
        say_left_out(tests);
        false
    }
}

/// Replaces a file again and again. After a restart, the file must have its content.
#[expect(clippy::disallowed_methods, reason = "the time of a node is simulated")]
fn keep_settings(replaces: bool) {
    let content = fs::read_to_string("/tmp/settings");
    assert!(content.is_err() || content.is_ok_and(|it| it == "whole"), "the settings are lost");
    loop {
        let path = if replaces { "/tmp/new" } else { "/tmp/settings" };
        let _ = fs::File::create(path).and_then(|mut file| {
            std::thread::sleep(Duration::from_millis(200));
            file.write_all(b"whole")?;
            file.sync_all()?;
            fs::rename(path, "/tmp/settings")
        });
    }
}

#[test]
fn a_function_that_overwrites_its_file_loses_it_in_a_crash() {
    if !can_run("functions", stormglass_symbols::simulates_direct_calls()) {
        return;
    }
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let options = Options { out: folder.path().into(), ..Options::new(0..12) };
    for replaces in [false, true] {
        let node = move |_| Executable::from_fn(move || keep_settings(replaces));
        let report = campaign(&Programs::executables("settings", 1, node), &options);
        assert_eq!(report.passed, replaces, "{report}");
        assert_eq!(report.to_string().contains("the settings are lost"), !replaces, "{report}");
    }
}

/// A server that does not start if it finds the lock file of an earlier start.
const MANIFEST: &str = r#"
name = "lock"

[nodes.server]
run = "sh -c 'test -e /tmp/lock && exit 3; : >/tmp/lock; exec sleep 1000'"

[faults]
only = ["crash"]
lasts = "2s"
"#;

#[test]
fn the_bug_of_an_executable_is_found_shrunk_and_replayed() {
    if !can_run("executables", stormglass_process::internal::computer::probe().is_ok()) {
        return;
    }
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let (here, manifest) = (folder.path(), folder.path().join("stormglass.toml"));
    fs::write(&manifest, MANIFEST).expect("the folder is writable");
    let report = stormglass(here, "campaign stormglass.toml --seeds 10 --fail-fast", 1);
    let log = report["failures"][0]["log"].as_str().expect("the failure has a log");
    let text = fs::read_to_string(here.join(log)).expect("the log exists");
    let content: serde_json::Value = serde_json::from_str(&text).expect("the log is JSON");
    assert_eq!(content["deviations"].as_array().map(Vec::len), Some(1), "{text}");
    assert_eq!(stormglass(here, &format!("replay {log}"), 0)["verdict"], "exact");

    fs::write(&manifest, MANIFEST.replace("exit 3", "rm /tmp/lock")).expect("it is writable");
    stormglass(here, "campaign stormglass.toml --seeds 10", 0);
}
