//! Random sequences of calls on timers and clocks. Each timer is due either at once or in half an hour at the
//! earliest, so no result depends on the speed of the computer.

use libc::*;
use stormglass_machine::Rng;

use super::net::{control, events, get, ready, ready_for, shut};
use super::signals::{set_mask, set_of};
use super::time::{HOUR, Span};
use super::{Seen, compare};

/// The clocks of timer descriptors, and those that not all calls take.
const CLOCKS: [i32; 3] = [CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_BOOTTIME];
const RARE: [i32; 5] =
    [CLOCK_MONOTONIC_RAW, CLOCK_REALTIME_COARSE, CLOCK_MONOTONIC_COARSE, CLOCK_TAI, 99];
const NEVER: Span = [0; 2];
const SIGNAL: i32 = 40;

/// The interval of a timer, and its first expiry.
type Setting = [Span; 2];

fn now(clock: i32) -> Span {
    let mut now = NEVER;
    sys!(SYS_clock_gettime, clock, &raw mut now);
    now
}

/// The result of a call that writes a setting, and that setting in quarters of an hour.
fn rounded(call: impl FnOnce(*mut Setting) -> i64) -> (i64, [i64; 2]) {
    let mut setting = [NEVER; 2];
    (call(&raw mut setting), setting.map(|[seconds, _]| (seconds + 450) / 900))
}

/// Draws a way to set a timer. Returns its name, flags and setting, and true if the timer is due at once.
fn any_setting(rng: &mut Rng, clock: i32) -> (String, i32, Setting, bool) {
    let (interval, hours) = (*rng.pick(&[NEVER, HOUR]), 1 + rng.below(3) as i64);
    let (name, flags, first, is_due) = match rng.below(7) {
        0 => ("off", *rng.pick(&[0, TIMER_ABSTIME]), NEVER, false),
        1 => ("invalid", 0, *rng.pick(&[[-1, 0], [0, 1_000_000_000]]), false),
        2 => ("after", 0, [hours * 3600, 0], false),
        3 => ("at", TIMER_ABSTIME, [now(clock)[0] + hours * 3600, 0], false),
        4 => ("now", TIMER_ABSTIME, now(clock), true),
        // The other clocks may have begun a moment ago.
        5 if clock == CLOCK_REALTIME => {
            ("past", TIMER_ABSTIME, [now(clock)[0] - hours * 3600 + 1800, 0], true)
        }
        _ => ("soon", 0, [0, 1], true),
    };
    (format!("{name} {hours} every {}", interval[0]), flags, [interval, first], is_due)
}

fn on_descriptor(rng: &mut Rng, (timer, clock): (i64, i32), epoll: i64) -> String {
    match rng.below(8) {
        0..3 => {
            let (name, flags, new, is_due) = any_setting(rng, clock);
            let old = rounded(|old| sys!(SYS_timerfd_settime, timer, flags, new.as_ptr(), old));
            shown!((old, is_due.then(|| ready_for(timer, POLLIN))), name)
        }
        3 => shown!(rounded(|to| sys!(SYS_timerfd_gettime, timer, to))),
        4 | 5 => {
            let room = *rng.pick(&[7, 8, 20]);
            shown!(get(timer, room), room)
        }
        _ => {
            let operation = 1 + rng.below(3) as i32;
            let flags = EPOLLIN | *rng.pick(&[0, EPOLLET, EPOLLONESHOT]);
            shown!(control(epoll, operation, timer, flags, clock as u64), operation, flags)
        }
    }
}

/// Takes each signal at once: versions of Linux differ in whether a change of its timer discards it.
fn on_created(rng: &mut Rng, (timer, clock): (i32, i32)) -> String {
    if rng.below(3) == 0 {
        return shown!(rounded(|to| sys!(SYS_timer_gettime, timer, to)));
    }
    let (name, flags, new, is_due) = any_setting(rng, clock);
    let old = rounded(|old| sys!(SYS_timer_settime, timer, flags, new.as_ptr(), old));
    let (set, mut info) = ([set_of(&[SIGNAL])], [0_i32; 32]);
    let signal = is_due.then(|| sys!(SYS_rt_sigtimedwait, set.as_ptr(), &raw mut info, 0, 8));
    let overruns = is_due.then(|| sys!(SYS_timer_getoverrun, timer));
    shown!((old, signal, info[2], info[5], info[6], overruns), name)
}

/// Creates a timer that sends [`SIGNAL`]. Returns its number, or the error.
fn create(clock: i32) -> Result<i32, i64> {
    let (mut event, mut timer) = ([0; 16], 0);
    (event[0], event[2], event[3]) = (77, SIGNAL, SIGEV_SIGNAL);
    match sys!(SYS_timer_create, clock, event.as_ptr(), &raw mut timer) {
        0 => Ok(timer),
        error => Err(error),
    }
}

/// A call on any clock, or a wait whose timeout is over at once or invalid.
fn on_clock(rng: &mut Rng) -> String {
    let clock = *rng.pick(&[&CLOCKS[..], &RARE].concat());
    let mut span: Span = *rng.pick(&[NEVER, NEVER, [0, 1], [-1, 0], [0, -1]]);
    let (given, at, flags) = (span, &raw mut span, rng.below(2));
    match rng.below(9) {
        0 | 1 => shown!(sys!(SYS_clock_nanosleep, clock, flags, at, 0), clock, flags, given),
        2 => shown!(create(clock).map(|timer| sys!(SYS_timer_delete, timer)), clock),
        3 => {
            shown!(Some(sys!(SYS_timerfd_create, clock, 0)).filter(|it| *it >= 0).map(shut), clock)
        }
        4 => shown!((sys!(SYS_clock_getres, clock, 0), now(clock) <= now(clock)), clock),
        5 => shown!(sys!(SYS_ppoll, 0, 0, at, 0, 8), given),
        6 => shown!(sys!(SYS_select, 0, 0, 0, 0, at), given),
        7 => shown!(sys!(SYS_rt_sigtimedwait, [set_of(&[SIGNAL])].as_ptr(), 0, at, 8), given),
        _ => {
            let new = [(); 2].map(|()| *rng.pick(&[NEVER, HOUR, [7200, 0], [0, -1]]));
            shown!(rounded(|old| sys!(SYS_setitimer, ITIMER_REAL, new.as_ptr(), old)), new)
        }
    }
}

fn run(seen: &Seen, name: &str, rng: &mut Rng) {
    set_mask(set_of(&[SIGNAL]));
    let epoll = sys!(SYS_epoll_create1, 0);
    let descriptors = CLOCKS.map(|clock| (sys!(SYS_timerfd_create, clock, TFD_NONBLOCK), clock));
    let created = CLOCKS.map(|clock| (create(clock).unwrap(), clock));
    for _ in 0..60 {
        let nth = rng.below(3) as usize;
        let call = match rng.below(8) {
            0..4 => on_descriptor(rng, descriptors[nth], epoll),
            4 => on_created(rng, created[nth]),
            5 => shown!(events(epoll, 3, 0).map(std::collections::BTreeSet::from_iter)),
            _ => on_clock(rng),
        };
        let all = descriptors.map(|(timer, _)| ready(timer));
        seen.note(name, format_args!("{nth}: {call}, then {all:?}"));
    }
    let closed = (descriptors.map(|(timer, _)| shut(timer)), shut(epoll));
    seen.note(name, (closed, created.map(|(timer, _)| sys!(SYS_timer_delete, timer))));
    sys!(SYS_alarm, 0);
}

#[test]
fn random_timers_have_the_results_of_linux() {
    compare(0..50, run);
}

#[test]
#[ignore = "slow"]
fn many_random_timers_have_the_results_of_linux() {
    compare(7_001_000..7_002_000, run);
}
