//! A process that is rewound begins each run as a new one would, or ends.
//!
//! Each test runs alone: the others leave more stacks behind than such a process may have.
#![allow(unsafe_code, clippy::undocumented_unsafe_blocks, reason = "the tests call C functions")]

use std::cell::Cell;
use std::fs::{File, read_to_string};
use std::hint::black_box;
use std::io::{Read as _, Write as _};
use std::os::fd::AsRawFd as _;
use std::ptr::null_mut;
use std::sync::atomic::{AtomicU8, Ordering::Relaxed};
use std::thread;
use std::time::Duration;

use stormglass_symbols::internal::{repeat, serve};

use crate::{has_passed_with, run_all, start};

const PAGE: usize = 4096;
const RUNS: u8 = 20;

/// Makes runs in one process until it ends. Returns their results.
fn results<T>(prepare: fn() -> T, run: fn(&mut T, usize) -> String) -> Vec<String> {
    let mut server = serve(&mut |link| {
        let mut state = prepare();
        repeat(&mut || {
            let mut nth = [0];
            link.read_exact(&mut nth).is_ok()
                && link
                    .write_all(format!("{:1024}", run(&mut state, nth[0].into())).as_bytes())
                    .is_ok()
        });
    })
    .unwrap();
    let ask = |nth| {
        let mut answer = [0; 1024];
        server.write_all(&[nth]).and_then(|()| server.read_exact(&mut answer)).ok()?;
        Some(String::from_utf8_lossy(&answer).trim_end().to_owned())
    };
    (0..RUNS).map_while(ask).collect()
}

#[track_caller]
fn assert_equal_runs<T>(prepare: fn() -> T, run: fn(&mut T, usize) -> String) -> String {
    let results = results(prepare, run);
    assert_eq!(results, vec![results[0].clone(); RUNS.into()]);
    results[0].clone()
}

fn map(length: usize) -> *mut u8 {
    let (access, kind) =
        (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
    unsafe { libc::mmap(null_mut(), length, access, kind, -1, 0) }.cast()
}

fn written_pages() -> *mut u8 {
    let pages = map(64 * PAGE);
    unsafe { pages.write_bytes(1, 64 * PAGE) };
    pages
}

#[test]
fn each_kind_of_memory_is_restored() {
    if has_passed_with("ALONE") {
        return;
    }
    static ZEROS: [AtomicU8; 32 * PAGE] = [const { AtomicU8::new(0) }; _];
    static ONES: [AtomicU8; 32 * PAGE] = [const { AtomicU8::new(1) }; _];
    thread_local!(static LOCAL: Cell<u8> = const { Cell::new(2) });
    let sums = assert_equal_runs(
        || (vec![3_u8; 32 * PAGE], [4_u8; 32 * PAGE]),
        |(heap, stack), nth| {
            let sum = |bytes: &[u8]| bytes.iter().copied().map(usize::from).sum::<usize>();
            let loaded =
                |all: &[AtomicU8]| all.iter().map(|it| usize::from(it.load(Relaxed))).sum();
            let sums =
                [loaded(&ZEROS), loaded(&ONES), LOCAL.replace(9).into(), sum(heap), sum(stack)];
            // Only each fourth run writes new pages, so that others have no page faults.
            let place = nth / 4 * 5 * PAGE + nth;
            (heap[place], stack[place]) = (9, 9);
            [&ZEROS, &ONES].iter().for_each(|all| all[place].store(9, Relaxed));
            format!("{sums:?}")
        },
    );
    assert_eq!(sums, "[0, 131072, 2, 393216, 524288]");
}

#[test]
fn new_mappings_are_removed() {
    if has_passed_with("ALONE") {
        return;
    }
    assert_equal_runs(
        || (),
        |(), nth| {
            let size = read_to_string("/proc/self/statm").unwrap();
            // The first one is never touched.
            map(nth * PAGE);
            black_box(Vec::<u8>::with_capacity(nth % 2 * (40 << 20))).leak();
            size.split(' ').next().unwrap().to_owned()
        },
    );
}

#[test]
fn descriptors_and_the_working_folder_are_restored() {
    if has_passed_with("ALONE") {
        return;
    }
    assert_equal_runs(
        || Some(File::open("/dev/zero").unwrap()),
        |file, _| {
            let count = file.take().unwrap().read(&mut [0; 5]).unwrap();
            let opened = [(); 3].map(|()| Box::leak(File::open("/dev/null").unwrap().into()));
            let numbers = opened.map(|file: &mut File| file.as_raw_fd());
            let folder = std::env::current_dir().unwrap();
            std::env::set_current_dir("/").unwrap();
            format!("{count} {numbers:?} {folder:?}")
        },
    );
}

#[test]
fn nodes_find_the_same_statics_addresses_and_rounding() {
    if has_passed_with("ALONE") {
        return;
    }
    unsafe extern "C" {
        safe fn fesetround(mode: i32) -> i32;
    }
    static STARTS: AtomicU8 = AtomicU8::new(0);
    let first = assert_equal_runs(
        || (),
        |(), _| {
            let mut process = start(|| {
                // These have more stacks than are reserved.
                let threads = [(); 70].map(|()| thread::spawn(|| {}));
                let stack = thread::spawn(|| (&raw const *black_box(&black_box(0_u8))).addr());
                threads.into_iter().for_each(|thread| drop(thread.join()));
                let (starts, third) =
                    (STARTS.fetch_add(1, Relaxed), black_box(2.0_f64) / black_box(-0.3));
                let (heap, counter) =
                    (Box::leak(Box::new(0)), unsafe { std::arch::x86_64::_rdtsc() });
                let line = format!("{starts} {heap:p} {:x?} {counter} {third}", stack.join());
                unsafe { libc::write(1, line.as_ptr().cast(), line.len()) };
                fesetround(0x800);
                thread::sleep(Duration::from_secs(1));
            });
            run_all(std::slice::from_mut(&mut process));
            process.take_printed()
        },
    );
    assert!(first.starts_with("0 0x4000"), "{first}");
}

#[test]
fn the_arenas_of_other_threads_may_grow() {
    if has_passed_with("ALONE") {
        return;
    }
    let threads = [(); 4].map(|()| thread::spawn(|| black_box(vec![0_u8; 1])));
    threads.into_iter().for_each(|thread| drop(thread.join()));
    assert_equal_runs(
        || (),
        |(), _| {
            // The kernel allocates the files on the thread of the node.
            let write = || {
                (0..30).for_each(|nth| std::fs::write(format!("/tmp/{nth}"), [1; 9999]).unwrap())
            };
            run_all(&mut [(); 4].map(|()| start(write)));
            String::new()
        },
    );
}

/// Number of runs of a process in which the fifth one does something.
macro_rules! runs_with {
    (|$pages:pat_param| $work:expr) => {
        results(written_pages, |&mut $pages, nth| {
            if nth == 4 {
                $work;
            }
            String::new()
        })
        .len()
    };
}

#[test]
fn a_process_ends_after_a_change_that_cannot_be_undone() {
    if has_passed_with("ALONE") {
        return;
    }
    assert_eq!(runs_with!(|pages| unsafe { pages.write(2) }), RUNS.into());
    assert_eq!(runs_with!(|_| thread::spawn(|| thread::sleep(Duration::MAX))), 5);
    assert_eq!(runs_with!(|pages| unsafe { libc::munmap(pages.cast(), PAGE) }), 5);
    assert_eq!(runs_with!(|pages| unsafe { libc::mprotect(pages.cast(), PAGE, 0) }), 5);
    assert_eq!(runs_with!(|_| unsafe { (libc::fork() == 0).then(|| libc::_exit(0)) }), 5);
    let dropped = runs_with!(|pages| {
        let advise = move || _ = unsafe { libc::madvise(pages.cast(), PAGE, libc::MADV_DONTNEED) };
        run_all(&mut [start(advise)])
    });
    assert_eq!(dropped, 5);
}

/// `malloc` gives such a hint for a new arena, in one of 32 random layouts of the addresses.
#[test]
fn a_mere_hint_at_a_used_address_changes_no_mapping() {
    if has_passed_with("ALONE") {
        return;
    }
    fn map_at(pages: *mut u8, flags: i32) {
        let (access, kind) =
            (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
        let map =
            move || _ = unsafe { libc::mmap(pages.cast(), PAGE, access, kind | flags, -1, 0) };
        run_all(&mut [start(map)]);
    }
    assert_eq!(runs_with!(|pages| map_at(pages, 0)), RUNS.into());
    assert_eq!(runs_with!(|pages| map_at(pages, libc::MAP_FIXED)), 5);
}

#[test]
fn a_process_ends_if_its_runs_write_too_many_pages() {
    if has_passed_with("ALONE") {
        return;
    }
    let fill = |pages: &mut *mut u8, nth: usize| {
        unsafe { pages.add(nth * (6 << 20)).write_bytes(1, 6 << 20) };
        String::new()
    };
    assert_eq!(results(|| map(128 << 20), fill).len(), 3);
}
