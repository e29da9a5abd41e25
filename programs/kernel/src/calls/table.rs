//! The table of system calls. A call that is not in it is refused by name.

use super::arguments::Handler as _;
use super::sockets;
use super::{Call, Done, Outcome, Stop, Sysno, refuse};
use super::{attributes, copies, files, locks, paths};
use super::{clocks, futexes, identity, processes, signals, threads, timers};
use super::{descriptors, io, polls};
use super::{maps, segments, syncs};
use crate::Errno;
use crate::process::USER;

/// The call with a number. The compiler resolves a constant number of the most frequent calls.
#[inline(always)]
pub(super) fn name_of(number: u64) -> Option<Sysno> {
    match number as i64 {
        libc::SYS_recvfrom => Some(Sysno::recvfrom),
        libc::SYS_sendto => Some(Sysno::sendto),
        libc::SYS_writev => Some(Sysno::writev),
        libc::SYS_epoll_wait => Some(Sysno::epoll_wait),
        _ => Sysno::new(number as usize),
    }
}

/// Calls the function that implements a system call. Those of the most frequent calls are listed here.
#[inline(always)]
pub(super) fn dispatch(call: &mut Call<'_>, name: Sysno) -> Done<i64> {
    match name {
        Sysno::recvfrom => sockets::messages::recvfrom.handle(call),
        Sysno::sendto => sockets::messages::sendto.handle(call),
        Sysno::writev => io::writev.handle(call),
        Sysno::epoll_wait => polls::epoll_wait.handle(call),
        _ => dispatch_others(call, name),
    }
}

fn dispatch_others(call: &mut Call<'_>, name: Sysno) -> Done<i64> {
    match name {
        // Descriptors of any kind.
        Sysno::read => io::read.handle(call),
        Sysno::readv => io::readv.handle(call),
        Sysno::write => io::write.handle(call),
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
        Sysno::epoll_pwait => polls::epoll_pwait.handle(call),
        Sysno::epoll_pwait2 => polls::epoll_pwait2.handle(call),
        Sysno::poll => polls::poll.handle(call),
        Sysno::ppoll => polls::ppoll.handle(call),
        Sysno::select => polls::select.handle(call),
        Sysno::pselect6 => polls::pselect6.handle(call),

        // Sockets.
        Sysno::socket => sockets::socket.handle(call),
        Sysno::socketpair => sockets::socketpair.handle(call),
        Sysno::bind => sockets::bind.handle(call),
        Sysno::listen => sockets::listen.handle(call),
        Sysno::accept => sockets::accept.handle(call),
        Sysno::accept4 => sockets::accept4.handle(call),
        Sysno::connect => sockets::connect.handle(call),
        Sysno::getsockname => sockets::getsockname.handle(call),
        Sysno::getpeername => sockets::getpeername.handle(call),
        Sysno::shutdown => sockets::shutdown.handle(call),
        Sysno::getsockopt => sockets::options::getsockopt.handle(call),
        Sysno::setsockopt => sockets::options::setsockopt.handle(call),
        Sysno::sendmsg => sockets::messages::sendmsg.handle(call),
        Sysno::sendmmsg => sockets::messages::sendmmsg.handle(call),
        Sysno::recvmsg => sockets::messages::recvmsg.handle(call),
        Sysno::recvmmsg => sockets::messages::recvmmsg.handle(call),

        // Open files.
        Sysno::open => files::open.handle(call),
        Sysno::openat => files::openat.handle(call),
        Sysno::creat => files::creat.handle(call),
        Sysno::memfd_create => files::memfd_create.handle(call),
        Sysno::pread64 => files::pread64.handle(call),
        Sysno::pwrite64 => files::pwrite64.handle(call),
        Sysno::preadv => files::preadv.handle(call),
        Sysno::pwritev => files::pwritev.handle(call),
        Sysno::preadv2 => files::preadv2.handle(call),
        Sysno::pwritev2 => files::pwritev2.handle(call),
        Sysno::lseek => files::lseek.handle(call),
        Sysno::truncate => files::truncate.handle(call),
        Sysno::ftruncate => files::ftruncate.handle(call),
        Sysno::fallocate => files::fallocate.handle(call),
        Sysno::fadvise64 => files::fadvise64.handle(call),
        Sysno::readahead => files::readahead.handle(call),
        Sysno::getdents64 => files::getdents64.handle(call),
        Sysno::inotify_init => files::inotify_init.handle(call),
        Sysno::inotify_init1 => files::inotify_init1.handle(call),
        Sysno::inotify_add_watch => files::inotify_add_watch.handle(call),
        Sysno::inotify_rm_watch => files::inotify_rm_watch.handle(call),
        Sysno::sendfile => copies::sendfile.handle(call),
        Sysno::copy_file_range => copies::copy_file_range.handle(call),
        Sysno::splice => copies::splice.handle(call),
        Sysno::flock => locks::flock.handle(call),
        Sysno::openat2 => Err(Errno::ENOSYS.into()),

        // Paths and attributes.
        Sysno::mkdir => paths::mkdir.handle(call),
        Sysno::mkdirat => paths::mkdirat.handle(call),
        Sysno::mknod => paths::mknod.handle(call),
        Sysno::mknodat => paths::mknodat.handle(call),
        Sysno::rmdir => paths::rmdir.handle(call),
        Sysno::unlink => paths::unlink.handle(call),
        Sysno::unlinkat => paths::unlinkat.handle(call),
        Sysno::rename => paths::rename.handle(call),
        Sysno::renameat => paths::renameat.handle(call),
        Sysno::renameat2 => paths::renameat2.handle(call),
        Sysno::link => paths::link.handle(call),
        Sysno::linkat => paths::linkat.handle(call),
        Sysno::symlink => paths::symlink.handle(call),
        Sysno::symlinkat => paths::symlinkat.handle(call),
        Sysno::readlink => paths::readlink.handle(call),
        Sysno::readlinkat => paths::readlinkat.handle(call),
        Sysno::chdir => paths::chdir.handle(call),
        Sysno::fchdir => paths::fchdir.handle(call),
        Sysno::getcwd => paths::getcwd.handle(call),
        Sysno::umask => paths::umask.handle(call),
        Sysno::stat => attributes::stat.handle(call),
        Sysno::lstat => attributes::lstat.handle(call),
        Sysno::fstat => attributes::fstat.handle(call),
        Sysno::newfstatat => attributes::newfstatat.handle(call),
        Sysno::statx => attributes::statx.handle(call),
        Sysno::statfs => attributes::statfs.handle(call),
        Sysno::fstatfs => attributes::fstatfs.handle(call),
        Sysno::access => attributes::access.handle(call),
        Sysno::faccessat => attributes::faccessat.handle(call),
        Sysno::faccessat2 => attributes::faccessat2.handle(call),
        Sysno::chmod => attributes::chmod.handle(call),
        Sysno::fchmod => attributes::fchmod.handle(call),
        Sysno::fchmodat => attributes::fchmodat.handle(call),
        Sysno::fchmodat2 => attributes::fchmodat2.handle(call),
        Sysno::chown => attributes::chown.handle(call),
        Sysno::lchown => attributes::lchown.handle(call),
        Sysno::fchown => attributes::fchown.handle(call),
        Sysno::fchownat => attributes::fchownat.handle(call),
        Sysno::utime => attributes::utime.handle(call),
        Sysno::utimes => attributes::utimes.handle(call),
        Sysno::futimesat => attributes::futimesat.handle(call),
        Sysno::utimensat => attributes::utimensat.handle(call),
        Sysno::getxattr
        | Sysno::lgetxattr
        | Sysno::fgetxattr
        | Sysno::setxattr
        | Sysno::lsetxattr
        | Sysno::fsetxattr
        | Sysno::listxattr
        | Sysno::llistxattr
        | Sysno::flistxattr
        | Sysno::removexattr
        | Sysno::lremovexattr
        | Sysno::fremovexattr => attributes::extended(call, name),

        // Syncs.
        Sysno::fsync | Sysno::fdatasync => syncs::fsync.handle(call),
        Sysno::sync => syncs::sync.handle(call),
        Sysno::syncfs => syncs::syncfs.handle(call),
        Sysno::sync_file_range => syncs::sync_file_range.handle(call),

        // Memory.
        Sysno::mmap => maps::mmap.handle(call),
        Sysno::munmap => maps::munmap.handle(call),
        Sysno::mprotect => maps::mprotect.handle(call),
        Sysno::mremap => maps::mremap.handle(call),
        Sysno::madvise => maps::madvise.handle(call),
        Sysno::msync => maps::msync.handle(call),
        Sysno::brk => maps::brk.handle(call),
        Sysno::shmget => segments::shmget.handle(call),
        Sysno::shmat => segments::shmat.handle(call),
        Sysno::shmdt => segments::shmdt.handle(call),
        Sysno::shmctl => segments::shmctl.handle(call),
        Sysno::mincore => maps::mincore.handle(call),
        // As on a kernel without NUMA and protection keys.
        Sysno::mbind | Sysno::get_mempolicy | Sysno::set_mempolicy | Sysno::pkey_alloc => {
            Err(Errno::ENOSYS.into())
        }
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
