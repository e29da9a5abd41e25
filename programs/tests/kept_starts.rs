//! The runs of a command share one start, and are the runs that new processes would make.

use std::fs::{self, File};
use std::io::Write as _;
use std::num::NonZeroUsize;
use std::time::Duration;

use rustix::process::{getpid, set_child_subreaper};
use stormglass_campaign::internal::{Extras, cancel};
use stormglass_campaign::{Options, Runnable as _};
use stormglass_machine::NodeId;
use stormglass_process::{Executable, Programs};
use stormglass_replay::internal::KeptStart;
use stormglass_replay::{AnyWorld, Simulate as _, Verdict};
use stormglass_simulator::{Deviation, Faults, Scenario, Settings, Tuned, WrongClock, ensure};
use tempfile::TempDir;

use crate::support::{compile, forked, sleep};

/// Writes to a file all that copies of a process could share by mistake: shared memory, a file that is mapped both
/// shared and privately, and the position in a large real file.
const SHARING: &str = r#"
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>
int main(void) {
    int log = open("log", O_CREAT | O_WRONLY | O_APPEND, 0600), file = open("map", O_CREAT | O_RDWR, 0600);
    int real = open("/bin/sh", O_RDONLY), access = PROT_READ | PROT_WRITE, word;
    if (ftruncate(file, 8192)) return 1;
    volatile int *shared = mmap(0, 4096, access, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    volatile int *mapped = mmap(0, 8192, access, MAP_SHARED, file, 0), *own = mmap(0, 8192, access, MAP_PRIVATE, file, 0);
    if (!fork()) for (;; usleep(30000)) ++*shared;
    for (; read(real, &word, sizeof word) > 0; usleep(20000)) {
        mapped[1024] = 2 * ++*mapped;
        if (*mapped % 80 == 0) madvise((void *)own, 8192, MADV_DONTNEED);
        dprintf(log, "%d %d %d %d %d\n", word, *shared, *mapped, *own, ++own[1024]);
    }
}"#;

/// Two nodes, and a file that gets a byte at each start of the system.
struct System {
    folder: TempDir,
    executable: Executable,
}

impl System {
    fn new() -> System {
        let folder = tempfile::tempdir().unwrap();
        System { executable: Executable::new(compile(folder.path(), SHARING, &[])), folder }
    }

    fn programs(&self) -> Programs {
        let starts =
            File::options().create(true).append(true).open(self.folder.path().join("starts"));
        let (starts, executable) = (starts.unwrap(), self.executable.clone());
        let [storm, calm] = [Duration::from_secs(2), Duration::from_millis(200)];
        let faults = Faults { crash: true, pause: true, delay: true, ..Faults::NONE };
        Programs::executables("kept", 2, move |_| executable.clone())
            .settings(Settings { storm, calm, faults, ..Settings::default() })
            .warm_up(Duration::from_secs(1))
            .always("counts the starts", move |world, _| {
                (&starts).write_all(&vec![0; usize::from(world.events() == 1)]).unwrap();
                Ok(())
            })
    }

    fn starts(&self) -> u64 {
        fs::metadata(self.folder.path().join("starts")).unwrap().len()
    }
}

#[test]
#[ignore = "slow"]
fn copies_make_the_same_runs_and_logs_at_the_same_time() {
    let system = System::new();
    let scenario = system.programs().finally("gets a log", |_| ensure(false, String::new));
    scenario.prepare().unwrap();
    let clock = Deviation::Clock(WrongClock { node: NodeId(1), ahead_ns: 5_000, drift_ppm: 100 });
    let plan_of = |seed| {
        let world = scenario.world(false);
        let bound = vec![Deviation::Knob(Tuned::bound(seed, "units"))];
        [bound, world.record(seed, None).deviations, vec![clock.clone()]].concat()
    };
    let runs = |world: &dyn AnyWorld, seed, plan: &[Deviation]| {
        let log = world.log_of(seed, plan.to_vec(), None).unwrap();
        assert_eq!(world.replay_log(&log).verdict, Verdict::Exact);
        let (plain, threads) = (world.replay(seed, plan, u64::MAX), world.threads(seed, plan));
        world.use_snapshots();
        (world.log_to_json(&log).unwrap(), plain, threads, world.replay(seed, plan, u64::MAX))
    };
    let plans = [17, 18, 19, 20].map(|seed| (seed, plan_of(seed)));
    let expected = plans.each_ref().map(|(seed, plan)| runs(&*scenario.world(false), *seed, plan));
    let (before, short) = (system.starts(), || scenario.world(false).replay(17, &plans[0].1, 20));
    let kept = KeptStart::of_plan(&scenario, 17, &plans[0].1);
    let made = std::thread::scope(|scope| {
        let threads = plans
            .each_ref()
            .map(|(seed, plan)| scope.spawn(|| runs(&*scenario.world(false), *seed, plan)));
        threads.map(|thread| thread.join().unwrap())
    });
    assert_eq!((made, system.starts() - before), (expected, 1));
    let within_warm_up = short();
    drop(kept);
    assert_eq!(within_warm_up, short());
}

#[test]
#[ignore = "slow"]
fn a_copy_learns_the_same_profile_and_runs_the_same_seeds() {
    let system = System::new();
    let results = |scenario: &Programs| {
        KeptStart::run_baseline(scenario);
        let (learned, world) =
            ((scenario.hooks().baseline(), scenario.hooks().profile()), scenario.world(false));
        format!("{:?}", (learned, [0, 5, 11].map(|seed| world.search(seed)), world.totals()))
    };
    let (expected, scenario) = (results(&system.programs()), system.programs());
    let (_kept, before) = (KeptStart::of_sweep(&scenario, &[]), system.starts());
    assert_eq!((results(&scenario), system.starts() - before), (expected, 1));
}

#[test]
#[ignore = "slow"]
fn a_campaign_starts_once_and_once_more_to_confirm_its_log() {
    let system = System::new();
    let scenario = system.programs().finally("no node crashes", |world| {
        ensure(world.ids().all(|node| world.crashes(node) == 0), String::new)
    });
    let (out, jobs) = (system.folder.path().join("logs"), NonZeroUsize::MIN);
    let options = Options { out, jobs, fail_fast: true, ..Options::new(0..16) };
    let report = scenario.campaign_with(&options, Extras { has_pages: true, ..Extras::default() });
    let found = &report.failures[0];
    assert!(found.summary.is_some() && found.log.as_ref().unwrap().with_extension("html").exists());
    assert_eq!(system.starts(), 2);
}

#[test]
#[ignore = "slow"]
fn a_cancelled_run_ends_its_copy_and_no_other_process() {
    let system = System::new();
    let stuck = system.folder.path().join("stuck");
    let file = stuck.clone();
    let scenario = system.programs().finally("never returns", move |_| {
        fs::write(&file, "").unwrap();
        loop {
            sleep(1_000);
        }
    });
    let left: String = forked(0, || {
        set_child_subreaper(Some(getpid())).unwrap();
        let own = || fs::read_to_string("/proc/thread-self/children").unwrap();
        let kept = KeptStart::of_plan(&scenario, 0, &[]);
        let of_server = format!("/proc/{0}/task/{0}/children", own().trim());
        let (world, stuck) = (scenario.world(false), stuck.clone());
        let first = world.replay(0, &[], 300);
        let scope = cancel::Scope::current().until(move || stuck.exists());
        assert_eq!(scope.run(|| world.replay(0, &[], u64::MAX)), None);
        assert_eq!((world.replay(0, &[], 300), system.starts()), (first, 1));
        let has_only_nodes = |_| {
            sleep(20);
            fs::read_to_string(&of_server).unwrap().split_whitespace().count() == 4
        };
        assert!((0..1_000).any(has_only_nodes));
        drop(kept);
        own()
    });
    assert_eq!(left, "");
}

#[test]
#[ignore = "slow"]
fn a_seed_and_its_story_share_one_start() {
    let system = System::new();
    // The second seed has another start than the fault-free run.
    for (seed, starts) in [(5, 1), (23, 2)] {
        let expected = system.programs().world(false).record(seed, None);
        let before = system.starts();
        let run = system.programs().run(seed, true);
        assert_eq!(
            (run.chain, run.deviations, system.starts() - before),
            (format!("{:016x}", expected.outcome.chain), expected.deviations.len(), starts)
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_seed_that_shares_no_start_warms_up_no_kept_one() {
    let system = System::new();
    system.programs().seeds_per_start(1).run(5, false);
    assert_eq!(system.starts(), 2, "one for the fault-free run, and one for the seed");
}
