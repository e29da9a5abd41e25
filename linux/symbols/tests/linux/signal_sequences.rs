//! Random sequences of calls on signals. Each is sent by the only thread to itself or to its process.

use std::sync::Mutex;

use libc::*;
use stormglass_machine::Rng;

use super::net::{control, events, ready, shut};
use super::signals::{mask, pending, set_mask, set_of};
use super::{Seen, compare};

/// The default action of the first three ignores them. `SIGFPE` overtakes lower numbers, and `SIGCONT` and
/// `SIGTSTP` discard each other.
const SIGNALS: [i32; 9] = [SIGCHLD, SIGURG, SIGCONT, SIGTSTP, SIGHUP, SIGFPE, SIGUSR1, 40, 41];
const AT_ONCE: [i64; 2] = [0; 2];

/// The start of a `siginfo_t`, or of a `signalfd_siginfo`.
type Info = [i32; 32];

/// The signal, its code and value, and the mask in each handler since the last call.
static HANDLED: Mutex<Vec<([i32; 3], u64)>> = Mutex::new(Vec::new());

extern "C" fn handler(_: i32, info: &Info) {
    HANDLED.lock().unwrap().push((cause(info), mask()));
}

fn cause(info: &Info) -> [i32; 3] {
    // Versions of Linux differ in the code of `tgkill`.
    [info[0], if info[2] == SI_TKILL { SI_USER } else { info[2] }, info[6]]
}

fn any_set(rng: &mut Rng) -> u64 {
    set_of(&Vec::from_iter(SIGNALS.into_iter().filter(|_| rng.below(3) > 0)))
}

/// Gives a signal an action that neither ends nor stops the process.
fn set_any_action(rng: &mut Rng, signal: i32) -> String {
    let is_harmless = SIGNALS[..3].contains(&signal);
    let mut action: sigaction = unsafe { std::mem::zeroed() };
    let (kind, blocked) = (rng.below(6), any_set(rng) & any_set(rng));
    let flags = *rng.pick(&[0, SA_NODEFER, if is_harmless { SA_RESETHAND } else { SA_RESTART }]);
    action.sa_flags = flags | SA_SIGINFO;
    action.sa_sigaction = match kind {
        0 => SIG_IGN,
        1 if is_harmless => SIG_DFL,
        _ => handler as *const () as usize,
    };
    unsafe { (&raw mut action.sa_mask).cast::<u64>().write(blocked) };
    shown!(
        unsafe { sigaction(signal, &action, std::ptr::null_mut()) },
        signal,
        kind,
        flags,
        blocked
    )
}

fn send(rng: &mut Rng, signal: i32) -> String {
    let (pid, tid, mut info) = (sys!(SYS_getpid), sys!(SYS_gettid), [0; 32]);
    let value = rng.below(100) as i32;
    (info[2], info[6]) = (SI_QUEUE, value);
    match rng.below(4) {
        0 => shown!(sys!(SYS_kill, pid, signal), signal),
        1 => shown!(sys!(SYS_tgkill, pid, tid, signal), signal),
        2 => shown!(sys!(SYS_rt_sigqueueinfo, pid, signal, info.as_ptr()), signal, value),
        _ => shown!(sys!(SYS_rt_tgsigqueueinfo, pid, tid, signal, info.as_ptr()), signal, value),
    }
}

/// Makes one call that does not block. Returns its name and its result.
fn call(rng: &mut Rng, descriptor: i64, epoll: i64) -> String {
    let (signal, set) = (*rng.pick(&SIGNALS), any_set(rng));
    let (at, mut timeout, mut infos) = (&raw const set, AT_ONCE, [[0; 32]; 3]);
    let (timeout, into) = (&raw mut timeout, &raw mut infos);
    match rng.below(20) {
        0..8 => send(rng, signal),
        8 | 9 => set_any_action(rng, signal),
        10..13 => {
            let how = *rng.pick(&[SIG_BLOCK, SIG_BLOCK, SIG_UNBLOCK, SIG_SETMASK]);
            shown!(sys!(SYS_rt_sigprocmask, how, at, 0, 8), how, set)
        }
        13 => shown!((sys!(SYS_rt_sigtimedwait, at, into, timeout, 8), cause(&infos[0])), set),
        14 => {
            let room = *rng.pick(&[127, 128, 300, 384]);
            let count = sys!(SYS_read, descriptor, into, room);
            // The value lies elsewhere than in a `siginfo_t`.
            infos.iter_mut().for_each(|info| info[6] = info[11]);
            shown!((count, infos.each_ref().map(cause)), room)
        }
        15 => shown!(sys!(SYS_signalfd4, descriptor, at, 8, 0) == descriptor, set),
        16 => shown!(sys!(SYS_ppoll, 0, 0, timeout, at, 8), set),
        17 => shown!(sys!(SYS_pselect6, 0, 0, 0, 0, timeout, [at as usize, 8].as_ptr()), set),
        18 => shown!(sys!(SYS_epoll_pwait, epoll, into, 1, 0, at, 8), set),
        _ => shown!(events(epoll, 1, 0)),
    }
}

fn run(seen: &Seen, name: &str, rng: &mut Rng) {
    let (set, epoll) = (any_set(rng), sys!(SYS_epoll_create1, 0));
    let descriptor = sys!(SYS_signalfd4, -1_i32, &raw const set, 8, SFD_NONBLOCK);
    control(epoll, EPOLL_CTL_ADD, descriptor, EPOLLIN, 0);
    SIGNALS.into_iter().for_each(|signal| seen.note(name, set_any_action(rng, signal)));
    set_mask(any_set(rng));
    for _ in 0..60 {
        let call = call(rng, descriptor, epoll);
        let handled = std::mem::take(&mut *HANDLED.lock().unwrap());
        let state = (mask(), pending(), ready(descriptor));
        seen.note(name, format_args!("{call}, runs {handled:?}, then {state:?}"));
    }
    set_mask(0);
    seen.note(name, (std::mem::take(&mut *HANDLED.lock().unwrap()), shut(descriptor), shut(epoll)));
}

#[test]
fn random_signals_have_the_effects_of_linux() {
    compare(0..50, run);
}

#[test]
#[ignore = "slow"]
fn many_random_signals_have_the_effects_of_linux() {
    compare(7_001_000..7_002_000, run);
}
