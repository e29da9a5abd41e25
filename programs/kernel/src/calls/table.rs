//! The table of system calls. A call that is not in it is refused by name.

use super::arguments::Handler as _;
use super::{Call, Done, Outcome, Stop, Sysno, refuse};
use super::{clocks, futexes, identity, processes, signals, threads, timers};
use super::{descriptors, io, polls};
use super::{maps, syncs};
use crate::Errno;
use crate::process::USER;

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
        Sysno::epoll_wait => polls::epoll_wait.handle(call),
        Sysno::epoll_pwait => polls::epoll_pwait.handle(call),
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
        Sysno::clock_gettime => clocks::clock_gettime.handle(call),
        Sysno::clock_getres => clocks::clock_getres.handle(call),
        Sysno::gettimeofday => clocks::gettimeofday.handle(call),
        Sysno::time => clocks::time.handle(call),
        Sysno::times => clocks::times.handle(call),
        Sysno::nanosleep => clocks::nanosleep.handle(call),
        Sysno::clock_nanosleep => clocks::clock_nanosleep.handle(call),
        Sysno::alarm => timers::alarm.handle(call),
        Sysno::getitimer => timers::getitimer.handle(call),
        Sysno::setitimer => timers::setitimer.handle(call),
        Sysno::timer_create => timers::timer_create.handle(call),
        Sysno::timer_settime => timers::timer_settime.handle(call),
        Sysno::timer_gettime => timers::timer_gettime.handle(call),
        Sysno::timer_getoverrun => timers::timer_getoverrun.handle(call),
        Sysno::timer_delete => timers::timer_delete.handle(call),
        Sysno::timerfd_create => timers::timerfd_create.handle(call),
        Sysno::timerfd_settime => timers::timerfd_settime.handle(call),
        Sysno::timerfd_gettime => timers::timerfd_gettime.handle(call),

        // Threads.
        Sysno::futex => futexes::futex.handle(call),
        // The thread gives way when the call returns.
        Sysno::sched_yield => Ok(0),
        Sysno::gettid => threads::gettid.handle(call),
        Sysno::set_tid_address => threads::set_tid_address.handle(call),
        Sysno::set_robust_list => threads::set_robust_list.handle(call),
        Sysno::get_robust_list => threads::get_robust_list.handle(call),
        Sysno::exit => threads::exit.handle(call),
        Sysno::exit_group => threads::exit_group.handle(call),
        Sysno::sched_getaffinity => threads::sched_getaffinity.handle(call),
        Sysno::sched_setaffinity => threads::sched_setaffinity.handle(call),
        Sysno::getcpu => threads::getcpu.handle(call),
        Sysno::sched_get_priority_min => threads::sched_get_priority_min.handle(call),
        Sysno::sched_get_priority_max => threads::sched_get_priority_max.handle(call),
        Sysno::sched_getscheduler => threads::sched_getscheduler.handle(call),
        Sysno::sched_setscheduler => threads::sched_setscheduler.handle(call),
        Sysno::sched_getparam => threads::sched_getparam.handle(call),
        Sysno::sched_setparam => threads::sched_setparam.handle(call),
        Sysno::sched_rr_get_interval => threads::sched_rr_get_interval.handle(call),
        Sysno::getpriority => threads::getpriority.handle(call),
        Sysno::setpriority => threads::setpriority.handle(call),
        Sysno::membarrier => threads::membarrier.handle(call),

        // Signals.
        Sysno::kill => signals::kill.handle(call),
        Sysno::tkill => signals::tkill.handle(call),
        Sysno::tgkill => signals::tgkill.handle(call),
        Sysno::rt_sigqueueinfo => signals::rt_sigqueueinfo.handle(call),
        Sysno::rt_tgsigqueueinfo => signals::rt_tgsigqueueinfo.handle(call),
        Sysno::rt_sigaction => signals::rt_sigaction.handle(call),
        Sysno::rt_sigprocmask => signals::rt_sigprocmask.handle(call),
        Sysno::rt_sigpending => signals::rt_sigpending.handle(call),
        Sysno::sigaltstack => signals::sigaltstack.handle(call),
        Sysno::pause => signals::pause.handle(call),
        Sysno::rt_sigsuspend => signals::rt_sigsuspend.handle(call),
        Sysno::rt_sigtimedwait => signals::rt_sigtimedwait.handle(call),
        Sysno::signalfd => signals::signalfd.handle(call),
        Sysno::signalfd4 => signals::signalfd4.handle(call),

        // Processes.
        Sysno::getpid => Ok(call.kernel.pid().into()),
        Sysno::getppid => Ok(call.kernel.parent_pid().into()),
        Sysno::getpgrp => Ok(call.kernel.process().inherited.group.into()),
        Sysno::wait4 => processes::wait4.handle(call),
        Sysno::waitid => processes::waitid.handle(call),
        Sysno::getpgid => processes::getpgid.handle(call),
        Sysno::setpgid => processes::setpgid.handle(call),
        Sysno::getsid => processes::getsid.handle(call),
        Sysno::setsid => processes::setsid.handle(call),

        // The identity and the limits of a process.
        Sysno::getuid | Sysno::geteuid | Sysno::getgid | Sysno::getegid => Ok(USER.into()),
        Sysno::setfsuid | Sysno::setfsgid => Ok(USER.into()),
        Sysno::getresuid | Sysno::getresgid => identity::getresuid.handle(call),
        Sysno::setuid | Sysno::setgid => identity::set_ids(call, 1),
        Sysno::setreuid | Sysno::setregid => identity::set_ids(call, 2),
        Sysno::setresuid | Sysno::setresgid => identity::set_ids(call, 3),
        Sysno::getgroups => identity::getgroups.handle(call),
        Sysno::capget => identity::capget.handle(call),
        Sysno::getrlimit => identity::getrlimit.handle(call),
        Sysno::setrlimit => identity::setrlimit.handle(call),
        Sysno::prlimit64 => identity::prlimit64.handle(call),
        Sysno::getrusage => identity::getrusage.handle(call),
        Sysno::uname => identity::uname.handle(call),
        Sysno::sysinfo => identity::sysinfo.handle(call),
        Sysno::personality => identity::personality.handle(call),
        Sysno::prctl => identity::prctl.handle(call),
        // These need privileges.
        Sysno::setgroups | Sysno::sethostname | Sysno::settimeofday | Sysno::clock_settime => {
            Err(Errno::EPERM.into())
        }

        // Only the caller has the registers and the code of threads.
        Sysno::clone
        | Sysno::fork
        | Sysno::vfork
        | Sysno::execve
        | Sysno::arch_prctl
        | Sysno::rt_sigreturn => Err(Stop::Other(Outcome::Native(name))),

        // Kernels may lack these, so programs have a fallback.
        Sysno::rseq | Sysno::pidfd_open | Sysno::clone3 | Sysno::io_uring_setup => {
            Err(Errno::ENOSYS.into())
        }
        _ => refuse(name.name()),
    }
}
