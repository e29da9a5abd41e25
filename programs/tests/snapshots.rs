//! A run that continues from a snapshot, or begins in a rewound process, is the run that a new process would make.

use std::collections::BTreeSet;
use std::fs;
use std::io::Write as _;
use std::ptr::null_mut;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use rustix::process::{getpid, set_child_subreaper};
use stormglass_machine::Rng;
use stormglass_process::faults::HOLD_IN_CODE;
use stormglass_process::{Executable, Programs};
use stormglass_replay::{Future, Simulate as _};
use stormglass_simulator::internal::execution::Fallback;
use stormglass_simulator::{Deviation, Faults, Scenario, Settings};

use crate::executables::compile;
use crate::{forked, rerun, sleep};

/// Writes the counts of two processes to a file, and its random number. Each kind of memory has a count: shared,
/// mapped from a file, and wiped by a fork.
const COUNTING: &str = r#"
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>
int main(void) {
    int log = open("log", O_CREAT | O_WRONLY | O_APPEND, 0600), file = open("map", O_CREAT | O_RDWR, 0600), random;
    if (ftruncate(file, 4096) || getrandom(&random, sizeof random, 0) < 0) pause();
    int *shared = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    int *mapped = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    int *wiped = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (mapped == MAP_FAILED || madvise(wiped, 4096, MADV_WIPEONFORK)) pause();
    if (!fork()) for (;; usleep(30000)) ++*shared;
    for (;; usleep(5000)) {
        dprintf(log, "%d %d %d %d\n", random, *shared, ++*mapped, ++*wiped);
        if (*wiped % 200) continue;
        if (!fork()) _exit(*wiped != 0);
        int status;
        if (wait(&status) > 0 && status) return 1;
    }
}"#;

/// The same in a function, with a thread that it joins in each round.
#[allow(unsafe_code, reason = "one thread at a time uses the mappings")]
fn counting() {
    let map = |flags, advice| {
        // SAFETY: the mapping is new, and is never removed.
        unsafe {
            let access = libc::PROT_READ | libc::PROT_WRITE;
            let page = libc::mmap(null_mut(), 4096, access, flags | libc::MAP_ANONYMOUS, -1, 0);
            assert_eq!(libc::madvise(page, 4096, advice), 0);
            &mut *page.cast::<u32>()
        }
    };
    let shared = map(libc::MAP_SHARED, libc::MADV_NORMAL);
    let wiped = map(libc::MAP_PRIVATE, libc::MADV_WIPEONFORK);
    loop {
        std::thread::scope(|scope| {
            scope.spawn(|| (0..20).for_each(|_| (sleep(5), *shared += 1).1));
        });
        *wiped += 1;
        let _ = fs::write("log", format!("{shared} {wiped}"));
    }
}

fn nodes(executable: Executable) -> Programs {
    let [storm, calm] = [Duration::from_secs(3), Duration::from_millis(200)];
    Programs::executables("snapshots", 2, move |_| executable.clone())
        .settings(Settings { storm, calm, faults: Faults::ALL, ..Settings::default() })
        .warm_up(Duration::from_millis(300))
}

/// Compares the runs of lists that each lack another deviation, then futures, and then seeds that share their start.
fn assert_same_runs(executable: Executable, seeds: u64) {
    let scenario = nodes(executable.clone());
    scenario.prepare().unwrap();
    let (whole, resumed) = (scenario.world(false), scenario.world(false));
    resumed.use_snapshots();
    for seed in 0..seeds {
        let (plan, rng) = (whole.record(seed, None).deviations, &mut Rng::new(seed, "removals", 0));
        let lists = (0..6.min(plan.len())).map(|_| {
            let mut list: Vec<Deviation> = plan.clone();
            (list.remove(rng.below(plan.len() as u64) as usize), list).1
        });
        for list in lists {
            let expected = whole.replay(seed, &list, u64::MAX);
            assert_eq!(resumed.replay(seed, &list, u64::MAX), expected, "seed {seed}");
        }
    }
    let of_lists = resumed.runs().skipped_events();
    assert!(of_lists > 500 * seeds, "{of_lists}");

    let plan = whole.record(0, None).deviations;
    for (after, other) in [(500, 1), (500, 2), (500, 3), (100, 4)] {
        let future = Future { seed: 0, plan: &plan, after, other, most_events: u64::MAX };
        assert_eq!(resumed.future(&future, false), whole.future(&future, false), "{future:?}");
    }
    assert!(resumed.runs().skipped_events() > of_lists);

    let [with, without] =
        [true, false].map(|on| nodes(executable.clone()).seeds_per_start(4).snapshots(on));
    [&with, &without].iter().for_each(|scenario| scenario.prepare().unwrap());
    let (resumed, whole) = (with.world(false), without.world(false));
    for seed in 2..2 + 3 * seeds {
        assert_eq!(resumed.search(seed), whole.search(seed), "seed {seed}");
    }
    assert!(resumed.runs().skipped_events() > 0 && whole.runs().skipped_events() == 0);
    let [resumed, whole] = [resumed, whole].map(|world| format!("{:?}", world.totals()));
    assert_eq!(resumed, whole);
}

#[test]
#[ignore = "slow"]
fn functions_make_the_same_runs() {
    assert_same_runs(Executable::from_fn(counting), 3);
}

#[test]
#[ignore = "slow"]
fn executables_make_the_same_runs_and_leave_no_process() {
    let folder = tempfile::tempdir().unwrap();
    let executable = Executable::new(compile(folder.path(), COUNTING, &[]));
    let children: String = forked(0, || {
        set_child_subreaper(Some(getpid())).unwrap();
        assert_same_runs(executable.clone(), 4);
        fs::read_to_string("/proc/thread-self/children").unwrap()
    });
    assert_eq!(children, "");
}

#[test]
#[ignore = "slow"]
fn a_run_that_ends_its_process_is_made_without_snapshots() {
    // A property runs outside of the nodes, so its abort is that of the real process.
    let scenario = nodes(Executable::from_fn(counting)).always("in time", |world, _| {
        if world.events() > 800 {
            std::process::abort();
        }
        Ok(())
    });
    scenario.prepare().unwrap();
    let (whole, resumed) = (scenario.world(false), scenario.world(false));
    resumed.use_snapshots();
    for most_events in [700, 700, u64::MAX, 700] {
        let expected = whole.replay(0, &[], most_events);
        assert_eq!(expected.outcome.failure.is_some(), most_events > 800);
        assert_eq!(resumed.replay(0, &[], most_events), expected);
    }
    assert!(resumed.runs().skipped_events() > 0);
    assert_eq!(resumed.totals().counters.get(&Fallback::CopyDied.to_string()).total, 1);
    for seed in 0..5 {
        assert_eq!(resumed.search(seed), whole.search(seed));
    }
}

/// Changes a static, the heap and files, and has threads for which breakpoints change the code.
fn leaving_traces() {
    static HAS_STARTED: AtomicBool = AtomicBool::new(false);
    assert!(!HAS_STARTED.swap(true, Relaxed));
    println!("{:p} {:?}", Box::leak(Box::new(0)), fs::read("Cargo.toml").map(|text| text.len()));
    let count = Mutex::new(0);
    for _ in 0..20 {
        std::thread::scope(|scope| {
            (0..2).for_each(|_| drop(scope.spawn(|| *count.lock().unwrap() += 1)));
        });
        sleep(100);
    }
    counting();
}

#[test]
#[ignore = "slow"]
fn seeds_that_share_a_process_make_the_same_runs() {
    const SEEDS: u64 = 40;
    // Other tests leave more stacks behind than a rewound process may have.
    if std::env::var_os("ALONE").is_none() {
        let (has_passed, errors) = rerun(&[("ALONE", "1")]);
        return assert!(has_passed, "{errors}");
    }
    let ids = tempfile::NamedTempFile::new().unwrap();
    let scenario = |file: Option<fs::File>| {
        let nodes = nodes(Executable::from_fn(leaving_traces)).switch(HOLD_IN_CODE.on());
        let nodes = nodes.finally("notes its process", move |_| {
            file.iter().for_each(|mut file| writeln!(file, "{}", std::process::id()).unwrap());
            Ok(())
        });
        nodes.prepare().unwrap();
        nodes
    };
    let (forking, rewinding) = (scenario(None), scenario(Some(ids.reopen().unwrap())));
    let (forked, rewound) = (forking.world(false), rewinding.world(false));
    rewound.use_snapshots();
    for seed in 0..SEEDS {
        assert_eq!(rewound.search(seed), forked.search(seed), "seed {seed}");
    }
    assert_eq!(format!("{:?}", rewound.totals()), format!("{:?}", forked.totals()));
    let ids = fs::read_to_string(ids.path()).unwrap();
    assert_eq!((ids.lines().count() as u64, BTreeSet::from_iter(ids.lines()).len()), (SEEDS, 1));
}
