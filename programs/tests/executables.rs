//! Executable files as nodes, with their preparation. They need only a shell, the core utilities and a C compiler.

use std::collections::BTreeSet;
use std::fs;
use std::hint::black_box;
use std::io::Read as _;
use std::net::TcpStream;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::PathBuf;
use std::time::Duration;

use rustix::process::{getpid, set_child_subreaper};
use stormglass_campaign::{Runnable as _, check};
use stormglass_machine::NodeId;
use stormglass_process::faults::{FULL_DISK, GRACEFUL_STOP};
use stormglass_process::{Executable, Programs};
use stormglass_replay::{Form, Verdict, log_of, replay};
use stormglass_simulator::internal::profile_of_test;
use stormglass_simulator::{Deviation, Faults, Scenario, Settings, SiteFires, ensure};

use crate::programs::Word;
pub use crate::support::{build, compile};
use crate::{any_fails, assert_contains, each_seed, search, with};

/// Answers each connection to port 80 with its argument.
const SERVER: &str = r#"
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>
int main(int count, char **arguments) {
    struct sockaddr_in address = {AF_INET, htons(80)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 8)) return 1;
    for (;;) {
        int client = accept(listener, 0, 0);
        send(client, arguments[1], strlen(arguments[1]), MSG_NOSIGNAL);
        close(client);
    }
}"#;

pub fn shell(script: &str) -> Executable {
    Executable::new("sh").args(["-c", script])
}

pub fn nodes(count: u32, executable: Executable) -> Programs {
    let [storm, calm] = [Duration::from_secs(4), Duration::from_secs(1)];
    Programs::executables("executables", count, move |_| executable.clone()).settings(Settings {
        storm,
        calm,
        ..with(Faults::NONE)
    })
}

/// The signature and the detail of the failure of a single node.
fn failure(executable: Executable) -> String {
    let run = nodes(1, executable).run(0, false);
    format!("{}: {}", run.signature.expect("it fails"), run.detail.unwrap())
}

/// The content of a file on each node, at the end of a run.
pub fn file_on_each(programs: Programs, path: &'static str) -> Vec<String> {
    let programs = programs.finally("contents", move |world| {
        let load = |node| world.scenario().files_of(world, node).load(path.into()).unwrap();
        Err(String::from_utf8(Vec::from_iter(world.ids().map(load)).join(&0)).unwrap().into())
    });
    let run = programs.run(0, false);
    assert_eq!(run.signature.as_deref(), Some("contents"), "{:?}", run.detail);
    run.detail.unwrap().split('\0').map(str::to_owned).collect()
}

#[test]
fn an_executable_gets_its_arguments_environment_folder_and_files() {
    let script = "#!/bin/sh\necho $1 $ID $PWD $(uname -n) $(cat /etc/app.conf) ${HOME:-homeless} >/seen\nsleep 99";
    let executable = Executable::new("./start")
        .file("start", script)
        .arg("first")
        .env("ID", "7")
        .working_folder("/srv")
        .file("/etc/app.conf", "configured");
    let seen = file_on_each(nodes(2, executable).named("db"), "/seen");
    assert_eq!(
        seen,
        ["first 7 /srv db-0 configured homeless\n", "first 7 /srv db-1 configured homeless\n"]
    );
}

#[test]
fn executables_start_at_different_times() {
    let times = file_on_each(nodes(3, shell("date +%F.%N >/time; sleep 99")), "/time");
    assert!(times.iter().all(|time| time.starts_with("2026-12-01.")), "{times:?}");
    assert_eq!(BTreeSet::from_iter(&times).len(), 3, "{times:?}");
}

#[test]
fn an_end_fails_the_run_with_its_cause_and_the_output_of_all_processes() {
    let exits = failure(shell("/bin/echo from a child; sleep 1; echo last words >&2; exit 3"));
    let expected = "nothing panics [exit of sh]: sh has exited with status 3 [log: from a child] [log: last words]";
    assert_eq!(exits, expected);
    assert_eq!(
        failure(shell("kill -SEGV $$")),
        "nothing panics [SIGSEGV of sh]: sh was killed by SIGSEGV"
    );
}

#[test]
fn a_story_shows_output_and_calls() {
    let programs = || nodes(1, shell("sleep 1; /bin/echo hello; sleep 1; exit 1"));
    let (plain, traced) = (programs().run(0, true), programs().show_calls().run(0, true));
    assert_contains(&plain.story.join("\n"), &["[log: hello]"]);
    assert_eq!(plain.chain, traced.chain);
    let steps = traced.timeline.unwrap().story(Form { full: true, ..Form::default() }).join("\n");
    assert_contains(&steps, &["[call: ", "execve("]);
}

#[test]
fn a_full_story_names_files_and_no_inodes() {
    let run = nodes(1, shell("sleep 1; echo kept >/tmp/data; exit 1")).run(0, true);
    let story = run.timeline.unwrap().story(Form { full: true, width: 900 }).join("\n");
    assert_contains(&story, &["/tmp/data"]);
    assert!(!story.contains("Ino("), "{story}");
}

#[test]
fn an_executable_that_may_restart_keeps_its_files() {
    let counting = shell("echo -n . >>/starts; sleep 1.1; kill -KILL $$").restart(true);
    assert_eq!(file_on_each(nodes(1, counting), "/starts"), ["...."]);
}

#[test]
#[ignore = "slow"]
fn an_exit_for_a_disk_error_is_counted() {
    let appending = || {
        nodes(
            1,
            shell("while /bin/echo line >file$((n=n+1)); do sleep 0.5; done; sleep 0.1; exit 1"),
        )
        .switch(FULL_DISK.on())
    };
    let scenario = appending();
    let counts = each_seed(&scenario, 20, |world, seed| {
        assert_eq!(world.search(seed).failure, None);
        world.counters().get("panics and exits caused by a disk error [exit of sh]").total
    });
    assert!(counts.sum::<u64>() > 0);
    assert!(any_fails(&appending().must_survive_disk_errors(), 20));
}

#[test]
#[ignore = "slow"]
fn an_idle_executable_is_stopped_gracefully() {
    let idle = nodes(1, shell("trap 'exit 101' TERM; sleep 999 & wait"))
        .warm_up(Duration::from_millis(100))
        .switch(GRACEFUL_STOP.on());
    let failures = each_seed(&idle, 12, |world, seed| {
        let recorded = world.record(seed);
        let replayed = world.replay(seed, &recorded.deviations, u64::MAX).outcome;
        assert_eq!(replayed.chain, recorded.outcome.chain);
        replayed.failure
    });
    assert!(failures.flatten().any(|it| it.violation.cause == "exit of sh"));
}

#[test]
#[ignore = "slow"]
fn an_executable_is_stopped_gracefully() {
    let stopped = |handler: &str| {
        let script =
            format!("mkdir /running || exit 9; trap '{handler}' TERM; while sleep 0.3; do :; done");
        nodes(1, shell(&script)).warm_up(Duration::from_millis(100)).switch(GRACEFUL_STOP.on())
    };
    assert_eq!(search(&stopped("rmdir /running; exit 1"), 12), []);
    for (handler, cause) in [
        ("", "exit of sh"),
        ("rmdir /running; exit 101", "exit of sh"),
        ("rmdir /running; kill -SEGV $$", "SIGSEGV of sh"),
    ] {
        let failures = search(&stopped(handler), 12);
        assert!(
            !failures.is_empty() && failures.iter().all(|it| it.violation.cause == cause),
            "{failures:?}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn functions_talk_to_executables_through_rolling_upgrades() {
    let folder = tempfile::tempdir().unwrap();
    let server = Executable::new(compile(folder.path(), SERVER, &[])).ready_at(80);
    let (old, new) = (server.clone().arg("old"), server.arg("new"));
    let ask = async |_: Word| {
        let mut answer = String::new();
        TcpStream::connect("db:80")
            .and_then(|mut it| it.read_to_string(&mut answer))
            .ok()
            .map(|_| answer)
    };
    let programs = Programs::new("mixed", 1, |_| async {})
        .beside("db", 1, move |_| old.clone())
        .upgrade_group("db", "2.0", move |_| new.clone())
        .clients(1, ask)
        .ask(10, |_| Word(0))
        .settings(with(Faults { upgrade: true, ..Faults::NONE }));
    let answers = each_seed(&programs, 20, |world, seed| {
        assert_eq!(world.search(seed).failure, None);
        Vec::from_iter(world.history().calls().iter().filter_map(|call| call.result()?.clone()))
    });
    let mut answers: BTreeSet<_> = answers.flatten().collect();
    answers.remove("");
    assert_eq!(Vec::from_iter(answers), ["new", "old"]);
}

#[test]
fn a_folder_can_be_the_root() {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir(folder.path().join("bin")).unwrap();
    let source = "#include <unistd.h>\nint main() { return access(\"/usr\", F_OK) ? 42 : 1; }";
    compile(&folder.path().join("bin"), source, &["-static"]);
    assert_contains(&failure(Executable::new("program").root(folder.path())), &["status 42"]);
    let missing = nodes(1, Executable::new("sh").root(folder.path())).prepare().unwrap_err();
    assert_contains(&missing, &["there is no executable \"sh\" in /"]);
}

#[test]
fn a_program_that_cannot_start_is_an_error_and_no_violation() {
    let error = |executable| nodes(1, executable).prepare().unwrap_err();
    let missing = "node-0: there is no executable \"no-such-server\" on the PATH: install it, or give its path";
    assert_eq!(error(Executable::new("no-such-server")), missing);
    assert_contains(
        &error(Executable::new("./Cargo.toml")),
        &["is not executable: run `chmod +x`"],
    );
    let unprepared = error(shell("").prepare(["sh", "-c", "echo no locale; exit 2"]));
    assert_contains(
        &unprepared,
        &["`sh -c echo no locale; exit 2` has failed", "status 2", "\n    no locale"],
    );
    assert_contains(&error(shell("").prepare(["sleep", "9999"])), &["has not ended after 600s"]);
    let early = error(shell("echo wrong flag; exit 64").ready_at(80));
    assert_contains(
        &early,
        &["node-0 has failed before all nodes were ready", "status 64", "wrong flag"],
    );

    let programs = nodes(1, Executable::new("no-such-server"));
    let panic = catch_unwind(AssertUnwindSafe(|| check(&programs, 0..1))).unwrap_err();
    // A worker ends with a panic, too.
    let message = panic.downcast::<String>().unwrap_or_else(|other| resume_unwind(other));
    assert_eq!(*message, format!("executables: {missing}"));
}

#[test]
fn prepared_files_of_all_kinds_survive_the_cache() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("old"), "").unwrap();
    let commands = "mkdir -m 700 /data; cd /data; echo one >a; ln a b; ln -s a c; touch -d @5 a; rm /real/old /given";
    let report = "cd /data; { stat -c '%n %a %h %Y' a b; stat -c %a .; cat c; ls /real /given; } >/seen 2>/dev/null";
    let executable = shell(&format!("{report}; sleep 99"))
        .mount("/real", folder.path())
        .file("/given", "")
        .prepare(["sh", "-c", commands])
        .prepare(["sh", "-c", "echo two >>/data/b; touch -d @7 /data/b"]);
    for _ in 0..2 {
        let seen = file_on_each(nodes(1, executable.clone()), "/seen");
        assert_eq!(seen, ["a 644 2 7\nb 644 2 7\n700\none\ntwo\n/real:\n"]);
    }
    assert!(folder.path().join("old").exists());
}

/// The entry that names a file that was read. It gets a new inode when it is written.
pub fn entry_of_cache(marker: &str) -> PathBuf {
    let cache = std::env::var_os("STORMGLASS_CACHE").map(PathBuf::from);
    let test = std::env::current_exe().unwrap();
    let usual = || profile_of_test(&test).unwrap().join("stormglass-cache");
    let paths =
        fs::read_dir(cache.unwrap_or_else(usual)).unwrap().map(|entry| entry.unwrap().path());
    let is_its = |path: &PathBuf| {
        fs::metadata(path).is_ok_and(|file| file.len() < 1 << 16)
            && fs::read(path).is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(marker))
    };
    paths.into_iter().find(is_its).expect("it is cached")
}

#[test]
fn a_preparation_runs_again_only_if_a_file_that_it_has_read_changes() {
    let folder = tempfile::tempdir().unwrap();
    let (schema, marker) = (folder.path().join("schema"), folder.path().to_str().unwrap());
    let executable =
        shell("sleep 99").mount("/real", folder.path()).prepare(["cp", "/real/schema", "/copy"]);
    let copy = || file_on_each(nodes(1, executable.clone()), "/copy").remove(0);
    let entry = || entry_of_cache(marker);
    fs::write(&schema, "first").unwrap();
    assert_eq!(copy(), "first");
    let inode = entry().metadata().unwrap().ino();
    fs::write(folder.path().join("unread"), "").unwrap();
    assert_eq!((copy().as_str(), entry().metadata().unwrap().ino()), ("first", inode));
    fs::write(&schema, "the second").unwrap();
    assert_eq!(copy(), "the second");
    let damaged = String::from_utf8_lossy(&fs::read(entry()).unwrap()).replace("second", "damage");
    fs::write(entry(), damaged).unwrap();
    assert_eq!(copy(), "the second");
}

#[test]
fn a_preparation_that_lists_a_folder_depends_only_on_its_names() {
    let folder = tempfile::tempdir().unwrap();
    let executable = shell("sleep 99").mount("/real", folder.path()).prepare([
        "sh",
        "-c",
        "echo /real/* >/names",
    ]);
    let prepare = || {
        let names = file_on_each(nodes(1, executable.clone()), "/names").remove(0);
        (names, entry_of_cache(folder.path().to_str().unwrap()).metadata().unwrap().ino())
    };
    let save = |name| {
        fs::write(folder.path().join("temporary"), "").unwrap();
        fs::rename(folder.path().join("temporary"), folder.path().join(name)).unwrap();
    };
    save("a");
    let first = prepare();
    save("a");
    fs::create_dir(folder.path().join("stormglass-logs")).unwrap();
    assert_eq!(prepare(), first);
    save("b");
    assert_eq!(prepare().0, "/real/a /real/b\n");
}

#[test]
fn a_replay_names_the_executables_that_have_changed() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("server");
    let install = |suffix: &str| {
        fs::write(&path, [fs::read("/bin/false").unwrap(), suffix.into()].concat()).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
        nodes(1, Executable::new(&path))
    };
    let log = log_of(&install(""), 0, Vec::new()).unwrap();
    assert_contains(&log.made_by, &["\nserver = ", "\nlibc.so.6 = "]);
    let same = replay(&install(""), &log);
    assert_eq!((same.verdict, same.drift.changed_inputs()), (Verdict::Exact, None));
    let changed = replay(&install("a new build"), &log).drift.changed_inputs();
    assert_eq!(changed.as_deref(), Some("changed since the log was written: server"));
}

#[test]
fn a_log_from_the_other_processor_is_adapted_and_says_so() {
    let late = "a=$(date +%s%3N); mkdir /tmp/a; test $(($(date +%s%3N) - a)) -lt 100 && sleep 99";
    let scenario = nodes(1, shell(late));
    let hold = |call| {
        let site = format!("a thread is held for {{200}} ms before {call}");
        vec![Deviation::Site(SiteFires { node: NodeId(0), site, nth: 0 })]
    };
    assert!(log_of(&scenario, 0, Vec::new()).is_none());
    let mut log = log_of(&scenario, 0, hold("mkdir")).unwrap();
    log.made_by = log.made_by.replace("processor = x86_64", "processor = aarch64");
    log.deviations = hold("mkdirat");
    let adapted = replay(&scenario, &log);
    assert_eq!((adapted.verdict, adapted.deviations), (Verdict::Drifted, hold("mkdir")));
    let changed = "changed since the log was written: the processor (aarch64 then, x86_64 now)";
    assert_eq!(adapted.drift.changed_inputs().as_deref(), Some(changed));
}

#[test]
#[ignore = "slow"]
fn prepared_files_survive_all_faults() {
    let executable = shell("test $(cat /data) = prepared && sleep 99").prepare([
        "sh",
        "-c",
        "echo prepared >/data",
    ]);
    let programs = nodes(2, executable)
        .settings(Settings::default())
        .finally("all run", |world| ensure(world.is_up(NodeId(1)), || "one is down"));
    check(&programs, 0..20);
}

#[test]
fn a_mounted_file_hides_a_generated_one() {
    let script = "read line </etc/hosts; echo $line; exit 1";
    assert_contains(&failure(shell(script).mount("/etc/hosts", "Cargo.toml")), &["[package]"]);
}

#[test]
#[ignore = "slow"]
fn a_function_that_never_waits_is_named_before_it_is_ready() {
    let counting = Executable::from_fn(|| (0..u64::MAX).for_each(|number| _ = black_box(number)));
    let error = nodes(1, counting.ready_at(80)).prepare().unwrap_err();
    assert_contains(&error, &["node-0"]);
}

/// In a container, the first process may reap no orphans.
#[test]
fn a_run_leaves_no_orphans() {
    let scenario = nodes(1, shell("sleep 1000 | sleep 1000"));
    scenario.prepare().unwrap();
    let mut adopt = |_: &mut dyn std::io::Write| {
        set_child_subreaper(Some(getpid())).unwrap();
        assert!(scenario.run(0, false).passed);
        assert_eq!(fs::read_to_string("/proc/thread-self/children").unwrap(), "");
    };
    assert!(stormglass_symbols::fork(&mut adopt, &mut |_| {}).unwrap().success());
}
