//! Coordinators and workers in trouble.

use std::fs::Permissions;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::process::Command;

use crate::project::{PROGRAM, Process, Project, items, seeds_run, wait_until};

/// Checks that a campaign is complete although `lose` removes all data of its exchange.
pub fn outlives_loss(exchange: &str, lose: &mut dyn FnMut(&Project)) {
    let (project, campaign) = (Project::with_bugs("fines"), "campaign bank --seeds 0..3000 --json");
    let coordinator = project.start(&format!("{campaign} --exchange {exchange} --coordinate-only"));
    wait_until(|| project.status(exchange)["queued"].as_u64() > Some(0));
    lose(&project);
    let _worker = project.start(&format!("worker --exchange {exchange}"));
    assert_eq!(project.timeless(&coordinator.wait()), project.timeless(&project.run(campaign)));
}

#[test]
#[ignore = "slow"]
fn seeds_are_offered_again_after_the_folder_is_removed() {
    outlives_loss("exchange", &mut |project| {
        std::fs::rename(project.path("exchange"), project.path("lost")).unwrap()
    });
}

pub fn isolates_deadly_seeds(exchange: &str) {
    let project = Project::with_bugs("kills");
    let campaign = "campaign bank --seeds 0..300 --json --coordinate-only --lease 500ms";
    let mut coordinator = project.start(&format!("{campaign} --exchange {exchange}"));
    let work = || project.start(&format!("worker --exchange {exchange} --jobs 1"));
    let mut worker = work();
    wait_until(|| {
        if worker.has_ended() {
            worker = work();
        }
        coordinator.has_ended()
    });
    let report = coordinator.wait().exits(1).json();
    let found = &report["failures"][0];
    assert_eq!(found["property"], "the worker survives");
    assert_eq!((&found["count"], &report["seeds_run"]), (&2.into(), &298.into()));
    assert!(report["warnings"][0].as_str().unwrap().contains("workers died"));
    let ranges =
        found["trouble"].as_str().unwrap().split(' ').filter_map(|word| word.split_once(".."));
    let codes: Vec<_> =
        ranges.map(|(seed, _)| project.run(&format!("run bank --seed {seed}")).code).collect();
    assert_eq!(codes, [None; 2], "each seed kills the command, too");
}

#[test]
#[ignore = "slow"]
fn a_seed_that_kills_workers_is_isolated() {
    isolates_deadly_seeds("exchange");
}

#[test]
fn only_workers_with_the_same_build_and_the_same_runs_take_part() {
    let project = Project::with_bugs("");
    let coordinator = project.start("campaign bank --exchange exchange --coordinate-only");
    wait_until(|| project.status("exchange")["queued"].as_u64() > Some(0));

    let other_build =
        "cp \"$0\" other && echo >>other && ./other worker --exchange exchange --idle 200ms";
    let mut shell = Command::new("sh");
    shell.args(["-c", other_build, PROGRAM]).current_dir(project.path(""));
    Process::start(&mut shell).wait().exits(0).prints("there was no work for the build");

    let elsewhere = Project::with_bugs("differs");
    let differs =
        Process::start(elsewhere.command("worker --exchange").arg(project.path("exchange")));
    differs.wait().refuses("the seeds 0..10 have other run hashes here");

    let _worker = project.start("worker --exchange exchange");
    coordinator
        .wait()
        .exits(0)
        .prints("1000 seeds")
        .prints("1 worker computed other run hashes and stopped");
}

#[test]
fn an_interrupted_campaign_keeps_its_seeds_and_its_failures() {
    let project = Project::with_bugs("fines");
    let campaign = "campaign bank --for 1h --exchange exchange --lease 200ms --json";
    let mut before = 0;
    for _ in 0..2 {
        let coordinator = project.start(campaign);
        wait_until(|| seeds_run(&project.status("exchange")) > before + 500);
        let report = coordinator.terminate().exits(1).json();
        let status = project.status("exchange");
        before = seeds_run(&status);
        assert_eq!((&report["interrupted"], &status["queued"]), (&true.into(), &0.into()));
        assert!(report["seeds_run"].as_u64() > Some(500));
        project.run(&format!("replay {}", report["failures"][0]["log"].as_str().unwrap())).exits(0);
    }
}

#[test]
#[ignore = "slow"]
fn at_the_time_limit_offered_seeds_are_finished_or_named() {
    let project = Project::with_bugs("");
    let report = project.run("campaign bank* --for 500ms --exchange one --json").exits(0).json();
    assert_eq!(items(&report["scenarios"]).filter(|job| job["missing"].is_null()).count(), 2);
    let alone =
        || project.run("campaign bank --for 1ms --exchange other --lease 200ms --coordinate-only");
    alone().exits(1).prints("FAILED: the seeds 10..");
    alone().exits(1).prints("FAILED: the seeds 10..").prints("includes 10 seeds of an earlier run");
}

#[test]
fn damaged_results_are_computed_again() {
    let (project, campaign) = (Project::with_bugs("fines"), "campaign bank --exchange . --json");
    let first = project.run(campaign);
    let name = project.status(".")["campaign"].as_str().unwrap().to_owned();
    let file = &project.files(&format!("results/{name}"))[0];
    let mut bytes = std::fs::read(file).unwrap();
    let half = bytes.len() / 2;
    bytes[..half].iter_mut().skip(20).step_by(100).for_each(|byte| *byte ^= 1);
    std::fs::write(file, bytes).unwrap();
    let second = project.run(campaign).prints("damaged record");
    assert_eq!(project.timeless(&first), project.timeless(&second));
}

#[test]
fn unusable_exchanges_are_refused() {
    let project = Project::with_bugs("");
    for command in ["campaign bank", "worker", "status"] {
        project.run(&format!("{command} --exchange bugs")).refuses("name a writable folder");
        project.run(&format!("{command} --exchange s3://bucket")).refuses("s3:// is not supported");
    }
    project.run("campaign bank --exchange . --lease 1ms").refuses("from 200ms to 1h");
}

#[test]
fn a_worker_of_another_user_takes_part() {
    const NOBODY: u32 = 65_534;
    let project = Project::with_bugs("");
    let (root, exchange) = (project.path(""), project.path("exchange"));
    std::fs::create_dir(&exchange).unwrap();
    for (folder, mode) in [(&root, 0o755), (&exchange, 0o1777)] {
        std::fs::set_permissions(folder, Permissions::from_mode(mode)).unwrap();
    }
    let shell = |script: &str| {
        let mut shell = Command::new("sh");
        shell.args(["-c", script, PROGRAM]).current_dir(&root);
        shell
    };
    Process::start(&mut shell(r#"install -m 755 "$0" bank"#)).wait().exits(0);
    let bank =
        |arguments| shell(&format!("umask 077; exec ./bank {arguments} --exchange exchange"));
    let coordinator = Process::start(&mut bank("campaign bank --coordinate-only"));
    wait_until(|| project.status("exchange")["queued"].as_u64() > Some(0));
    let private = "find exchange/* ! -name '.*' ! -perm -006 ! -path '*.2' -o -perm -1000";
    assert_eq!(Process::start(&mut shell(private)).wait().exits(0).out, "");
    let mut worker = bank("worker");
    if root.metadata().unwrap().uid() == 0 {
        worker.uid(NOBODY).gid(NOBODY);
    }
    let _worker = Process::start(&mut worker);
    coordinator.wait().exits(0).prints("1000 seeds");
    let unreadable = Process::start(&mut shell("find exchange/results ! -perm -004")).wait();
    assert_eq!(unreadable.exits(0).out, "");
}
