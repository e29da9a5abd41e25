//! The limits and the options of a process, and the description of its computer.

use std::time::Duration;

use super::clocks::timeval;
use super::operations::PRCTL;
use super::signals::MOST_PENDING;
use super::{Call, Done, sdk, users};
use crate::descriptors::tables::MOST;
use crate::process::signals::LAST_SIGNAL;
use crate::process::thread::name_of;
use crate::processor::MACHINE;
use crate::{Errno, Kernel, ProcessId, USED_MEMORY};

/// The least memory that programs see, in bytes.
const MEMORY: u64 = 4 << 30;
/// The release of Linux that programs see.
pub(crate) const RELEASE: &str = "6.1.0";
const UNLIMITED: u64 = u64::MAX;
const RESOURCES: u32 = 16;
const PR_GET_SPECULATION_CTRL: i32 = 52;

/// The `rusage` for so much processor time.
pub(super) fn usage_of(time: Duration) -> ([u64; 2], [u64; 16]) {
    (timeval(time), [0; 16])
}

impl Kernel {
    /// The soft limit of the stack of the running process, in bytes.
    #[doc(hidden)]
    pub fn stack_limit(&self) -> u64 {
        self.limit(self.processes.running, libc::RLIMIT_STACK)[0]
    }

    /// The memory of the node in bytes, as programs see it.
    pub(crate) fn total_memory(&self) -> u64 {
        MEMORY.max(self.limits.memory)
    }

    /// The memory that seems to be free. It is constant, since the true usage would differ between runs.
    pub(crate) fn free_memory(&self) -> u64 {
        self.total_memory() - USED_MEMORY
    }

    /// The soft and the hard limit of a resource.
    pub(crate) fn limit(&self, process: ProcessId, resource: u32) -> [u64; 2] {
        let changed = self.processes[process].inherited.limits.get(&resource);
        changed.copied().unwrap_or(match resource {
            libc::RLIMIT_NOFILE => [MOST as u64; 2],
            libc::RLIMIT_STACK => [8 << 20, UNLIMITED],
            libc::RLIMIT_CORE => [0, UNLIMITED],
            libc::RLIMIT_SIGPENDING => [MOST_PENDING; 2],
            libc::RLIMIT_NICE | libc::RLIMIT_RTPRIO => [0; 2],
            _ => [UNLIMITED; 2],
        })
    }
}

pub(super) fn getrlimit(call: &mut Call<'_>, resource: u32, to: u64) -> Done {
    prlimit64(call, 0, resource, 0, to)
}

pub(super) fn setrlimit(call: &mut Call<'_>, resource: u32, from: u64) -> Done {
    prlimit64(call, 0, resource, from, 0)
}

pub(super) fn prlimit64(call: &mut Call<'_>, pid: i32, resource: u32, new: u64, old: u64) -> Done {
    let process = call.process_or_caller(pid)?;
    let before = call.kernel.limit(process, resource);
    match call.memory.get_optional::<[u64; 2]>(new)? {
        _ if resource >= RESOURCES => return Err(Errno::EINVAL.into()),
        None => {}
        Some([soft, hard]) if soft > hard => return Err(Errno::EINVAL.into()),
        Some([_, hard]) if hard > before[1] => return Err(Errno::EPERM.into()),
        Some(limits @ [soft, _]) => {
            call.kernel.processes[process].inherited.limits.insert(resource, limits);
            call.kernel.within((process, None), |kernel| match resource {
                libc::RLIMIT_NOFILE => kernel.descriptors.table.limit = Some(soft as i32),
                libc::RLIMIT_FSIZE if !kernel.process().has_ended => kernel.files.limit_size(soft),
                _ => {}
            });
        }
    }
    Ok(call.memory.put_optional(old, before)?)
}

pub(super) fn getrusage(call: &mut Call<'_>, who: i32, to: u64) -> Done {
    let time = match who {
        libc::RUSAGE_SELF => call.kernel.process().used,
        libc::RUSAGE_CHILDREN => call.kernel.process().used_by_children,
        libc::RUSAGE_THREAD => call.caller().used,
        _ => return Err(Errno::EINVAL.into()),
    };
    Ok(call.memory.put(to, usage_of(time))?)
}

pub(super) fn uname(call: &mut Call<'_>, to: u64) -> Done {
    let mut fields = [[0_u8; 65]; 6];
    let texts = ["Linux", &call.kernel.launch().host_name, RELEASE, "#1 SMP", MACHINE, "(none)"];
    for (field, text) in fields.iter_mut().zip(texts) {
        field[..64].iter_mut().zip(text.bytes()).for_each(|(to, byte)| *to = byte);
    }
    Ok(call.memory.put(to, fields)?)
}

pub(super) fn sysinfo(call: &mut Call<'_>, to: u64) -> Done {
    let [uptime, total, free, processes, unit] = [0, 4, 5, 10, 13];
    let mut fields = [0_u64; 14];
    fields[uptime] = call.kernel.uptime().as_secs();
    (fields[total], fields[free]) = (call.kernel.total_memory(), call.kernel.free_memory());
    fields[unit] = 1;
    fields[processes] = call.kernel.processes.listed.len() as u64;
    Ok(call.memory.put(to, fields)?)
}

/// Addresses are never random. Other changes fail, as in a container.
pub(super) fn personality(call: &mut Call<'_>, persona: i32) -> Done<u32> {
    let stored = &mut call.kernel.process_mut().inherited.personality;
    match persona {
        -1 => Ok(*stored),
        0 | libc::ADDR_NO_RANDOMIZE => Ok(std::mem::replace(stored, persona as u32)),
        _ => call.lack("personality", Errno::EPERM),
    }
}

/// The options of `prctl` that only read back: the one that sets, the one that gets, and the first value.
const OPTIONS: [(i32, i32, u64); 4] = [
    (libc::PR_MCE_KILL, libc::PR_MCE_KILL_GET, libc::PR_MCE_KILL_DEFAULT as u64),
    (libc::PR_SET_DUMPABLE, libc::PR_GET_DUMPABLE, 1),
    (libc::PR_SET_THP_DISABLE, libc::PR_GET_THP_DISABLE, 0),
    (libc::PR_SET_TIMERSLACK, libc::PR_GET_TIMERSLACK, 50_000),
];

pub(super) fn prctl(call: &mut Call<'_>, option: i32, value: u64) -> Done<u64> {
    if let Some(result) = users::prctl(call, option, value)? {
        return Ok(result);
    }
    let process = call.kernel.process_mut();
    match option {
        sdk::REPORT => sdk::report(call, value)?,
        sdk::DECLARE => sdk::declare(call, value)?,
        sdk::REACH => call.kernel.lines.edges.reach(value as u32),
        sdk::CHOOSE => sdk::choose(call, value)?,
        libc::PR_SET_NAME => call.caller().name = read_name(call, value)?,
        libc::PR_GET_NAME => call.memory.put(value, call.kernel.threads[call.thread].name)?,
        libc::PR_SET_PDEATHSIG if value <= LAST_SIGNAL as u64 => {
            process.death_signal = value as i32
        }
        libc::PR_GET_PDEATHSIG => call.memory.put(value, process.death_signal)?,
        libc::PR_SET_CHILD_SUBREAPER => process.is_subreaper = value != 0,
        libc::PR_GET_CHILD_SUBREAPER => call.memory.put(value, i32::from(process.is_subreaper))?,
        libc::PR_GET_SECCOMP
        | libc::PR_GET_TIMING
        | PR_GET_SPECULATION_CTRL
        | libc::PR_TASK_PERF_EVENTS_DISABLE
        | libc::PR_TASK_PERF_EVENTS_ENABLE => {}
        libc::PR_SET_TIMING if value == 0 => {}
        libc::PR_GET_TSC => call.memory.put(value, libc::PR_TSC_ENABLE)?,
        libc::PR_GET_TID_ADDRESS => {
            call.memory.put(value, call.kernel.threads[call.thread].clear_tid)?
        }
        _ => {
            let known = OPTIONS.iter().find(|(set, get, _)| [*set, *get].contains(&option));
            let Some(&(set, _, first)) = known else {
                return call.fail_operation(("prctl", PRCTL), option as u32, Errno::EINVAL);
            };
            let stored = process.inherited.options.entry(set).or_insert(first);
            if option != set {
                return Ok(*stored);
            }
            *stored = match (set, value) {
                (libc::PR_MCE_KILL | libc::PR_SET_TIMERSLACK, 0) => first,
                (libc::PR_MCE_KILL, _) => call.arguments[2],
                _ => value,
            };
        }
    }
    Ok(0)
}

/// Reads the name of a thread, and shortens a long one.
fn read_name(call: &mut Call<'_>, address: u64) -> Done<[u8; 16]> {
    match call.memory.text(address, 16) {
        Err(Errno::ENAMETOOLONG) => Ok(name_of(&call.memory.get::<[u8; 16]>(address)?)),
        text => Ok(name_of(&text?)),
    }
}
