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
use stormglass_kernel::Errno;
use stormglass_kernel::calls::{Outcome, Sysno};

use crate::calls::{ask, returned};
use crate::fiber::Fiber;
use crate::memory::Own;
use crate::process::{Ended, current, is_simulated, stop, suspend, with};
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
    /// Calls a C function, and converts its arguments and its result.
    macro_rules! forward {
        ($module:ident::$function:ident($($argument:ident),*)) => {
            $module::$function($($argument as _),*) as isize
        };
    }
    let registers = [a, b, c, d, e, f].map(|value| value as u64);
    // SAFETY: the current fiber is alive.
    let thread = unsafe { (*Fiber::current()).id };
    let refused = loop {
        match ask(|kernel| kernel.call(thread, number as u64, registers, &mut Own)) {
            Outcome::Returned(error @ -4095..0) => {
                return returned::<()>(Err(Errno(-error as i32)));
            }
            Outcome::Returned(value) => return value as isize,
            // SAFETY: no reference to the state exists.
            Outcome::Waits => unsafe { suspend(current()) },
            Outcome::Restarts => {}
            Outcome::Exited => stop(),
            Outcome::Refused(name) => break name,
            _ => break Sysno::new(number).map(|name| name.to_string()).unwrap_or_default(),
        }
    };
    let Some(name) = Sysno::new(number) else { return escaped(&refused) };
    // SAFETY: the caller's. The functions take the arguments of the calls.
    unsafe {
        match name {
            Sysno::read => forward!(sockets::read(a, b, c)),
            Sysno::write => forward!(sockets::write(a, b, c)),
            Sysno::readv => forward!(sockets::readv(a, b, c)),
            Sysno::writev => forward!(sockets::writev(a, b, c)),
            Sysno::close => forward!(sockets::close(a)),
            Sysno::dup => forward!(sockets::dup(a)),
            Sysno::fcntl => forward!(sockets::fcntl(a, b, c)),
            Sysno::ioctl => forward!(sockets::ioctl(a, b, c)),
            Sysno::pipe2 => forward!(sockets::pipe2(a, b)),
            Sysno::socket => forward!(sockets::socket(a, b, c)),
            Sysno::socketpair => forward!(sockets::socketpair(a, b, c, d)),
            Sysno::bind => forward!(sockets::bind(a, b, c)),
            Sysno::listen => forward!(sockets::listen(a, b)),
            Sysno::connect => forward!(sockets::connect(a, b, c)),
            Sysno::accept => forward!(sockets::accept(a, b, c)),
            Sysno::accept4 => forward!(sockets::accept4(a, b, c, d)),
            Sysno::getsockname => forward!(sockets::getsockname(a, b, c)),
            Sysno::getpeername => forward!(sockets::getpeername(a, b, c)),
            Sysno::getsockopt => forward!(sockets::getsockopt(a, b, c, d, e)),
            Sysno::setsockopt => forward!(sockets::setsockopt(a, b, c, d, e)),
            Sysno::shutdown => forward!(sockets::shutdown(a, b)),
            Sysno::recvfrom => forward!(sockets::recvfrom(a, b, c, d, e, f)),
            Sysno::sendto => forward!(sockets::sendto(a, b, c, d, e, f)),
            Sysno::recvmsg => forward!(sockets::recvmsg(a, b, c)),
            Sysno::sendmsg => forward!(sockets::sendmsg(a, b, c)),
            Sysno::epoll_create1 => forward!(polls::epoll_create1(a)),
            Sysno::epoll_ctl => forward!(polls::epoll_ctl(a, b, c, d)),
            Sysno::epoll_wait => forward!(polls::epoll_wait(a, b, c, d)),
            Sysno::epoll_pwait => forward!(polls::epoll_pwait(a, b, c, d, e)),
            Sysno::eventfd2 => forward!(polls::eventfd(a, b)),
            Sysno::poll => forward!(polls::poll(a, b, c)),

            Sysno::open => forward!(files::open64(a, b, c)),
            Sysno::openat => forward!(files::openat64(a, b, c, d)),
            Sysno::pread64 => forward!(files::pread64(a, b, c, d)),
            Sysno::pwrite64 => forward!(files::pwrite64(a, b, c, d)),
            Sysno::lseek => forward!(files::lseek64(a, b, c)),
            Sysno::ftruncate => forward!(files::ftruncate64(a, b)),
            Sysno::fallocate => forward!(files::fallocate64(a, b, c, d)),
            Sysno::sendfile => forward!(files::sendfile64(a, b, c, d)),
            Sysno::copy_file_range => forward!(files::copy_file_range(a, b, c, d, e, f)),
            Sysno::fsync => forward!(files::fsync(a)),
            Sysno::fdatasync => forward!(files::fdatasync(a)),
            Sysno::sync_file_range => forward!(files::sync_file_range(a, b, c, d)),
            Sysno::fadvise64 => forward!(files::posix_fadvise64(a, b, c, d)),
            Sysno::flock => forward!(locks::flock(a, b)),
            Sysno::stat => forward!(attributes::stat64(a, b)),
            Sysno::lstat => forward!(attributes::lstat64(a, b)),
            Sysno::fstat => forward!(attributes::fstat64(a, b)),
            Sysno::newfstatat => forward!(attributes::fstatat64(a, b, c, d)),
            Sysno::statx => forward!(attributes::statx(a, b, c, d, e)),
            Sysno::access => forward!(attributes::access(a, b)),
            Sysno::chmod => forward!(attributes::chmod(a, b)),
            Sysno::fchmod => forward!(attributes::fchmod(a, b)),
            Sysno::utimensat => forward!(attributes::utimensat(a, b, c, d)),
            Sysno::mkdir => forward!(paths::mkdir(a, b)),
            Sysno::mkdirat => forward!(paths::mkdirat(a, b, c)),
            Sysno::rmdir => forward!(paths::rmdir(a)),
            Sysno::unlink => forward!(paths::unlink(a)),
            Sysno::unlinkat => forward!(paths::unlinkat(a, b, c)),
            Sysno::rename => forward!(paths::rename(a, b)),
            Sysno::renameat => forward!(paths::renameat(a, b, c, d)),
            Sysno::renameat2 => forward!(paths::renameat2(a, b, c, d, e)),
            Sysno::linkat => forward!(paths::linkat(a, b, c, d, e)),
            Sysno::symlink => forward!(paths::symlink(a, b)),
            Sysno::readlink => forward!(paths::readlink(a, b, c)),

            Sysno::clock_gettime => forward!(clocks::clock_gettime(a, b)),
            Sysno::clock_getres => forward!(clocks::clock_getres(a, b)),
            Sysno::gettimeofday => forward!(clocks::gettimeofday(a, b)),
            Sysno::nanosleep => forward!(clocks::nanosleep(a, b)),
            Sysno::clock_nanosleep => forward!(clocks::clock_nanosleep(a, b, c, d)),
            Sysno::getrandom => forward!(clocks::getrandom(a, b, c)),
            Sysno::futex => threads::call_futex([a, b, c, d]),
            Sysno::sched_yield => forward!(threads::sched_yield()),
            Sysno::sched_getaffinity => forward!(threads::sched_getaffinity(a, b, c)),
            Sysno::exit_group => threads::exit(a as _),
            Sysno::getpid => forward!(threads::getpid()),
            Sysno::gettid => forward!(threads::gettid()),
            Sysno::timerfd_create => forward!(polls::timerfd_create(a, b)),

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
            _ => escaped(&refused),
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
