//! Tests of manifests.
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

mod antithesis;
mod baseline;
mod busy;
mod checkers;
mod compose;
mod databases;
mod deferral;
mod deploys;
mod designs;
mod detours;
mod disks;
mod dns;
mod drafted_flows;
mod drafts;
mod ends;
mod excuses;
mod exec;
mod expensive;
mod failovers;
mod file_times;
mod findings;
mod flows;
mod gaps;
#[cfg(target_arch = "x86_64")]
mod guide;
mod http;
mod images;
mod in_step;
mod installed;
mod keys;
mod known;
mod last;

mod libraries;
mod limits;
mod lines;
mod linux;
mod logs;
mod must_end;
mod operators;
mod options;
mod outside;
mod places;
mod plan;
mod pressed;
mod python_lines;
mod races;
mod reading;
mod reduced;
mod references;
mod routes;
mod sanitizers;
mod schedules;
mod scope;
mod sdks;
mod servers;
mod shapes;
mod spellings;
mod starts;
mod steps;
mod summaries;
mod threads;
mod time;
mod timed_work;
mod uptime;
mod users;
mod volumes;
mod watch;
mod work;
mod workers;
mod workloads;
mod written;

use std::fs;
use std::num::NonZeroUsize;
use std::ops::Range;

use stormglass_campaign::internal::Extras;
use stormglass_campaign::{Options, Report, Run, Runnable as _};
use stormglass_manifest::Manifest;
use stormglass_replay::RawLog;
use tempfile::TempDir;

/// A folder with a manifest and further files.
struct Project(TempDir);

impl Project {
    fn new(manifest: &str) -> Project {
        Project(TempDir::new().expect("a folder")).with("stormglass.toml", manifest)
    }

    fn with(self, file: &str, content: impl AsRef<[u8]>) -> Project {
        fs::write(self.0.path().join(file), content).expect("the folder is writable");
        self
    }

    /// The same project with another text in its manifest. It keeps its prepared files.
    fn edited(self, old: &str, new: &str) -> Project {
        let text = fs::read_to_string(self.0.path().join("stormglass.toml")).expect("it exists");
        assert!(text.contains(old), "{text}");
        self.with("stormglass.toml", text.replace(old, new))
    }

    fn open(&self) -> Result<Manifest, String> {
        let file = self.0.path().join("stormglass.toml");
        Manifest::open(&file).map_err(|error| self.without_folder(error))
    }

    fn without_folder(&self, error: impl ToString) -> String {
        error.to_string().replace(&format!("{}/", self.0.path().display()), "")
    }

    /// The options of a campaign with one job. Other tests use the other cores, and each further job would start all nodes again.
    fn options(&self, seeds: Range<u64>) -> Options {
        Options { out: self.0.path().join("logs"), jobs: NonZeroUsize::MIN, ..Options::new(seeds) }
    }

    /// The report of a campaign over the first seeds.
    #[track_caller]
    fn report(&self, seeds: u64) -> Report {
        let scenario = self.open().expect("it is valid").scenario().expect("its nodes start");
        scenario.campaign(&Options { shrink_attempts: 20, ..self.options(0..seeds) })
    }

    /// The report of a whole sweep and of seed 0, up to the first failure. Checks that its log replays.
    #[track_caller]
    fn swept(&self) -> Report {
        self.swept_at_most(u64::MAX)
    }

    /// The same with a limit of the runs. A job has thousands of schedules.
    #[track_caller]
    fn swept_at_most(&self, swept_runs: u64) -> Report {
        let scenario = self.open().expect("it is valid").scenario().expect("its nodes start");
        let options = Options { fail_fast: true, shrink_attempts: 10, ..self.options(0..1) };
        let extras = Extras { swept_runs, ..Extras::default() };
        let report = scenario.campaign_with(&options, extras);
        for failure in &report.failures {
            let log = failure.log.as_ref().unwrap_or_else(|| panic!("{report}"));
            let log = RawLog::open(log).expect("it opens");
            assert_eq!(scenario.replay(&log).expect("it is valid").verdict, "exact");
        }
        report
    }

    /// Asserts that the sweep finds a failure, whose report has these texts.
    #[track_caller]
    fn assert_swept(&self, parts: &[&str]) {
        let report = self.swept();
        let (text, found) = (report.to_string(), report.failures.first());
        assert!(found.is_some_and(|it| report.swept_failures(it) > 0), "{text}");
        assert!(parts.iter().all(|part| text.contains(part)), "{text}");
    }

    /// The first of these seeds that fails.
    #[track_caller]
    fn failure(&self, seeds: u64) -> Option<Run> {
        let scenario = self.open().expect("it is valid").scenario().expect("its nodes start");
        (0..seeds).map(|seed| scenario.run(seed, false)).find(|run| !run.passed)
    }

    /// Asserts that one of these seeds fails with this signature, and with this text in its detail.
    #[track_caller]
    fn assert_fails(&self, seeds: u64, signature: &str, detail: &str) {
        let run = self.failure(seeds).expect("a seed fails");
        let (found, details) = (run.signature.unwrap_or_default(), run.detail.unwrap_or_default());
        assert!(found.starts_with(signature) && details.contains(detail), "{found}: {details}");
    }

    #[track_caller]
    fn assert_passes(&self, seeds: u64) {
        assert_eq!(self.failure(seeds).map(|run| (run.seed, run.signature, run.detail)), None);
    }
}
