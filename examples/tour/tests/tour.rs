//! The first command of the README, and the commands that it prints.

use std::path::Path;
use std::process::Command;

/// True on success, and all output.
fn tour(folder: &Path, arguments: &[&str]) -> (bool, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_stormglass-tour"));
    let output = command.args(arguments).current_dir(folder).output().expect("it starts");
    let text = String::from_utf8([output.stdout, output.stderr].concat()).expect("it prints text");
    (output.status.success(), text)
}

#[test]
fn the_bug_is_explained_and_its_log_replays() {
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let (success, text) = tour(folder.path(), &[]);
    assert!(success && text.matches("seeds pass").count() == 4, "{text}");
    assert!(text.contains("VIOLATED: announced readiness survives a restart"), "{text}");
    let file = |extension| {
        let mut words = text.split_whitespace();
        words.find(|word| word.ends_with(extension)).expect("the file is named")
    };
    let page = std::fs::read_to_string(folder.path().join(file(".html"))).expect("it exists");
    assert!(page.contains("announced readiness survives a restart"));

    let (success, story) = tour(folder.path(), &[file(".json")]);
    assert!(success && story.contains("CRASHES") && story.contains("replay: exact"), "{story}");
    let (success, error) = tour(folder.path(), &["missing.json"]);
    assert!(!success && error.contains("missing.json"), "{error}");
}
