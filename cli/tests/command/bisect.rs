//! Exit codes of `replay`, without and with `--bisect`.

use std::path::Path;
use std::process::Command;

use tempfile::tempdir;

use crate::logs::{changed, drifted, small, small_log, unknown};
use crate::{run, text};

#[test]
fn replay_exits_with_0_if_the_violation_was_reproduced_and_1_if_not() {
    let (_folder, log) = small_log();
    let drifted = drifted(&log);
    let absent = changed(&log, "absent.json", |log| {
        log["expected"]["property"] = "something else".into();
    });
    for (log, verdict, code) in
        [(&log, "exact", 0), (&drifted, "drifted", 0), (&absent, "absent", 1)]
    {
        let ran = run(&["replay", text(log)]);
        assert!(ran.out.starts_with(verdict), "{ran:?}");
        assert_eq!((ran.code, ran.errors.as_str()), (code, ""));
    }
    assert_eq!(run(&["replay", text(&log), "--healthy"]).code, 1);
}

#[test]
#[ignore = "slow"]
fn bisect_uses_the_exit_codes_of_git_bisect_run() {
    let (folder, log) = small_log();
    let unknown = unknown(&log);
    let broken = folder.path().join("broken.json");
    std::fs::write(&broken, "{").expect("the folder can be written to");
    let missing = folder.path().join("missing.json");
    let code = |arguments: &[&str]| run(&[&["replay", "--bisect"], arguments].concat()).code;
    assert_eq!(code(&[text(&log)]), 1);
    assert_eq!(code(&[text(&log), "--healthy"]), 0);
    for cannot_tell in [&unknown, &broken, &missing] {
        assert_eq!(code(&[text(cannot_tell)]), 125, "{}", cannot_tell.display());
    }
    assert_eq!(code(&[]), 125, "git bisect would take 2 for a bad commit");
}

/// Runs git in a folder, without the user's configuration.
fn git(folder: &Path, arguments: &str) {
    let mut command = Command::new("git");
    command.arg("-C").arg(folder).args(["-c", "user.name=Ada", "-c", "user.email=ada@example.com"]);
    command.args(arguments.split(' ')).env("GIT_CONFIG_GLOBAL", "/dev/null");
    let output = command.output().expect("git is installed");
    assert!(output.status.success(), "git {arguments}: {output:?}");
}

#[test]
#[ignore = "slow"]
fn bisect_reads_a_committed_log_from_the_commit_where_it_began() {
    let folder = tempdir().expect("a folder");
    let folder = folder.path();
    let log = small(folder);
    let content = std::fs::read(&log).expect("it was written");
    let code = || run(&["replay", "--bisect", text(&log)]).code;

    std::fs::remove_file(&log).expect("it was written");
    git(folder, "init -q");
    git(folder, "commit -q --allow-empty -m without");
    std::fs::write(&log, "{}").expect("the folder can be written to");
    git(folder, "add .");
    git(folder, "commit -q -m broken");
    std::fs::write(&log, &content).expect("the folder can be written to");
    git(folder, "commit -q -a -m complete");
    git(folder, "bisect start HEAD HEAD~2");
    assert_eq!(std::fs::read(&log).expect("it is in this commit"), b"{}");
    assert_eq!(code(), 1);
    git(folder, "checkout -q HEAD~1");
    assert!(!log.exists());
    assert_eq!(code(), 1);

    // A log with uncommitted changes is read from disk.
    std::fs::write(&log, "{}").expect("the folder can be written to");
    git(folder, "add .");
    assert_eq!(code(), 125, "the file on disk is no log");
    git(folder, "rm -q -r -f .");
    git(folder, "bisect reset HEAD");
    assert_eq!(code(), 125, "there is neither a log nor a bisection");
}
