//! System calls that a program makes by itself and not through the C library.
//!
//! The kernel reports them as signals, and the signal handler calls the functions of this crate. `rustix`
//! makes all of its calls this way. A call that has no such function ends the program, and its failure
//! names the call and the caller. The same happens for functions of the C library that are not simulated.

use std::backtrace::Backtrace;
use std::cell::Cell;
use std::ffi::c_void;
use std::ops::Range;
use std::sync::Once;

use libc::{c_int, siginfo_t, ucontext_t};
use syscalls::Sysno;

use crate::process::{Ended, is_simulated, stop, with};
use crate::{attributes, clocks, fiber, files, locks, paths, polls, real, sockets, threads};

const PR_SET_SYSCALL_USER_DISPATCH: c_int = 59;
const PR_SYS_DISPATCH_ON: usize = 1;
const ALLOW: u8 = 0;
const BLOCK: u8 = 1;

thread_local! {
    /// Read by the kernel at each system call of the thread.
    static SELECTOR: Cell<u8> = const { Cell::new(ALLOW) };
    /// True if the kernel reads it. Unknown before the first program runs.
    static IS_READ: Cell<Option<bool>> = const { Cell::new(None) };
}

/// True if programs of this thread that make system calls without the C library get to the simulated system.
/// Needs Linux 5.11, and a processor whose programs may write the base of the segment FS.
pub fn simulates_direct_calls() -> bool {
    drop(Watched::new());
    IS_READ.get() == Some(true)
}

/// While it exists, direct system calls of this thread are reported.
pub(crate) struct Watched(());

impl Watched {
    /// If the kernel cannot do it, direct system calls remain unnoticed.
    pub(crate) fn new() -> Watched {
        if IS_READ.get().is_none() {
            IS_READ.set(Some(turn_on()));
        }
        SELECTOR.set(BLOCK);
        Watched(())
    }
}

impl Drop for Watched {
    fn drop(&mut self) {
        SELECTOR.set(ALLOW);
    }
}

fn turn_on() -> bool {
    // Without these instructions, a switch between threads is a direct system call itself.
    if !fiber::writes_base() {
        return false;
    }
    static HANDLER: Once = Once::new();
    HANDLER.call_once(|| {
        // SAFETY: the handler has the type that SA_SIGINFO asks for. It may be interrupted by itself, since a
        // thread can wait in it while others run.
        unsafe {
            let mut action: libc::sigaction = std::mem::zeroed();
            action.sa_sigaction = handle as *const () as usize;
            action.sa_flags = libc::SA_SIGINFO | libc::SA_NODEFER;
            libc::sigaction(libc::SIGSYS, &action, std::ptr::null_mut());
        }
    });
    let Some(library) = code_of_the_c_library() else { return false };
    // SAFETY: the selector lives as long as the thread.
    let result = unsafe {
        libc::prctl(
            PR_SET_SYSCALL_USER_DISPATCH,
            PR_SYS_DISPATCH_ON,
            library.start,
            library.len(),
            SELECTOR.with(Cell::as_ptr),
        )
    };
    result == 0
}

/// The addresses from which system calls are not reported.
fn code_of_the_c_library() -> Option<Range<usize>> {
    let inside = real::addresses();
    let maps = std::fs::read_to_string("/proc/self/maps").ok()?;
    maps.lines().find_map(|line| {
        let (start, end) = line.split_once(' ')?.0.split_once('-')?;
        let address = |text| usize::from_str_radix(text, 16).ok();
        let range = address(start)?..address(end)?;
        // Old versions of glibc have threads in a library of their own.
        inside.iter().all(|address| range.contains(address)).then_some(range)
    })
}

extern "C" fn handle(_: c_int, _: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: the kernel passes the registers of the interrupted thread. Nothing else uses them, and they are
    // those of a system call.
    unsafe {
        let registers = &mut (*context.cast::<ucontext_t>()).uc_mcontext.gregs;
        let argument = |register: c_int| registers[register as usize] as usize;
        let arguments = [
            libc::REG_RDI,
            libc::REG_RSI,
            libc::REG_RDX,
            libc::REG_R10,
            libc::REG_R8,
            libc::REG_R9,
        ];
        let number = argument(libc::REG_RAX);
        let errno = *libc::__errno_location();
        let result = call(number, arguments.map(argument));
        let error = -(*libc::__errno_location() as i64);
        registers[libc::REG_RAX as usize] = if result == -1 { error } else { result as i64 };
        *libc::__errno_location() = errno;
    }
}

/// Makes a system call of a program. Returns -1 and sets `errno` if it fails.
///
/// # Safety
///
/// The arguments are those of the call.
pub(crate) unsafe fn call(number: usize, [a, b, c, d, e, f]: [usize; 6]) -> isize {
    macro_rules! as_int {
        ($call:expr) => {
            $call as isize
        };
    }
    let Some(name) = Sysno::new(number) else { return escaped(&number.to_string()) };
    // SAFETY: the caller's. The functions take the arguments of the calls.
    unsafe {
        match name {
            Sysno::read => sockets::read(a as _, b as _, c),
            Sysno::write => sockets::write(a as _, b as _, c),
            Sysno::readv => sockets::readv(a as _, b as _, c as _),
            Sysno::writev => sockets::writev(a as _, b as _, c as _),
            Sysno::close => as_int!(sockets::close(a as _)),
            Sysno::dup => as_int!(sockets::dup(a as _)),
            Sysno::fcntl => as_int!(sockets::fcntl(a as _, b as _, c)),
            Sysno::ioctl => as_int!(sockets::ioctl(a as _, b as _, c as _)),
            Sysno::pipe2 => as_int!(sockets::pipe2(a as _, b as _)),
            Sysno::socket => as_int!(sockets::socket(a as _, b as _, c as _)),
            Sysno::socketpair => as_int!(sockets::socketpair(a as _, b as _, c as _, d as _)),
            Sysno::bind => as_int!(sockets::bind(a as _, b as _, c as _)),
            Sysno::listen => as_int!(sockets::listen(a as _, b as _)),
            Sysno::connect => as_int!(sockets::connect(a as _, b as _, c as _)),
            Sysno::accept => as_int!(sockets::accept(a as _, b as _, c as _)),
            Sysno::accept4 => as_int!(sockets::accept4(a as _, b as _, c as _, d as _)),
            Sysno::getsockname => as_int!(sockets::getsockname(a as _, b as _, c as _)),
            Sysno::getpeername => as_int!(sockets::getpeername(a as _, b as _, c as _)),
            Sysno::getsockopt => {
                as_int!(sockets::getsockopt(a as _, b as _, c as _, d as _, e as _))
            }
            Sysno::setsockopt => {
                as_int!(sockets::setsockopt(a as _, b as _, c as _, d as _, e as _))
            }
            Sysno::shutdown => as_int!(sockets::shutdown(a as _, b as _)),
            Sysno::recvfrom => sockets::recvfrom(a as _, b as _, c, d as _, e as _, f as _),
            Sysno::sendto => sockets::sendto(a as _, b as _, c, d as _, e as _, f as _),
            Sysno::recvmsg => sockets::recvmsg(a as _, b as _, c as _),
            Sysno::sendmsg => sockets::sendmsg(a as _, b as _, c as _),
            Sysno::epoll_create1 => as_int!(polls::epoll_create1(a as _)),
            Sysno::epoll_ctl => as_int!(polls::epoll_ctl(a as _, b as _, c as _, d as _)),
            Sysno::epoll_wait => as_int!(polls::epoll_wait(a as _, b as _, c as _, d as _)),
            Sysno::epoll_pwait => {
                as_int!(polls::epoll_pwait(a as _, b as _, c as _, d as _, e as _))
            }
            Sysno::eventfd2 => as_int!(polls::eventfd(a as _, b as _)),
            Sysno::poll => as_int!(polls::poll(a as _, b as _, c as _)),

            Sysno::open => as_int!(files::open64(a as _, b as _, c as _)),
            Sysno::openat => as_int!(files::openat64(a as _, b as _, c as _, d as _)),
            Sysno::pread64 => files::pread64(a as _, b as _, c, d as _),
            Sysno::pwrite64 => files::pwrite64(a as _, b as _, c, d as _),
            Sysno::lseek => files::lseek64(a as _, b as _, c as _) as isize,
            Sysno::ftruncate => as_int!(files::ftruncate64(a as _, b as _)),
            Sysno::fallocate => as_int!(files::fallocate64(a as _, b as _, c as _, d as _)),
            Sysno::sendfile => files::sendfile64(a as _, b as _, c as _, d),
            Sysno::copy_file_range => {
                files::copy_file_range(a as _, b as _, c as _, d as _, e, f as _)
            }
            Sysno::fsync => as_int!(files::fsync(a as _)),
            Sysno::fdatasync => as_int!(files::fdatasync(a as _)),
            Sysno::sync_file_range => {
                as_int!(files::sync_file_range(a as _, b as _, c as _, d as _))
            }
            Sysno::fadvise64 => as_int!(files::posix_fadvise64(a as _, b as _, c as _, d as _)),
            Sysno::flock => as_int!(locks::flock(a as _, b as _)),
            Sysno::stat => as_int!(attributes::stat64(a as _, b as _)),
            Sysno::lstat => as_int!(attributes::lstat64(a as _, b as _)),
            Sysno::fstat => as_int!(attributes::fstat64(a as _, b as _)),
            Sysno::newfstatat => as_int!(attributes::fstatat64(a as _, b as _, c as _, d as _)),
            Sysno::statx => as_int!(attributes::statx(a as _, b as _, c as _, d as _, e as _)),
            Sysno::access => as_int!(attributes::access(a as _, b as _)),
            Sysno::chmod => as_int!(attributes::chmod(a as _, b as _)),
            Sysno::fchmod => as_int!(attributes::fchmod(a as _, b as _)),
            Sysno::utimensat => as_int!(attributes::utimensat(a as _, b as _, c as _, d as _)),
            Sysno::mkdir => as_int!(paths::mkdir(a as _, b as _)),
            Sysno::mkdirat => as_int!(paths::mkdirat(a as _, b as _, c as _)),
            Sysno::rmdir => as_int!(paths::rmdir(a as _)),
            Sysno::unlink => as_int!(paths::unlink(a as _)),
            Sysno::unlinkat => as_int!(paths::unlinkat(a as _, b as _, c as _)),
            Sysno::rename => as_int!(paths::rename(a as _, b as _)),
            Sysno::renameat => as_int!(paths::renameat(a as _, b as _, c as _, d as _)),
            Sysno::renameat2 => as_int!(paths::renameat2(a as _, b as _, c as _, d as _, e as _)),
            Sysno::linkat => as_int!(paths::linkat(a as _, b as _, c as _, d as _, e as _)),
            Sysno::symlink => as_int!(paths::symlink(a as _, b as _)),
            Sysno::readlink => paths::readlink(a as _, b as _, c),

            Sysno::clock_gettime => as_int!(clocks::clock_gettime(a as _, b as _)),
            Sysno::clock_getres => as_int!(clocks::clock_getres(a as _, b as _)),
            Sysno::gettimeofday => as_int!(clocks::gettimeofday(a as _, b as _)),
            Sysno::nanosleep => as_int!(clocks::nanosleep(a as _, b as _)),
            Sysno::clock_nanosleep => {
                as_int!(clocks::clock_nanosleep(a as _, b as _, c as _, d as _))
            }
            Sysno::getrandom => clocks::getrandom(a as _, b, c as _),
            Sysno::futex => threads::call_futex([a, b, c, d]),
            Sysno::sched_yield => as_int!(threads::sched_yield()),
            Sysno::sched_getaffinity => as_int!(threads::sched_getaffinity(a as _, b, c as _)),
            Sysno::exit_group => threads::exit(a as _),
            Sysno::getpid => as_int!(threads::getpid()),
            Sysno::gettid => as_int!(threads::gettid()),
            Sysno::timerfd_create => as_int!(polls::timerfd_create(a as _, b as _)),

            // They concern the memory and the identity of the real process.
            Sysno::mmap if e as c_int == -1 => real::syscall(number, [a, b, c, d, e, f]),
            Sysno::munmap
            | Sysno::mprotect
            | Sysno::mremap
            | Sysno::madvise
            | Sysno::membarrier
            | Sysno::getuid
            | Sysno::geteuid
            | Sysno::getgid
            | Sysno::getegid
            | Sysno::uname
            | Sysno::prlimit64 => real::syscall(number, [a, b, c, d, e, f]),
            _ => escaped(name.name()),
        }
    }
}

/// Ends the program because of a call that is not simulated.
pub(crate) fn escaped(call: &str) -> isize {
    debug_assert!(is_simulated(), "only programs are watched");
    with(|state| {
        // Names of functions are read from the real program.
        let caller = caller(&Backtrace::force_capture().to_string());
        let caller = caller.unwrap_or_else(|| "unknown code".to_owned());
        state.end(Ended::Escaped { call: call.to_owned(), caller });
    });
    stop()
}

/// The line of source that has made the system call, with its crate and version. Programs without debug
/// information have the name of the function only.
fn caller(backtrace: &str) -> Option<String> {
    let mut lines = backtrace.lines().map(str::trim_start).peekable();
    while let Some(line) = lines.next() {
        let Some((_, function)) = line.split_once(": ") else { continue };
        let place = lines.next_if(|line| line.starts_with("at ")).map(|line| &line[3..]);
        if is_on_the_way(function, place) {
            continue;
        }
        return Some(place.map_or(function, portable_path).to_owned());
    }
    None
}

/// The path of a published crate's file without the folder of its registry. Returns other paths as they are.
pub fn portable_path(path: &str) -> &str {
    let published = path.split_once("/registry/src/").and_then(|(_, rest)| rest.split_once('/'));
    published.map_or(path, |(_, rest)| rest)
}

/// True for the functions between the system call and the backtrace.
fn is_on_the_way(function: &str, place: Option<&str>) -> bool {
    match place {
        Some(place) => {
            let own = ["calls", "direct", "process", "refused", "threads"];
            own.iter().any(|file| place.contains(&format!("src/{file}.rs")))
                || ["/rustc/", "/library/std/"].iter().any(|part| place.contains(part))
        }
        // Functions of C have no path.
        None => {
            let path = function.trim_start_matches('<');
            !path.contains("::")
                || ["std::", "core::", "alloc::", "stormglass_symbols::"]
                    .iter()
                    .any(|of| path.starts_with(of))
        }
    }
}
