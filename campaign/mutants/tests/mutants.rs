//! The program, in the project that `stormglass new` creates.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

/// A module with a mutant that does not compile, and one that never returns. As Windows editors save it.
const MODULE: &str = "\u{feff}pub fn wait(since: std::time::Instant) -> std::time::Duration {\r
    std::time::Instant::now() - since\r
}\r
pub fn spin(mut left: u8) {\r
    while std::hint::black_box(left) != 0 {\r
        left -= 1;\r
    }\r
}\r
";

fn project() -> TempDir {
    let workspace = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap();
    let template = |file| {
        fs::read_to_string(workspace.join("cli/src/commands/new/template").join(file)).unwrap()
    };
    let path = |folder| format!("path = {:?}", workspace.join(folder));
    let manifest = template("manifest.toml")
        .replacen("version = \"0.1\"", &path("machine/core"), 1)
        .replacen("version = \"0.1\"", &path(""), 1)
        .replace("opt-level = 1", "debug = false");
    // Two statements that no property needs. Only the second has an effect.
    let library = template("src/lib.rs")
        .replace("env.respond", "more::spin(1); env.cancel_timer(Timer::Spare); env.respond")
        .replace("    Spread,", "    Spread, Spare,")
        .replace("Input::Timer(Timer::Spread)", "Input::Timer(_)");
    let folder = tempfile::tempdir().unwrap();
    let own = [
        ("Cargo.toml", manifest),
        ("Cargo.lock", fs::read_to_string(workspace.join("Cargo.lock")).unwrap()),
        ("src/lib.rs", library + "pub mod more;\n"),
        ("src/more.rs", MODULE.to_owned()),
    ];
    let command = ["examples/simulate/main.rs", "examples/simulate/scenarios.rs"];
    for (file, text) in own.into_iter().chain(command.map(|file| (file, template(file)))) {
        let path = folder.path().join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    folder
}

/// The exit code, the standard output and the standard error.
fn mutants(project: &TempDir, target: &Path, arguments: &str) -> (Option<i32>, String, String) {
    let output = Command::new(env!("CARGO_BIN_EXE_stormglass-mutants"))
        .args(arguments.split(' '))
        .arg("--profile=dev")
        .envs([("CARGO_NET_OFFLINE", "true"), ("STORMGLASS_STEP_LIMIT", "2s")])
        .env("CARGO_TARGET_DIR", target)
        .current_dir(project)
        .output()
        .unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code(), text(output.stdout), text(output.stderr))
}

#[test]
fn mistakes_are_named_before_anything_is_built() {
    let project = project();
    let refuses = |arguments, problem| {
        let (code, _, error) = mutants(&project, &project.path().join("target"), arguments);
        assert!(
            code == Some(2) && error.lines().count() == 1 && error.contains(problem),
            "{error}"
        );
    };
    refuses("other", "choose among new-project");
    refuses("new-project --bin other", "has no bin \"other\"");
    refuses("new-project --skip .rs", "no mutants to try");
    fs::write(project.path().join("src/more.rs"), "\nfn 1() {}").unwrap();
    refuses("new-project", "more.rs:2: ");
}

#[test]
#[ignore = "slow"]
fn mutants_die_or_survive_for_the_right_reason() {
    let (project, target) = (project(), Path::new(env!("CARGO_TARGET_TMPDIR")));
    let (code, report, errors) = mutants(&project, target, "new-project --json");
    assert_eq!(code, Some(1), "{errors}");
    let report: Value = serde_json::from_str(&report).unwrap();
    assert_eq!(report["invalid"], 1);
    let mutant = |code: &str| {
        let mut all = report["mutants"].as_array().unwrap().iter();
        all.find(|mutant| mutant["code"] == code).unwrap()
    };
    let silent = mutant("env.send(next, Message::Rumour(self.largest));");
    assert_eq!(silent["property"], "all nodes know the same number");
    assert_eq!(silent["families"], Value::Array(Vec::new()));
    assert_eq!(mutant("left -= 1;")["outcome"], "violated");
    assert_eq!(mutant("env.cancel_timer(Timer::Spare);")["outcome"], "unnoticed");
    assert_eq!(mutant("more::spin(1);")["outcome"], "same-runs");
    let mut survivors = report["mutants"].as_array().unwrap().clone();
    survivors.retain(|mutant| {
        let outcome = mutant["outcome"].as_str().unwrap();
        mutant["file"] == "src/lib.rs" && !["violated", "never-seen"].contains(&outcome)
    });
    assert_eq!(survivors.len(), 2, "the template kills all of its own: {survivors:#?}");
    assert_eq!(fs::read_to_string(project.path().join("src/more.rs")).unwrap(), MODULE);

    let (code, text, errors) = mutants(&project, target, "new-project --only env.send");
    assert_eq!(code, Some(0), "{errors}");
    assert!(text.ends_with("new-project: 1 killed, 0 survived, 0 did not compile\n"), "{text}");
}
