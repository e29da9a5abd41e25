//! The command as a process: signals, closed pipes and full disks.

#![cfg(unix)]

use std::io::{BufRead, BufReader, Write};
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::{Child, ChildStderr, Command, ExitStatus, Stdio};

use stormglass_simulator::internal::profile_of_test;
use tempfile::tempdir;

use crate::{Ran, run, text};

/// An example of this package. Cargo builds it with the tests.
pub(crate) fn example(name: &str) -> Command {
    let tests = std::env::current_exe().expect("tests are a file");
    let build = profile_of_test(&tests).expect("Cargo has built this test");
    let program = build.join("examples").join(name);
    assert!(program.exists(), "first: cargo build -p stormglass-cli --example {name}");
    let mut command = Command::new(program);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

fn counter() -> Command {
    example("counter")
}

#[test]
#[ignore = "slow"]
fn the_command_continues_after_its_reader_has_closed_the_pipe() {
    let folder = tempdir().expect("a folder");
    let all = ["campaign", "all", "--planted", "all", "--seeds=50", "--shrink-runs=1", "--out"];
    for (arguments, code) in [(&["list"][..], 0), (&[&all[..], &[text(folder.path())]].concat(), 1)]
    {
        let (reader, writer) = std::io::pipe().expect("there is room for a pipe");
        drop(reader);
        let ran = Ran::of(counter().args(arguments).stdout(writer));
        assert!(ran.code == code && !ran.errors.contains("panicked"), "{ran:?}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn output_to_a_full_disk_is_an_error() {
    let full = std::fs::File::create("/dev/full").expect("it is there");
    Ran::of(counter().arg("list").stdout(full)).assert_refused(&["standard output"]);
}

#[cfg(target_os = "linux")]
#[test]
fn a_path_that_json_cannot_contain_is_an_error() {
    use std::{ffi::OsStr, os::unix::ffi::OsStrExt};
    let (_folder, log) = crate::logs::small_log();
    let copy = log.with_file_name(OsStr::from_bytes(b"\xff.json"));
    Ran::of(counter().args(["convert", "--json"]).args([log, copy])).assert_refused(&["UTF-8"]);
}

#[test]
fn a_run_is_walked_back_and_forth() {
    let (_folder, log) = crate::logs::small_log();
    let walk = counter().args(["walk", text(&log)]).stdin(Stdio::piped()).spawn();
    let mut walk = walk.expect("the example runs");
    let mut keys = walk.stdin.take().expect("it is piped");
    keys.write_all(b"\np\n/crashes\nx\n99999\n/no such word\nv\nq\n").expect("it reads them");
    let (out, status) = end(walk);
    assert!(status.success(), "{out}");
    let steps: Vec<_> = out.lines().filter(|line| line.contains("  0s  ")).collect();
    let number = |step: &str| step.split_whitespace().next().map(str::to_owned);
    // Forth and back.
    assert_eq!([number(steps[0]), number(steps[2])], [Some("1".to_owned()), Some("1".to_owned())]);
    assert!(steps[3].contains("CRASHES"), "{out}");
    for message in ["h lists all commands", "steps are 1 to ", "no further step has"] {
        assert!(out.contains(message), "{message:?} is missing in {out}");
    }
    assert!(out.contains("node 0  ") && out.contains("  → "), "{out}");
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow"]
fn gdb_is_started_on_a_log() {
    let (_folder, log) = crate::logs::small_log();
    let debug = |more: &[&str]| Ran::of(counter().arg("debug").arg(&log).args(more));
    let ran = debug(&["--step", "2", "--", "-batch", "-ex", "print 6 * 7"]);
    assert!(ran.errors.contains("gdb stops in step 2 at "), "{}", ran.errors);
    assert!(ran.code == 0 && ran.out.contains("#0 ") && ran.out.contains("= 42"), "{}", ran.out);
    debug(&["--step", "999"]).assert_refused(&["has no step 999; name one from 1 to "]);
    let without = Ran::of(counter().arg("debug").arg(&log).env("PATH", "/nowhere"));
    without.assert_refused(&["gdb is not in PATH; install it"]);
}

#[test]
fn each_of_several_campaigns_reports_when_it_has_passed() {
    let folder = tempdir().expect("a folder");
    let arguments = ["campaign", "all", "--seeds", "0..100", "--out", text(folder.path())];
    let errors = Ran::of(counter().args(arguments)).errors;
    let last = errors.lines().last().unwrap_or_default();
    assert!(last.starts_with("counter: passed, 100 seeds, 41414 events in "), "{errors}");
}

/// Starts a campaign that ignores no signals, even if the tests were started with ignored signals.
fn start_campaign(before: &[&str], arguments: &[&str]) -> (Child, BufReader<ChildStderr>) {
    let program = counter().get_program().to_owned();
    let mut command = Command::new("env");
    command.arg("--default-signal=HUP,INT,TERM").args(before).arg(program).args(arguments);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut process = command.spawn().expect("there is env");
    let mut errors = BufReader::new(process.stderr.take().expect("it is piped"));
    let begins = line_with(&mut errors, "counter: ");
    assert!(begins.contains("Ctrl-C ends it") || begins.contains("continues"), "{begins}");
    (process, errors)
}

/// The next line that contains this text.
fn line_with(from: &mut BufReader<ChildStderr>, words: &str) -> String {
    let mut line = String::new();
    while !line.contains(words) {
        line.clear();
        let read = from.read_line(&mut line).expect("the command writes text");
        assert!(read > 0, "there is no line with {words:?}");
    }
    line
}

fn signal(process: &Child, signal: &str) {
    let sent = Command::new("kill").args([signal, &process.id().to_string()]).status();
    assert!(sent.expect("there is kill").success());
}

/// The rest of standard output, and the exit status.
fn end(process: Child) -> (String, ExitStatus) {
    let output = process.wait_with_output().expect("it ends");
    (String::from_utf8(output.stdout).expect("the command writes text"), output.status)
}

#[cfg(target_os = "linux")]
#[test]
fn a_signal_ends_a_campaign_with_its_report() {
    let folder = tempdir().expect("a folder");
    let campaign = ["campaign", "counter", "--for", "1h", "--out", text(folder.path())];
    for (name, code, died_of) in
        [("-INT", None, Some(2)), ("-TERM", Some(143), None), ("-HUP", Some(129), None)]
    {
        let (process, _errors) = start_campaign(&[], &campaign);
        signal(&process, name);
        let (out, status) = end(process);
        assert!(out.contains("(interrupted)"), "{out}");
        assert_eq!((status.code(), status.signal()), (code, died_of), "{name}");
    }
}

/// Shells report 130 for a process that died of SIGINT.
#[cfg(target_os = "linux")]
#[test]
fn a_script_sees_130_after_ctrl_c() {
    let folder = tempdir().expect("a folder");
    let script = r#""$@" & read -r go; kill -INT $!; wait $!; echo "= $?""#;
    let campaign = ["campaign", "counter", "--for", "1h", "--out", text(folder.path())];
    // Background commands of a script ignore SIGINT by default.
    let before = ["sh", "-c", script, "sh", "env", "--default-signal=INT"];
    let (mut process, _errors) = start_campaign(&before, &campaign);
    let mut to = process.stdin.take().expect("it is piped");
    to.write_all(b"go\n").expect("the script reads it");
    let (out, _) = end(process);
    assert!(out.ends_with("= 130\n"), "{out}");
}

#[cfg(target_os = "linux")]
#[test]
fn a_campaign_under_nohup_survives_the_terminal() {
    let folder = tempdir().expect("a folder");
    let campaign = ["campaign", "counter", "--for", "1h", "--out", text(folder.path())];
    let (process, _errors) = start_campaign(&["nohup"], &campaign);
    signal(&process, "-HUP");
    signal(&process, "-TERM");
    assert_eq!(end(process).1.code(), Some(143), "SIGTERM ended it");
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow"]
fn a_killed_campaign_has_its_failure_on_disk_and_can_be_resumed() {
    let (killed, whole) = (tempdir().expect("a folder"), tempdir().expect("a folder"));
    let campaign = |folder| {
        let seeds = ["campaign", "counter", "--planted", "answers-first", "--seeds", "0..3000"];
        [&seeds[..], &["--json", "--out", text(folder)]].concat()
    };
    let (mut process, mut errors) = start_campaign(&[], &campaign(killed.path()));
    let line = line_with(&mut errors, "VIOLATED");
    process.kill().expect("it can be killed");
    process.wait().expect("it ends");
    let (_, log) = line.split_once(": what was answered is kept: ").expect("property and file");
    let (log, _) = log.split_once(", not yet shrunk").expect("the line ends so");
    assert!(line.starts_with("counter: VIOLATED in seed "), "{line}");
    assert!(run(&["replay", log]).out.starts_with("exact"), "{log}");

    let resume = [&campaign(killed.path())[..], &["--resume"]].concat();
    let resumed = Ran::of(counter().args(&resume)).out;
    let uninterrupted = Ran::of(counter().args(campaign(whole.path()))).out;
    let report =
        |out: &str, folder| crate::golden::masked_json(&out.replace(text(folder), "FOLDER"));
    assert_eq!(report(&resumed, killed.path()), report(&uninterrupted, whole.path()));
    let count = |folder: &Path| std::fs::read_dir(folder).expect("it is there").count();
    assert_eq!(
        (count(killed.path()), count(whole.path())),
        (2, 2),
        "only the log and its page are left"
    );
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow"]
fn another_build_cannot_resume_a_campaign() {
    let folder = tempdir().expect("a folder");
    let campaign = ["campaign", "counter", "--planted", "answers-first", "--out"];
    let campaign = [&campaign[..], &[text(folder.path())]].concat();
    let (mut process, mut errors) = start_campaign(&[], &campaign);
    line_with(&mut errors, "VIOLATED");
    process.kill().expect("it can be killed");
    process.wait().expect("it ends");
    let other = folder.path().join("other");
    let mut program = std::fs::read(counter().get_program()).expect("it can be read");
    program.push(0);
    std::fs::write(&other, program).expect("the folder is writable");
    let mode = std::fs::metadata(counter().get_program()).expect("it is there").permissions();
    std::fs::set_permissions(&other, mode).expect("it is ours");
    Ran::of(Command::new(&other).args(&campaign).arg("--resume"))
        .assert_refused(&["another build"]);
}
