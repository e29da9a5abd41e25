//! Sends, blocks, handles and awaits signals.

use std::time::Duration;

use super::descriptors::check_flags;
use super::{Call, Done};
use crate::descriptors::Object;
use crate::internal::Reason;
use crate::process::credentials::permit;
use crate::process::signals::{FIRST_QUEUED, FORCED, Info, LAST_SIGNAL, SignalAction, bit};
use crate::process::{INIT, Process};
use crate::{AlternateStack, Errno, ProcessId, Result, ThreadId};

/// Most pending signals of a process, if it has not lowered `RLIMIT_SIGPENDING`.
pub(super) const MOST_PENDING: u64 = 4096;

/// `stack_t`: the address, the flags, padding and the size.
type Stack = (u64, i32, u32, u64);
/// The start of `siginfo_t`: the signal, an error, the code, padding and the fields.
type GivenInfo = (i32, i32, i32, u32, [u64; 2]);

impl Call<'_> {
    /// Sends a signal. Number 0 only tests that the receiver exists.
    fn send(&mut self, process: ProcessId, thread: Option<ThreadId>, info: Info) -> Result<()> {
        permit(self.kernel.may_signal(process, info.signal))?;
        let pending = self.kernel.processes[process].signals.pending.len() as u64;
        if info.signal == libc::SIGABRT && process != self.kernel.processes.running {
            self.kernel.processes[process].origins.is_abort_requested = true;
        }
        match info.signal {
            0 => {}
            FIRST_QUEUED..=LAST_SIGNAL
                if pending >= self.kernel.limit(process, libc::RLIMIT_SIGPENDING)[0] =>
            {
                return Err(Errno::EAGAIN);
            }
            1..=LAST_SIGNAL => self.kernel.send_signal(process, thread, info),
            _ => return Err(Errno::EINVAL),
        }
        Ok(())
    }

    /// Sends a signal to a thread, which must belong to the process with the pid if there is one.
    fn send_to_thread(&mut self, pid: Option<i32>, tid: i32, info: Info) -> Done {
        if tid <= 0 || pid.is_some_and(|pid| pid <= 0) {
            return Err(Errno::EINVAL.into());
        }
        let thread = self.kernel.find_thread(tid).ok_or(Errno::ESRCH)?;
        let process = self.kernel.process_of(thread);
        if pid.is_some_and(|pid| pid != self.kernel.processes[process].pid) {
            return Err(Errno::ESRCH.into());
        }
        Ok(self.send(process, Some(thread), info)?)
    }

    /// A signal that the caller sends.
    pub(super) fn own_info(&self, signal: i32) -> Info {
        Info::from_process(signal, self.kernel.as_sender(self.kernel.processes.running))
    }

    fn thread_info(&self, signal: i32) -> Info {
        Info { code: libc::SI_TKILL, ..self.own_info(signal) }
    }

    /// Reads a `siginfo_t`. Only a signal to the caller itself may claim to come from the kernel or from `kill`.
    fn given_info(&mut self, receiver: i32, signal: i32, address: u64) -> Result<Info> {
        let (_, _, code, _, fields) = self.memory.get::<GivenInfo>(address)?;
        if (code >= 0 || code == libc::SI_TKILL) && receiver != self.caller().tid {
            return Err(Errno::EPERM);
        }
        Ok(Info { signal, code, fields })
    }
}

pub(super) fn kill(call: &mut Call<'_>, pid: i32, signal: i32) -> Done {
    let (own, group) = (call.kernel.pid(), call.kernel.process().inherited.group);
    let is_meant = |process: &Process| match pid {
        1.. => process.pid == pid,
        0 => process.inherited.group == group,
        -1 => process.pid != own,
        _ => process.inherited.group == pid.wrapping_neg(),
    };
    let mut receivers: Vec<_> = call.kernel.processes.select(is_meant).collect();
    if receivers.is_empty() {
        return Err(if pid == INIT { Errno::EPERM } else { Errno::ESRCH }.into());
    }
    receivers.retain(|process| call.kernel.may_signal(*process, signal));
    permit(pid == -1 || !receivers.is_empty())?;
    let info = call.own_info(signal);
    Ok(receivers.into_iter().try_for_each(|process| call.send(process, None, info))?)
}

pub(super) fn tkill(call: &mut Call<'_>, tid: i32, signal: i32) -> Done {
    call.send_to_thread(None, tid, call.thread_info(signal))
}

pub(super) fn tgkill(call: &mut Call<'_>, pid: i32, tid: i32, signal: i32) -> Done {
    call.send_to_thread(Some(pid), tid, call.thread_info(signal))
}

pub(super) fn rt_sigqueueinfo(call: &mut Call<'_>, pid: i32, signal: i32, from: u64) -> Done {
    let info = call.given_info(pid, signal, from)?;
    let process = call.kernel.processes.find(pid).ok_or(Errno::ESRCH)?;
    Ok(call.send(process, None, info)?)
}

pub(super) fn rt_tgsigqueueinfo(
    call: &mut Call<'_>,
    pid: i32,
    tid: i32,
    signal: i32,
    from: u64,
) -> Done {
    let info = call.given_info(tid, signal, from)?;
    call.send_to_thread(Some(pid), tid, info)
}

pub(super) fn rt_sigaction(
    call: &mut Call<'_>,
    signal: i32,
    new: u64,
    old: u64,
    size: usize,
) -> Done {
    let is_valid = size == size_of::<u64>() && (1..=LAST_SIGNAL).contains(&signal);
    if !is_valid || new != 0 && bit(signal) & FORCED != 0 {
        return Err(Errno::EINVAL.into());
    }
    let before = call.kernel.process().signals.action(signal);
    if let Some([handler, flags, restorer, mask]) = call.memory.get_optional::<[u64; 4]>(new)? {
        // The C library extends the sign of the flags.
        let (flags, mask) = (u64::from(flags as u32), mask & !FORCED);
        let action = SignalAction { handler, flags, restorer, mask };
        call.kernel.process_mut().signals.set_action(signal, action);
        call.kernel.route_signals(call.kernel.processes.running);
    }
    Ok(call
        .memory
        .put_optional(old, [before.handler, before.flags, before.restorer, before.mask])?)
}

pub(super) fn rt_sigprocmask(
    call: &mut Call<'_>,
    how: i32,
    new: u64,
    old: u64,
    size: usize,
) -> Done {
    if size != size_of::<u64>() {
        return Err(Errno::EINVAL.into());
    }
    let before = call.caller().mask;
    let mask = match (call.memory.get_optional::<u64>(new)?, how) {
        (None, _) => before,
        (Some(set), libc::SIG_BLOCK) => before | set,
        (Some(set), libc::SIG_UNBLOCK) => before & !set,
        (Some(set), libc::SIG_SETMASK) => set,
        _ => return Err(Errno::EINVAL.into()),
    };
    call.kernel.set_mask(call.thread, mask);
    Ok(call.memory.put_optional(old, before)?)
}

pub(super) fn rt_sigpending(call: &mut Call<'_>, to: u64, size: usize) -> Done {
    let pending = (1..=LAST_SIGNAL).map(bit).filter(|signal| call.kernel.has_pending(*signal));
    let set = pending.sum::<u64>() & call.caller().mask;
    Ok(call.memory.write(to, set.to_le_bytes().get(..size).ok_or(Errno::EINVAL)?)?)
}

pub(super) fn sigaltstack(call: &mut Call<'_>, new: u64, old: u64) -> Done {
    const SS_AUTODISARM: i32 = 1 << 31;
    let before = call.caller().alternate_stack;
    let is_used = call.memory.stack_pointer().is_some_and(|pointer| before.contains(pointer));
    if let Some((address, flags, _, size)) = call.memory.get_optional::<Stack>(new)? {
        call.caller().alternate_stack = match flags {
            _ if is_used => return Err(Errno::EPERM.into()),
            libc::SS_DISABLE => AlternateStack::default(),
            0 | libc::SS_ONSTACK if size < libc::MINSIGSTKSZ as u64 => {
                return Err(Errno::ENOMEM.into());
            }
            0 | libc::SS_ONSTACK => AlternateStack { address, size },
            SS_AUTODISARM => return call.lack("SS_AUTODISARM", Errno::EINVAL),
            _ => return Err(Errno::EINVAL.into()),
        };
    }
    let flags =
        if before.size == 0 { libc::SS_DISABLE } else { libc::SS_ONSTACK * i32::from(is_used) };
    Ok(call.memory.put_optional::<Stack>(old, (before.address, flags, 0, before.size))?)
}

pub(super) fn pause(call: &mut Call<'_>) -> Done {
    call.wait(Reason::Sleep, None)
}

pub(super) fn rt_sigsuspend(call: &mut Call<'_>, mask: u64, size: usize) -> Done {
    call.signal_set(mask, size)?;
    call.mask_signals(mask, size)?;
    call.admit_signals();
    pause(call)
}

pub(super) fn rt_sigtimedwait(
    call: &mut Call<'_>,
    set: u64,
    to: u64,
    timeout: u64,
    size: usize,
) -> Done<i32> {
    let (set, timeout) = (call.signal_set(set, size)?, call.memory.timespec(timeout)?);
    if let Some(info) = call.kernel.accept_signal(set & !FORCED) {
        call.memory.put_optional(to, info.encode())?;
        return Ok(info.signal);
    }
    if call.has_timed_out() || timeout == Some(Duration::ZERO) {
        return Err(Errno::EAGAIN.into());
    }
    call.wait(Reason::Signal, timeout)
}

pub(super) fn signalfd(call: &mut Call<'_>, descriptor: i32, set: u64, size: usize) -> Done<i32> {
    signalfd4(call, descriptor, set, size, 0)
}

pub(super) fn signalfd4(
    call: &mut Call<'_>,
    descriptor: i32,
    set: u64,
    size: usize,
    flags: i32,
) -> Done<i32> {
    check_flags(flags, libc::SFD_CLOEXEC | libc::SFD_NONBLOCK)?;
    let set = call.signal_set(set, size)? & !FORCED;
    if descriptor == -1 {
        let descriptor = call.kernel.open(Object::Signals(set))?;
        return call.created(descriptor, flags);
    }
    let id = call.kernel.descriptors.find(descriptor)?;
    let Some(Object::Signals(old)) = call.kernel.descriptors.object_mut(id) else {
        return Err(Errno::EINVAL.into());
    };
    *old = set;
    call.kernel.changed(id);
    Ok(descriptor)
}
