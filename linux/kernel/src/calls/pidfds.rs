//! Descriptors that refer to processes: pidfd_open(2). They are readable once the process has ended.

use super::descriptors::check_flags;
use super::signals::{kill, rt_sigqueueinfo};
use super::{Call, Done};
use crate::descriptors::Object;
use crate::{Errno, Kernel, ProcessId, Result};

impl Kernel {
    /// Opens a descriptor for a process. `execve` closes it.
    #[doc(hidden)]
    pub fn open_process(&mut self, process: ProcessId) -> Result<i32> {
        let descriptor = self.open(Object::Process(process))?;
        self.set_close_on_exec(descriptor, true).map(|()| descriptor)
    }

    /// True if the running process may open a further descriptor.
    #[doc(hidden)]
    pub fn has_free_descriptor(&self) -> bool {
        self.descriptors.table.free(0).is_ok()
    }

    /// The pid to which a descriptor refers. No later process gets the same one.
    pub(super) fn pid_behind(&self, descriptor: i32) -> Result<i32> {
        match self.descriptors.object(descriptor)? {
            Object::Process(id) => Ok(self.processes[*id].pid),
            _ => Err(Errno::EBADF),
        }
    }

    /// The same for an open folder such as `/proc/100`.
    fn pid_of_folder(&self, descriptor: i32) -> Option<i32> {
        let folder = self.handle_of_object(self.descriptors.find(descriptor).ok()?).ok()?;
        let path = self.files.path_of(&folder).ok()?;
        str::from_utf8(path.strip_prefix(b"/proc/")?).ok()?.parse().ok().filter(|pid| *pid > 0)
    }

    /// Wakes the threads that watch a process which has ended.
    pub(crate) fn notify_pidfds(&mut self, ended: ProcessId) {
        for id in self.descriptors.ids() {
            if matches!(self.descriptors.object_mut(id), Some(Object::Process(it)) if *it == ended)
            {
                self.changed(id);
            }
        }
    }
}

pub(super) fn open(call: &mut Call<'_>, pid: i32, flags: i32) -> Done<i32> {
    check_flags(flags, libc::O_NONBLOCK)?;
    if pid <= 0 {
        return Err(Errno::EINVAL.into());
    }
    let descriptor = call.kernel.open_process(call.process_or_caller(pid)?)?;
    call.created(descriptor, flags | libc::O_CLOEXEC)
}

pub(super) fn send_signal(
    call: &mut Call<'_>,
    descriptor: i32,
    signal: i32,
    info: u64,
    flags: i32,
) -> Done {
    check_flags(flags, 0)?;
    let pid = call
        .kernel
        .pid_behind(descriptor)
        .or_else(|error| call.kernel.pid_of_folder(descriptor).ok_or(error))?;
    if info == 0 { kill(call, pid, signal) } else { rt_sigqueueinfo(call, pid, signal, info) }
}
