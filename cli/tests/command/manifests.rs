//! Executables, described by manifests.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::{TempDir, tempdir};

use crate::samples::{CAMPAIGN, check_summary};
use crate::{Ran, text};

const MANIFEST: &str = "name = \"short\"\n[faults]\nonly = []\n[nodes.db]\n\
                        run = \"sh -c 'echo kept >/tmp/data; sleep 1; exit 3'\"\n";

/// Runs the installed command in a folder. Its arguments have no spaces.
pub(crate) fn stormglass(folder: &Path, line: &str) -> Ran {
    with_variables(folder, line, &[])
}

fn with_variables(folder: &Path, line: &str, variables: &[(&str, &str)]) -> Ran {
    Ran::of(command_in(folder, line).envs(variables.iter().copied()))
}

pub(crate) fn command_in(folder: &Path, line: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_stormglass"));
    command.env("STORMGLASS_OFFLINE", "1");
    command.env_remove("CARGO_MANIFEST_DIR").env("STORMGLASS_CACHE", env!("CARGO_TARGET_TMPDIR"));
    command.env_remove("GITHUB_STEP_SUMMARY");
    command.args(line.split(' ')).current_dir(folder);
    command
}

pub(crate) fn project(manifest: &str) -> TempDir {
    let folder = tempdir().expect("a folder");
    fs::write(folder.path().join("stormglass.toml"), manifest).expect("the folder is writable");
    folder
}

#[test]
fn the_variables_of_compose_replace_the_usual_file_of_variables() {
    let folder = project("");
    let compose = "services: { a: { image: a, restart: '${SG_A:-unset}' } }";
    for (file, text) in [("compose.yaml", compose), (".env", "SG_A=usual"), ("b.env", "SG_A=other")]
    {
        fs::write(folder.path().join(file), text).expect("the folder is writable");
    }
    for (variable, problem) in [
        (("COMPOSE_ENV_FILES", ""), "`usual` is unknown"),
        (("COMPOSE_ENV_FILES", ".env,b.env"), "`other` is unknown"),
        (("COMPOSE_ENV_FILES", "c.env"), "names c.env, which is no file"),
        (("COMPOSE_DISABLE_ENV_FILE", "true"), "`unset` is unknown"),
    ] {
        let ran = with_variables(folder.path(), "campaign compose.yaml", &[variable]);
        assert!(ran.code == 2 && ran.errors.contains(problem), "{ran:?}");
    }
}

/// Runs a campaign that fails. Returns its first failure, and a copy of its log called `log.json`.
#[track_caller]
fn failure(folder: &Path, line: &str) -> serde_json::Value {
    let ran = stormglass(folder, &format!("{line} --json"));
    assert_eq!(ran.code, 1, "{ran:?}");
    let found = ran.object()["failures"][0].clone();
    let log = folder.join(found["log"].as_str().expect("it has a log"));
    fs::copy(log, folder.join("log.json")).expect("it is a file");
    found
}

#[test]
fn wrong_manifests_and_arguments_are_refused() {
    let folder = project(&MANIFEST.replace("run", "rnu"));
    fs::write(folder.path().join("s.conf"), "name: short\n").expect("the folder is writable");
    for (line, problem) in [
        (
            "campaign stormglass.toml",
            "stormglass.toml:5: nodes.db.rnu: unknown key; did you mean `run`?",
        ),
        ("run other.toml --seed 0", "other.toml: No such file"),
        ("campaign S.TOML", "S.TOML: No such file"),
        ("campaign s.conf", "a manifest is written in TOML"),
        ("campaign stormglass.toml all", "name only one kind"),
        ("run raft-steady --seed 0 --calls", "only executables make system calls"),
        ("new My_Shop --executables", "write a name that begins with a letter"),
    ] {
        stormglass(folder.path(), line).assert_refused(&[problem]);
    }
}

#[test]
#[ignore = "slow"]
fn a_log_is_replayed_with_the_manifest_of_the_user_unless_it_is_trusted() {
    let (folder, elsewhere) = (project(MANIFEST), tempdir().expect("a folder"));
    let (here, elsewhere) = (folder.path(), elsewhere.path());
    failure(here, "campaign stormglass.toml --seeds 1");
    assert!(stormglass(here, "replay log.json").out.starts_with("exact"));
    assert!(stormglass(here, "replay log.json --calls").out.contains("\"/tmp/data\""));
    assert_eq!(stormglass(here, "files log.json --node db-0 --into dump").code, 0);
    assert_eq!(fs::read_to_string(here.join("dump/tmp/data")).expect("it was copied"), "kept\n");
    assert_eq!(stormglass(here, "convert log.json log.bin").code, 0);
    assert_eq!(stormglass(here, "shrink log.json -j 1").code, 0);

    fs::copy(here.join("log.bin"), elsewhere.join("log.bin")).expect("it is a file");
    for command in ["replay", "explain", "shrink", "files --node 0 --into dump"] {
        stormglass(elsewhere, &format!("{command} log.bin")).assert_refused(&["--trust-log"]);
    }
    assert!(stormglass(elsewhere, "story log.bin").out.contains("exited with status 3"));
    stormglass(here, "story log.bin --full").assert_refused(&["add --manifest FILE"]);
    assert_eq!(stormglass(here, "story log.bin --full --manifest stormglass.toml").code, 0);
    for choice in ["--trust-log".to_owned(), format!("--manifest {}/stormglass.toml", text(here))] {
        assert!(
            stormglass(elsewhere, &format!("replay log.bin {choice}")).out.starts_with("exact")
        );
    }
}

#[test]
fn further_failing_seeds_of_an_expensive_search_are_printed() {
    // Any other failure without a fault would end the campaign before its seeds.
    let known = "[[known]]\nname = 'old'\nfailure = 'exit'";
    let manifest = format!("warm_up = \"1s\"\n{MANIFEST}{known}");
    let folder = project(&manifest.replace("sleep 1", "sleep 2"));
    let ran = stormglass(folder.path(), "campaign stormglass.toml --seeds 2 --jobs 1 --strict");
    assert!(ran.errors.contains("short: seed 1 fails, too: programs keep running"), "{ran:?}");
}

#[test]
fn the_story_of_a_compact_log_with_requests_asks_for_the_manifest() {
    let lasting = MANIFEST.replace("exit 3", "sleep 1000");
    let folder = project(&format!("{lasting}[checks]\nfinally = \"false\"\n"));
    let here = folder.path();
    failure(here, "campaign stormglass.toml --seeds 1 --shrink-runs 1");
    assert_eq!(stormglass(here, "convert log.json log.bin").code, 0);
    stormglass(here, "story log.bin").assert_refused(&["add --manifest FILE"]);
    assert_eq!(stormglass(here, "story log.bin --manifest stormglass.toml").code, 0);
}

#[test]
#[ignore = "slow"]
fn seeds_that_judge_nothing_confirm_no_repair() {
    let folder = project(MANIFEST);
    failure(folder.path(), "campaign stormglass.toml --seeds 1");
    for (check, judges) in [("true", true), ("sleep 1000", false)] {
        let repaired = MANIFEST.replace("exit 3", "sleep 1000");
        let manifest = format!("{repaired}[checks]\nanytime = \"{check}\"\n");
        fs::write(folder.path().join("stormglass.toml"), manifest).expect("it is writable");
        let line = "replay log.json --manifest stormglass.toml --repair --runs 8 --json";
        let seeds = &stormglass(folder.path(), line).object()["seeds"];
        assert!(seeds["run"].as_u64() > Some(0), "{seeds}");
        assert_eq!(seeds["other_failures"] == 0, judges, "{seeds}");
    }
}

#[test]
#[ignore = "slow"]
fn parts_and_workers_need_the_manifest_of_their_campaign() {
    let folder = project(MANIFEST);
    let here = folder.path();
    for part in ["1/2", "2/2"] {
        let line = format!("campaign stormglass.toml --seeds 2 --out parts --part {part}");
        assert_eq!(stormglass(here, &line).code, 0);
    }
    failure(here, "merge parts --manifest stormglass.toml");
    fs::write(here.join("other.toml"), MANIFEST.replace("exit 3", "exit 4"))
        .expect("it is writable");
    stormglass(here, "merge parts --manifest other.toml").assert_refused(&["the same --manifest"]);
    stormglass(here, "merge parts").assert_refused(&["was run with a manifest; name it with"]);

    let line = "campaign stormglass.toml --seeds 2 --exchange shared --coordinate-only";
    std::thread::scope(|scope| {
        let campaign = scope.spawn(|| failure(here, line));
        while !campaign.is_finished() {
            let worker =
                stormglass(here, "worker --exchange shared --manifest stormglass.toml --idle 1s");
            assert_eq!(worker.code, 0, "{worker:?}");
        }
    });
}

#[test]
#[ignore = "slow"]
fn the_bug_of_the_example_is_found_shrunk_replayed_and_repaired() {
    let folder = tempdir().expect("a folder");
    assert_eq!(stormglass(folder.path(), "new counter --executables").code, 0);
    let here = &folder.path().join("counter");
    let found = failure(here, CAMPAIGN);
    assert_eq!(found["property"], "results are consistent", "{found}");
    let replay = stormglass(here, "replay log.json --json").object();
    // Two additions, and a read.
    assert_eq!((&replay["verdict"], &replay["deviations"]), (&"exact".into(), &3.into()));
    check_summary(serde_json::from_value(found["summary"].clone()).expect("it has a summary"));

    let service = fs::read_to_string(here.join("service.py")).expect("it is text");
    let repaired = service.replace("# The repair is one command: ", "");
    fs::write(here.join("service.py"), repaired).expect("it is writable");
    assert!(stormglass(here, "replay log.json").out.starts_with("absent"));
    let campaign = stormglass(here, "campaign stormglass.toml --seeds 6");
    assert_eq!(campaign.code, 0, "{campaign:?}");
}

#[test]
#[ignore = "needs Python"]
fn exhaust_names_the_gap_of_connections_within_a_node_until_the_key_closes_it() {
    let script = "import socket
listener = socket.create_server(('127.0.0.1', 0))
socket.create_connection(listener.getsockname()).sendall(b'hello')";
    let gaps = |is_on: bool| {
        let folder = project(&format!(
            "name = 'test'
            nodes.test = {{ run = '/usr/bin/python3 -S main.py', must_end = true }}
            faults = {{ only = ['split segment'], loopback = {is_on} }}"
        ));
        fs::write(folder.path().join("main.py"), script).expect("the folder is writable");
        let ran = stormglass(folder.path(), "exhaust stormglass.toml --faults 0 --until 1s --json");
        assert_eq!(ran.code, 0, "{ran:?}");
        ran.object()["gaps"].take()
    };
    let expected = json!([{
        "kind": "unfaulted",
        "text": "no fault can reach the TCP connections within test",
        "remedy": "set `faults.loopback = true`, or run their ends on different nodes",
    }]);
    assert_eq!([gaps(false), gaps(true)], [expected, Value::Null]);
}

#[test]
#[ignore = "slow"]
fn the_output_of_a_node_is_no_command_for_github() {
    let run = "echo ::warning::a; echo \\\"##[error]b ##[group]c\\\"; exit 3";
    let folder = project(&MANIFEST.replace("exit 3", run));
    let line = "campaign stormglass.toml --seeds 1 --shrink-runs 0 --ledger ledger --github";
    let ran = stormglass(folder.path(), line);
    assert!(ran.errors.contains("::error title=") && ran.errors.contains("[error]b"), "{ran:?}");
    for line in ran.out.lines().chain(ran.errors.lines()) {
        assert!(!line.contains("##[") && !line.trim_start().starts_with("::warning"), "{line}");
    }
}

#[test]
#[ignore = "slow"]
fn a_loaded_image_runs_and_takes_commands_until_it_is_pruned() {
    let folder = project(&format!("{MANIFEST}image = 'localhost/short'"));
    let here = folder.path();
    let image = stormglass_images::testing::Builder::new().folder("/tmp", 0o1777);
    let id = image
        .program("/bin/sh")
        .program("/bin/sleep")
        .program("/bin/cat")
        .write(here.join("image"));
    assert_eq!(stormglass(here, "images load image --name localhost/short").code, 0);
    assert!(stormglass(here, "images").out.contains(" localhost/short:latest"));
    failure(here, "campaign stormglass.toml --seeds 1");
    for line in ["campaign stormglass.toml --seeds 1", "run stormglass.toml --seed 0"] {
        let named = format!("image localhost/short: {id}, from `stormglass images load`");
        assert!(stormglass(here, line).out.contains(&named));
        let images =
            serde_json::json!([{ "name": "localhost/short", "id": id, "source": "loaded" }]);
        assert_eq!(stormglass(here, &format!("{line} --json")).object()["images"], images);
    }
    stormglass(here, "campaign stormglass.toml --seeds 1 --junit report.xml");
    let junit = std::fs::read_to_string(here.join("report.xml")).expect("it was written");
    let property = format!(r#"<property name="image localhost/short" value="{id}, from "#);
    assert!(junit.contains(&property), "{junit}");
    let ran = stormglass(here, "exec log.json --node db-0 -- cat /tmp/data /none");
    assert_eq!((ran.code, &*ran.out), (1, "kept\n"), "{ran:?}");
    assert!(stormglass(here, "images prune localhost/short").out.starts_with("removed: 1 image,"));
    stormglass(here, "replay log.json").assert_refused(&["STORMGLASS_OFFLINE"]);
}

#[test]
#[ignore = "slow"]
fn a_time_limit_leaves_no_orphans() {
    const COUNT_ORPHANS: &str = "import ctypes, os, subprocess, sys
ctypes.CDLL(None).prctl(36, 1)  # PR_SET_CHILD_SUBREAPER
subprocess.run(sys.argv[1:], stdout=subprocess.DEVNULL)
try: print('orphan', os.wait())
except ChildProcessError: print('none')";
    let busy = "sh -c 'while sleep 0.001; do :; done'";
    let folder = project(&format!(
        "name = \"busy\"\nfaults = {{ only = [], lasts = \"1h\", learned_plan = false }}\nnodes.db.run = \"{busy}\""
    ));
    let mut python = Command::new("python3");
    python.args([
        "-c",
        COUNT_ORPHANS,
        env!("CARGO_BIN_EXE_stormglass"),
        "campaign",
        "stormglass.toml",
        "-j1",
        "--for",
        "4s",
    ]);
    python.env_remove("CARGO_MANIFEST_DIR").env("STORMGLASS_CACHE", env!("CARGO_TARGET_TMPDIR"));
    let output = python.current_dir(folder.path()).output().expect("there is Python");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "none\n");
}

#[test]
fn new_advises_a_whole_sweep_and_seed_data_once_there_is_a_flow() {
    const EMPTY: &str = "database servers start empty";
    let folder = tempdir().expect("a folder");
    fs::write(folder.path().join("Procfile"), "web: sleep 99").expect("it is writable");
    let out = stormglass(folder.path(), "new --no-run").out;
    assert!(out.ends_with("stormglass.toml --seeds 50 --fail-fast\n"), "{out}");
    assert!(!out.contains(EMPTY), "{out}");
    fs::remove_file(folder.path().join("stormglass.toml")).expect("it exists");
    let entry = r#"{"request": {"method": "POST", "url": "http://localhost/a"}, "response": {"status": 200}}"#;
    fs::write(folder.path().join("a.har"), format!(r#"{{"log": {{"entries": [{entry}]}}}}"#))
        .expect("it is writable");
    let out = stormglass(folder.path(), "new --no-run").out;
    assert!(out.ends_with("stormglass.toml --fail-fast\n") && out.contains(EMPTY), "{out}");
}

#[test]
fn new_tries_its_draft_and_says_what_is_missing() {
    let drafted = |line: &str| {
        let folder = tempdir().expect("a folder");
        let procfile = "web: sh -c 'echo SECRET_KEY is not set; exit 1'";
        fs::write(folder.path().join("Procfile"), procfile).expect("the folder is writable");
        let ran = stormglass(folder.path(), line);
        assert!(ran.code == 0 && folder.path().join("stormglass.toml").exists(), "{}", ran.errors);
        ran
    };
    let out = drafted("new").out;
    let (_, trial) = out.split_once("trying it once").expect(&out);
    assert!(trial.contains("SECRET_KEY is not set") && trial.contains("correct that"), "{out}");
    assert_eq!(drafted("new --json").object()["problems"].as_array().map(Vec::len), Some(1));
    assert_eq!(drafted("new --json --no-run").object().get("problems"), None);
}
