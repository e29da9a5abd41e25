//! The bound of stalls.

use std::collections::BTreeSet;
use std::process::Command;

use stormglass_machine::NodeId;
use stormglass_replay::Simulate as _;
use stormglass_simulator::{Deviation, SiteFires};

use crate::Project;

/// A project whose node runs a test of `threads.c`, with further keys.
fn project(test: &str, keys: &str) -> Project {
    let node = format!("nodes.test = {{ run = './threads {test}', must_end = true }}");
    let project = Project::new(&format!("name = 'threads'\n{node}\n{keys}"))
        .with("threads.c", include_str!("threads.c"));
    let arguments = ["-g", "-pthread", "threads.c", "-o", "threads"];
    assert!(Command::new("cc").args(arguments).current_dir(&project.0).status().unwrap().success());
    project
}

fn site(name: &str, nth: u32) -> Deviation {
    Deviation::Site(SiteFires { node: NodeId(0), site: name.to_owned(), nth })
}

/// The milliseconds of all stalls in the first seeds.
fn stalls(project: &Project, seeds: u64) -> BTreeSet<u128> {
    let scenario = project.open().unwrap().scenario().unwrap();
    let world = scenario.world(false);
    let length = |deviation: Deviation| match deviation {
        Deviation::Site(it) => it.site.split_once("} ms")?.0.rsplit_once('{')?.1.parse().ok(),
        Deviation::Pause(it) => Some(it.lasts.as_millis()),
        Deviation::Timer(it) => Some(it.late.as_millis()),
        Deviation::Flush(it) => Some(it.slow.as_millis()),
        Deviation::SlowDisk(it) => Some(it.slow.as_millis()),
        _ => None,
    };
    (0..seeds).flat_map(|seed| world.record(seed, None).deviations).filter_map(length).collect()
}

#[test]
#[ignore = "slow"]
fn no_stall_of_a_seed_exceeds_the_bound() {
    let script = "while sleep 0.2; do echo line > file; sync file & done";
    let manifest =
        "name = 'syncs'\nnodes.db.run = 'sh main'\nfaults = { lasts = '2s', recovery = '1ms' }";
    let project = Project::new(manifest).with("main", script);
    assert!(stalls(&project, 12).last() > Some(&100));
    let project = project.edited("lasts", "longest_stall = '5ms', lasts");
    let lengths = stalls(&project, 40);
    assert!(lengths.len() >= 5 && lengths.last() == Some(&5), "{lengths:?}");
    assert_eq!(stalls(&project.edited("'5ms'", "'0s'"), 40), BTreeSet::new());
}

#[test]
#[ignore = "slow"]
fn short_holds_do_not_add_up_to_a_timeout() {
    project("timeout", "").assert_fails(100, "programs end with success", "status 1");
    project("timeout", "faults.longest_stall = '9ms'").assert_passes(200);
}

#[test]
#[ignore = "slow"]
fn a_race_needs_no_stall() {
    project("tickets", "faults.longest_stall = '0s'").assert_fails(200, "programs end", "status 1");
}

#[test]
fn a_replay_keeps_its_long_hold() {
    let project = project("timeout", "faults.longest_stall = '0s'");
    let scenario = project.open().unwrap().scenario().unwrap();
    let plan = [site("a thread is held for {30} ms before getppid", 0)];
    assert!(scenario.world(false).replay(0, &plan, u64::MAX).outcome.failure.is_some());
}
