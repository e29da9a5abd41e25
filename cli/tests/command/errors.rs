//! Errors: one line on standard error that says what to do, nothing on standard output, exit code
//! 2.

use tempfile::tempdir;

use crate::counter::{Counting, registry};
use crate::logs::{changed, small, small_log, unknown};
use crate::{run, run_with, text};

/// Asserts that a command is refused with one line that contains these texts.
#[track_caller]
fn refused(arguments: &[&str], words: &[&str]) {
    run(arguments).assert_refused(words);
}

#[test]
fn bad_usage_is_refused_in_one_line() {
    refused(&[], &["no command", "--help"]);
    refused(&["--json"], &["no command", "--help"]);
    refused(&["nosuch"], &["'nosuch'", "--help"]);
    refused(&["lisst"], &["'lisst'; a similar", "'list'"]);
    refused(&["run", "counter"], &["--seed"]);
    refused(&["run", "counter", "--seed", "-1"], &["'-1'", "from 0 to 18446744073709551615"]);
    refused(&["campaign", "counter", "--jobs", "0"], &["--jobs", "from 1 to 1024"]);
    refused(&["campaign", "counter", "--jobs", "1025"], &["from 1 to 1024"]);
    refused(&["campaign", "counter", "--jobs", "-1"], &["from 1 to 1024"]);
    for seeds in ["", "x", "..", "..7", "-3..5", "1..2..", "0..=7"] {
        refused(&["campaign", "counter", "--seeds", seeds], &["write 20", "10..30"]);
    }
    for seeds in ["0", "7..7", "7..3"] {
        refused(&["campaign", "counter", "--seeds", seeds], &["empty", "larger"]);
    }
    refused(&["campaign", "counter", "--seeds", "7..", "--planted", "all"], &["an end", "--for"]);
    refused(&["campaign", "counter", "--seeds", "7..", "--part", "1/2"], &["an end", "--for"]);
    refused(&["planted", "--seeds", "7.."], &["an end"]);
    refused(&["campaign", "counter", "--for", "0s"], &["90s or 8h"]);
    refused(&["campaign", "counter", "--for", "soon"], &["90s or 8h"]);
    refused(&["campaign", "counter", "--for", "-3s"], &["90s or 8h"]);
    refused(&["planted", "--seeds", "3..1"], &["empty"]);
}

#[test]
fn similar_names_are_suggested_for_unknown_ones() {
    refused(&["run", "conter", "--seed", "1"], &["\"conter\"", "did you mean counter?"]);
    refused(&["campaign", "xyz"], &["\"xyz\"", "stormglass list"]);
    refused(&["campaign", "counter", "--planted", "answer"], &["did you mean answers-first?"]);
    refused(&["campaign", "all", "--planted", "tells"], &["did you mean tells-once?"]);
    refused(&["run", "counter", "--seed", "1", "--planted", "q"], &["stormglass list"]);
    refused(&["planted", "conter"], &["did you mean counter?"]);
    refused(&["campaign", "conter*"], &["\"conter*\"", "did you mean counter?"]);
    refused(&["planted", "*xyz"], &["\"*xyz\"", "stormglass list"]);
    refused(&["campaign", &"*".repeat(100_000)], &["stormglass list"]);
    refused(&["run", &"x".repeat(100_000), "--seed", "1"], &["stormglass list"]);
}

#[test]
fn a_bug_of_another_scenario_is_refused_with_the_command_that_plants_it() {
    let tally = || Counting { name: "tally", bug: None };
    let registry = registry().with("tally", "nodes count", tally);
    let campaign = ["campaign", "tally", "--planted", "answers-first"];
    let advice = "try stormglass campaign counter --planted answers-first\n";
    run_with(&registry, &campaign).assert_refused(&[advice]);
}

#[test]
fn an_unwritable_folder_is_refused_before_the_campaign() {
    let folder = tempdir().expect("a folder");
    let file = folder.path().join("file");
    std::fs::write(&file, "in the way").expect("the folder is writable");
    let below = file.join("below");
    refused(&["campaign", "counter", "--out", text(&file)], &[text(&file), "--out"]);
    refused(&["campaign", "all", "--out", text(&below)], &[text(&below), "--out"]);
    refused(&["planted", "--out", text(&below)], &[text(&below), "--out"]);
    let out = folder.path().join("out");
    refused(&["planted", "--out", text(&out), "--keep", text(&below)], &[text(&below), "--keep"]);
}

#[test]
fn checking_a_folder_leaves_nothing_behind() {
    let folder = tempdir().expect("a folder");
    let out = folder.path().join("new").join("out");
    let ran = run(&["campaign", "counter", "--seeds", "0..50", "--out", text(&out)]);
    assert_eq!(ran.code, 0, "{ran:?}");
    assert_eq!(std::fs::read_dir(folder.path()).expect("it is there").count(), 0);
}

#[test]
fn malformed_logs_are_refused_with_the_position_of_the_error() {
    let (folder, log) = small_log();
    let file = |name: &str, bytes: &[u8]| {
        let path = folder.path().join(name);
        std::fs::write(&path, bytes).expect("the folder is writable");
        path
    };
    let change = |name: &str, change: fn(&mut serde_json::Value)| changed(&log, name, change);
    let cases = [
        (folder.path().join("missing.json"), "check the path"),
        (folder.path().to_owned(), "is not a regular file; name a file"),
        (file("empty.json", b""), "empty"),
        (file("broken.json", b"{\n  \"format\": x"), "line 2, column"),
        (file("cut.bin", b"STORMGLS\x01"), "ends too early"),
        (change("newer.json", |log| log["format"] = 9.into()), "newer"),
        (change("name.json", |log| log["scenario"] = "x".repeat(300).into()), "200 bytes"),
        (change("key.json", |log| log["a\nb\u{1b}[2J"] = 1.into()), "unknown field"),
        (
            change("nodes.json", |log| {
                log["deviations"] = serde_json::json!([{"nodes": {"count": 9}}])
            }),
            "a cluster of 9",
        ),
    ];
    for (path, words) in &cases {
        for command in ["replay", "story", "shrink"] {
            refused(&[command, text(path)], &[text(path), words]);
        }
        refused(&["replay", "--json", text(path)], &[words]);
    }
    let unknown = [
        (change("scenario.json", |log| log["scenario"] = "cunter".into()), "did you mean counter?"),
        (
            change("bug.json", |log| log["planted"] = "answers".into()),
            "did you mean answers-first?",
        ),
    ];
    for (path, words) in &unknown {
        for command in ["replay", "shrink"] {
            refused(&[command, text(path)], &[text(path), words]);
        }
    }
}

#[test]
fn the_log_of_a_users_scenario_is_refused_with_the_command_that_replays_it() {
    let (folder, log) = small_log();
    let log = unknown(&log);
    let write = |file: &str, code: &str| {
        let path = folder.path().join(file);
        std::fs::create_dir_all(path.parent().expect("it has one")).expect("it is writable");
        std::fs::write(path, code).expect("the folder is writable");
    };
    let (log, project) = (text(&log), text(folder.path()));
    let advises = |line: &str| refused(&["shrink", log, "--prove"], &[&format!(": {line}\n")]);
    let test = format!("STORMGLASS_LOG={log} cargo test");
    let place = format!("--manifest-path {project}/Cargo.toml");
    write("Cargo.toml", "");
    write("tests/other.rs", r#"check(&Plain::new("other"))"#);
    advises(&test);
    write("tests/sums.rs", r#"check(&Plain::new("ledger"))"#);
    advises(&format!("{test} {place} --test sums"));
    write("Cargo.toml", "autotests = false");
    advises(&format!("{test} {place}"));
    let note = std::path::Path::new(log).with_extension("test");
    let note = format!("target/stormglass/{}", note.file_name().expect("it has one").display());
    for hostile in ["bank\nsums; touch x\n", "bank\n--config\n", "bank\nsums\ntouch\n"] {
        write(&note, hostile);
        advises(&format!("{test} {place}"));
    }
    write(&note, "bank\nsums::ledger\n");
    for (command, variable) in [("replay", "LOG"), ("explain", "EXPLAIN"), ("walk", "WALK")] {
        let line = format!("STORMGLASS_{variable}={log} cargo test {place}");
        refused(&[command, log], &[&format!(": {line} -p bank sums::ledger -- --exact\n")]);
    }
    write("examples/simulate/main.rs", r#"cli::main(&registry.with("ledger"))"#);
    advises(&format!("cargo run {place} --example simulate -- shrink {log} --prove"));
}

#[test]
#[ignore = "slow"]
fn logs_are_written_only_to_suitable_files() {
    let (folder, log) = small_log();
    let other = folder.path().join("log.txt");
    refused(&["convert", text(&log), text(&other)], &[".json", ".bin"]);
    refused(&["shrink", text(&log), "--out", text(&other)], &[".json", ".bin"]);
    let below = log.join("below.json");
    refused(&["shrink", text(&log), "--out", text(&below)], &["the file cannot be created there"]);
    let shrunk = folder.path().join("log.shrunk.json");
    std::fs::rename(&log, &shrunk).expect("the folder is writable");
    refused(&["shrink", text(&shrunk)], &["overwritten", "--out"]);
    let named = run(&["shrink", text(&shrunk), "--out", text(&shrunk)]);
    assert_eq!(named.code, 0, "a log that is named explicitly is replaced: {named:?}");
}

#[test]
fn pages_are_written_only_to_suitable_files() {
    let (folder, log) = small_log();
    let before = std::fs::read(&log).expect("the log is there");
    let page = folder.path().join("page.html");
    let same = folder.path().join(".").join(log.file_name().expect("it has a name"));
    for option in ["--html", "--svg"] {
        refused(
            &["story", text(&log), option, text(&same)],
            &[text(&same), "is the replay log itself"],
        );
        let below = log.join("page");
        refused(&["story", text(&log), option, text(&below)], &["cannot be created there"]);
        refused(&["story", text(&log), option, text(folder.path())], &["not a regular file"]);
        let missing = folder.path().join("missing.json");
        refused(&["story", text(&missing), option, text(&page)], &[text(&missing)]);
    }
    let twice = ["story", text(&log), "--html", text(&page), "--svg", text(&page)];
    refused(&twice, &["is named twice"]);
    assert!(!page.exists());
    assert_eq!(std::fs::read(&log).expect("the log is there"), before);
}

#[test]
fn a_file_of_another_kind_is_not_replaced() {
    let (folder, log) = small_log();
    let notes = folder.path().join("notes.json");
    std::fs::write(&notes, "my notes").expect("the folder is writable");
    let planted = ["planted", "--seeds", "0..1", "--out", text(folder.path())];
    let kept = folder.path().join("kept/counter/answers-first.json");
    std::fs::create_dir_all(kept.parent().expect("it has one")).expect("the folder is writable");
    std::fs::copy(&notes, &kept).expect("the folder is writable");
    for (arguments, file) in [
        (&["story", text(&log), "--html", text(&notes)][..], &notes),
        (&["story", text(&log), "--svg", text(&notes)], &notes),
        (&["shrink", text(&log), "--out", text(&notes)], &notes),
        (&["replay", text(&log), "--repair", "--out", text(&notes)], &notes),
        (&["convert", text(&log), text(&notes)], &notes),
        (&[&planted[..], &["--write", text(&notes)]].concat(), &notes),
        (&[&planted[..], &["--keep", text(&folder.path().join("kept"))]].concat(), &kept),
    ] {
        refused(arguments, &[text(file)]);
    }
    refused(&["campaign", "counter", "--junit", text(&notes)], &["is no JUnit report"]);
    for file in [&notes, &kept] {
        assert_eq!(std::fs::read_to_string(file).expect("it is there"), "my notes");
    }
    refused(&[&planted[..], &["--write", "-"]].concat(), &["--write -", "name a file"]);
}

#[test]
#[ignore = "slow"]
fn the_command_chooses_an_unused_name() {
    let (folder, log) = small_log();
    let taken = log.with_extension("shrunk.json");
    std::fs::write(&taken, "mine").expect("the folder is writable");
    let shrunk = run(&["shrink", text(&log)]);
    let other = text(&taken).replace(".shrunk.json", ".shrunk-2.json");
    assert!(shrunk.out.ends_with(&format!("replay {other}\n")), "{shrunk:?}");
    let again = run(&["shrink", text(&log)]);
    assert!(again.out.contains(&format!("continued from {other}")), "{again:?}");

    let late = crate::repair::too_late(folder.path());
    let taken_too = late.with_extension("repaired.json");
    std::fs::write(&taken_too, "mine").expect("the folder is writable");
    let other = text(&taken_too).replace(".repaired.json", ".repaired-2.json");
    for _ in 0..2 {
        let repaired = run(&["replay", text(&late), "--repair"]);
        assert!(repaired.out.ends_with(&format!("replay {other}\n")), "{repaired:?}");
    }
    for taken in [taken, taken_too] {
        assert_eq!(std::fs::read_to_string(taken).expect("it is there"), "mine");
    }
}

#[cfg(unix)]
#[test]
fn a_page_is_written_through_a_link_and_not_in_its_place() {
    let (folder, log) = small_log();
    let [page, link, lost] = ["page", "link", "lost"].map(|name| folder.path().join(name));
    std::fs::write(&page, "<p>old").expect("the folder is writable");
    for (to, from) in [(&page, &link), (&folder.path().join("nowhere"), &lost)] {
        std::os::unix::fs::symlink(to, from).expect("links can be created");
    }
    for option in ["--html", "--svg"] {
        refused(&["story", text(&log), option, text(&lost)], &[text(&lost), "leads nowhere"]);
        assert_eq!(run(&["story", text(&log), option, text(&link)]).code, 0);
        assert!(link.is_symlink() && lost.is_symlink());
        assert!(std::fs::read_to_string(&page).expect("it is there").contains("</svg>"));
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_pipe_is_refused_at_once_and_a_failed_write_names_its_path_once() {
    let folder = tempdir().expect("a folder");
    let pipe = folder.path().join("pipe.json");
    let made = std::process::Command::new("mkfifo").arg(&pipe).status();
    assert!(made.expect("mkfifo is installed").success());
    for command in ["replay", "story", "shrink"] {
        refused(&[command, text(&pipe)], &[text(&pipe), "is not a regular file"]);
    }
    let log = small(folder.path());
    refused(&["story", text(&log), "--html", text(&pipe)], &[text(&pipe), "not a regular file"]);
    // No file can be created in /proc.
    for arguments in
        [["convert", text(&log), "/proc/log.bin"], ["story", text(&log), "--svg=/proc/a"]]
    {
        let errors = run(&arguments).errors;
        assert_eq!(errors.matches("/proc").count(), 1, "{errors}");
    }
}

#[test]
fn a_corpus_without_logs_is_refused() {
    let folder = tempdir().expect("a folder");
    refused(&["corpus", text(folder.path())], &["no .json and no .bin"]);
    let missing = folder.path().join("missing");
    refused(&["corpus", text(&missing)], &["name the folder"]);
}
