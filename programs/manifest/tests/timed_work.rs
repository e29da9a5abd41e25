//! Time passes for a job that works: its clocks advance, and its busy loops lose the processor.

use std::fs;
use std::path::Path;
use std::process::Command;

use stormglass_campaign::Runnable as _;
use stormglass_replay::RawLog;

use crate::Project;

const JOB: &str = "allow_exit = [0]";
const NO_FAULTS: &str = "faults.only = []";
/// Fails if two readings of the clock are equal.
const READS_TWICE: &str = "[ $EPOCHREALTIME != $EPOCHREALTIME ] || exit 3";

/// A project whose node `test` runs a script of bash.
fn project(script: &str, keys: &str, faults: &str) -> Project {
    Project::new(&format!("name = 'test'\n{faults}\n[nodes.test]\nrun = 'bash main'\n{keys}"))
        .with("main", script)
}

impl Project {
    /// Builds `./program` from a file of the folder `timed_work`.
    fn built(self, compiler: &str, file: &str) -> Project {
        let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/timed_work").join(file);
        let mut words = compiler.split(' ');
        let mut command = Command::new(words.next().unwrap());
        command.args(words).arg("-o").arg(self.0.path().join("program")).arg(source);
        command.env("GOCACHE", Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("go"));
        assert!(command.status().unwrap().success(), "{compiler}");
        self
    }
}

#[test]
fn the_clocks_of_jobs_advance_and_a_key_changes_that() {
    let reads = |keys| project(&format!("{READS_TWICE}; sleep 1"), keys, NO_FAULTS);
    for keys in [JOB, "must_end = true"] {
        reads(keys).assert_passes(1);
    }
    reads("must_end = true\nwork_takes_time = false").assert_fails(1, "", "status 3");
    let server = |keys| project(&format!("{READS_TWICE}; sleep 1d"), keys, NO_FAULTS);
    server("").assert_fails(1, "", "status 3");
    server("work_takes_time = true").assert_passes(1);
}

#[test]
fn each_clock_advances_and_timeouts_stay_right() {
    let project = project("exec ./program", "must_end = true", NO_FAULTS);
    project.built("cc -pthread", "clocks.c").assert_passes(1);
}

#[test]
fn a_log_from_before_keeps_its_run_and_a_new_one_has_its_own() {
    let replayed = |script: &str, keys: &str| {
        let project = project(script, keys, NO_FAULTS);
        let log = project.report(1).failures.remove(0).log.unwrap();
        let is_marked = fs::read_to_string(&log).unwrap().contains("work takes time = true");
        let project = project.edited(keys, JOB);
        let scenario = project.open().unwrap().scenario().unwrap();
        (is_marked, scenario.replay(&RawLog::open(&log).unwrap()).unwrap().verdict)
    };
    // With this key, a log has the same lines as one of release 0.1.5.
    assert_eq!(replayed(READS_TWICE, &format!("{JOB}\nwork_takes_time = false")), (false, "exact"));
    assert_eq!(replayed(&format!("{READS_TWICE}; exit 4"), JOB), (true, "exact"));
}

#[cfg(target_arch = "x86_64")]
mod loops {
    use super::*;

    /// Asserts that the loops of a program end, and make the same rounds beside a busy process.
    fn assert_repeats(compiler: &str, file: &str) {
        // The failure shows the output.
        let project = project("./program && exit 3", JOB, NO_FAULTS).built(compiler, file);
        let run = || project.failure(1).map(|run| (run.detail.unwrap(), run.chain)).unwrap();
        let first = run();
        assert!(
            first.0.contains("status 3") && first.0.contains("rounds"),
            "{compiler}: {first:?}"
        );
        let mut load =
            Command::new("timeout").args(["60", "sha1sum", "/dev/zero"]).spawn().unwrap();
        let second = std::panic::catch_unwind(std::panic::AssertUnwindSafe(run));
        Command::new("kill").arg(load.id().to_string()).status().unwrap();
        load.wait().unwrap();
        assert_eq!(first, second.unwrap(), "{compiler}");
    }

    #[test]
    fn a_loop_of_c_loses_the_processor_in_the_same_round() {
        assert_repeats("cc -pthread", "loops.c");
        assert_repeats("cc -pthread -O2 -s", "loops.c");
    }

    #[test]
    #[ignore = "slow"]
    fn so_do_the_loops_of_other_languages() {
        for (compiler, file) in [
            ("c++ -pthread", "loops.cpp"),
            ("c++ -pthread -O2", "loops.cpp"),
            ("go build", "loops.go"),
            ("rustc --edition=2024", "loops.rs"),
            ("rustc --edition=2024 -O", "loops.rs"),
        ] {
            assert_repeats(compiler, file);
        }
    }

    #[test]
    #[ignore = "slow"]
    fn loops_end_beside_preempted_threads_and_their_logs_replay() {
        let faults = "faults.only = ['give way at call', 'give way in code', 'hold at call', 'hold in code']";
        // A thread may be stopped before its first round, which the program takes for an error.
        let project = project("exec ./program", "must_end = true", faults);
        let project = project.built("cc -pthread -O1", "loops.c");
        let (report, scenario) = (project.report(24), project.open().unwrap().scenario().unwrap());
        assert!(!report.failures.is_empty() && !report.fails_without_faults(), "{report}");
        for failure in &report.failures {
            assert_eq!(failure.signature, "programs end with success [test: SIGABRT]");
            let log = RawLog::open(failure.log.as_ref().unwrap()).unwrap();
            assert_eq!(scenario.replay(&log).unwrap().verdict, "exact");
        }
        project.built("cc -pthread -O1 -DNDEBUG", "loops.c").assert_passes(24);
    }

    #[test]
    #[ignore = "slow"]
    fn no_priority_starves_the_thread_for_which_a_loop_waits() {
        let project =
            project("exec ./program", "must_end = true", "faults.only = ['thread order']");
        project.built("rustc --edition=2024 -O", "loops.rs").assert_passes(24);
    }
}
