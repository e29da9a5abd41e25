//! Tools see which mounted files are stale, and other checkouts give the same runs.

use std::fs::File;
use std::process::Command;
use std::time::{Duration, UNIX_EPOCH};

use stormglass_campaign::Runnable as _;

use crate::Project;
use crate::checkers::project;

impl Project {
    /// Sets the time of a file to so many milliseconds after a date that is later than that of runs.
    fn dated(self, file: &str, milliseconds: u64) -> Project {
        let time = UNIX_EPOCH + Duration::from_millis(1_900_000_000_000 + milliseconds);
        let file = File::open(self.0.path().join(file)).expect("it exists");
        file.set_modified(time).expect("it is ours");
        self
    }

    /// Runs a script in its folder, outside of the simulator.
    pub fn after(self, script: &str) -> Project {
        let status = Command::new("sh").args(["-ec", script]).current_dir(self.0.path()).status();
        assert!(status.expect("the shell starts").success(), "{script}");
        self
    }

    fn hashes(&self, seeds: u64) -> Vec<String> {
        let scenario = self.open().expect("it is valid").scenario().expect("its nodes start");
        let runs = (0..seeds).map(|seed| scenario.run(seed, false));
        runs.inspect(|run| assert_eq!(run.detail, None)).map(|run| run.chain).collect()
    }
}

/// Asserts that a build replaces a good `target` by a bad `source` only while that is newer.
fn assert_rebuilds(mut project: Project) {
    project = project.with("source", "exit 7").with("target", "exec sleep 1000");
    project = project.dated("source", 1).dated("target", 3);
    project.assert_passes(1);
    project = project.dated("source", 4);
    project.assert_fails(1, "", "status 7");
    project.dated("source", 1).assert_passes(1);
}

#[test]
fn preparations_and_runs_see_which_file_is_newer() {
    let build = "chmod +x source; find source -newer target -exec cp source target ';'";
    for keys in
        ["prepare = 'sh build'\nrun = 'sh target'", "run = 'sh -c \". ./build; . ./target\"'"]
    {
        assert_rebuilds(project(&format!("[nodes.app]\n{keys}")).with("build", build));
    }
}

#[test]
#[ignore = "needs make"]
fn make_rebuilds_a_chain_of_stale_targets() {
    let rules = "target: middle\n\tcp middle target\nmiddle: source\n\tcp source middle\n";
    let project = project("[nodes.app]\nprepare = 'make'\nrun = 'sh target'");
    assert_rebuilds(project.with("Makefile", rules).with("middle", "").dated("middle", 2));
}

#[test]
fn copies_and_dates_of_files_are_the_same_in_each_checkout() {
    let [first, second] = [[0, 5_000], [9_000, 7_000]].map(|[a, b]| {
        let keys = "prepare = 'sh copy /tmp/1 true'\nrun = 'sh copy /tmp/2 \"sleep 1000\"'";
        let script = "set -e; mkdir $1; cp -p a b $1; date -r a >$1/date; exec $2";
        let project = project(&format!("[nodes.app]\n{keys}")).with("copy", script);
        project.with("a", "").with("b", "").dated("a", a).dated("b", b).hashes(1)
    });
    assert_eq!(first, second);
}

const COMPILE: &str = "/usr/bin/python3 -m compileall -q --invalidation-mode timestamp helper.py";

#[test]
#[ignore = "needs Python"]
fn python_uses_bytecode_only_if_it_is_valid() {
    // The bytecode exits with 3, and the source with 4.
    let compiled = |keys: &str, time| {
        project(&format!("[nodes.app]\nrun = '/usr/bin/python3 -Sc \"import helper\"'\n{keys}"))
            .with("other.py", "raise SystemExit(5)")
            .with("helper.py", "raise SystemExit(3)")
            .dated("helper.py", 5_000)
            .after(COMPILE)
            .with("helper.py", "raise SystemExit(4)")
            .dated("helper.py", time)
    };
    for (keys, time, status) in [
        ("", 5_000, "status 3"),
        ("", 6_000, "status 4"),
        ("", 4_000, "status 4"),
        ("prepare = 'mv other.py helper.py'", 5_000, "status 5"),
        ("files = { '/project/helper.py' = 'other.py' }", 5_000, "status 5"),
    ] {
        compiled(keys, time).assert_fails(1, "", status);
    }
}

#[test]
#[ignore = "needs Python"]
fn runs_are_the_same_with_valid_stale_and_no_bytecode() {
    for keys in [String::new(), format!("prepare = '{COMPILE}'")] {
        let script =
            "import os, time\nopen('list', 'w').write(str(os.listdir()))\ntime.sleep(1000)";
        let run = "run = '/usr/bin/python3 -Sc \"import helper\"'";
        let project = project(&format!("[nodes.app]\n{run}\n{keys}")).with("helper.py", script);
        let without = project.hashes(2);
        let project = project.after(COMPILE);
        assert_eq!(project.hashes(2), without);
        assert_eq!(project.dated("helper.py", 0).hashes(2), without);
    }
}

#[test]
#[ignore = "needs Python"]
fn only_a_preparation_leaves_bytecode_on_the_disk() {
    // With -E, Python ignores its variables.
    let script = "/usr/bin/python3 -SE -c 'import a'; /usr/bin/python3 -S -c 'import b'
                  echo found $(find . -name '*.pyc*' -size +0 | cut -d. -f2) only; exit 1";
    let project = project(&format!("[nodes.app]\nprepare = '{COMPILE}'\nrun = 'sh run'"));
    let project =
        project.with("run", script).with("a.py", "").with("b.py", "").with("helper.py", "");
    project.assert_fails(1, "", "found /__pycache__/helper only");
}
