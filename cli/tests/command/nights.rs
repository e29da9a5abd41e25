//! Campaigns of manifests with a ledger.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::fs;
use std::path::Path;
use std::process::Command;

use stormglass_campaign::internal::Extras;
use stormglass_campaign::{Job, JobResult, Options, Part, Registry, Reporter, SeedSet};
use stormglass_manifest::Manifest;
use stormglass_nightly::{Ledger, Morning, Night};
use tempfile::tempdir;

use crate::manifests::{project, stormglass};
use crate::text;

/// Runs Git, and returns its output.
fn git(folder: &Path, line: &str) -> String {
    let mut command = Command::new("git");
    command.args(["-c", "user.name=a", "-c", "user.email=a@example.test"]).args(line.split(' '));
    let output = command.current_dir(folder).output().expect("Git is installed");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

#[test]
#[ignore = "slow"]
fn a_bisection_replays_with_each_version_of_a_manifest_in_another_folder() {
    let manifest =
        "name = 'job'\nfaults.only = []\nnodes.job = { run = 'sh main', must_end = true }";
    for is_absolute in [false, true] {
        let folder = tempdir().expect("a folder");
        let here = &folder.path().join("repository");
        let file = here.join("job/stormglass.toml");
        fs::create_dir_all(here.join("job")).expect("the folder is writable");
        fs::write(&file, manifest).expect("the folder is writable");
        git(here, "init -q");
        let commit = |script: &str| {
            fs::write(here.join("job/main"), script).expect("the folder is writable");
            git(here, "add job");
            git(here, "commit -q -m change");
            git(here, "log -1 --format=%h") + " change"
        };
        let named = if is_absolute { text(&file) } else { "job/stormglass.toml" };
        let program = env!("CARGO_BIN_EXE_stormglass");
        let night =
            format!("campaign {named} --seeds 1 --ledger ledger --json --bisect-with {program}");
        commit("exit 0");
        assert_eq!(stormglass(here, &night).code, 0);
        let commits = ["true", "exit 3", "true; exit 3"].map(commit);
        let morning = stormglass(here, &night).object();
        assert_eq!(morning["failures"][0]["origin"]["commit"], commits[1], "{morning}");
    }
}

/// The morning after a night that had time for so many swept runs, and for no seed. Also returns the reports that the
/// ledger keeps.
fn night_without_seed(swept_runs: u64) -> (Morning, String) {
    let folder = project(
        "name = 'store'
        faults.only = ['crash']
        nodes.db.run = \"sh -c 'sleep 1; echo kept >/tmp/data; sleep 999'\"",
    );
    let (here, ledger_folder) = (folder.path(), folder.path().join("ledger"));
    let manifest = Manifest::open(&here.join("stormglass.toml")).expect("it is valid");
    let registry = Registry::new().with_list(vec![manifest.listed().expect("it starts")]);
    let options = |seeds| Options { out: here.join("logs"), ..Options::new(seeds) };
    let (wanted, ledger) = (options(0..3), Ledger::open(&ledger_folder).expect("it is new"));
    let mut jobs = [Job::new("store", None, &wanted)];
    let night = Night::begin(ledger, &registry, &mut jobs, &wanted);
    let scenario = jobs[0].build(&registry).expect("it is known");
    let extras = Extras { swept_runs, ..Extras::default() };
    let part = Part::search_with(&*scenario, &options(0..0), extras);
    let (missing, deadly) = (SeedSet::default(), SeedSet::default());
    let report = Reporter::new(&*scenario, &wanted).report(JobResult { part, missing, deadly });
    assert_eq!((report.seeds_run, report.swept_runs()), (0, swept_runs), "{report}");
    let (morning, ledger) = night.end(&[report], None);
    ledger.save().expect("the folder is writable");
    (morning, fs::read_to_string(ledger_folder.join("reports.jsonl")).unwrap_or_default())
}

#[test]
fn a_night_without_a_seed_passes_only_after_a_sweep_and_is_not_kept_for_comparisons() {
    for (swept_runs, passes) in [(1, true), (0, false)] {
        let (morning, reports) = night_without_seed(swept_runs);
        assert_eq!((morning.has_passed(), morning.is_valid(), &*reports), (passes, true, ""));
        assert_eq!(morning.searched[0].missing.is_empty(), passes);
    }
}
