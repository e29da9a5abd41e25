//! The limits of nodes. Each hog stops by itself, so that a broken limit cannot exhaust the computer.

use std::fs::{self, File};
use std::hint::black_box;
use std::io::Write as _;
use std::os::unix::fs::FileExt as _;
use std::thread;

use stormglass_campaign::Runnable as _;
use stormglass_process::{Executable, NodeLimits, Programs};
use stormglass_simulator::{Faults, Scenario as _};

use crate::executables::{compile, nodes};
use crate::{assert_contains, each_seed, search, sleep, with};

const MIB: usize = 1 << 20;

/// Uses the resource that its first argument names, in as many rounds as the second says.
const HOG: &str = r#"
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#define MIB (1L << 20)
#define KIND(name) if (!strcmp(words[1], name))
static char block[MIB];
static void *idle(void *unused) { for (;;) sleep(1000); }
static char *map(long size, int kind) { return mmap(0, size, PROT_READ | PROT_WRITE, kind | MAP_ANONYMOUS, -1, 0); }
int main(int count, char **words) {
    char *reserved = map(1000 * MIB, MAP_PRIVATE);
    int file = creat("/data", 0600), in_memory = creat("/dev/shm/data", 0600);
    pthread_t thread;
    for (long round = 0; round < atol(words[2]); round++) {
        KIND("allocates") memset(malloc(MIB), 1, MIB);
        KIND("touches") memset(reserved + round * MIB, 1, MIB);
        KIND("leaks") { memset(reserved, 1, round ? 0 : 15 * MIB); reserved[15 * MIB + round * 4096] = 1; usleep(100); }
        KIND("touches blocks sparsely") map(4 * MIB, MAP_PRIVATE)[2 * MIB] = 1;
        KIND("frees") munmap(memset(map(8 * MIB, MAP_PRIVATE), 1, 8 * MIB), 8 * MIB);
        KIND("peaks") munmap(memset(map(17 * MIB, MAP_PRIVATE), 1, 17 * MIB), 17 * MIB);
        KIND("shares") memset(map(MIB, MAP_SHARED), 1, MIB);
        KIND("fills /dev/shm") write(in_memory, block, MIB);
        KIND("has large children") if (!fork()) idle(memset(reserved, 1, 6 * MIB));
        KIND("has short children") { if (!fork()) _exit(!memset(reserved, 1, 2 * MIB)); usleep(100); }
        KIND("forks") if (!fork()) idle(0);
        KIND("starts threads") pthread_create(&thread, 0, idle, 0);
        KIND("writes") write(file, block, MIB);
        KIND("writes at once") write(file, reserved, 100 * MIB);
        KIND("writes sparsely") pwrite(file, block, 1, round * MIB);
        KIND("overwrites") { pwrite(file, block, MIB, 0); fsync(file); }
        KIND("reserves space") posix_fallocate(file, 0, 8000 * MIB);
        KIND("prints") write(1, "a line\n", 7);
        KIND("yields") { getppid(); sched_yield(); }
    }
    idle(0);
}"#;

fn small() -> NodeLimits {
    NodeLimits::default().memory(16 << 20).disk(4 << 20).threads(20).processes(10).calls(11_000)
}

/// Asserts that seed 0 passes, or exceeds the limit of this name. A run that fails is repeated and compared.
#[track_caller]
fn assert_verdict(kind: &str, program: Executable, limit: Option<&str>) {
    let run = nodes(1, program.restart(true)).limits(small()).run(0, false);
    let signature = limit.map(|limit| format!("nothing panics [limit of {limit}]"));
    assert_eq!(run.signature, signature, "{kind}: {:?}", run.detail);
    if let Some(limit) = limit {
        assert_contains(&run.detail.unwrap(), &["node-0 ", &format!("default().{limit}(")]);
    }
}

#[test]
#[ignore = "slow"]
fn an_executable_is_held_to_each_limit() {
    let folder = tempfile::tempdir().unwrap();
    let hog = compile(folder.path(), HOG, &["-w", "-pthread"]);
    for (kind, rounds, limit) in [
        ("allocates", 40, Some("memory")),
        ("touches", 40, Some("memory")),
        ("touches", 10, None),
        ("frees", 4, None),
        ("peaks", 1, Some("memory")),
        ("shares", 20, Some("memory")),
        ("fills /dev/shm", 20, Some("memory")),
        ("has large children", 3, Some("memory")),
        ("has short children", 15, None),
        ("forks", 10, Some("processes")),
        ("forks", 9, None),
        ("starts threads", 20, Some("threads")),
        ("writes", 5, Some("disk")),
        ("writes", 3, None),
        ("writes at once", 1, Some("disk")),
        ("writes sparsely", 1100, Some("disk")),
        ("overwrites", 5, Some("disk")),
        ("reserves space", 1, None),
        ("prints", 14_000, Some("calls")),
        ("yields", 3000, None),
    ] {
        assert_verdict(kind, Executable::new(&hog).args([kind, &rounds.to_string()]), limit);
    }
}

#[test]
fn huge_pages_do_not_push_sparse_blocks_over_the_limit() {
    let folder = tempfile::tempdir().unwrap();
    let hog = Executable::new(compile(folder.path(), HOG, &["-w", "-pthread"]));
    let hog = hog.args(["touches blocks sparsely", "60"]).limits(small().memory(64 << 20));
    assert_verdict("sparse", hog, None);
}

#[test]
#[ignore = "slow"]
fn a_slow_leak_fails_in_the_same_step_each_time() {
    let folder = tempfile::tempdir().unwrap();
    let hog = Executable::new(compile(folder.path(), HOG, &["-w", "-pthread"]));
    let programs = nodes(1, hog.args(["leaks", "1000"]).limits(small()));
    programs.prepare().unwrap();
    let runs = Vec::from_iter(each_seed(&programs, 4, |world, _| world.search(0)));
    assert!(runs.iter().all(|run| run.failure.is_some() && run.is_same_run(&runs[0])), "{runs:?}");
}

#[test]
fn a_function_is_held_to_each_limit() {
    let verdict = |kind, rounds, limit, round: fn()| {
        let main = move || {
            (0..rounds).for_each(|_| round());
            sleep(99_000);
        };
        assert_verdict(kind, Executable::from_fn(main), limit);
    };
    verdict("leaks", 20, Some("memory"), || {
        black_box(vec![1_u8; MIB].leak());
        sleep(1);
    });
    verdict("asks for all", 1, Some("memory"), || drop(black_box(vec![0_u8; 500 << 30])));
    verdict("frees", 40, None, || drop(black_box(vec![1_u8; MIB])));
    verdict("starts threads", 20, Some("threads"), || drop(thread::spawn(|| sleep(1000))));
    verdict("joins threads", 40, None, || thread::spawn(|| ()).join().unwrap());
    verdict("writes", 5, Some("disk"), || fs::write("data", vec![1; MIB]).unwrap());
    verdict("calls", 14_000, Some("calls"), || _ = black_box(std::process::id()));
    verdict("calls and sleeps", 4, None, || {
        (0..10_500).for_each(|_| _ = black_box(std::process::id()));
        sleep(5);
    });
}

#[test]
fn each_function_has_its_own_memory() {
    let programs =
        Programs::new("three", 3, |_| async { _ = black_box(vec![0_u8; 9 * MIB].leak()) });
    assert!(search(&programs.settings(with(Faults::NONE)).limits(small()), 1).is_empty());
}

#[test]
fn limits_outlast_a_restart() {
    let main = || {
        let file = File::options().create(true).append(true).open("data").unwrap();
        file.write_all_at(&vec![1; MIB], 0).unwrap();
    };
    assert_verdict("appends and exits", Executable::from_fn(main), Some("disk"));
}

#[test]
fn a_file_costs_its_size_once() {
    fn resident() -> usize {
        let pages = fs::read_to_string("/proc/self/statm").unwrap();
        let pages = Vec::from_iter(pages.split_whitespace().map(|it| it.parse::<usize>().unwrap()));
        4096 * (pages[1] - pages[2])
    }
    for length in [MIB, 3000] {
        let programs = Programs::new("large", 1, move |_| async move {
            let (mut file, data) = (File::create("data").unwrap(), vec![1; length]);
            (0..32 * MIB / length).for_each(|_| file.write_all(&data).unwrap());
        });
        let programs = programs.settings(with(Faults::NONE));
        let mut growth = each_seed(&programs, 1, |world, seed| {
            let before = resident();
            assert!(world.search(seed).failure.is_none());
            resident() - before
        });
        let growth = growth.next().unwrap() / MIB;
        assert!(growth < 48, "{growth} MiB for writes of {length} bytes");
    }
}
