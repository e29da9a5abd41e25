//! The numbers of signals, their actions, and the pending ones.

use std::collections::BTreeMap;

use libc::{SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP};

use crate::ThreadId;
use crate::process::credentials::Peer;

pub(crate) const SIGKILL: i32 = 9;
pub(crate) const SIGALRM: i32 = 14;
pub(crate) const SIGCHLD: i32 = 17;
pub(super) const SIGCONT: i32 = 18;
const SIGSTOP: i32 = 19;
const SIGURG: i32 = 23;
const SIGWINCH: i32 = 28;
/// The first real-time signal. From here on, signals of one number queue up.
pub(crate) const FIRST_QUEUED: i32 = 32;
pub(crate) const LAST_SIGNAL: i32 = 64;

/// The signals that stop a process by default: `SIGSTOP`, `SIGTSTP`, `SIGTTIN` and `SIGTTOU`.
pub(super) const STOPPING: u64 = 0b1111 * bit(SIGSTOP);
/// The signals that faulty instructions raise.
const SYNCHRONOUS: u64 =
    bit(SIGILL) | bit(SIGTRAP) | bit(SIGBUS) | bit(SIGFPE) | bit(SIGSEGV) | bit(SIGSYS);
/// The signals that no program can block, ignore or handle.
pub(crate) const FORCED: u64 = bit(SIGKILL) | bit(SIGSTOP);

pub(crate) const SA_NOCLDSTOP: u64 = 1;
pub(crate) const SA_NOCLDWAIT: u64 = 2;

/// The status of `wait4(2)` for a process that has continued.
pub(crate) const CONTINUED: i32 = 0xffff;
/// The low byte of the status of a process that has stopped.
pub(crate) const STOPPED: i32 = 0x7f;

/// The set with one signal.
pub(crate) const fn bit(signal: i32) -> u64 {
    1 << (signal - 1)
}

/// The action of a process for a signal, as in `sigaction(2)`.
#[derive(Clone, Copy, Default)]
pub(crate) struct SignalAction {
    pub(crate) handler: u64,
    pub(crate) flags: u64,
    pub(crate) restorer: u64,
    pub(crate) mask: u64,
}

impl SignalAction {
    const DEFAULT: u64 = 0;
    pub(super) const IGNORE: u64 = 1;

    pub(crate) fn ignores(&self) -> bool {
        self.handler == SignalAction::IGNORE
    }

    pub(crate) fn has(&self, flag: u64) -> bool {
        self.flags & flag != 0
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Effect {
    Nothing,
    Ends,
    Stops,
    RunsHandler,
}

/// A signal with its cause: `siginfo_t`.
#[derive(Clone, Copy)]
pub(crate) struct Info {
    pub(crate) signal: i32,
    pub(crate) code: i32,
    /// The start of the union. Its meaning depends on the signal and the code.
    pub(crate) fields: [u64; 2],
}

impl Info {
    pub(crate) const SI_TIMER: i32 = -2;
    pub(crate) const SI_KERNEL: i32 = 0x80;

    /// A signal of `kill(2)`.
    pub(crate) fn from_process(signal: i32, (pid, user, _): Peer) -> Info {
        Info { signal, code: 0, fields: [pid as u64 | u64::from(user) << 32, 0] }
    }

    /// The `SIGCHLD` for a status of `wait4(2)`.
    pub(crate) fn from_child(child: Peer, status: i32) -> Info {
        let [exited, killed, stopped, continued] = [1, 2, 5, 6];
        let (code, value) = match status & 0x7f {
            _ if status == CONTINUED => (continued, SIGCONT),
            0 => (exited, status >> 8),
            STOPPED => (stopped, status >> 8),
            signal => (killed, signal),
        };
        let sender = Info::from_process(SIGCHLD, child).fields[0];
        Info { signal: SIGCHLD, code, fields: [sender, value as u64] }
    }

    /// The bytes of `siginfo_t`.
    pub(crate) fn encode(&self) -> [u8; 128] {
        let mut bytes = [0; 128];
        bytes[..4].copy_from_slice(&self.signal.to_le_bytes());
        bytes[8..12].copy_from_slice(&self.code.to_le_bytes());
        bytes[16..32].copy_from_slice(self.fields.map(u64::to_le_bytes).as_flattened());
        bytes
    }

    /// The bytes of `signalfd_siginfo`.
    pub(super) fn encode_for_descriptor(&self) -> [u8; 128] {
        let ([first, second], mut bytes) = (self.fields, [0; 128]);
        let mut put = |at: usize, field: &[u8]| bytes[at..at + field.len()].copy_from_slice(field);
        put(0, &self.signal.to_le_bytes());
        put(8, &self.code.to_le_bytes());
        let (low, high) = if self.code == Info::SI_TIMER { (24, 32) } else { (12, 16) };
        put(low, &first.to_le_bytes()[..4]);
        put(high, &first.to_le_bytes()[4..]);
        if self.code < 0 {
            put(44, &second.to_le_bytes()[..4]);
            put(48, &second.to_le_bytes());
        } else {
            put(40, &second.to_le_bytes()[..4]);
        }
        bytes
    }
}

/// A signal that was sent and not delivered yet.
#[derive(Clone, Copy)]
pub(crate) struct Pending {
    pub(crate) info: Info,
    /// The thread to which it was sent. `None` if it was sent to the process.
    pub(crate) thread: Option<ThreadId>,
    /// The thread that was chosen to run the handler. `None` if any may.
    pub(crate) taker: Option<ThreadId>,
}

impl Pending {
    /// The order of delivery. The signals of a thread precede those of its process. Within each,
    /// [`SYNCHRONOUS`] ones come first, and then low numbers.
    pub(crate) fn rank(&self) -> impl Ord + use<> {
        (self.thread.is_none(), bit(self.info.signal) & SYNCHRONOUS == 0, self.info.signal)
    }
}

#[derive(Default)]
pub(crate) struct Signals {
    actions: BTreeMap<i32, SignalAction>,
    /// In the order of their arrival.
    pub(crate) pending: Vec<Pending>,
}

impl Signals {
    pub(crate) fn action(&self, signal: i32) -> SignalAction {
        self.actions.get(&signal).copied().unwrap_or_default()
    }

    pub(crate) fn set_action(&mut self, signal: i32, action: SignalAction) {
        self.actions.insert(signal, action);
        if self.effect(signal) == Effect::Nothing {
            self.discard(bit(signal));
        }
    }

    /// Restores the default action for `SA_RESETHAND`. Unlike a new action, that discards no pending signal.
    pub(crate) fn reset_handler(&mut self, signal: i32) {
        self.actions.entry(signal).or_default().handler = SignalAction::DEFAULT;
    }

    pub(crate) fn effect(&self, signal: i32) -> Effect {
        match self.action(signal).handler {
            SignalAction::DEFAULT => match signal {
                SIGCHLD | SIGCONT | SIGURG | SIGWINCH => Effect::Nothing,
                _ if bit(signal) & STOPPING != 0 => Effect::Stops,
                _ => Effect::Ends,
            },
            SignalAction::IGNORE => Effect::Nothing,
            _ => Effect::RunsHandler,
        }
    }

    pub(super) fn discard(&mut self, set: u64) {
        self.pending.retain(|pending| bit(pending.info.signal) & set == 0);
    }

    /// The signals of a child.
    pub(crate) fn inherited(&self) -> Signals {
        Signals { actions: self.actions.clone(), pending: Vec::new() }
    }

    /// Keeps only the actions that ignore their signal.
    pub(crate) fn reset_handlers(&mut self) {
        self.actions.retain(|_, action| action.ignores());
    }

    /// The place of the first pending signal in a set that a thread can take.
    pub(crate) fn first(
        &self,
        (thread, set): (Option<ThreadId>, u64),
        is_meant: impl Fn(&Pending) -> bool,
    ) -> Option<usize> {
        let candidates = self.pending.iter().enumerate().filter(|(_, pending)| {
            bit(pending.info.signal) & set != 0
                && (pending.thread.is_none() || pending.thread == thread)
                && is_meant(pending)
        });
        candidates.min_by_key(|(_, pending)| pending.rank()).map(|(place, _)| place)
    }
}

/// The receivers of a signal, by the number that programs know.
#[derive(Clone, Copy)]
pub(crate) enum Recipient {
    Thread(i32),
    Process(i32),
    Group(i32),
}
