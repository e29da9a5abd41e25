//! Random sequences of calls on futexes. A call follows only when each other thread waits or has reported its end.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::sync::mpsc::{Sender, channel};

use libc::*;
use stormglass_machine::Rng;

use super::{Seen, for_each_seed, same_in_some_run};

static WORDS: [AtomicU32; 3] = [const { AtomicU32::new(0) }; 3];
/// A new thread waits here. Its move to another word proves that it waits.
static ENTRY: AtomicU32 = AtomicU32::new(0);

/// Threads with and without this flag do not meet, even at the same address.
const SCOPES: [i32; 2] = [FUTEX_PRIVATE_FLAG, 0];

/// Counts the threads that wait at a word, by a move to the same word.
fn waiting(word: &AtomicU32, scope: i32) -> i64 {
    sys!(SYS_futex, word.as_ptr(), FUTEX_REQUEUE | scope, 0, i32::MAX, word.as_ptr())
}

fn all_waiting() -> [[i64; 3]; 2] {
    SCOPES.map(|scope| WORDS.each_ref().map(|word| waiting(word, scope)))
}

/// Starts a thread that waits at a word, and sends its name and its result when it wakes.
fn add_thread(word: *mut u32, scope: i32, bitset: u64, name: usize, ends: Sender<(usize, i64)>) {
    let wait = move || sys!(SYS_futex, ENTRY.as_ptr(), FUTEX_WAIT_BITSET | scope, 0, 0, 0, bitset);
    std::thread::spawn(move || ends.send((name, wait())));
    while sys!(SYS_futex, ENTRY.as_ptr(), FUTEX_REQUEUE | scope, 0, 1, word) == 0 {
        sys!(SYS_nanosleep, [0, 50_000_i64].as_ptr(), 0);
    }
}

/// Makes one call that does not block. Returns its name and its result.
fn call(rng: &mut Rng, at: *mut u32, scope: i32) -> String {
    let nth = rng.below(3) as usize;
    let (other, bitset, value) = (WORDS[nth].as_ptr(), rng.below(8), rng.below(2));
    let [most, more] = [(); 2].map(|()| *rng.pick(&[0, 0, 1, 1, 2, i32::MAX, -1]));
    let flags = scope | if rng.below(8) == 0 { FUTEX_CLOCK_REALTIME } else { 0 };
    let futex = |operation: i32, value: i64, fourth: usize, last: u64| {
        sys!(SYS_futex, at, operation | flags, value, fourth, other, last)
    };
    let over = [0, rng.below(2) as i64];
    let (most, second, timeout) = (i64::from(most), more as usize, over.as_ptr() as usize);
    match rng.below(8) {
        0 => shown!(futex(FUTEX_WAKE, most, 0, 0), flags, most),
        1 | 2 => shown!(futex(FUTEX_WAKE_BITSET, most, 0, bitset), flags, most, bitset),
        // Linux's order of threads that come from several words depends on its hash table.
        3 | 4 if waiting(&WORDS[nth], scope) == 0 => {
            let operation = *rng.pick(&[FUTEX_REQUEUE, FUTEX_CMP_REQUEUE]);
            shown!(futex(operation, most, second, value), operation, flags, most, more, nth, value)
        }
        5 => {
            let code = rng.below(6) << 28 | rng.below(7) << 24 | rng.below(2) << 12 | value;
            shown!(futex(FUTEX_WAKE_OP, most, second, code), flags, most, more, nth, code)
        }
        // Versions of Linux differ in whether it takes a clock.
        6 if flags == scope => shown!(futex(FUTEX_WAIT, value as i64, timeout, 0), value),
        _ => shown!(futex(FUTEX_WAIT_BITSET, value as i64, timeout, bitset), flags, value, bitset),
    }
}

fn run(seen: &Seen, name: &str, rng: &mut Rng) {
    let ((sender, ends), mut threads) = (channel(), 0);
    for step in 0..40 {
        let (nth, scope) = (rng.below(3) as usize, SCOPES[usize::from(rng.below(5) == 0)]);
        let (at, bitset) = (WORDS[nth].as_ptr(), 1 + rng.below(7));
        let call = if rng.below(3) == 0 {
            threads += 1;
            shown!(add_thread(at, scope, bitset, step, sender.clone()), scope, bitset, step)
        } else {
            call(rng, at, scope)
        };
        let (all, values) = (all_waiting(), WORDS.each_ref().map(|word| word.load(SeqCst)));
        let left = all.as_flattened().iter().sum::<i64>().min(threads);
        let woken = BTreeSet::from_iter(ends.iter().take((threads - left) as usize));
        threads = left;
        seen.note(name, format_args!("{nth}: {call}, wakes {woken:?}, then {all:?} {values:?}"));
    }
    for word in &WORDS {
        SCOPES.map(|scope| sys!(SYS_futex, word.as_ptr(), FUTEX_WAKE | scope, i32::MAX));
        word.store(0, SeqCst);
    }
    drop(sender);
    seen.note(name, BTreeSet::from_iter(ends));
}

#[test]
fn random_futexes_wake_the_threads_that_linux_wakes() {
    same_in_some_run(for_each_seed(0..10, run));
}

#[test]
#[ignore = "slow"]
fn many_random_futexes_wake_the_threads_that_linux_wakes() {
    same_in_some_run(for_each_seed(7_001_000..7_001_100, run));
}
