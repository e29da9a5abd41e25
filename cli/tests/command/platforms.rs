//! `doctor`, and computers that refuse some system calls.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter,
    SeccompRule, TargetArch,
};
use serde_json::Value;
use tempfile::tempdir;

use crate::Ran;
use crate::manifests::{project, stormglass};

/// System calls, each with its first argument.
type Call = (i64, u64);
const IS_X86: bool = cfg!(target_arch = "x86_64");
const PRCTL: i64 = if IS_X86 { 157 } else { 167 };
const DISPATCH: Call = (PRCTL, 59);
const SECCOMP: [Call; 2] = [(PRCTL, 22), (if IS_X86 { 317 } else { 277 }, 1)];
const HIDE_COUNTER: Call = (PRCTL, 26);

/// Works in a thread whose child processes get `EINVAL` for these calls.
fn refusing<T: Send>(calls: &[Call], work: impl FnOnce() -> T + Send) -> T {
    let mut rules = BTreeMap::<_, Vec<_>>::new();
    for (number, first) in calls {
        let condition = SeccompCondition::new(0, SeccompCmpArgLen::Dword, SeccompCmpOp::Eq, *first);
        rules.entry(*number).or_default().push(SeccompRule::new(vec![condition.unwrap()]).unwrap());
    }
    let filter = SeccompFilter::new(
        rules,
        SeccompAction::Allow,
        SeccompAction::Errno(22),
        TargetArch::try_from(std::env::consts::ARCH).unwrap(),
    );
    let filter = BpfProgram::try_from(filter.unwrap()).unwrap();
    let filtered = || {
        seccompiler::apply_filter(&filter).unwrap();
        work()
    };
    std::thread::scope(|scope| scope.spawn(filtered).join().unwrap())
}

/// Runs `doctor` with only the programs of a folder, and a cache in it.
fn doctor(folder: &Path, arguments: &[&str]) -> Ran {
    let mut command = Command::new(env!("CARGO_BIN_EXE_stormglass"));
    command.env_clear().env("PATH", folder).env("STORMGLASS_CACHE", folder.join("cache/below"));
    Ran::of(command.arg("doctor").args(arguments))
}

/// The state of a subject, and what was found.
fn finding(ran: &Ran, subject: &str) -> String {
    let all = ran.object()["findings"].as_array().unwrap().clone();
    let found = all.iter().find(|it| it["subject"] == subject).expect(subject);
    format!("{}: {}", found["state"].as_str().unwrap(), found["found"].as_str().unwrap())
}

/// The server forks, executes programs, takes a signal, makes enough calls to be visited, and fails after a restart.
const MANIFEST: &str = r#"name = "busy"
seeds_per_start = 4
[faults]
only = ["kill"]
lasts = "2s"
[nodes.db]
run = "sh server.sh"
ready = { output = "ready" }
"#;
const SERVER: &str = r#"test -e /tmp/started && exit 3
trap 'echo signal' USR1; kill -USR1 $$
i=0; while [ $i -lt 1100 ]; do kill -0 $$; i=$((i+1)); done
: >/tmp/started; echo ready
read line </proc/uptime; (echo "$line"); exec sleep 1000
"#;

#[test]
#[ignore = "slow"]
fn runs_have_the_same_hashes_when_dispatch_is_refused() {
    let results = || {
        let folder = project(MANIFEST);
        fs::write(folder.path().join("server.sh"), SERVER).unwrap();
        // The seeds of a campaign and the runs of the shrinker continue from snapshots.
        let line = "campaign stormglass.toml --seeds 4 --shrink-runs 3 -j1 --json";
        let ran = stormglass(folder.path(), line);
        let log = ran.object()["failures"][0]["log"].as_str().map(|it| folder.path().join(it));
        let log = fs::read(log.unwrap_or_else(|| panic!("{ran:?}"))).unwrap();
        let log: Value = serde_json::from_slice(&log).unwrap();
        (
            ran.object()["chains"].as_str().unwrap().to_owned(),
            log["expected"].clone(),
            log["story"].clone(),
        )
    };
    let usual = results();
    assert!(usual.1["detail"].as_str().unwrap().contains("status 3"), "{usual:?}");
    assert_eq!(refusing(&[DISPATCH], results), usual);
}

#[test]
fn the_doctor_names_the_mechanism_or_the_refused_call() {
    let folder = tempdir().unwrap();
    let json = || doctor(folder.path(), &["--json"]);
    let ran = refusing(&[DISPATCH], json);
    assert_eq!((ran.code, &ran.object()["runs_executables"]), (0, &true.into()));
    assert!(finding(&ran, "executables").starts_with("ok: through seccomp"), "{ran:?}");
    assert!(finding(&ran, "Rust functions as nodes").starts_with("limited: cannot run"), "{ran:?}");
    assert_eq!(finding(&ran, "page size"), "ok: 4 KiB");
    for (calls, reason) in
        [(&[DISPATCH, SECCOMP[0], SECCOMP[1]][..], "refuses both"), (&[HIDE_COUNTER], "PR_SET_TSC")]
    {
        if !IS_X86 && calls == [HIDE_COUNTER] {
            continue;
        }
        let ran = refusing(calls, || doctor(folder.path(), &[]));
        assert!(
            ran.code == 1 && ran.out.contains("FAILED   executables") && ran.out.contains(reason),
            "{ran:?}"
        );
    }
    if IS_X86 {
        let project = project(MANIFEST);
        let ran =
            refusing(&[HIDE_COUNTER], || stormglass(project.path(), "campaign stormglass.toml"));
        assert!(
            ran.code == 2 && ran.errors.contains("PR_SET_TSC") && ran.out.is_empty(),
            "{ran:?}"
        );
    } else {
        let ran = refusing(&[(PRCTL, 25)], json);
        assert!(ran.code == 0 && finding(&ran, "counter").starts_with("limited"), "{ran:?}");
    }
    // Some sandboxes know only the older of the two calls that install a filter.
    assert_eq!(refusing(&[DISPATCH, SECCOMP[1]], json).code, 0);
}

#[test]
fn the_doctor_looks_at_the_cache_and_the_engine_and_changes_nothing() {
    let folder = tempdir().unwrap();
    let state = |subject| finding(&doctor(folder.path(), &["--json"]), subject);
    assert!(state("cache folder").starts_with("ok"));
    assert!(state("container engine").starts_with("limited: neither"));
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
    fs::write(folder.path().join("cache"), "").unwrap();
    assert!(state("cache folder").starts_with("limited"));
    for (script, expected) in [
        ("echo no daemon >&2; exit 1", "limited: `docker version` fails: no daemon"),
        ("exit 0", "ok: docker answers"),
    ] {
        // A file that this process has open for writing could be busy in a child of another test.
        let docker = folder.path().join("docker");
        let mut write = Command::new("sh");
        write.args(["-c", "printf '#!/bin/sh\\n%s\\n' \"$1\" >\"$0\""]).arg(&docker).arg(script);
        assert!(write.status().unwrap().success());
        fs::set_permissions(&docker, Permissions::from_mode(0o755)).unwrap();
        assert_eq!(state("container engine"), expected);
    }
}

#[test]
fn another_computer_gets_the_line_that_works_there() {
    let refusal = |system, processor| {
        stormglass_cli::tested::refusal(system, processor, "campaign compose.yaml")
    };
    for (system, processor) in [("macos", "aarch64"), ("linux", "aarch64"), ("windows", "x86_64")] {
        let text = refusal(system, processor);
        assert!(
            text.contains("docker run") && text.ends_with(" stormglass campaign compose.yaml"),
            "{text}"
        );
    }
    let other = refusal("linux", "riscv64");
    assert!(other.contains("only on x86-64 and ARM64") && !other.contains("docker run"), "{other}");
}

#[test]
fn a_build_for_a_mac_runs_the_image_of_the_checkout() {
    let folder = tempdir().unwrap();
    let script =
        "#!/bin/sh\ncase $1 in run) printf '[%s]' \"$@\"; exit 1;; *) test -e \"$1\";; esac\n";
    let mut write = Command::new("sh");
    write.args(["-c", "printf %s \"$0\" | tee docker >podman; chmod +x docker podman", script]);
    assert!(write.current_dir(&folder).status().unwrap().success());
    let run = || {
        let mut command = stormglass_cli::tested::in_container(&["run".into(), "$(a) 'b".into()]);
        command.env_clear().env("PATH", format!("{}:/usr/bin:/bin", folder.path().display()));
        Ran::of(command.current_dir(&folder))
    };
    let ran = run();
    assert!(ran.code == 2 && ran.errors.ends_with(" stormglass run '$(a) '\\''b'\n"), "{ran:?}");
    fs::write(folder.path().join("version"), "").unwrap();
    let ran = run();
    assert!(ran.code == 2 && ran.errors.contains("docker build -t stormglass ."), "{ran:?}");
    fs::write(folder.path().join("image"), "").unwrap();
    let ran = run();
    assert!(ran.code == 1 && ran.out.ends_with("[stormglass][run][$(a) 'b]"), "{ran:?}");
}
