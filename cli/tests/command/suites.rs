//! The subcommand `test`, with programs of C, Rust, Go and Python.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use serde_json::Value;
use tempfile::{TempDir, tempdir};

use crate::Ran;

/// Two threads each add one. With `atomic`, no update is lost; with `patient`, one must answer within 100 ms.
const COUNTER: &str = r#"
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

static atomic_int count;

static void *add(void *mode) {
    if (strcmp(mode, "racy") == 0) count = count + 1; else count++;
    return (void *)(long)getppid();
}

int main(int words, char **word) {
    pthread_t threads[2];
    for (int i = 0; i < 2; i++) pthread_create(&threads[i], NULL, add, word[1]);
    if (strcmp(word[1], "patient") == 0) usleep(100000);
    else for (int i = 0; i < 2; i++) pthread_join(threads[i], NULL);
    return count != 2;
}
"#;

/// A folder with the files of a project, and with the cache of its user.
struct Project(TempDir);

impl Project {
    fn of(files: &[(&str, &str)]) -> Project {
        let project = Project(tempdir().expect("a folder"));
        for (name, content) in [("empty", "")].iter().chain(files) {
            let path = project.path(name);
            fs::create_dir_all(path.parent().expect("it is absolute")).expect("it is writable");
            fs::write(path, content).expect("it is writable");
        }
        project
    }

    fn of_counter() -> Project {
        let project = Project::of(&[("counter.c", COUNTER)]);
        let mut compiler = Command::new("cc");
        compiler.args(["-g", "-pthread", "counter.c", "-o", "counter"]);
        assert_eq!(Ran::of(compiler.current_dir(project.path(""))).code, 0);
        project
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join("project").join(name)
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_stormglass"));
        command.args(arguments).current_dir(self.path(""));
        command
            .env("STORMGLASS_CACHE", self.0.path().join("cache"))
            .env("OF_USER", "secret-of-user");
        command
            .env("CARGO_TARGET_DIR", self.0.path().join("target"))
            .env_remove("CARGO_MANIFEST_DIR");
        command
    }

    /// Runs a line whose arguments have no spaces.
    fn run(&self, line: &str) -> Ran {
        Ran::of(&mut self.command(&Vec::from_iter(line.split(' '))))
    }

    /// Asserts that the log of a test's failure replays exactly, from a folder outside of the project.
    #[track_caller]
    fn assert_replays(&self, test: &Value) {
        let log = self.path(test["failures"][0]["log"].as_str().expect("it has a log"));
        let mut replay = self.command(&["replay", "--json", crate::text(&log)]);
        let ran = Ran::of(replay.current_dir(self.0.path()));
        assert_eq!((ran.code, &ran.object()["verdict"]), (0, &"exact".into()), "{ran:?}");
        assert!(!fs::read_to_string(log).expect("it is text").contains("secret-of"));
    }
}

/// The results of `--json`, by the names of their tests.
fn by_name(ran: &Ran) -> BTreeMap<String, Value> {
    let tests = ran.object()["tests"].as_array().cloned().expect("it lists them");
    tests.into_iter().map(|it| (it["name"].as_str().expect("a name").to_owned(), it)).collect()
}

#[track_caller]
fn assert_statuses(ran: &Ran, expected: &[(&str, &str)]) {
    let tests = by_name(ran);
    let found = tests.iter().map(|(name, test)| (&**name, test["status"].as_str().unwrap_or("")));
    assert_eq!(BTreeMap::from_iter(found), expected.iter().copied().collect(), "{ran:?}");
}

#[test]
fn a_lost_update_is_found_and_only_its_finder_replays_the_log_without_trust() {
    let project = Project::of_counter();
    let ran = project.run("test -j1 --json --junit report.xml -- ./counter racy");
    assert_statuses(&ran, &[("./counter racy", "failed")]);
    assert_eq!(ran.code, 1);
    let test = &by_name(&ran)["./counter racy"];
    project.assert_replays(test);
    let report = fs::read_to_string(project.path("report.xml")).expect("it is written");
    assert!(report.contains(r#"name="./counter racy"><failure"#), "{report}");

    let log = test["failures"][0]["log"].as_str().expect("it has a log");
    let forged = fs::read_to_string(project.path(log)).expect("it is text");
    fs::write(project.path("forged.json"), forged.replace("./counter", "./another"))
        .expect("written");
    project.run("replay forged.json").assert_refused(&["--trust-log"]);
    fs::remove_dir_all(project.0.path().join("cache")).expect("it exists");
    project.run(&format!("replay {log}")).assert_refused(&["--trust-log"]);
    assert_eq!(project.run(&format!("replay {log} --as-written --trust-log --json")).code, 0);
}

#[test]
#[ignore = "slow"]
fn correct_programs_pass_until_the_stalls_exceed_their_timeouts() {
    let project = Project::of_counter();
    for mode in ["atomic", "patient"] {
        let ran = project.run(&format!("test -j1 --seeds 30 -- ./counter {mode}"));
        assert!(ran.code == 0 && ran.out.contains(&format!("./counter {mode}: passed")), "{ran:?}");
    }
    assert_eq!(project.run("test -j1 --longest-stall 1s -- ./counter patient").code, 1);
}

#[test]
fn arguments_and_variables_stay_text_in_the_printed_manifest() {
    let project = Project::of(&[("secrets.env", "TOKEN=secret-of-file\n")]);
    let script = r#"[ "$1$2$TEXT" = "{index}<{{name}} '\" ${TOKEN#secret-of-}$OF_USER" ]"#;
    let variable = "TEXT={{name}} '\" file";
    let options = ["test", "--env", variable, "--env-file", "secrets.env", "--print-manifest"];
    let words = ["sh", "-c", script, "\\\u{7f}\n", "{index}", "<"];
    let ran = Ran::of(project.command(&options).args(words));
    assert!(ran.code == 0 && !ran.out.contains("secret-of-file"), "{ran:?}");
    fs::write(project.path("saved.toml"), ran.out).expect("it is writable");
    let ran = project.run("campaign saved.toml --seeds 1");
    assert_eq!(ran.code, 0, "{ran:?}");
}

#[test]
fn a_failure_without_faults_is_compared_with_a_native_run() {
    let project = Project::of(&[("secrets", "OF_FILE=a-long-secret")]);
    for (command, natively) in [
        ("false", "fails".into()),
        ("printenv OF_USER", "passes".into()),
        ("--env-file secrets printenv OF_FILE OF_USER", "passes".into()),
        ("--no-native-run false", Value::Null),
    ] {
        let ran = project.run(&format!("test -j1 --json {command}"));
        let test = &ran.object()["tests"][0];
        assert_eq!((ran.code, &test["status"]), (1, &"fails_without_faults".into()), "{ran:?}");
        assert_eq!(test["natively"], natively);
    }
}

#[test]
fn bad_input_is_refused() {
    let project = Project::of(&[]);
    for (line, problem) in [
        ("test", "PROGRAM"),
        ("test -- ./missing", "there is no executable"),
        ("test -- ./empty", "is not executable"),
        ("test -- cargo run", "only `cargo test`"),
        ("test -- go run .", "only `go test`"),
        ("test --seeds 5.. -- true", "need an end"),
        ("test --env TOKEN -- true", "--env-file"),
        ("test --mount missing -- true", "missing: No such file"),
        ("test --longest-stall 2h -- true", "from 0s to 1h"),
    ] {
        project.run(line).assert_refused(&[problem]);
    }
}

#[test]
fn a_program_that_embeds_the_command_makes_the_runs_itself() {
    let folder = tempdir().expect("a folder");
    let ran =
        crate::run(&["test", "--seeds", "1", "--out", crate::text(folder.path()), "/bin/true"]);
    assert!(ran.code == 0 && ran.out.contains("/bin/true: passed 2 runs"), "{ran:?}");
}

const RUST: &str = r#"
/// ```
/// assert!(false);
/// ```
pub fn documented() {}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering::SeqCst};

    #[test]
    fn serial() {
        assert_eq!(std::fs::read_to_string("data").unwrap(), env!("CARGO_PKG_NAME"));
        assert!(std::env::var("OF_CONFIG").unwrap().ends_with("$\"config"));
    }

    #[test]
    #[ignore]
    fn serial_too() {}

    #[test]
    fn filtered() {}

    #[test]
    fn racy() {
        let count = AtomicU32::new(0);
        std::thread::scope(|scope| {
            for _ in 0..2 {
                scope.spawn(|| count.store(count.load(SeqCst) + 1, SeqCst));
            }
        });
        assert_eq!(count.load(SeqCst), 2, "{:?}", std::env::var("OF_CONFIG").map(|it| it.len()));
    }
}
"#;

#[test]
#[ignore = "slow"]
fn cargo_builds_and_filters_and_each_test_runs_alone() {
    let package =
        "[package]\nname = 'queue'\nedition = '2021'\n[[test]]\nname = 'own'\nharness = false";
    let project = Project::of(&[
        ("Cargo.toml", "[workspace]\nmembers = ['queue']\nresolver = '2'"),
        (".cargo/config.toml", "[env]\nOF_CONFIG = 'secret-of-$\"config'"),
        ("queue/Cargo.toml", package),
        ("queue/data", "queue"),
        ("queue/src/lib.rs", RUST),
        ("queue/tests/own.rs", "fn main() {}"),
    ]);
    let ran = project.run("test -j1 --json -- cargo test -p queue -- --skip filtered");
    let expected = [
        ("queue tests::serial", "passed"),
        ("queue tests::serial_too", "skipped"),
        ("queue tests::racy", "failed"),
        ("queue/own", "passed"),
    ];
    assert_statuses(&ran, &expected);
    let tests = by_name(&ran);
    assert_eq!(tests["queue tests::serial"]["seeds"], 0);
    assert!(ran.out.contains("1 doc test is not simulated"), "{ran:?}");
    fs::write(project.path("queue/src/lib.rs"), RUST).expect("it is writable");
    project.run("test -- cargo test --lib nothing").assert_refused(&["has no test to run"]);
    project.assert_replays(&tests["queue tests::racy"]);

    let ran = project.run("test -- cargo test --lib serial_too");
    assert!(ran.code == 1 && ran.out.contains("each test is skipped"), "{ran:?}");
    for flags in ["--unknown", "--lib -- --unknown"] {
        let ran = project.run(&format!("test -- cargo test {flags}"));
        assert!(ran.code == 2 && ran.errors.contains("unknown'"), "{ran:?}");
    }
}

const GO: &str = r#"package queue

import ("os"; "testing")

func TestData(t *testing.T) { if _, err := os.Stat("queue_test.go"); err != nil { t.Fatal(err) } }
func TestDataIsWrong(t *testing.T) { t.Fatal("wrong") }
func TestSkips(t *testing.T) { t.Skip() }
func TestParts(t *testing.T) {
    t.Run("chosen", func(t *testing.T) {})
    t.Run("skipped", func(t *testing.T) { t.Skip() })
    t.Run("other", func(t *testing.T) { t.Fail() })
}
func TestFiltered(t *testing.T) { t.Fail() }
"#;

#[test]
#[ignore = "slow"]
fn go_builds_and_filters_and_each_test_runs_alone() {
    let project = Project::of(&[("go.mod", "module example\n"), ("queue/queue_test.go", GO)]);
    let ran = project
        .run("test --seeds 1 --json -- go test ./... -run (Data|Skips)|Parts/chosen|Parts/skip");
    let expected = [
        ("./queue TestData", "passed"),
        ("./queue TestDataIsWrong", "fails_without_faults"),
        ("./queue TestSkips", "skipped"),
        ("./queue TestParts", "passed"),
    ];
    assert_statuses(&ran, &expected);
    assert!(ran.out.contains("TestParts/skipped is skipped"), "{ran:?}");
    let refused = project.run("test -- go test ./queue -unknown");
    assert!(refused.code == 2 && refused.errors.contains("-unknown"), "{refused:?}");
    project.assert_replays(&by_name(&ran)["./queue TestDataIsWrong"]);
}

/// Two threads each add one to a file.
const RACE: &str = r#"
import threading

def test_racy():
    def add():
        with open("/tmp/count", "r+") as file:
            count = int(file.read())
            file.seek(0)
            file.write(str(count + 1))
    open("/tmp/count", "w").write("0")
    threads = [threading.Thread(target=add) for _ in range(2)]
    [thread.start() for thread in threads]
    [thread.join() for thread in threads]
    assert open("/tmp/count").read() == "2"
"#;

const PYTEST: &str = r#"
import os, pytest

@pytest.mark.parametrize("text", ["{index} ::'\"[", "filtered"])
def test_text(text): assert text != "filtered"

@pytest.mark.parametrize("path", [__file__])
def test_path(path): pass

def test_skips(): pytest.skip("not today")

def test_exits(): os._exit(0)
"#;

const PYTHON: &str = "/usr/bin/python3";

#[test]
#[ignore = "slow"]
fn pytest_lists_and_filters_and_each_test_continues_after_the_imports() {
    let project = Project::of(&[("test_race.py", RACE), ("tests/test_more.py", PYTEST)]);
    let line = [
        "test",
        "-j1",
        "--json",
        "--shrink-for",
        "1s",
        PYTHON,
        "-m",
        "pytest",
        "-k",
        "not filtered",
    ];
    let ran = Ran::of(&mut project.command(&line));
    let file = fs::canonicalize(project.path("tests/test_more.py")).expect("it exists");
    let with_path = format!("tests/test_more.py::test_path[{}]", file.display());
    let expected = [
        (&*with_path, "passed"),
        ("test_race.py::test_racy", "failed"),
        ("tests/test_more.py::test_text[{index} ::'\"[]", "passed"),
        ("tests/test_more.py::test_skips", "skipped"),
        ("tests/test_more.py::test_exits", "passed"),
    ];
    assert_statuses(&ran, &expected);
    let tests = by_name(&ran);
    assert_eq!(tests["tests/test_more.py::test_skips"]["reason"], "not today");
    let exits_early = |name: &str| tests[name]["gaps"].to_string().contains("an early exit");
    assert!(exits_early("tests/test_more.py::test_exits") && !exits_early(&with_path), "{ran:?}");
    let test = &tests["test_race.py::test_racy"];
    project.assert_replays(test);
    let log = project.path(test["failures"][0]["log"].as_str().expect("it has a log"));
    assert!(has_snapshot(&fs::read_to_string(log).expect("it is text")));
    project.run(&format!("test {PYTHON} -m pytest -k nothing")).assert_refused(&["has no test"]);
}

fn has_snapshot(manifest: &str) -> bool {
    manifest.contains("ready = { output")
}

#[test]
#[ignore = "slow"]
fn a_script_continues_after_its_imports_unless_they_start_threads() {
    let project = Project::of(&[
        ("race.py", RACE),
        ("calls.py", "import race\nassert __name__ == '__main__'\nrace.test_racy()"),
        ("imports.py", "import calling"),
        ("calling.py", "import race\nrace.test_racy()"),
    ]);
    for (script, continues) in [("calls.py", true), ("imports.py", false)] {
        let ran = project.run(&format!("test --print-manifest {PYTHON} -S {script}"));
        assert_eq!((ran.code, has_snapshot(&ran.out)), (0, continues), "{ran:?}");
    }
    let ran = project.run(&format!("test -j1 --json --shrink-for 1s {PYTHON} -S calls.py"));
    assert_eq!(ran.object()["tests"][0]["status"], "failed", "{ran:?}");
    let ran = project.run(&format!("test {PYTHON} -m unittest race"));
    assert!(ran.code == 1 && ran.out.contains("unittest has run no test"), "{ran:?}");
}

#[test]
#[ignore = "slow"]
fn the_script_of_the_readme_has_the_race_that_it_shows() {
    let readme = fs::read_to_string("../README.md").expect("it is text");
    let (_, rest) = readme.split_once("```python\n").expect("it has a script");
    let [script, _, console] = Vec::from_iter(rest.split("```").take(3))[..] else {
        panic!("{rest}")
    };
    let ran = Project::of(&[("counter.py", script)]).run(&format!("test -- {PYTHON} counter.py"));
    let shown = Vec::from_iter(console.lines().skip(2));
    assert!(
        ran.code == 1 && shown.len() == 2 && shown.iter().all(|it| ran.out.contains(it)),
        "{ran:?}"
    );
}
