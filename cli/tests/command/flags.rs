//! The help, and the flags that several subcommands share.

use clap::CommandFactory;
use tempfile::tempdir;

use crate::arguments::Arguments;
use crate::logs::find;
use crate::repair::too_late;
use crate::{run, text};

#[test]
fn the_help_has_each_command_in_one_group_and_each_command_has_examples() {
    let all = run(&["--help"]);
    assert!(all.code == 0 && all.out.contains("\nTest an application:\n  new "), "{all:?}");
    let place = |text| all.out.find(text).expect(text);
    assert!(place("campaign stormglass.toml") < place("\n  new "), "{all:?}");
    assert!(all.out.contains("Exit codes:"), "{all:?}");
    for command in Arguments::command().get_subcommands().filter(|it| !it.is_hide_set()) {
        let name = command.get_name();
        assert_eq!(all.out.matches(&format!("\n  {name} ")).count(), 1, "{name}: {}", all.out);
        let help = run(&["help", name]);
        assert_eq!((help.code, &*help.errors), (0, ""));
        assert!(help.out.contains(&format!("\n  stormglass {name} ")), "{}", help.out);
    }
}

#[test]
fn each_shell_gets_completions_of_commands_and_flags() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let ran = run(&["completions", shell]);
        assert!(
            ran.code == 0 && ran.out.contains("doctor") && ran.out.contains("fail-fast"),
            "{shell}"
        );
        let script = run(&["completions", shell, "--json"]).object()["script"].clone();
        assert_eq!(script.as_str().map(str::trim_end), Some(ran.out.trim_end()), "{shell}");
    }
    run(&["completions", "csh"]).assert_refused(&["bash", "zsh"]);
}

#[test]
fn former_flags_and_short_forms_mean_the_same() {
    let read = |command: &str, flag: &str| {
        let line = format!("stormglass {command} {flag}");
        let arguments = Arguments::read(&Vec::from_iter(line.split(' ').map(Into::into)));
        format!("{:?}", arguments.expect(&line))
    };
    for (command, one, other) in [
        ("campaign all", "--shrink-attempts 7", "--shrink-runs 7"),
        ("merge parts", "--shrink-attempts 7", "--shrink-runs 7"),
        ("shrink log", "--attempts 7", "--runs 7"),
        ("shrink log --prove", "--budget 7", "--prove-runs 7"),
        ("replay log --repair", "--tries 7", "--runs 7"),
        ("incident folder", "--tries 7", "--runs 7"),
        ("exhaust counter", "--budget 7", "--runs 7"),
        (
            "exhaust counter",
            "--families partition,Kill,packet-loss",
            "--families cut,crash,message",
        ),
        ("campaign all", "--jobs 7", "-j7"),
        ("worker --exchange folder", "--jobs 7", "-j 7"),
        ("campaign all", "--seeds 0..20", "--seeds 20"),
        ("planted", "--seeds 0..2000", "--seeds 2_000"),
        ("incident folder", "--seeds 0..20", "--seeds 20"),
    ] {
        assert_eq!(read(command, one), read(command, other));
    }
}

#[test]
fn seeds_without_an_end_are_run_until_the_first_failure() {
    let folder = tempdir().expect("a folder");
    let campaign = ["campaign", "counter", "--planted", "tells-once", "--seeds", "5000.."];
    let more = ["--fail-fast", "-j1", "--shrink-runs", "0", "--json", "--out", text(folder.path())];
    let seed = run(&[&campaign[..], &more].concat()).object()["failures"][0]["seed"].as_u64();
    assert!((Some(5_000)..Some(5_100)).contains(&seed), "{seed:?}");
}

#[test]
fn a_time_limit_ends_each_search_like_its_limit_of_runs() {
    let folder = tempdir().expect("a folder");
    let (late, large) = (too_late(folder.path()), find(folder.path(), "tells-once", "1"));
    for (command, done, code) in [
        (&["shrink", text(&large)][..], "minimal", 0),
        (&["replay", text(&late), "--repair"], "repaired", 1),
        (&["exhaust", "counter", "--until=50ms", "--out", text(folder.path())], "passed", 1),
    ] {
        let ran = run(&[command, &["--for", "1ns", "--json"]].concat());
        assert_eq!((ran.code, &ran.object()[done]), (code, &false.into()), "{ran:?}");
    }
}
