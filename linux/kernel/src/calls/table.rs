//! The table of system calls. A number that is not in it fails with `ENOSYS`.
//!
//! Traces, the places of preemptions and the lists in the manual follow from its rows. A row that begins with a processor
//! exists only there. The handler of such an older call forwards to that of the newer call, so that both meet the same faults.

use super::arguments::{ByName, Handler as _, Native, Returns};
use super::row::Role::{Allocation, Clock, Poll, Private, SignalWait};
use super::row::Sigpipe::{Always, ByFlags};
use super::row::{Argument, CallRow, calls};
use super::sockets;
use super::users::{self, GID, UID};
use super::{Call, Done, Sysno};
use super::{aio, controls, descriptors, io, polls};
use super::{attributes, copies, files, locks, paths};
use super::{clocks, futexes, identity, processes, signals, threads, timers};
use super::{maps, pidfds, segments, syncs};
use crate::Errno;
use crate::processor::EPOLL_WAIT;

/// The call with a number. The compiler resolves a constant number of the most frequent calls.
#[inline(always)]
pub(super) fn name_of(number: u64) -> Option<Sysno> {
    const SYS_EPOLL_WAIT: i64 = EPOLL_WAIT.id() as i64;
    match number as i64 {
        libc::SYS_recvfrom => Some(Sysno::recvfrom),
        libc::SYS_sendto => Some(Sysno::sendto),
        libc::SYS_writev => Some(Sysno::writev),
        SYS_EPOLL_WAIT => Some(EPOLL_WAIT),
        _ => Sysno::new(number as usize),
    }
}

/// Calls the handler of a system call, and those of the most frequent calls directly.
#[inline(always)]
pub(super) fn dispatch(call: &mut Call<'_>, name: Sysno) -> Done<i64> {
    match name {
        Sysno::recvfrom => (const { handler_of(Sysno::recvfrom) })(call, name),
        Sysno::sendto => (const { handler_of(Sysno::sendto) })(call, name),
        Sysno::writev => (const { handler_of(Sysno::writev) })(call, name),
        EPOLL_WAIT => (const { handler_of(EPOLL_WAIT) })(call, name),
        _ => handler_of(name)(call, name),
    }
}

calls! {
    // Descriptors of any kind.
    read(Int, Buffer, Long) => io::read;
    readv(Int, Hex, Hex) => io::readv;
    write(Int, Data, Long) => io::write, sigpipe(Always);
    writev(Int, Vectors, Int) => io::writev, sigpipe(Always);
    getrandom(Hex, Long, Hex) => io::getrandom, role(Private);
    close(Int) => descriptors::close;
    close_range(Int, Int, Hex) => descriptors::close_range;
    dup(Int) => descriptors::dup;
    "x86_64": dup2(Int, Int) => descriptors::dup2;
    dup3(Int, Int, Hex) => descriptors::dup3;
    fcntl(Int, Int, Hex) => controls::fcntl;
    ioctl(Int, Hex, Hex) => controls::ioctl;
    "x86_64": pipe(Hex) => descriptors::pipe;
    pipe2(Hex, Hex) => descriptors::pipe2;
    "x86_64": eventfd(Int) => descriptors::eventfd;
    eventfd2(Int, Hex) => descriptors::eventfd2;

    // Waits for several descriptors.
    "x86_64": epoll_create(Int) => polls::epoll_create;
    epoll_create1(Hex) => polls::epoll_create1;
    epoll_ctl(Int, Int, Int, Hex) => polls::epoll_ctl;
    "x86_64": epoll_wait(Int, Hex, Int, Int) => polls::epoll_wait, role(Poll);
    epoll_pwait(Int, Hex, Int, Int) => polls::epoll_pwait, role(Poll);
    epoll_pwait2(Int, Hex, Int, Timespec) => polls::epoll_pwait2, role(Poll);
    "x86_64": poll(Hex, Int, Int) => polls::poll, role(Poll);
    ppoll(Hex, Int, Timespec, Hex) => polls::ppoll, role(Poll);
    "x86_64": select(Int, Hex, Hex, Hex, Hex) => polls::select, role(Poll);
    pselect6(Int, Hex, Hex, Hex, Timespec) => polls::pselect6, role(Poll);

    // Sockets.
    socket(Int, Hex, Int) => sockets::socket;
    socketpair(Int, Hex, Int, Hex) => sockets::socketpair;
    bind(Int, Address, Int) => sockets::bind;
    listen(Int, Int) => sockets::listen;
    accept(Int, Hex, Hex) => sockets::accept;
    accept4(Int, Hex, Hex, Hex) => sockets::accept4;
    connect(Int, Address, Int) => sockets::connect;
    getsockname(Int, Hex, Hex) => sockets::getsockname;
    getpeername(Int, Hex, Hex) => sockets::getpeername;
    shutdown(Int, Int) => sockets::shutdown;
    getsockopt(Int, Int, Int, Hex, Hex) => sockets::options::getsockopt;
    setsockopt(Int, Int, Int, Hex, Hex) => sockets::options::setsockopt, refuses("`UDP_CORK`");
    sendto(Int, Data, Long, Hex, Address, Int) => sockets::messages::sendto, sigpipe(ByFlags(3)),
        refuses("`MSG_OOB` of Unix streams; `MSG_MORE` of UDP");
    sendmsg(Int, Hex, Hex) => sockets::messages::sendmsg, sigpipe(ByFlags(2)),
        refuses("as `sendto`; `SCM_RIGHTS` to another node");
    sendmmsg(Int, Hex, Int, Hex) => sockets::messages::sendmmsg, sigpipe(ByFlags(3)),
        refuses("as `sendto`");
    recvfrom(Int, Buffer, Long, Hex) => sockets::messages::recvfrom,
        refuses("`MSG_ERRQUEUE` while an error is queued");
    recvmsg(Int, Hex, Hex) => sockets::messages::recvmsg, refuses("as `recvfrom`");
    recvmmsg(Int, Hex, Int, Hex, Timespec) => sockets::messages::recvmmsg,
        refuses("as `recvfrom`; `MSG_WAITALL`; a timeout");

    // Open files.
    "x86_64": open(Path, Hex, Mode) => files::open;
    openat(At, Path, Hex, Mode) => files::openat;
    "x86_64": creat(Path, Mode) => files::creat;
    memfd_create(Path, Hex) => files::memfd_create;
    pread64(Int, Buffer, Long, Long) => files::pread64;
    pwrite64(Int, Data, Long, Long) => files::pwrite64;
    preadv(Int, Hex, Int, Long) => files::preadv;
    pwritev(Int, Vectors, Int, Long) => files::pwritev;
    preadv2(Int, Hex, Int, Long, Long, Hex) => files::preadv2;
    pwritev2(Int, Vectors, Int, Long, Long, Hex) => files::pwritev2, sigpipe(Always);
    lseek(Int, Long, Int) => files::lseek;
    truncate(Path, Long) => files::truncate;
    ftruncate(Int, Long) => files::ftruncate;
    fallocate(Int, Long, Long, Long) => files::fallocate;
    fadvise64(Int, Long, Long, Long) => files::fadvise64;
    readahead(Int, Long, Long) => files::readahead;
    getdents64(Int, Buffer, Long) => files::getdents64;
    "x86_64": getdents(Int, Buffer, Long) => files::getdents;
    "x86_64": inotify_init() => files::inotify_init;
    inotify_init1(Hex) => files::inotify_init1;
    inotify_add_watch(Int, Path, Hex) => files::inotify_add_watch;
    inotify_rm_watch(Int, Int) => files::inotify_rm_watch;
    sendfile(Int, Int, Hex, Long) => copies::sendfile, sigpipe(Always);
    copy_file_range(Int, Hex, Int, Hex, Long, Hex) => copies::copy_file_range;
    splice(Int, Hex, Int, Hex, Long, Hex) => copies::splice, sigpipe(Always);
    tee(Int, Int, Long, Hex) => copies::tee, sigpipe(Always);
    vmsplice(Int, Hex, Long, Hex) => copies::vmsplice, sigpipe(Always);
    flock(Int, Int) => locks::flock;
    openat2(At, Path, Hex, Long) => Errno::ENOSYS;

    // Paths and attributes.
    "x86_64": mkdir(Path, Mode) => paths::mkdir;
    mkdirat(At, Path, Mode) => paths::mkdirat;
    "x86_64": mknod(Path, Mode, Hex) => paths::mknod;
    mknodat(At, Path, Mode, Hex) => paths::mknodat;
    "x86_64": rmdir(Path) => paths::rmdir;
    "x86_64": unlink(Path) => paths::unlink;
    unlinkat(At, Path, Hex) => paths::unlinkat;
    "x86_64": rename(Path, Path) => paths::rename;
    renameat(At, Path, At, Path) => paths::renameat;
    renameat2(At, Path, At, Path, Hex) => paths::renameat2;
    "x86_64": link(Path, Path) => paths::link;
    linkat(At, Path, At, Path, Hex) => paths::linkat;
    "x86_64": symlink(Path, Path) => paths::symlink;
    symlinkat(Path, At, Path) => paths::symlinkat;
    "x86_64": readlink(Path, Buffer, Long) => paths::readlink;
    readlinkat(At, Path, Buffer, Long) => paths::readlinkat;
    chdir(Path) => paths::chdir;
    fchdir(Int) => paths::fchdir;
    getcwd(Hex, Long) => paths::getcwd;
    umask(Mode) => paths::umask;
    "x86_64": stat(Path, Hex) => attributes::stat;
    "x86_64": lstat(Path, Hex) => attributes::lstat;
    fstat(Int, Hex) => attributes::fstat;
    "x86_64": newfstatat(At, Path, Hex, Hex) => attributes::newfstatat;
    "aarch64": fstatat(At, Path, Hex, Hex) => attributes::newfstatat;
    statx(At, Path, Hex, Hex) => attributes::statx;
    statfs(Path, Hex) => attributes::statfs;
    fstatfs(Int, Hex) => attributes::fstatfs;
    "x86_64": access(Path, Mode) => attributes::access;
    faccessat(At, Path, Mode) => attributes::faccessat;
    faccessat2(At, Path, Mode) => attributes::faccessat2;
    "x86_64": chmod(Path, Mode) => attributes::chmod;
    fchmod(Int, Mode) => attributes::fchmod;
    fchmodat(At, Path, Mode) => attributes::fchmodat;
    fchmodat2(At, Path, Mode, Hex) => attributes::fchmodat2;
    "x86_64": chown(Path, Int, Int) => attributes::chown;
    "x86_64": lchown(Path, Int, Int) => attributes::lchown;
    fchown(Int, Int, Int) => attributes::fchown;
    fchownat(At, Path, Int, Int, Hex) => attributes::fchownat;
    "x86_64": utime(Path, Hex) => attributes::utime;
    "x86_64": utimes(Path, Hex) => attributes::utimes;
    "x86_64": futimesat(At, Path, Hex) => attributes::futimesat;
    utimensat(At, Path, Hex, Hex) => attributes::utimensat;
    getxattr(Path, Path, Hex, Long) => ByName(attributes::extended);
    lgetxattr(Path, Path, Hex, Long) => ByName(attributes::extended);
    fgetxattr(Int, Path, Hex, Long) => ByName(attributes::extended);
    setxattr(Path, Path, Data, Long, Hex) => ByName(attributes::extended);
    lsetxattr(Path, Path, Data, Long, Hex) => ByName(attributes::extended);
    fsetxattr(Int, Path, Data, Long, Hex) => ByName(attributes::extended);
    listxattr(Path, Hex, Long) => ByName(attributes::extended);
    llistxattr(Path, Hex, Long) => ByName(attributes::extended);
    flistxattr(Int, Hex, Long) => ByName(attributes::extended);
    removexattr(Path, Path) => ByName(attributes::extended);
    lremovexattr(Path, Path) => ByName(attributes::extended);
    fremovexattr(Int, Path) => ByName(attributes::extended);

    // Asynchronous I/O.
    io_setup(Int, Hex) => aio::io_setup;
    io_destroy(Hex) => aio::io_destroy;
    io_submit(Hex, Long, Hex) => aio::io_submit;
    io_cancel(Hex, Hex, Hex) => aio::io_cancel;
    io_getevents(Hex, Long, Long, Hex, Timespec) => aio::io_getevents, role(Poll);
    io_pgetevents(Hex, Long, Long, Hex, Timespec, Hex) => aio::io_pgetevents, role(Poll);

    // Syncs.
    fsync(Int) => syncs::fsync;
    fdatasync(Int) => syncs::fsync;
    sync() => syncs::sync;
    syncfs(Int) => syncs::syncfs;
    sync_file_range(Int, Long, Long, Long) => syncs::sync_file_range;

    // Memory.
    mmap(Hex, Long, Hex, Hex, Int, Hex) => maps::mmap, role(Allocation), returns_address();
    munmap(Hex, Long) => maps::munmap, role(Allocation);
    mprotect(Hex, Long, Hex) => maps::mprotect, role(Allocation);
    mremap(Hex, Long, Long, Hex, Hex) => maps::mremap, role(Allocation), returns_address();
    madvise(Hex, Long, Hex) => maps::madvise, role(Allocation);
    msync(Hex, Long, Hex) => maps::msync, refuses("several files in one call");
    brk(Hex) => maps::brk, role(Allocation), returns_address();
    shmget(Hex, Long, Hex) => segments::shmget;
    shmat(Int, Hex, Hex) => segments::shmat, returns_address();
    shmdt(Hex) => segments::shmdt;
    shmctl(Int, Int, Hex) => segments::shmctl;
    mincore(Hex, Long, Hex) => maps::mincore;
    // As on a kernel without NUMA and protection keys.
    mbind(Hex, Long, Int, Hex, Long, Hex) => Errno::ENOSYS;
    get_mempolicy(Hex, Hex, Long, Hex, Hex) => Errno::ENOSYS;
    set_mempolicy(Int, Hex, Long) => Errno::ENOSYS;
    pkey_alloc(Hex, Hex) => Errno::ENOSYS;
    // No page is ever swapped out.
    mlock(Hex, Long) => Returns(0);
    mlock2(Hex, Long, Hex) => Returns(0);
    mlockall(Hex) => Returns(0);
    munlock(Hex, Long) => Returns(0);
    munlockall() => Returns(0);

    // Clocks and timers.
    clock_gettime(Int, Hex) => clocks::clock_gettime, role(Clock);
    clock_getres(Int, Hex) => clocks::clock_getres;
    gettimeofday(Hex, Hex) => clocks::gettimeofday, role(Clock);
    "x86_64": time(Hex) => clocks::time, role(Clock);
    times(Hex) => clocks::times;
    adjtimex(Hex) => clocks::adjtimex;
    clock_adjtime(Int, Hex) => clocks::clock_adjtime;
    nanosleep(Timespec) => clocks::nanosleep;
    clock_nanosleep(Int, Hex, Timespec) => clocks::clock_nanosleep;
    "x86_64": alarm(Int) => timers::alarm;
    getitimer(Int, Hex) => timers::getitimer;
    setitimer(Int, Hex, Hex) => timers::setitimer;
    timer_create(Int, Hex, Hex) => timers::timer_create;
    timer_settime(Int, Hex, Hex, Hex) => timers::timer_settime;
    timer_gettime(Int, Hex) => timers::timer_gettime;
    timer_getoverrun(Int) => timers::timer_getoverrun;
    timer_delete(Int) => timers::timer_delete;
    timerfd_create(Int, Hex) => timers::timerfd_create;
    timerfd_settime(Int, Hex, Hex, Hex) => timers::timerfd_settime;
    timerfd_gettime(Int, Hex) => timers::timerfd_gettime;

    // Threads.
    futex(Hex, Hex, Int, Hex) => futexes::futex, refuses("in a file that another node maps");
    // The thread gives way when the call returns.
    sched_yield() => Returns(0), role(Private);
    gettid() => threads::gettid, role(Private);
    set_tid_address(Hex) => threads::set_tid_address;
    set_robust_list(Hex, Long) => threads::set_robust_list;
    get_robust_list(Int, Hex, Hex) => threads::get_robust_list;
    exit(Int) => threads::exit;
    exit_group(Int) => threads::exit_group;
    sched_getaffinity(Int, Int, Hex) => threads::sched_getaffinity, role(Private);
    sched_setaffinity(Int, Int, Hex) => threads::sched_setaffinity;
    getcpu(Hex, Hex) => threads::getcpu;
    sched_get_priority_min(Int) => threads::sched_get_priority_min;
    sched_get_priority_max(Int) => threads::sched_get_priority_max;
    sched_getscheduler(Int) => threads::sched_getscheduler;
    sched_setscheduler(Int, Int, Hex) => threads::sched_setscheduler;
    sched_getparam(Int, Hex) => threads::sched_getparam;
    sched_setparam(Int, Hex) => threads::sched_setparam;
    sched_rr_get_interval(Int, Hex) => threads::sched_rr_get_interval;
    getpriority(Int, Int) => threads::getpriority;
    setpriority(Int, Int, Int) => threads::setpriority;
    sched_getattr(Int, Hex, Int, Hex) => threads::sched_getattr;
    sched_setattr(Int, Hex, Hex) => threads::sched_setattr;
    ioprio_get(Int, Int) => threads::ioprio_get;
    ioprio_set(Int, Int, Hex) => threads::ioprio_set;
    membarrier(Int, Hex) => threads::membarrier;

    // Signals.
    kill(Int, Signal) => signals::kill;
    tkill(Int, Signal) => signals::tkill;
    tgkill(Int, Int, Signal) => signals::tgkill;
    pidfd_send_signal(Int, Signal, Hex, Hex) => pidfds::send_signal;
    rt_sigqueueinfo(Int, Signal, Hex) => signals::rt_sigqueueinfo;
    rt_tgsigqueueinfo(Int, Int, Signal, Hex) => signals::rt_tgsigqueueinfo;
    rt_sigaction(Signal, Hex, Hex) => signals::rt_sigaction;
    rt_sigprocmask(Int, Hex, Hex, Hex) => signals::rt_sigprocmask, role(Private);
    rt_sigpending(Hex) => signals::rt_sigpending;
    sigaltstack(Hex, Hex) => signals::sigaltstack, role(Private);
    "x86_64": pause() => signals::pause, role(SignalWait);
    rt_sigsuspend(Hex) => signals::rt_sigsuspend, role(SignalWait);
    rt_sigtimedwait(Hex, Hex, Timespec) => signals::rt_sigtimedwait, role(SignalWait);
    "x86_64": signalfd(Int, Hex, Long) => signals::signalfd;
    signalfd4(Int, Hex, Long, Hex) => signals::signalfd4;

    // Processes.
    pidfd_open(Int, Hex) => pidfds::open;
    getpid() => processes::getpid, role(Private);
    getppid() => processes::getppid;
    "x86_64": getpgrp() => processes::getpgrp;
    wait4(Int, Hex, Hex) => processes::wait4;
    waitid(Int, Int, Hex, Hex) => processes::waitid;
    ptrace(Int, Int, Hex, Hex) => processes::ptrace;
    getpgid(Int) => processes::getpgid;
    setpgid(Int, Int) => processes::setpgid;
    getsid(Int) => processes::getsid;
    setsid() => processes::setsid;

    // The identity and the limits of a process.
    getuid() => users::getid::<UID>;
    geteuid() => users::geteid::<UID>;
    getgid() => users::getid::<GID>;
    getegid() => users::geteid::<GID>;
    setfsuid(Int) => users::setfsid::<UID>;
    setfsgid(Int) => users::setfsid::<GID>;
    getresuid(Hex, Hex, Hex) => users::getresid::<UID>;
    getresgid(Hex, Hex, Hex) => users::getresid::<GID>;
    setuid(Int) => users::setid::<UID>;
    setgid(Int) => users::setid::<GID>;
    setreuid(Int, Int) => users::setreid::<UID>;
    setregid(Int, Int) => users::setreid::<GID>;
    setresuid(Int, Int, Int) => users::setresid::<UID>;
    setresgid(Int, Int, Int) => users::setresid::<GID>;
    getgroups(Int, Hex) => users::getgroups;
    setgroups(Int, Hex) => users::setgroups;
    chroot(Path) => users::chroot;
    capget(Hex, Hex) => users::capget;
    capset(Hex, Hex) => users::capset;
    getrlimit(Int, Hex) => identity::getrlimit;
    setrlimit(Int, Hex) => identity::setrlimit;
    prlimit64(Int, Hex, Hex, Hex) => identity::prlimit64;
    getrusage(Int, Hex) => identity::getrusage;
    uname(Hex) => identity::uname;
    sysinfo(Hex) => identity::sysinfo;
    personality(Hex) => identity::personality;
    prctl(Int, Hex, Hex, Hex, Hex) => identity::prctl, role(Private);
    // These need privileges.
    sethostname(Data, Long) => Errno::EPERM;
    settimeofday(Hex, Hex) => Errno::EPERM;
    clock_settime(Int, Timespec) => Errno::EPERM;

    // Only the caller has the registers and the code of threads.
    clone(Hex, Hex, Hex, Hex, Hex) => Native, refuses("sharing only some resources");
    "x86_64": fork() => Native;
    "x86_64": vfork() => Native;
    execve(Path, Strings, Hex) => Native;
    execveat(At, Path, Strings, Hex, Hex) => Native;
    "x86_64": arch_prctl(Hex, Hex) => Native;
    rt_sigreturn() => Native, role(Private);

    // Kernels may lack these, so programs have a fallback.
    rseq(Hex, Int, Hex, Hex) => Errno::ENOSYS;
    clone3(Hex, Long) => Errno::ENOSYS;
    io_uring_setup(Int, Hex) => Errno::ENOSYS;

    // All other calls, by their error.
    @EPERM:
        acct, bpf, delete_module, fanotify_init, finit_module, fsmount, fsopen, fspick, init_module,
        kexec_file_load, kexec_load, mount, mount_setattr, move_mount, open_by_handle_at, pivot_root, reboot,
        setdomainname, setns, swapoff, swapon, syslog, umount2, unshare, userfaultfd, vhangup;
    @EPERM "x86_64":
        ioperm, iopl;
    @ENOSYS:
        add_key, cachestat, fanotify_mark, file_getattr, fsconfig, futex_requeue, futex_wait, futex_waitv,
        futex_wake, getxattrat, io_uring_enter, io_uring_register, kcmp, keyctl, landlock_add_rule,
        landlock_create_ruleset, landlock_restrict_self, listmount, listxattrat, lookup_dcookie,
        lsm_get_self_attr, lsm_list_modules, lsm_set_self_attr, map_shadow_stack, memfd_secret, migrate_pages,
        move_pages, mq_getsetattr, mq_notify, mq_open, mq_timedreceive, mq_timedsend, mq_unlink, mseal, msgctl,
        msgget, msgrcv, msgsnd, name_to_handle_at, nfsservctl, open_tree, open_tree_attr, perf_event_open,
        pidfd_getfd, pkey_free, pkey_mprotect, process_madvise, process_mrelease, process_vm_readv,
        process_vm_writev, quotactl, quotactl_fd, remap_file_pages, removexattrat, request_key, restart_syscall,
        seccomp, semctl, semget, semop, semtimedop, set_mempolicy_home_node, setxattrat, statmount;
    @ENOSYS "x86_64":
        _sysctl, afs_syscall, create_module, epoll_ctl_old, epoll_wait_old, get_kernel_syms, get_thread_area,
        getpmsg, modify_ldt, putpmsg, query_module, security, set_thread_area, sysfs, tuxcall, uprobe,
        uretprobe, uselib, ustat, vserver;
}
