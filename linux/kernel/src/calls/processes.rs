//! Waits for children, and the groups and sessions of processes.

use libc::{WCONTINUED, WEXITED, WNOHANG, WNOWAIT, WSTOPPED};

use super::descriptors::check_flags;
use super::identity::usage_of;
use super::{Call, Done, Outcome, Stop, Sysno};
use crate::internal::Reason;
use crate::process::Process;
use crate::process::credentials::Peer;
use crate::process::signals::{CONTINUED, Info, STOPPED};
use crate::processor::READS_REGISTERS;
use crate::{Errno, ProcessId, Result};

/// Flags that select children by their creator and their exit signal.
const KINDS: i32 = libc::__WALL | libc::__WCLONE | libc::__WNOTHREAD;

/// The children for which a call waits.
#[derive(Clone, Copy)]
enum Children {
    All,
    Pid(i32),
    /// 0 is the group of the caller.
    Group(i32),
}

impl Call<'_> {
    /// The process with a pid. 0 is the caller.
    pub(super) fn process_or_caller(&self, pid: i32) -> Result<ProcessId> {
        let processes = &self.kernel.processes;
        if pid == 0 { Ok(processes.running) } else { processes.find(pid).ok_or(Errno::ESRCH) }
    }

    /// Waits until a child changes its state. Returns it and its status, or `None` for `WNOHANG`.
    /// Writes its `rusage`, unless that address is 0.
    fn wait_for(
        &mut self,
        children: Children,
        flags: i32,
        usage: u64,
    ) -> Done<Option<(Peer, i32)>> {
        let (processes, own_group) =
            (&self.kernel.processes, self.kernel.process().inherited.group);
        let is_meant = |child: &Process| match children {
            // Only tracers do not report their end with `SIGCHLD`.
            _ if flags & libc::__WALL == 0
                && (flags & libc::__WCLONE != 0) != child.traced.is_some() =>
            {
                false
            }
            _ if child.parent != Some(processes.running) => false,
            Children::All => true,
            Children::Pid(pid) => child.pid == pid,
            Children::Group(0) => child.inherited.group == own_group,
            Children::Group(group) => child.inherited.group == group,
        };
        processes.select(is_meant).next().ok_or(Errno::ECHILD)?;
        let found = processes.select(is_meant).find_map(|id| {
            let status = processes[id].unreported?;
            let flag = match status {
                CONTINUED => WCONTINUED,
                _ if status & 0xff == STOPPED => WSTOPPED,
                _ => WEXITED,
            };
            (flags & flag != 0).then_some((id, status))
        });
        let Some((id, status)) = found else {
            return if flags & WNOHANG == 0 { self.wait(Reason::Child, None) } else { Ok(None) };
        };
        let processes = &mut self.kernel.processes;
        let (parent, used) =
            (processes.running, processes[id].used + processes[id].used_by_children);
        self.memory.put_optional(usage, usage_of(used))?;
        if flags & WNOWAIT == 0 {
            processes[id].unreported = None;
            if processes[id].has_ended {
                processes[parent].used_by_children += used;
                processes.reap(id);
            }
        }
        Ok(Some((self.kernel.as_sender(id), status)))
    }
}

pub(super) fn wait4(call: &mut Call<'_>, pid: i32, to: u64, flags: i32, usage: u64) -> Done<i32> {
    check_flags(flags, WNOHANG | WSTOPPED | WCONTINUED | KINDS)?;
    if call.kernel.traced_thread(pid).is_some() {
        call.memory.put_optional(to, libc::SIGSTOP << 8 | STOPPED)?;
        return Ok(pid);
    }
    let children = match pid {
        -1 => Children::All,
        1.. => Children::Pid(pid),
        _ => Children::Group(pid.wrapping_neg()),
    };
    let Some(((pid, ..), status)) = call.wait_for(children, flags | WEXITED, usage)? else {
        return Ok(0);
    };
    call.memory.put_optional(to, status)?;
    Ok(pid)
}

pub(super) fn waitid(
    call: &mut Call<'_>,
    kind: u32,
    id: i32,
    to: u64,
    flags: i32,
    usage: u64,
) -> Done {
    check_flags(flags, WNOHANG | WNOWAIT | WEXITED | WSTOPPED | WCONTINUED | KINDS)?;
    let children = match kind {
        _ if flags & (WEXITED | WSTOPPED | WCONTINUED) == 0 => return Err(Errno::EINVAL.into()),
        libc::P_ALL => Children::All,
        libc::P_PID if id > 0 => Children::Pid(id),
        libc::P_PGID if id >= 0 => Children::Group(id),
        libc::P_PIDFD if id >= 0 => Children::Pid(call.kernel.pid_behind(id)?),
        _ => return Err(Errno::EINVAL.into()),
    };
    if kind == libc::P_PIDFD && flags & WNOHANG == 0 && call.kernel.is_nonblocking(id)? {
        call.wait_for(children, flags | WNOHANG | WNOWAIT, 0)?.ok_or(Errno::EAGAIN)?;
    }
    let found = call.wait_for(children, flags, usage)?;
    let info = found.map_or([0; 128], |(child, status)| Info::from_child(child, status).encode());
    Ok(call.memory.put_optional(to, info)?)
}

/// Only a [tracer](crate::Kernel::fork_tracer) may call it.
pub(super) fn ptrace(call: &mut Call<'_>, request: u32, tid: i32) -> Done {
    let Some(traced) = call.kernel.process().traced else {
        return call.lack("ptrace", Errno::EPERM);
    };
    call.kernel.traced_thread(tid).ok_or(Errno::ESRCH)?;
    match request {
        libc::PTRACE_ATTACH => drop(call.kernel.processes[traced].stopped.get_or_insert_default()),
        libc::PTRACE_DETACH => call.kernel.detach(traced),
        _ if READS_REGISTERS.contains(&request) => {
            return Err(Stop::Other(Outcome::Native(Sysno::ptrace)));
        }
        _ => return call.lack("ptrace", Errno::EPERM),
    }
    Ok(())
}

pub(super) fn getpid(call: &mut Call<'_>) -> Done<i32> {
    Ok(call.kernel.pid())
}

pub(super) fn getppid(call: &mut Call<'_>) -> Done<i32> {
    Ok(call.kernel.parent_pid())
}

pub(super) fn getpgrp(call: &mut Call<'_>) -> Done<i32> {
    Ok(call.kernel.process().inherited.group)
}

pub(super) fn getpgid(call: &mut Call<'_>, pid: i32) -> Done<i32> {
    Ok(call.kernel.processes[call.process_or_caller(pid)?].inherited.group)
}

pub(super) fn getsid(call: &mut Call<'_>, pid: i32) -> Done<i32> {
    Ok(call.kernel.processes[call.process_or_caller(pid)?].inherited.session)
}

pub(super) fn setpgid(call: &mut Call<'_>, pid: i32, group: i32) -> Done {
    if group < 0 {
        return Err(Errno::EINVAL.into());
    }
    let (id, processes) = (call.process_or_caller(pid)?, &call.kernel.processes);
    let (process, session) = (&processes[id], call.kernel.process().inherited.session);
    let group = if group == 0 { process.pid } else { group };
    let is_member =
        |other: &Process| (other.inherited.group, other.inherited.session) == (group, session);
    let is_child = process.parent == Some(processes.running);
    if !is_child && id != processes.running {
        return Err(Errno::ESRCH.into());
    }
    if process.inherited.session != session || process.pid == session {
        return Err(Errno::EPERM.into());
    }
    if is_child && process.has_executed {
        return Err(Errno::EACCES.into());
    }
    if group != process.pid && processes.select(is_member).next().is_none() {
        return Err(Errno::EPERM.into());
    }
    call.kernel.processes[id].inherited.group = group;
    Ok(())
}

pub(super) fn setsid(call: &mut Call<'_>) -> Done<i32> {
    let pid = call.kernel.pid();
    if call.kernel.processes.select(|other| other.inherited.group == pid).next().is_some() {
        return Err(Errno::EPERM.into());
    }
    let inherited = &mut call.kernel.process_mut().inherited;
    (inherited.group, inherited.session) = (pid, pid);
    Ok(pid)
}
