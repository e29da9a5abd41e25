//! The end of threads, and their settings for the scheduler.

use std::time::Duration;

use super::clocks::timespec;
use super::{Call, Done, Value as _};
use crate::process::thread::{PROCESSORS, Scheduling};
use crate::{Errno, Result, ThreadId};

/// Size of `robust_list_head`.
const ROBUST_HEAD: usize = 24;

impl Call<'_> {
    /// The thread with a tid. 0 is the caller.
    pub(super) fn thread_or_caller(&self, tid: i32) -> Result<ThreadId> {
        if tid == 0 { Ok(self.thread) } else { self.kernel.find_thread(tid).ok_or(Errno::ESRCH) }
    }

    fn scheduling(&mut self, tid: i32) -> Result<&mut Scheduling> {
        let thread = self.thread_or_caller(tid)?;
        Ok(&mut self.kernel.threads[thread].scheduling)
    }

    /// The threads whose priority a call means: one thread, a process group, or those of a user. There is at least one.
    fn prioritized(&self, which: u32, id: i32) -> Result<Vec<ThreadId>> {
        let (kernel, mut threads) = (&*self.kernel, self.kernel.live_threads());
        let group_of = |thread| kernel.processes[kernel.process_of(thread)].inherited.group;
        let user_of = |thread| kernel.as_sender(kernel.process_of(thread)).1;
        match which {
            libc::PRIO_PROCESS => threads = vec![self.thread_or_caller(id)?],
            libc::PRIO_PGRP => threads
                .retain(|it| group_of(*it) == if id == 0 { group_of(self.thread) } else { id }),
            libc::PRIO_USER => threads.retain(|it| {
                user_of(*it) == if id == 0 { user_of(self.thread) } else { id as u32 }
            }),
            _ => return Err(Errno::EINVAL),
        }
        if threads.is_empty() { Err(Errno::ESRCH) } else { Ok(threads) }
    }
}

pub(super) fn gettid(call: &mut Call<'_>) -> Done<i32> {
    Ok(call.caller().tid)
}

pub(super) fn set_tid_address(call: &mut Call<'_>, address: u64) -> Done<i32> {
    call.caller().clear_tid = address;
    gettid(call)
}

pub(super) fn set_robust_list(call: &mut Call<'_>, head: u64, size: usize) -> Done {
    if size != ROBUST_HEAD {
        return Err(Errno::EINVAL.into());
    }
    call.caller().robust_list = head;
    Ok(())
}

pub(super) fn get_robust_list(call: &mut Call<'_>, tid: i32, head: u64, size: u64) -> Done {
    let thread = call.thread_or_caller(tid)?;
    call.memory.put(head, call.kernel.threads[thread].robust_list)?;
    Ok(call.memory.put(size, ROBUST_HEAD as u64)?)
}

pub(super) fn exit(call: &mut Call<'_>, code: i32) -> Done {
    if call.kernel.process().threads.len() == 1 {
        return exit_group(call, code);
    }
    // Linux, too, ignores invalid addresses here.
    call.abandon_mutexes(call.thread).ok();
    call.clear_tid().ok();
    call.kernel.end_thread(call.thread);
    Ok(())
}

pub(super) fn exit_group(call: &mut Call<'_>, code: i32) -> Done {
    for thread in call.kernel.process().threads.clone() {
        call.abandon_mutexes(thread).ok();
    }
    call.kernel.end_process(call.kernel.processes.running, (code & 0xff) << 8);
    Ok(())
}

pub(super) fn sched_getaffinity(call: &mut Call<'_>, tid: i32, size: u32, to: u64) -> Done<usize> {
    if size == 0 || !size.is_multiple_of(8) {
        return Err(Errno::EINVAL.into());
    }
    let allowed = PROCESSORS & !call.scheduling(tid)?.avoided;
    call.memory.put(to, u64::from(allowed))?;
    Ok(size_of::<u64>())
}

pub(super) fn sched_setaffinity(call: &mut Call<'_>, tid: i32, size: u32, from: u64) -> Done {
    if size == 0 || call.memory.get::<u8>(from)? & PROCESSORS == 0 {
        return Err(Errno::EINVAL.into());
    }
    call.scheduling(tid)?.avoided = !call.memory.get::<u8>(from)?;
    Ok(())
}

pub(super) fn getcpu(call: &mut Call<'_>, processor: u64, memory_node: u64) -> Done {
    let first = call.caller().scheduling.avoided.trailing_ones();
    call.memory.put_optional(processor, first)?;
    Ok(call.memory.put_optional(memory_node, 0_u32)?)
}

/// The lowest and the highest priority of a policy.
fn priorities(policy: i32) -> Result<[i32; 2]> {
    match policy {
        libc::SCHED_OTHER | libc::SCHED_BATCH | libc::SCHED_IDLE => Ok([0, 0]),
        libc::SCHED_FIFO | libc::SCHED_RR => Ok([1, 99]),
        _ => Err(Errno::EINVAL),
    }
}

pub(super) fn sched_get_priority_min(_: &mut Call<'_>, policy: i32) -> Done<i32> {
    Ok(priorities(policy)?[0])
}

pub(super) fn sched_get_priority_max(_: &mut Call<'_>, policy: i32) -> Done<i32> {
    Ok(priorities(policy)?[1])
}

pub(super) fn sched_getscheduler(call: &mut Call<'_>, tid: i32) -> Done<i32> {
    Ok(call.scheduling(tid)?.policy)
}

pub(super) fn sched_setscheduler(call: &mut Call<'_>, tid: i32, policy: i32, from: u64) -> Done {
    let [lowest, highest] = priorities(policy & !libc::SCHED_RESET_ON_FORK)?;
    match call.memory.get_optional::<i32>(from)? {
        Some(0) if lowest == 0 => call.scheduling(tid)?.policy = policy,
        // Real-time policies need privileges.
        Some(priority) if (lowest..=highest).contains(&priority) => return Err(Errno::EPERM.into()),
        _ => return Err(Errno::EINVAL.into()),
    }
    Ok(())
}

pub(super) fn sched_getparam(call: &mut Call<'_>, tid: i32, to: u64) -> Done {
    call.scheduling(tid)?;
    Ok(call.memory.put(to, 0_i32)?)
}

pub(super) fn sched_setparam(call: &mut Call<'_>, tid: i32, from: u64) -> Done {
    let policy = call.scheduling(tid)?.policy;
    sched_setscheduler(call, tid, policy, from)
}

pub(super) fn sched_rr_get_interval(call: &mut Call<'_>, tid: i32, to: u64) -> Done {
    call.scheduling(tid)?;
    Ok(call.memory.put(to, timespec(Duration::ZERO))?)
}

pub(super) fn getpriority(call: &mut Call<'_>, which: u32, tid: i32) -> Done<i32> {
    let threads = call.prioritized(which, tid)?.into_iter();
    Ok(threads.map(|thread| 20 - call.kernel.threads[thread].scheduling.nice).fold(0, i32::max))
}

pub(super) fn setpriority(call: &mut Call<'_>, which: u32, tid: i32, nice: i32) -> Done {
    for thread in call.prioritized(which, tid)? {
        let scheduling = &mut call.kernel.threads[thread].scheduling;
        if nice < scheduling.nice {
            return call.lack("a higher priority", Errno::EACCES);
        }
        scheduling.nice = nice.min(19);
    }
    Ok(())
}

pub(super) fn ioprio_get(call: &mut Call<'_>, which: u32, id: i32) -> Done<i32> {
    Ok(call.kernel.threads[call.prioritized(which.wrapping_sub(1), id)?[0]].scheduling.io_priority)
}

pub(super) fn ioprio_set(call: &mut Call<'_>, which: u32, id: i32, priority: i32) -> Done {
    match priority >> 13 {
        0 | 2 | 3 => {}
        1 => return call.lack("IOPRIO_CLASS_RT", Errno::EPERM),
        _ => return Err(Errno::EINVAL.into()),
    }
    for thread in call.prioritized(which.wrapping_sub(1), id)? {
        call.kernel.threads[thread].scheduling.io_priority = priority;
    }
    Ok(())
}

/// `sched_attr`: its size, the policy, flags, the nice value, the priority, and the times of a deadline.
type Attributes = (u32, i32, u64, i32, i32, [u64; 3]);

pub(super) fn sched_getattr(call: &mut Call<'_>, tid: i32, to: u64, size: u32, flags: u32) -> Done {
    if size < Attributes::SIZE as u32 || flags != 0 {
        return Err(Errno::EINVAL.into());
    }
    let Scheduling { policy, nice, .. } = *call.scheduling(tid)?;
    Ok(call.memory.put::<Attributes>(to, (Attributes::SIZE as u32, policy, 0, nice, 0, [0; 3]))?)
}

pub(super) fn sched_setattr(call: &mut Call<'_>, tid: i32, from: u64) -> Done {
    const PRIORITY: u64 = 20;
    let (_, policy, _, nice, ..) = call.memory.get::<Attributes>(from)?;
    if policy == libc::SCHED_DEADLINE || nice < call.scheduling(tid)?.nice {
        return call.lack("a higher priority", Errno::EPERM);
    }
    sched_setscheduler(call, tid, policy, from + PRIORITY)?;
    setpriority(call, libc::PRIO_PROCESS, tid, nice)
}

/// Only one thread runs at a time, so each barrier holds already.
pub(super) fn membarrier(_: &mut Call<'_>, command: u32, flags: u32) -> Done<u32> {
    /// The global and private barriers, and their registrations.
    const SUPPORTED: u32 = 0x7f;
    match (command, flags) {
        (0, 0) => Ok(SUPPORTED),
        (_, 0) if command.is_power_of_two() && command & SUPPORTED != 0 => Ok(0),
        _ => Err(Errno::EINVAL.into()),
    }
}
