//! The command in a small workspace with real builds.
#![cfg(unix)]

mod project;

use std::fs;

use project::Project;

#[test]
fn the_daily_command_runs_only_the_checks_that_a_change_affects() {
    let mut project = Project::new();
    assert_eq!(project.passes("test"), ["base", "lint", "other", "user"]);
    assert_eq!(project.passes("test"), [""; 0]);
    let code = "pub fn answer() -> u8 { std::hint::black_box(42) }";
    project.write("base/lib.rs", code);
    assert_eq!(project.passes("test"), ["base", "user"]);
    project.write("base/lib.rs", &format!("{code} // The test of `user` stays the same."));
    assert_eq!(project.passes("test"), ["base"]);
    project.write("base/data.txt", "a file that only the tests of its package read");
    assert_eq!(project.passes("test"), ["base"]);
    project.write("manual.md", "a good page");
    assert_eq!(project.passes("test"), ["lint", "other"]);
    project.seeds = "0..9";
    assert_eq!(project.passes("test"), ["base", "lint", "other", "user"]);
    assert_eq!(project.passes("test user"), ["user"]);
    assert_eq!(project.passes("gate"), ["base", "guide", "lint", "other", "user"]);
}

#[test]
fn a_check_fails_until_it_is_mended() {
    let project = Project::new();
    project.passes("gate");
    project.write("manual.md", "a bad page");
    project.write("base/lib.rs", "pub fn answer() -> u8 { 41 }");
    for _ in 0..2 {
        project.assert_ends("test", 1, &["FAILED  tests", "lint has failed:\na bad page"]);
    }
    project.git("checkout .");
    project.passes("test");
}

#[test]
fn a_slow_test_runs_in_the_gate_and_after_a_change_of_its_file() {
    let project = Project::new();
    project.passes("test");
    let slow =
        |answer| format!("#[test] #[ignore] fn long() {{ assert_eq!(base::answer(), {answer}) }}");
    project.write("base/tests/slow.rs", &slow(41));
    for _ in 0..2 {
        project.assert_ends("test", 1, &["passed  tests", "FAILED  slow tests"]);
    }
    project.assert_ends("gate", 1, &["FAILED  tests"]);
    project.write("base/tests/slow.rs", &slow(42));
    project.assert_ends("test", 0, &["passed  slow tests"]);
    project.write("base/data.txt", "");
    assert!(!project.assert_ends("test", 0, &["passed  tests"]).contains("slow tests"));
}

#[test]
fn each_group_of_this_repository_has_a_shard() {
    let read = |text: &str| text.parse::<toml::Table>().unwrap();
    let checks = read(include_str!("../../../.ci/checks.toml"));
    let nextest = read(include_str!("../../../.config/nextest.toml"));
    for group in nextest["test-groups"].as_table().unwrap().keys() {
        let selection = format!("--run-ignored all -E 'group({group})'");
        let mut shards = checks["shards"].as_array().unwrap().iter();
        assert!(
            shards.any(|shard| shard["run"].as_str().unwrap().ends_with(&selection)),
            "{group}"
        );
    }
}

#[test]
fn a_warm_gate_sees_changes_of_files_with_their_old_dates_and_sizes() {
    let project = Project::new();
    project.passes("gate");
    for (code, verdict) in [("41", "FAILED  tests"), ("4;", "FAILED  build")] {
        project.write("base/lib.rs", &format!("pub fn answer() -> u8 {{ {code} }}"));
        project.assert_ends("gate", 1, &[verdict]);
    }
}

#[test]
fn a_new_clone_uses_the_builds_of_another() {
    let mut project = Project::new();
    project.assert_ends("gate", 0, &["Compiling"]);
    project.switch_to_a_clone();
    let text = project.assert_ends("gate", 0, &["3 passed"]);
    assert!(!text.contains("Compiling"), "{text}");
}

#[test]
fn the_mirror_has_only_the_files_of_the_checkout() {
    let project = Project::new();
    project.passes("exec true");
    for file in ["stray", "stray.ignored", "base/lib.rs"] {
        fs::write(project.mirror().join(file), "left by a test").unwrap();
    }
    fs::remove_file(project.checkout.join("manual.md")).unwrap();
    project.write("manual.md/a new file", "new");
    project.write("private.ignored", "");
    project.passes("exec true");
    let read = |file| fs::read_to_string(project.mirror().join(file)).ok();
    assert_eq!(["stray", "stray.ignored", "private.ignored"].map(read), [None, None, None]);
    assert_eq!(read("manual.md/a new file").unwrap(), "new");
    assert!(read("base/lib.rs").unwrap().contains("42"));
}

#[test]
fn the_changes_of_a_command_reach_the_checkout() {
    let project = Project::new();
    project.write("script", "echo new >new.md; echo changed >manual.md; rm script");
    project.passes("exec sh script");
    let read = |file| fs::read_to_string(project.checkout.join(file)).unwrap_or_default();
    assert_eq!(["new.md", "manual.md", "script"].map(read), ["new\n", "changed\n", ""]);
}

#[test]
fn a_folder_with_other_files_is_not_overwritten() {
    let project = Project::new();
    project.git("clone --quiet . ../mirror");
    fs::write(project.mirror().join("work"), "").unwrap();
    project.assert_ends("test", 2, &["is no mirror"]);
    assert!(project.mirror().join("work").exists());
}

#[test]
fn shards_run_by_name_or_after_the_gate() {
    let project = Project::new();
    project.assert_ends("shards", 0, &[r#"["broken","long"]"#]);
    assert_eq!(project.passes("gate --shard long"), ["long"]);
    project.assert_ends("gate --all", 1, &["passed  tests", "FAILED  broken", "passed  long"]);
    project.assert_ends("gate --shard short", 2, &["use one of broken, long"]);
}
