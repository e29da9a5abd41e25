//! Ctrl-C ends a command with its results so far.

use tempfile::tempdir;

use crate::logs::find;
use crate::{run, run_interrupted, text};

#[test]
fn an_interrupted_campaign_reports_its_results() {
    let folder = tempdir().expect("a folder");
    for limit in [&["--seeds", "0..1000"][..], &["--for", "1h"]] {
        let campaign = ["campaign", "all", "--out", text(folder.path())];
        let ran = run_interrupted(&[&campaign[..], limit].concat());
        assert_eq!(ran.code, 130, "{ran:?}");
        assert!(ran.out.contains("0 seeds (interrupted)"), "{ran:?}");
    }
    let bugs = ["campaign", "all", "--planted", "all", "--out", text(folder.path())];
    let ran = run_interrupted(&bugs);
    assert_eq!(ran.code, 130, "{ran:?}");
    assert!(ran.out.ends_with("interrupted: 1 more not begun\n"), "{ran:?}");
}

#[test]
fn an_incomplete_table_replaces_no_file() {
    let folder = tempdir().expect("a folder");
    let table = folder.path().join("table.md");
    let whole = "# Planted bugs\n\nall of them";
    std::fs::write(&table, whole).expect("the folder is writable");
    let planted = ["planted", "--out", text(folder.path()), "--write", text(&table)];
    let ran = run_interrupted(&planted);
    assert_eq!(ran.code, 130, "{ran:?}");
    assert!(ran.out.contains("Interrupted: 2 more were not tried to the end"), "{ran:?}");
    assert!(!ran.out.contains("NOT FOUND"), "{ran:?}");
    assert_eq!(std::fs::read_to_string(&table).expect("it is there"), whole);
}

#[test]
#[ignore = "slow"]
fn interrupted_shrinking_writes_the_smallest_log_so_far() {
    let folder = tempdir().expect("a folder");
    let log = find(folder.path(), "answers-first", "1");
    let ran = run_interrupted(&["shrink", text(&log)]);
    assert_eq!(ran.code, 130, "{ran:?}");
    assert!(ran.out.contains("not yet minimal"), "{ran:?}");
    let ran = run_interrupted(&["shrink", text(&log), "--prove"]);
    assert_eq!(ran.code, 130, "{ran:?}");
    assert!(ran.out.contains("nothing is known about smaller logs"), "{ran:?}");
    let whole = run(&["shrink", text(&log)]);
    assert!(whole.out.contains(": minimal"), "{whole:?}");
    let again = run(&["shrink", text(&log), "--runs", "0", "--json"]);
    let object = again.object();
    assert_eq!(object["before"], object["after"], "it continues from the shrunk log");
}

#[cfg(feature = "scenarios")]
#[test]
fn an_interrupted_proof_has_no_verdict() {
    let folder = tempdir().expect("a folder");
    let file = folder.path().join("strategy.yaml");
    std::fs::write(&file, include_str!("../../../docs/machines/homelab.yaml"))
        .expect("the folder is writable");
    let logs = folder.path().join("logs");
    let ran = run_interrupted(&["prove", text(&file), "--out", text(&logs)]);
    assert_eq!(ran.code, 130, "{ran:?}");
    assert!(ran.out.contains("there is no verdict"), "{ran:?}");
}
