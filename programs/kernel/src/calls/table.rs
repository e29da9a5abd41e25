//! The table of system calls. A call that is not in it is refused by name.

use super::arguments::Handler as _;
use super::{Call, Done, Outcome, Stop, Sysno, refuse};
use super::{descriptors, io, polls};
use super::{maps, syncs};
use crate::Errno;

/// Calls the function that implements a system call.
pub(super) fn dispatch(call: &mut Call<'_>, name: Sysno) -> Done<i64> {
    match name {
        // Descriptors of any kind.
        Sysno::read => io::read.handle(call),
        Sysno::readv => io::readv.handle(call),
        Sysno::write => io::write.handle(call),
        Sysno::writev => io::writev.handle(call),
        Sysno::getrandom => io::getrandom.handle(call),
        Sysno::close => descriptors::close.handle(call),
        Sysno::close_range => descriptors::close_range.handle(call),
        Sysno::dup => descriptors::dup.handle(call),
        Sysno::dup2 => descriptors::dup2.handle(call),
        Sysno::dup3 => descriptors::dup3.handle(call),
        Sysno::fcntl => descriptors::fcntl.handle(call),
        Sysno::ioctl => descriptors::ioctl.handle(call),
        Sysno::pipe => descriptors::pipe.handle(call),
        Sysno::pipe2 => descriptors::pipe2.handle(call),
        Sysno::eventfd => descriptors::eventfd.handle(call),
        Sysno::eventfd2 => descriptors::eventfd2.handle(call),

        // Waits for several descriptors.
        Sysno::epoll_create => polls::epoll_create.handle(call),
        Sysno::epoll_create1 => polls::epoll_create1.handle(call),
        Sysno::epoll_ctl => polls::epoll_ctl.handle(call),
        Sysno::epoll_wait | Sysno::epoll_pwait => polls::epoll_wait.handle(call),
        Sysno::epoll_pwait2 => polls::epoll_pwait2.handle(call),
        Sysno::poll => polls::poll.handle(call),
        Sysno::ppoll => polls::ppoll.handle(call),
        Sysno::select => polls::select.handle(call),
        Sysno::pselect6 => polls::pselect6.handle(call),

        // Sockets.

        // Open files.

        // Paths and attributes.

        // Syncs.
        Sysno::fsync | Sysno::fdatasync => syncs::fsync.handle(call),
        Sysno::sync => syncs::sync.handle(call),
        Sysno::syncfs => syncs::syncfs.handle(call),
        Sysno::sync_file_range => syncs::sync_file_range.handle(call),

        // Memory.
        Sysno::mmap => maps::mmap.handle(call),
        Sysno::brk | Sysno::munmap | Sysno::mprotect | Sysno::mremap | Sysno::madvise => {
            maps::change(call, name)
        }
        Sysno::mincore => maps::mincore.handle(call),
        // No page is ever swapped out.
        Sysno::mlock | Sysno::mlock2 | Sysno::mlockall | Sysno::munlock | Sysno::munlockall => {
            Ok(0)
        }

        // Clocks and timers.

        // Threads.

        // Signals.

        // Processes.

        // The identity and the limits of a process.

        // Only the caller has the registers and the code of threads.
        Sysno::clone
        | Sysno::fork
        | Sysno::vfork
        | Sysno::execve
        | Sysno::arch_prctl
        | Sysno::rt_sigreturn => Err(Stop::Other(Outcome::Native(name))),

        // Kernels may lack these, so programs have a fallback.
        Sysno::rseq | Sysno::clone3 | Sysno::io_uring_setup => Err(Errno::ENOSYS.into()),
        _ => refuse(name.name()),
    }
}
