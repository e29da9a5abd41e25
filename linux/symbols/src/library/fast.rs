//! The C functions of frequent system calls. They reach the table without the 4 µs of a signal, and do nothing
//! that the function of the C library would not do.

use libc::{c_int, c_uint, clockid_t, off_t};
use stormglass_kernel::Kernel;

use crate::calls::gate;
use crate::fibers::fiber::Fiber;
use crate::library::define::symbols;
use crate::node::access::ask;
use crate::system::forked::give_up_if_locked;
use crate::system::linux::is_error;
use crate::system::real::real;
use crate::system::switches::is_simulated;

/// An address or a length.
type Word = usize;

/// Returns the value of a call as a C function does, with `errno`.
pub(crate) fn with_errno(value: i64) -> i64 {
    if !is_error(value) {
        return value;
    }
    // SAFETY: the address is that of a variable of the calling thread.
    unsafe { *libc::__errno_location() = -value as c_int };
    -1
}

/// Makes a call of the calling thread, which belongs to a node.
///
/// # Safety
///
/// The arguments are those of the call.
#[inline(always)]
pub(crate) unsafe fn call<const N: usize>(number: i64, given: [u64; N]) -> i64 {
    let mut arguments = [0; 6];
    *arguments.first_chunk_mut().expect("a call has at most 6 arguments") = given;
    // SAFETY: the caller's.
    unsafe {
        match number {
            libc::SYS_recvfrom => gate::call_of::<{ libc::SYS_recvfrom }>(&arguments),
            libc::SYS_sendto => gate::call_of::<{ libc::SYS_sendto }>(&arguments),
            libc::SYS_writev => gate::call_of::<{ libc::SYS_writev }>(&arguments),
            libc::SYS_epoll_wait => gate::call_of::<{ libc::SYS_epoll_wait }>(&arguments),
            _ => gate::call(number as u64, &arguments),
        }
    }
}

/// Defines functions that pass their arguments to a call. Its further arguments are 0.
macro_rules! calls {
    ($($call:ident: fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty;)*) => {
        symbols! {$(
            fn $name($($argument: $type),*) -> $result {
                // SAFETY: the caller's.
                with_errno(unsafe { call(libc::$call, [$($argument as u64),*]) }) as $result
            }
        )*}
    };
}

calls! {
    SYS_read: fn read(file: c_int, to: Word, length: Word) -> isize;
    SYS_write: fn write(file: c_int, from: Word, length: Word) -> isize;
    SYS_readv: fn readv(file: c_int, list: Word, count: c_int) -> isize;
    SYS_writev: fn writev(file: c_int, list: Word, count: c_int) -> isize;
    SYS_close: fn close(file: c_int) -> c_int;
    SYS_fcntl: fn fcntl(file: c_int, command: c_int, value: Word) -> c_int;
    SYS_fcntl: fn fcntl64(file: c_int, command: c_int, value: Word) -> c_int;
    SYS_ioctl: fn ioctl(file: c_int, request: Word, value: Word) -> c_int;

    SYS_eventfd2: fn eventfd(value: c_uint, flags: c_int) -> c_int;
    SYS_epoll_create1: fn epoll_create1(flags: c_int) -> c_int;
    SYS_epoll_ctl: fn epoll_ctl(set: c_int, operation: c_int, file: c_int, event: Word) -> c_int;
    SYS_epoll_wait: fn epoll_wait(set: c_int, to: Word, most: c_int, timeout: c_int) -> c_int;
    SYS_poll: fn poll(list: Word, count: Word, timeout: c_int) -> c_int;

    SYS_socket: fn socket(family: c_int, kind: c_int, protocol: c_int) -> c_int;
    SYS_socketpair: fn socketpair(family: c_int, kind: c_int, protocol: c_int, to: Word) -> c_int;
    SYS_bind: fn bind(socket: c_int, address: Word, length: c_uint) -> c_int;
    SYS_listen: fn listen(socket: c_int, backlog: c_int) -> c_int;
    SYS_connect: fn connect(socket: c_int, address: Word, length: c_uint) -> c_int;
    SYS_accept4: fn accept4(socket: c_int, address: Word, length: Word, flags: c_int) -> c_int;
    SYS_shutdown: fn shutdown(socket: c_int, how: c_int) -> c_int;
    SYS_getsockname: fn getsockname(socket: c_int, address: Word, length: Word) -> c_int;
    SYS_getpeername: fn getpeername(socket: c_int, address: Word, length: Word) -> c_int;
    SYS_getsockopt: fn getsockopt(socket: c_int, level: c_int, name: c_int, to: Word, length: Word) -> c_int;
    SYS_setsockopt: fn setsockopt(socket: c_int, level: c_int, name: c_int, from: Word, length: c_uint) -> c_int;
    SYS_recvfrom: fn recv(socket: c_int, to: Word, length: Word, flags: c_int) -> isize;
    SYS_sendto: fn send(socket: c_int, from: Word, length: Word, flags: c_int) -> isize;
    SYS_recvfrom: fn recvfrom(socket: c_int, to: Word, length: Word, flags: c_int, peer: Word, size: Word) -> isize;
    SYS_sendto: fn sendto(socket: c_int, from: Word, length: Word, flags: c_int, peer: Word, size: c_uint) -> isize;
    SYS_recvmsg: fn recvmsg(socket: c_int, message: Word, flags: c_int) -> isize;
    SYS_sendmsg: fn sendmsg(socket: c_int, message: Word, flags: c_int) -> isize;

    SYS_open: fn open64(path: Word, flags: c_int, mode: c_uint) -> c_int;
    SYS_pread64: fn pread(file: c_int, to: Word, length: Word, at: off_t) -> isize;
    SYS_pread64: fn pread64(file: c_int, to: Word, length: Word, at: off_t) -> isize;
    SYS_pwrite64: fn pwrite(file: c_int, from: Word, length: Word, at: off_t) -> isize;
    SYS_pwrite64: fn pwrite64(file: c_int, from: Word, length: Word, at: off_t) -> isize;
    SYS_lseek: fn lseek64(file: c_int, offset: off_t, whence: c_int) -> off_t;
    SYS_ftruncate: fn ftruncate64(file: c_int, length: off_t) -> c_int;
    SYS_fsync: fn fsync(file: c_int) -> c_int;
    SYS_fdatasync: fn fdatasync(file: c_int) -> c_int;
    SYS_rename: fn rename(old: Word, new: Word) -> c_int;
    SYS_unlink: fn unlink(path: Word) -> c_int;

    SYS_gettimeofday: fn gettimeofday(to: Word, zone: Word) -> c_int;
    SYS_time: fn time(to: Word) -> i64;
    SYS_nanosleep: fn nanosleep(span: Word, left: Word) -> c_int;
    SYS_getrandom: fn getrandom(to: Word, length: Word, flags: c_uint) -> isize;
    SYS_sched_yield: fn sched_yield() -> c_int;
    SYS_getpid: fn getpid() -> c_int;
}

/// Like `calls`, for the functions that old versions of glibc lack. The test itself makes their system calls directly.
macro_rules! newer_calls {
    ($($call:ident: fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty;)*) => {$(
        /// See the manual page of the function.
        ///
        /// # Safety
        ///
        /// As for the function of the C library.
        #[unsafe(no_mangle)]
        pub unsafe extern "C-unwind" fn $name($($argument: $type),*) -> $result {
            if is_simulated() {
                // SAFETY: the caller's.
                return with_errno(unsafe { call(libc::$call, [$($argument as u64),*]) }) as $result;
            }
            let real = real!(syscall as fn(i64 $(, $type)*) -> i64);
            // SAFETY: the caller's.
            unsafe { real(libc::$call $(, $argument)*) as $result }
        }
    )*};
}

newer_calls! {
    SYS_stat: fn stat64(path: Word, to: Word) -> c_int;
    SYS_fstat: fn fstat64(file: c_int, to: Word) -> c_int;
    SYS_statx: fn statx(folder: c_int, path: Word, flags: c_int, mask: c_uint, to: Word) -> c_int;
    SYS_gettid: fn gettid() -> c_int;
}

symbols! {
    fn clock_gettime(clock: clockid_t, to: *mut [u64; 2]) -> c_int {
        let thread = Fiber::thread_id();
        let read = |kernel: &mut Kernel| {
            let reading = kernel.read_clock_at_once(thread, clock)?;
            // SAFETY: the caller's.
            unsafe { to.write_unaligned(reading) };
            Some(())
        };
        if !to.is_null() && ask(read).is_some() {
            return 0;
        }
        // SAFETY: the caller's.
        with_errno(unsafe { call(libc::SYS_clock_gettime, [clock as u64, to as u64]) }) as c_int
    }

    fn clock_nanosleep(clock: clockid_t, flags: c_int, span: Word, left: Word) -> c_int {
        let arguments = [clock as u64, flags as u64, span as u64, left as u64];
        // SAFETY: the caller's.
        -unsafe { call(libc::SYS_clock_nanosleep, arguments) } as c_int
    }
}

/// See the manual page of the function.
///
/// # Safety
///
/// As for the function of the C library.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn syscall(
    number: u64,
    a: u64,
    b: u64,
    c: u64,
    d: u64,
    e: u64,
    f: u64,
) -> i64 {
    if is_simulated() {
        // SAFETY: the caller's.
        return with_errno(unsafe { gate::trapped(number, [a, b, c, d, e, f]) });
    }
    let real = real!(syscall as fn(u64, u64, u64, u64, u64, u64, u64) -> i64);
    // SAFETY: the caller's.
    unsafe {
        give_up_if_locked(number, [a, b, c, d]);
        real(number, a, b, c, d, e, f)
    }
}
