//! Races of threads, which only a preemption shows.

use std::fs;
use std::hint::spin_loop;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex, mpsc};
use std::thread;
use std::time::Duration;

use stormglass_campaign::{Options, campaign};
use stormglass_machine::FaultSwitch;
use stormglass_process::faults::{GIVE_WAY_AT_CALL, GIVE_WAY_IN_CODE, HOLD_AT_CALL, HOLD_IN_CODE};
use stormglass_process::{Executable, Programs};
use stormglass_replay::{RawLog, Verdict, replay};
use stormglass_simulator::{Faults, Settings, World};
use tokio::time::sleep;

use crate::bugs::{both, dropped_file, lock_order, lost_update, lost_wake_up};
use crate::executables::build;
use crate::{assert_contains, each_seed, forked, search, with};

const ALL: [FaultSwitch; 4] =
    [GIVE_WAY_AT_CALL.on(), GIVE_WAY_IN_CODE.on(), HOLD_AT_CALL.on(), HOLD_IN_CODE.on()];

/// Allows only these faults, in a short run.
fn only(programs: Programs, switches: &[FaultSwitch]) -> Programs {
    let [storm, calm] = [Duration::from_secs(2), Duration::from_secs(1)];
    let programs = programs.settings(Settings { storm, calm, ..with(Faults::NONE) });
    switches.iter().fold(programs, |programs, switch| programs.switch(*switch))
}

/// Nodes that do some work three times.
fn repeating(nodes: u32, work: fn(), switches: &[FaultSwitch]) -> Programs {
    let main = move |_| async move {
        for _ in 0..3 {
            work();
            sleep(Duration::from_millis(100)).await;
        }
    };
    only(Programs::new("races", nodes, main), switches)
}

/// Finds a failure within 1,000 seeds, shrinks it to one deviation, and replays it. Returns the report and the story.
#[track_caller]
fn found(programs: &Programs) -> String {
    found_with(1, programs)
}

/// The same for at most so many deviations.
#[track_caller]
fn found_with(most: usize, programs: &Programs) -> String {
    let first = std::env::var("STORMGLASS_FIRST_SEED").map_or(0, |seed| seed.parse().unwrap());
    let out = tempfile::tempdir().unwrap();
    let options =
        Options { fail_fast: true, out: out.path().into(), ..Options::new(first..first + 1000) };
    let report = campaign(programs, &options);
    let path = report.failures.first().and_then(|failure| failure.log.as_ref());
    let log =
        RawLog::open(path.unwrap_or_else(|| panic!("{report}"))).unwrap().read(programs).unwrap();
    let text = format!("{report}\n{}", log.story.join("\n"));
    assert!((1..=most).contains(&log.deviations.len()), "{text}");
    assert_eq!(replay(programs, &log).verdict, Verdict::Exact, "{text}");
    println!("{text}");
    text
}

/// Checks that no seed fails, that some preempt threads, and that each replays.
#[track_caller]
fn assert_correct(programs: &Programs, seeds: u64) {
    let recorded = each_seed(programs, seeds, |world, seed| {
        let recorded = world.record(seed);
        assert_eq!(recorded.outcome.failure, None, "seed {seed}");
        (recorded.outcome.chain, recorded.deviations)
    });
    let mut preempted = 0;
    for (seed, (hash, deviations)) in (0..).zip(recorded).filter(|(_, run)| !run.1.is_empty()) {
        let again = forked(seed, || {
            let replayed = World::new(programs).replay(seed, &deviations, u64::MAX);
            (replayed.outcome.chain, replayed.matched)
        });
        assert_eq!(again, (hash, vec![true; deviations.len()]), "seed {seed}: {deviations:?}");
        preempted += 1;
    }
    assert!(preempted > 0);
}

fn update_around_a_call() {
    fn add(count: &AtomicU64) {
        let seen = count.load(SeqCst);
        let _ = fs::exists("settings");
        count.store(seen + 1, SeqCst);
    }
    assert!(both(add, add).load(SeqCst) == 2, "an update is lost");
}

#[test]
#[ignore = "slow"]
fn a_thread_gives_way_at_a_call() {
    let text = found(&repeating(1, update_around_a_call, &[GIVE_WAY_AT_CALL.on()]));
    assert_contains(&text, &["an update is lost", "gives way to thread 10", " statx in"]);
    assert_contains(
        &text,
        &["a race in programs::races::update_around_a_call::add", "calls statx in"],
    );
}

#[test]
#[ignore = "slow"]
fn a_learned_plan_often_preempts_a_program_that_neither_talks_nor_writes() {
    let programs = repeating(1, update_around_a_call, &[GIVE_WAY_IN_CODE.off()]);
    let programs = programs.settings(with(Faults::ALL)).learned_plan(true);
    let gives_way = each_seed(&programs, 36, |world, seed| {
        world.search(seed);
        world.sites().get(GIVE_WAY_AT_CALL.name()).is_some_and(|it| it.fired > 0)
    });
    let count = gives_way.filter(|it| *it).count();
    assert!(count >= 5, "{count}");
}

#[test]
#[ignore = "slow"]
fn a_held_thread_misses_a_timeout_only_in_the_fault_phase() {
    fn ask() {
        let (sender, receiver) = mpsc::channel();
        thread::spawn(move || sender.send(fs::exists("settings")));
        assert!(receiver.recv_timeout(Duration::from_millis(5)).is_ok(), "no answer");
    }
    let text = found(&repeating(1, ask, &[HOLD_AT_CALL.on()]));
    assert_contains(&text, &["no answer", "is held for "]);
    let late = Programs::new("late", 1, |_| async {
        sleep(Duration::from_millis(2001)).await;
        ask();
    });
    assert_eq!(search(&only(late, &ALL), 20), []);
    assert_eq!(search(&repeating(1, ask, &ALL[..2]), 20), []);
}

#[test]
fn random_preemptions_spare_a_single_thread() {
    let alone = repeating(1, || drop(fs::exists("settings")), &[ALL[0], ALL[2]]);
    assert!(
        each_seed(&alone, 12, |world, seed| world.record(seed).deviations)
            .all(|all| all.is_empty())
    );
}

#[test]
#[ignore = "slow"]
fn an_update_between_two_lock_sections_is_lost() {
    let text = found(&repeating(1, || lost_update(true), &[GIVE_WAY_IN_CODE.on()]));
    assert_contains(&text, &["an update is lost", "gives way to thread 10", "lost_update::add"]);
}

#[test]
#[ignore = "slow"]
fn a_race_is_found_in_code_that_has_run_often_without_a_rival() {
    #[inline(never)]
    fn add(count: &Mutex<u64>) {
        let seen = *count.lock().unwrap();
        *count.lock().unwrap() = seen + 1;
    }
    let work = || {
        thread::spawn(|| ()).join().unwrap();
        (0..300).for_each(|_| add(&Mutex::default()));
        assert!(*both(add, add).lock().unwrap() == 2, "an update is lost");
    };
    let text = found(&repeating(1, work, &[GIVE_WAY_IN_CODE.on()]));
    assert_contains(&text, &["an update is lost", "gives way to thread 10"]);
}

#[test]
#[ignore = "slow"]
fn two_locks_in_opposite_orders_deadlock() {
    let text = found(&repeating(1, || lock_order(true), &[GIVE_WAY_IN_CODE.on()]));
    assert_contains(&text, &["[deadlock]", "no thread can continue: thread 100", "gives way to"]);
}

#[test]
#[ignore = "slow"]
fn a_wake_up_between_a_check_and_a_wait_is_lost() {
    let text = found(&repeating(1, || lost_wake_up(true), &[GIVE_WAY_IN_CODE.on()]));
    assert_contains(&text, &["[deadlock]", "gives way to thread 10", "lost_wake_up::wait"]);
}

#[test]
#[ignore = "slow"]
fn a_node_that_waits_on_purpose_has_no_deadlock() {
    fn park() {
        loop {
            thread::park();
        }
    }
    let failures = |programs: Programs| search(&programs, 1).len();
    let main = |wait: fn()| {
        let main = move || {
            thread::spawn(park);
            wait();
        };
        running(Executable::from_fn(main), &[])
    };
    assert_eq!(failures(main(park)), 0);
    let runtime = || {
        tokio::runtime::Builder::new_multi_thread()
            .build()
            .unwrap()
            .block_on(std::future::pending())
    };
    assert_eq!(failures(main(runtime)), 0);
    let join = || thread::spawn(park).join().unwrap();
    assert_eq!(failures(main(join)), 1);
    assert_eq!(failures(main(join).allow_panic_at("deadlock")), 0);
}

#[test]
#[ignore = "slow"]
fn a_file_of_tokio_that_is_dropped_without_a_flush_is_written_late() {
    let saving =
        |has_bug| only(Programs::new("file", 1, move |_| dropped_file(has_bug)), &ALL[..3]);
    assert_contains(&found_with(3, &saving(true)), &["the file is empty"]);
    assert_correct(&saving(false), seeds(20));
}

#[test]
#[ignore = "slow"]
fn tasks_change_their_order_only_on_worker_threads() {
    let main = |_| async {
        for _ in 0..3 {
            let order = Arc::new(Mutex::new(Vec::new()));
            let tasks = [1, 2].map(|number| {
                let order = order.clone();
                tokio::spawn(async move { order.lock().unwrap().push(number) })
            });
            for task in tasks {
                task.await.unwrap();
            }
            assert!(*order.lock().unwrap() == [1, 2], "the second task is first");
        }
    };
    let tasks = || only(Programs::new("tasks", 1, main), &ALL[..3]);
    assert_eq!(search(&tasks(), 10), []);
    assert_contains(&found_with(3, &tasks().worker_threads(2)), &["the second task is first"]);
}

/// All repaired races, a spin lock with and without `PAUSE`, and channels.
fn correct() {
    lost_update(false);
    lock_order(false);
    lost_wake_up(false);

    fn spin<const PAUSES: bool>((is_locked, count): &(AtomicBool, AtomicU64)) {
        while is_locked.swap(true, SeqCst) {
            if PAUSES {
                spin_loop();
            }
        }
        let seen = count.load(SeqCst);
        let _ = fs::exists("settings");
        count.store(seen + 1, SeqCst);
        is_locked.store(false, SeqCst);
    }
    assert_eq!(both(spin::<true>, spin::<false>).1.load(SeqCst), 2);

    let (sender, receiver) = mpsc::sync_channel(1);
    for sender in [sender.clone(), sender] {
        thread::spawn(move || (0..3).for_each(|number| sender.send(number).unwrap()));
    }
    assert_eq!(receiver.iter().sum::<u32>(), 6);
}

#[test]
#[ignore = "slow"]
fn correct_threads_pass_and_replay() {
    assert_correct(&repeating(2, correct, &ALL), seeds(30));
    let tasks = Programs::new("tasks", 1, |_| async {
        for number in 0..5 {
            assert_eq!(tokio::spawn(async move { number }).await.unwrap(), number);
        }
    });
    assert_correct(&only(tasks.worker_threads(2), &ALL), seeds(30));
}

/// `STORMGLASS_TIMES` multiplies the number of seeds.
fn seeds(usual: u64) -> u64 {
    usual * std::env::var("STORMGLASS_TIMES").map_or(1, |times| times.parse().unwrap())
}

fn running(executable: Executable, switches: &[FaultSwitch]) -> Programs {
    only(Programs::executables("races", 1, move |_| executable.clone()), switches)
}

const CPP: &str = r#"
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <thread>
#include <unistd.h>
std::mutex first, second;
std::atomic_flag is_locked;
int count;
namespace bank {
int read() { std::lock_guard<std::mutex> guard(first); return count; }
void write(int value) { std::lock_guard<std::mutex> guard(first); count = value; }
void racy() { write(read() + 1); }
void spinning() { while (is_locked.test_and_set()) {} racy(); is_locked.clear(); }
void pay(std::mutex &from, std::mutex &to) { from.lock(); access("log", 0); to.lock(); count++; to.unlock(); from.unlock(); }
}
int main(int, char **arguments) {
    char mode = arguments[1][0];
    for (int round = 1; round <= 3; round++) {
        auto work = [&](bool is_first) {
            if (mode == 'r') bank::racy();
            if (mode == 's') bank::spinning();
            if (mode == 'd') bank::pay(is_first ? first : second, is_first ? second : first);
        };
        std::thread one(work, true), other(work, false);
        one.join();
        other.join();
        if (count != 2 * round) { puts("an update is lost"); return 1; }
    }
    pause();
}"#;

#[test]
#[ignore = "slow"]
fn races_in_cpp_are_found() {
    let folder = tempfile::tempdir().unwrap();
    let program = build(folder.path(), ("bank.cc", CPP), &["g++", "-O2", "-g", "-pthread"]);
    let program = |mode| Executable::new(&program).arg(mode);
    let text = found(&running(program("racy"), &[GIVE_WAY_IN_CODE.on()]));
    assert_contains(
        &text,
        &["an update is lost", "gives way to thread 10", " in bank::", "bank.cc:1"],
    );
    let text = found(&running(program("deadlock"), &[GIVE_WAY_AT_CALL.on()]));
    assert_contains(&text, &["[deadlock]", "gives way to thread 10"]);
    assert_correct(&running(program("spinning"), &ALL), seeds(20));
}

const GO: &str = r#"
package main

import ("sync"; "time"; "os")

var lock sync.Mutex
var count int

func add(is_racy bool) {
    lock.Lock()
    seen := count
    if is_racy {
        lock.Unlock()
        lock.Lock()
    }
    count = seen + 1
    lock.Unlock()
}

func main() {
    for round := 1; round <= 3; round++ {
        var group sync.WaitGroup
        group.Add(2)
        for nth := 0; nth < 2; nth++ {
            go func() { add(os.Args[1] == "racy"); group.Done() }()
        }
        group.Wait()
        if count != 2*round {
            panic("an update is lost")
        }
        time.Sleep(100 * time.Millisecond)
    }
    time.Sleep(time.Hour)
}"#;

#[test]
#[ignore = "slow"]
fn a_race_in_go_is_found() {
    let folder = tempfile::tempdir().unwrap();
    let program = build(folder.path(), ("bank.go", GO), &["go", "build"]);
    let program = |mode| Executable::new(&program).arg(mode);
    let text = found(&running(program("racy"), &[GIVE_WAY_IN_CODE.on()]));
    assert_contains(&text, &["an update is lost", "gives way to thread 10", " in main.add"]);
    assert_correct(&running(program("correct"), &ALL), seeds(20));
}
