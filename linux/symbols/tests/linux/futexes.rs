//! Waits at addresses.

use std::sync::atomic::{AtomicU32, Ordering};

use libc::{FUTEX_CMP_REQUEUE, FUTEX_WAIT, FUTEX_WAIT_BITSET, FUTEX_WAKE, FUTEX_WAKE_BITSET};

use super::time::{SHORT, soon, timed};
use super::{same, same_in_some_run};

/// Starts a thread for each bitset. Returns when all wait at `word`.
fn wait_with<'scope>(
    scope: &'scope std::thread::Scope<'scope, '_>,
    [entry, word]: &'scope [AtomicU32; 2],
    bitsets: &[u32],
) {
    for &bitset in bitsets {
        scope.spawn(move || {
            assert_eq!(sys!(SYS_futex, entry.as_ptr(), FUTEX_WAIT_BITSET, 0, 0, 0, bitset), 0);
        });
        while sys!(SYS_futex, entry.as_ptr(), FUTEX_CMP_REQUEUE, 0, 1, word.as_ptr(), 0) == 0 {
            std::thread::yield_now();
        }
    }
}

#[test]
fn a_wait_checks_its_arguments_and_times_out() {
    same(|seen| {
        let words = [0_u32; 2];
        let at = words.as_ptr();
        see!(seen, sys!(SYS_futex, at, FUTEX_WAIT, 1, 0));
        see!(seen, sys!(SYS_futex, at.byte_add(1), FUTEX_WAKE, 1));
        see!(seen, sys!(SYS_futex, at, FUTEX_WAIT, 0, [0, -1_i64].as_ptr()));
        see!(seen, sys!(SYS_futex, at, FUTEX_WAIT_BITSET, 0, 0, 0, 0));
        see!(seen, sys!(SYS_futex, at, FUTEX_CMP_REQUEUE, 0, 1, at.add(1), 9));
        see!(seen, sys!(SYS_futex, at, FUTEX_CMP_REQUEUE, -1_i32, 1, at.add(1), 0));
        see!(seen, sys!(SYS_futex, at, 99, 0, 0));
        see!(seen, timed(|| sys!(SYS_futex, at, FUTEX_WAIT, 0, SHORT.as_ptr())));
        for (clock, flag) in
            [(libc::CLOCK_MONOTONIC, 0), (libc::CLOCK_REALTIME, libc::FUTEX_CLOCK_REALTIME)]
        {
            let operation = FUTEX_WAIT_BITSET | flag;
            see!(seen, timed(|| sys!(SYS_futex, at, operation, 0, soon(clock).as_ptr(), 0, 1)));
        }
    });
}

#[test]
fn a_wake_selects_by_count_and_by_bitset() {
    same_in_some_run(|seen| {
        let words = Default::default();
        std::thread::scope(|scope| {
            wait_with(scope, &words, &[1, 2, 2, 3, 4, 4, 4]);
            let at = words[1].as_ptr();
            see!(seen, sys!(SYS_futex, at, FUTEX_WAKE_BITSET, 9, 0, 0, 8));
            see!(seen, sys!(SYS_futex, at, FUTEX_WAKE_BITSET, 9, 0, 0, 2));
            see!(seen, sys!(SYS_futex, at, FUTEX_WAKE, 0));
            see!(seen, sys!(SYS_futex, at, libc::FUTEX_REQUEUE, 1, 1, words[0].as_ptr()));
            see!(seen, sys!(SYS_futex, at, FUTEX_WAKE, 9));
            see!(seen, sys!(SYS_futex, words[0].as_ptr(), FUTEX_WAKE, 9));
        });
    });
}

#[test]
fn a_wake_with_an_operation_changes_the_second_word() {
    same_in_some_run(|seen| {
        let (words, first) = (Default::default(), 0_u32);
        std::thread::scope(|scope| {
            wait_with(scope, &words, &[1; 3]);
            // Each is an operation, a comparison, and their operands.
            let codes = [[0, 0, 5, 1], [1, 1, 0xfff, 4], [10, 2, 4, 4], [3, 4, 4, 0], [4, 5, 3, 0]];
            for [operation, comparison, operand, compared] in codes {
                let code: u32 = operation << 28 | comparison << 24 | operand << 12 | compared;
                let second = words[1].as_ptr();
                see!(
                    seen,
                    sys!(SYS_futex, &raw const first, libc::FUTEX_WAKE_OP, 1, 1, second, code)
                );
                see!(seen, words[1].load(Ordering::SeqCst));
            }
        });
    });
}
