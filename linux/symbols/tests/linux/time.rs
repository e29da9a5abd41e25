//! Clocks, sleeps and timers.
#![expect(clippy::disallowed_methods, reason = "the tests read the clocks of both systems")]

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use libc::{CLOCK_MONOTONIC, CLOCK_REALTIME};

use super::{as_node, same};

/// A `timespec`.
pub(super) type Span = [i64; 2];

pub(super) const SHORT: Span = [0, 5_000_000];
pub(super) const HOUR: Span = [3600, 0];

/// The reading that a clock has after a short time.
pub(super) fn soon(clock: i32) -> Span {
    let mut now: Span = [0; 2];
    sys!(SYS_clock_gettime, clock, &raw mut now);
    let nanos = now[1] + SHORT[1];
    [now[0] + nanos / 1_000_000_000, nanos % 1_000_000_000]
}

/// Returns the result of a wait, and true if it has taken a short time or more.
pub(super) fn timed(wait: impl FnOnce() -> i64) -> (i64, bool) {
    let start = Instant::now();
    (wait(), start.elapsed() >= Duration::from_nanos(SHORT[1] as u64))
}

#[test]
fn sleeps_last_until_their_time() {
    same(|seen| {
        see!(seen, timed(|| sys!(SYS_nanosleep, SHORT.as_ptr(), 0)));
        for clock in [CLOCK_MONOTONIC, CLOCK_REALTIME, libc::CLOCK_BOOTTIME] {
            see!(seen, timed(|| sys!(SYS_clock_nanosleep, clock, 0, SHORT.as_ptr(), 0)));
            see!(seen, timed(|| sys!(SYS_clock_nanosleep, clock, 1, soon(clock).as_ptr(), 0)));
            see!(seen, sys!(SYS_clock_nanosleep, clock, 1, [0_i64, 1].as_ptr(), 0));
        }
    });
}

#[test]
fn invalid_times_and_clocks_are_rejected() {
    same(|seen| {
        let mut span: Span = [0; 2];
        for invalid in [[0, 1 << 40], [-1, 0], [0, -1_i64]] {
            see!(seen, sys!(SYS_nanosleep, invalid.as_ptr(), 0));
        }
        see!(seen, sys!(SYS_nanosleep, 0, 0));
        for clock in [0, 1, 2, 3, 4, 5, 6, 7, 10, 11, 99] {
            see!(seen, sys!(SYS_clock_gettime, clock, &raw mut span));
            see!(seen, sys!(SYS_clock_getres, clock, 0));
        }
        see!(seen, sys!(SYS_timerfd_create, 99, 0));
        see!(seen, sys!(SYS_timerfd_create, CLOCK_MONOTONIC, 1));
        see!(seen, sys!(SYS_timer_delete, 5));
        see!(seen, sys!(SYS_getitimer, 9, [HOUR; 2].as_mut_ptr()));
    });
}

#[test]
fn all_wall_clocks_agree() {
    same(|seen| {
        let (before, mut day) = (sys!(SYS_time, 0), [0_i64; 2]);
        sys!(SYS_gettimeofday, &raw mut day, 0);
        see!(seen, [before, day[0], soon(CLOCK_REALTIME)[0], before + 60].is_sorted());
    });
}

#[test]
fn a_loop_that_polls_sees_a_sleeping_thread_continue() {
    static IS_SET: AtomicBool = AtomicBool::new(false);
    let polls: [fn(); 4] = [
        std::thread::yield_now,
        || _ = Instant::now(),
        || _ = sys!(SYS_poll, 0, 0, 0),
        || _ = sys!(SYS_nanosleep, [0_i64; 2].as_ptr(), 0),
    ];
    same(move |_| {
        for poll in polls {
            std::thread::spawn(|| {
                std::thread::sleep(Duration::from_millis(20));
                IS_SET.store(true, Ordering::SeqCst);
            });
            while !IS_SET.swap(false, Ordering::SeqCst) {
                poll();
            }
        }
    });
}

#[test]
fn an_alarm_reads_back() {
    same(|seen| {
        let mut old = [[0_i64; 2]; 2];
        see!(seen, sys!(SYS_alarm, 3600));
        see!(seen, (3500..=3600).contains(&sys!(SYS_alarm, 0)));
        see!(seen, sys!(SYS_alarm, 0));
        see!(seen, sys!(SYS_setitimer, libc::ITIMER_REAL, [[7, 5], HOUR].as_ptr(), 0));
        see!(seen, (sys!(SYS_getitimer, libc::ITIMER_REAL, &raw mut old), old[0], old[1] <= HOUR));
        see!(seen, sys!(SYS_setitimer, libc::ITIMER_REAL, [HOUR, [0, 0]].as_ptr(), 0));
        see!(seen, (sys!(SYS_getitimer, libc::ITIMER_REAL, &raw mut old), old));
    });
}

#[test]
fn a_timer_descriptor_counts_expiries() {
    same(|seen| {
        let timer = sys!(SYS_timerfd_create, CLOCK_MONOTONIC, libc::TFD_NONBLOCK);
        let (mut count, mut old) = (0_u64, [[0_i64; 2]; 2]);
        let mut polled = libc::pollfd { fd: timer as i32, events: libc::POLLIN, revents: 0 };
        see!(seen, sys!(SYS_read, timer, &raw mut count, 8));
        let setting = [HOUR, soon(CLOCK_MONOTONIC)];
        see!(
            seen,
            sys!(SYS_timerfd_settime, timer, libc::TFD_TIMER_ABSTIME, &raw const setting, 0)
        );
        see!(seen, sys!(SYS_poll, &raw mut polled, 1, -1_i32));
        see!(seen, sys!(SYS_read, timer, &raw mut count, 4));
        see!(seen, (sys!(SYS_read, timer, &raw mut count, 8), count));
        see!(seen, sys!(SYS_poll, &raw mut polled, 1, 0));
        see!(seen, sys!(SYS_write, timer, &raw const count, 8));

        let setting = [[0, 1_000_000], [0, 1_i64]];
        see!(seen, (sys!(SYS_timerfd_settime, timer, 0, &raw const setting, &raw mut old), old[0]));
        sys!(SYS_nanosleep, SHORT.as_ptr(), 0);
        see!(seen, (sys!(SYS_read, timer, &raw mut count, 8), count >= 5));
        see!(seen, sys!(SYS_timerfd_gettime, 1, &raw mut old));
    });
}

#[test]
fn the_longest_sleep_does_not_end() {
    let seen = as_node(|_| std::thread::sleep(Duration::MAX));
    assert_eq!(seen, "waits for ever\n");
}
