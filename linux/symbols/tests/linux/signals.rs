//! Masks, handlers and interrupted calls. Each test sends signals only to its own process.

use std::sync::atomic::{AtomicU64, Ordering};

use libc::{SA_RESTART, SIG_BLOCK, SIG_SETMASK, SIGALRM, SIGUSR1, SIGUSR2};

use super::time::{HOUR, SHORT};
use super::{or_errno, same};

/// A real-time signal that the C library does not use.
const QUEUED: i32 = 40;

/// The numbers of the last handled signals, one in each byte.
static HANDLED: AtomicU64 = AtomicU64::new(0);
/// The mask in the last handler.
static MASK: AtomicU64 = AtomicU64::new(0);

extern "C" fn note(signal: i32) {
    HANDLED.store(HANDLED.load(Ordering::SeqCst) << 8 | signal as u64, Ordering::SeqCst);
    MASK.store(mask(), Ordering::SeqCst);
}

fn handled() -> String {
    format!("{:x}", HANDLED.swap(0, Ordering::SeqCst))
}

fn set_action(signal: i32, handler: usize, flags: i32) -> i64 {
    let mut action: libc::sigaction = unsafe { std::mem::zeroed() };
    (action.sa_sigaction, action.sa_flags) = (handler, flags);
    or_errno(unsafe { libc::sigaction(signal, &action, std::ptr::null_mut()) })
}

fn handle(signal: i32, flags: i32) -> i64 {
    set_action(signal, note as *const () as usize, flags)
}

pub(super) fn set_of(signals: &[i32]) -> u64 {
    signals.iter().map(|signal| 1 << (signal - 1)).sum()
}

pub(super) fn set_mask(set: u64) {
    sys!(SYS_rt_sigprocmask, SIG_SETMASK, &raw const set, 0, 8);
}

pub(super) fn mask() -> u64 {
    let mut set = 0_u64;
    sys!(SYS_rt_sigprocmask, SIG_BLOCK, 0, &raw mut set, 8);
    set
}

pub(super) fn pending() -> u64 {
    let mut set = 0_u64;
    sys!(SYS_rt_sigpending, &raw mut set, 8);
    set
}

fn send(signal: i32) -> i64 {
    sys!(SYS_kill, sys!(SYS_getpid), signal)
}

/// Takes a pending signal. Returns it with its code.
fn accept(set: u64) -> (i64, i32) {
    let mut info = [0_i32; 32];
    (sys!(SYS_rt_sigtimedwait, &raw const set, &raw mut info, [0_i64; 2].as_ptr(), 8), info[2])
}

/// Sends `SIGALRM` every two milliseconds.
fn start_alarms() {
    sys!(SYS_setitimer, libc::ITIMER_REAL, [[0, 2000_i64]; 2].as_ptr(), 0);
}

fn pipe() -> [i32; 2] {
    let mut ends = [0; 2];
    sys!(SYS_pipe, &raw mut ends);
    ends
}

#[test]
fn invalid_signals_and_masks_are_rejected() {
    same(|seen| {
        for signal in [0, libc::SIGKILL, libc::SIGSTOP, 65] {
            see!(seen, sys!(SYS_rt_sigaction, signal, [1_u64, 0, 0, 0].as_ptr(), 0, 8));
        }
        see!(seen, (send(0), send(65), send(-1)));
        see!(seen, sys!(SYS_tgkill, sys!(SYS_getpid), 0, 0));
        see!(seen, sys!(SYS_rt_sigprocmask, 7, [0_u64].as_ptr(), 0, 8));
        see!(seen, sys!(SYS_rt_sigprocmask, SIG_BLOCK, 0, 0, 4));
        set_mask(u64::MAX);
        see!(seen, mask());
    });
}

#[test]
fn blocked_signals_wait_in_order() {
    same(|seen| {
        let all = set_of(&[SIGUSR1, SIGUSR2, libc::SIGURG, SIGALRM, QUEUED]);
        set_mask(all);
        for signal in [QUEUED, SIGUSR2, SIGUSR1, SIGUSR1, QUEUED, libc::SIGURG, SIGALRM] {
            send(signal);
        }
        sys!(SYS_tgkill, sys!(SYS_getpid), sys!(SYS_gettid), SIGUSR2);
        see!(seen, pending());
        set_action(SIGALRM, libc::SIG_IGN, 0);
        see!(seen, [(); 7].map(|()| accept(all)));
        see!(seen, sys!(SYS_rt_sigtimedwait, &raw const all, 0, SHORT.as_ptr(), 8));
    });
}

#[test]
fn a_handler_runs_before_the_call_returns() {
    same(|seen| {
        for flags in [0, libc::SA_NODEFER, libc::SA_RESETHAND] {
            let mut action = [0_u64; 4];
            see!(seen, (handle(SIGUSR1, flags), send(SIGUSR1), handled()));
            see!(seen, (MASK.load(Ordering::SeqCst), mask()));
            see!(seen, (sys!(SYS_rt_sigaction, SIGUSR1, 0, &raw mut action, 8), action[0] == 0));
        }
        handle(QUEUED, 0);
        set_mask(u64::MAX);
        see!(seen, (send(QUEUED), send(QUEUED), handled()));
        set_mask(0);
        see!(seen, handled());
        see!(seen, (send(libc::SIGCHLD), send(libc::SIGWINCH), pending()));
    });
}

#[test]
fn some_calls_fail_with_eintr_even_with_sa_restart() {
    same(|seen| {
        let (epoll, word, mut room) = (sys!(SYS_epoll_create1, 0), 0_u32, [0_i64; 2]);
        handle(SIGALRM, SA_RESTART);
        start_alarms();
        see!(seen, sys!(SYS_pause));
        see!(seen, sys!(SYS_poll, 0, 0, -1_i32));
        see!(seen, sys!(SYS_epoll_wait, epoll, &raw mut room, 1, -1_i32));
        see!(seen, sys!(SYS_futex, &raw const word, libc::FUTEX_WAIT, 0, HOUR.as_ptr()));
        see!(seen, sys!(SYS_rt_sigtimedwait, [0_u64].as_ptr(), 0, 0, 8));
        see!(seen, sys!(SYS_nanosleep, HOUR.as_ptr(), &raw mut room));
        see!(seen, (3500..=3600).contains(&room[0]));
        room = HOUR;
        see!(seen, sys!(SYS_select, 0, 0, 0, 0, &raw mut room));
        see!(seen, (3500..=3600).contains(&room[0]));
    });
}

#[test]
fn a_read_begins_again_only_with_sa_restart() {
    same(|seen| {
        let ([reader, writer], mut bytes) = (pipe(), vec![0_u8; 4 << 20]);
        handle(SIGALRM, 0);
        start_alarms();
        see!(seen, sys!(SYS_read, reader, bytes.as_mut_ptr(), 8));
        see!(seen, sys!(SYS_futex, [0_u32].as_ptr(), libc::FUTEX_WAIT, 0, 0));

        let timer = sys!(SYS_timerfd_create, libc::CLOCK_MONOTONIC, 0);
        handle(SIGALRM, SA_RESTART);
        sys!(SYS_timerfd_settime, timer, 0, [[0, 0], SHORT].as_ptr(), 0);
        see!(seen, sys!(SYS_read, timer, bytes.as_mut_ptr(), 8));
        // A write that has begun returns its count.
        see!(seen, (1..4 << 20).contains(&sys!(SYS_write, writer, bytes.as_ptr(), bytes.len())));
    });
}

#[test]
fn the_mask_of_a_wait_lasts_until_its_handler_begins() {
    same(|seen| {
        let (epoll, open, mut event) = (sys!(SYS_epoll_create1, 0), set_of(&[SIGUSR2]), [0_u64; 2]);
        let (open, event) = (&raw const open, &raw mut event);
        let waits: [&dyn Fn() -> i64; 5] = [
            &|| sys!(SYS_rt_sigsuspend, open, 8),
            &|| sys!(SYS_ppoll, 0, 0, 0, open, 8),
            &|| sys!(SYS_ppoll, 0, 0, [0_i64; 2].as_mut_ptr(), open, 8),
            &|| sys!(SYS_pselect6, 0, 0, 0, 0, 0, [open as usize, 8].as_ptr()),
            &|| sys!(SYS_epoll_pwait, epoll, event, 1, -1_i32, open, 8),
        ];
        handle(SIGUSR1, SA_RESTART);
        set_mask(set_of(&[SIGUSR1]));
        for wait in waits {
            send(SIGUSR1);
            see!(seen, (wait(), handled(), MASK.load(Ordering::SeqCst), mask()));
        }
        let mut ready = libc::pollfd { fd: pipe()[1], events: libc::POLLOUT, revents: 0 };
        send(SIGUSR1);
        see!(seen, (sys!(SYS_ppoll, &raw mut ready, 1, 0, open, 8), handled(), mask(), pending()));
    });
}

#[test]
fn a_wait_that_finds_a_descriptor_ready_leaves_a_deadly_signal_pending() {
    same(|seen| {
        let mut ready = libc::pollfd { fd: pipe()[1], events: libc::POLLOUT, revents: 0 };
        set_mask(set_of(&[libc::SIGTERM]));
        send(libc::SIGTERM);
        see!(seen, (sys!(SYS_ppoll, &raw mut ready, 1, 0, [0_u64].as_ptr(), 8), pending()));
    });
}

#[test]
fn a_signal_goes_to_the_thread_that_wants_it() {
    same(|seen| {
        let set = set_of(&[SIGUSR1, SIGUSR2]);
        handle(SIGUSR1, 0);
        set_mask(set);
        let suspended =
            std::thread::spawn(|| (mask(), sys!(SYS_rt_sigsuspend, [0_u64].as_ptr(), 8)));
        send(SIGUSR1);
        see!(seen, (suspended.join().unwrap(), handled()));
        let waiting =
            std::thread::spawn(move || sys!(SYS_rt_sigtimedwait, &raw const set, 0, 0, 8));
        sys!(SYS_nanosleep, SHORT.as_ptr(), 0);
        send(SIGUSR2);
        see!(seen, waiting.join().unwrap());
    });
}

#[test]
fn a_descriptor_reads_signals() {
    same(|seen| {
        let (set, mut records) = (set_of(&[SIGUSR1, SIGALRM]), [[0_i32; 32]; 3]);
        set_mask(u64::MAX);
        let signals = sys!(SYS_signalfd4, -1_i32, &raw const set, 8, libc::SFD_NONBLOCK);
        let mut polled = libc::pollfd { fd: signals as i32, events: libc::POLLIN, revents: 0 };
        send(SIGUSR2);
        see!(seen, sys!(SYS_read, signals, &raw mut records, 384));
        sys!(SYS_setitimer, libc::ITIMER_REAL, [[0, 0], [0, 2000_i64]].as_ptr(), 0);
        see!(seen, sys!(SYS_poll, &raw mut polled, 1, -1_i32));
        send(SIGUSR1);
        see!(seen, sys!(SYS_read, signals, &raw mut records, 127));
        see!(seen, sys!(SYS_read, signals, &raw mut records, 384));
        see!(
            seen,
            records.map(|record| (record[0], record[2], record[3] as i64 == sys!(SYS_getpid)))
        );
        see!(seen, sys!(SYS_signalfd4, signals, [u64::MAX].as_ptr(), 8, 0) == signals);
        see!(seen, sys!(SYS_poll, &raw mut polled, 1, 0));
        see!(seen, sys!(SYS_signalfd4, pipe()[0], &raw const set, 8, 0));
    });
}

#[test]
fn a_created_timer_sends_its_value_and_counts_overruns() {
    same(|seen| {
        let (set, mut event, mut timer, mut info) = (set_of(&[QUEUED]), [0; 16], 0, [0_i32; 32]);
        (event[0], event[2], event[3]) = (77, QUEUED, libc::SIGEV_SIGNAL);
        set_mask(set);
        see!(seen, sys!(SYS_timer_create, libc::CLOCK_MONOTONIC, &raw const event, &raw mut timer));
        see!(seen, sys!(SYS_timer_settime, timer, 0, [[0, 1_000_000], [0, 1_i64]].as_ptr(), 0));
        sys!(SYS_nanosleep, SHORT.as_ptr(), 0);
        see!(seen, sys!(SYS_rt_sigtimedwait, &raw const set, &raw mut info, 0, 8));
        see!(seen, (info[2], info[4] == timer, info[5] >= 3, info[6]));
        see!(seen, sys!(SYS_timer_getoverrun, timer) >= 3);
        see!(seen, (sys!(SYS_timer_delete, timer), sys!(SYS_timer_getoverrun, timer)));
    });
}

#[test]
fn a_broken_pipe_signals_unless_the_call_forbids_it() {
    same(|seen| {
        let ([reader, writer], mut pair) = (pipe(), [0; 2]);
        sys!(SYS_socketpair, libc::AF_UNIX, libc::SOCK_STREAM, 0, &raw mut pair);
        for end in [reader, pair[0]] {
            sys!(SYS_close, end);
        }
        // Rust ignores the signal.
        see!(seen, sys!(SYS_write, writer, b"a".as_ptr(), 1));
        handle(libc::SIGPIPE, 0);
        see!(seen, (sys!(SYS_write, writer, b"a".as_ptr(), 1), handled()));
        for flags in [0, libc::MSG_NOSIGNAL] {
            see!(seen, (sys!(SYS_sendto, pair[1], b"a".as_ptr(), 1, flags, 0, 0), handled()));
        }
    });
}
