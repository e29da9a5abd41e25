//! Sockets and pipes.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::slice::{from_raw_parts, from_raw_parts_mut};

use libc::{c_int, c_ulong, c_void, iovec, sockaddr, sockaddr_in, socklen_t};
use stormglass_kernel::{DiskCall, Errno, Kernel, Readiness, Result};
use stormglass_machine::Time;

use crate::calls::{ask, blocking, owns, returned, returned_int, symbols, wait_for_disk};
use crate::locks::control;
use crate::options::{get_option, set_option};
use crate::process::{is_simulated, with};

/// Reads an address.
///
/// # Safety
///
/// It is null, or valid for `length` bytes.
unsafe fn address(at: *const sockaddr, length: socklen_t) -> Result<SocketAddrV4> {
    if at.is_null() {
        return Err(Errno::EFAULT);
    }
    // SAFETY: every address begins with its family.
    if unsafe { (*at).sa_family } != libc::AF_INET as u16 {
        return Err(Errno::EAFNOSUPPORT);
    }
    if (length as usize) < size_of::<sockaddr_in>() {
        return Err(Errno::EINVAL);
    }
    // SAFETY: it is valid for this length.
    let address = unsafe { at.cast::<sockaddr_in>().read_unaligned() };
    let ip = Ipv4Addr::from_bits(u32::from_be(address.sin_addr.s_addr));
    Ok(SocketAddrV4::new(ip, u16::from_be(address.sin_port)))
}

/// Writes an address, unless the program wants none.
///
/// # Safety
///
/// `length` is null, or valid and the size of the buffer at `to`.
unsafe fn put_address(address: SocketAddrV4, to: *mut sockaddr, length: *mut socklen_t) {
    if to.is_null() || length.is_null() {
        return;
    }
    let written = sockaddr_in {
        sin_family: libc::AF_INET as u16,
        sin_port: address.port().to_be(),
        sin_addr: libc::in_addr { s_addr: address.ip().to_bits().to_be() },
        sin_zero: [0; 8],
    };
    // SAFETY: no more is written than the buffer takes.
    unsafe {
        let fits = (*length as usize).min(size_of::<sockaddr_in>());
        (&raw const written).cast::<u8>().copy_to_nonoverlapping(to.cast(), fits);
        *length = size_of::<sockaddr_in>() as socklen_t;
    }
}

/// A buffer of the program.
///
/// # Safety
///
/// It is valid for `length` bytes, or that is 0.
pub(crate) unsafe fn buffer<'a>(at: *mut c_void, length: usize) -> &'a mut [u8] {
    // SAFETY: the caller's. An empty buffer may be null.
    if length == 0 { &mut [] } else { unsafe { from_raw_parts_mut(at.cast(), length) } }
}

/// The same, for reading only.
///
/// # Safety
///
/// As above.
pub(crate) unsafe fn bytes<'a>(at: *const c_void, length: usize) -> &'a [u8] {
    // SAFETY: the caller's.
    if length == 0 { &[] } else { unsafe { from_raw_parts(at.cast(), length) } }
}

/// The buffers of a call that takes several.
///
/// # Safety
///
/// There are `count` of them, or that is 0.
unsafe fn parts<'a>(buffers: *const iovec, count: usize) -> &'a [iovec] {
    // SAFETY: the caller's. An empty list may be null.
    if count == 0 { &[] } else { unsafe { from_raw_parts(buffers, count) } }
}

/// Calls a function for each of several buffers, until one is not done completely.
///
/// # Safety
///
/// There are `count` valid buffers.
unsafe fn for_each(
    buffers: *const iovec,
    count: c_int,
    mut work: impl FnMut(*mut c_void, usize) -> Result<usize>,
) -> Result<usize> {
    let count = usize::try_from(count).map_err(|_| Errno::EINVAL)?;
    let mut done = 0;
    // SAFETY: the caller's.
    for &iovec { iov_base, iov_len } in unsafe { parts(buffers, count) } {
        if iov_len == 0 {
            continue;
        }
        match work(iov_base, iov_len) {
            Ok(part) => {
                done += part;
                if part < iov_len {
                    break;
                }
            }
            // What was done before counts.
            Err(_) if done > 0 => break,
            Err(error) => return Err(error),
        }
    }
    Ok(done)
}

/// The time at which a call on this descriptor gives up, if the program has set a timeout.
fn gives_up(descriptor: c_int, is_reading: bool) -> Option<Time> {
    ask(|kernel| kernel.timeout(descriptor, is_reading).map(|timeout| kernel.now() + timeout))
}

/// Reads from a descriptor, and waits for the first bytes unless they are unwanted later.
fn read_into(descriptor: c_int, into: &mut [u8], flags: c_int) -> Result<usize> {
    if descriptor == libc::STDIN_FILENO {
        return Ok(0);
    }
    let peek = flags & libc::MSG_PEEK != 0;
    if flags & libc::MSG_DONTWAIT != 0 {
        return ask(|kernel| kernel.read(descriptor, into, peek));
    }
    let until = gives_up(descriptor, true);
    let mut read = blocking(descriptor, until, |kernel| kernel.read(descriptor, into, peek))?;
    while waits_for_all(descriptor, flags) && (1..into.len()).contains(&read) {
        // An error is left for the next call.
        let rest = blocking(descriptor, until, |kernel| {
            let readiness = kernel.readiness(descriptor);
            match (readiness & Readiness::ERR).is_none() {
                true => kernel.read(descriptor, &mut into[read..], false),
                false => Ok(0),
            }
        });
        let Ok(more @ 1..) = rest else { break };
        read += more;
    }
    Ok(read)
}

/// True if a read with these flags continues until its buffer is full.
fn waits_for_all(descriptor: c_int, flags: c_int) -> bool {
    flags & (libc::MSG_WAITALL | libc::MSG_PEEK) == libc::MSG_WAITALL
        && ask(|kernel| kernel.is_datagrams(descriptor)) == Ok(false)
}

/// True if a program prints to this descriptor.
fn prints(descriptor: c_int) -> bool {
    matches!(descriptor, libc::STDOUT_FILENO | libc::STDERR_FILENO) && is_simulated()
}

/// True if a program reads from this descriptor. Its standard input is empty.
fn reads(descriptor: c_int) -> bool {
    owns(descriptor) || descriptor == libc::STDIN_FILENO && is_simulated()
}

/// Writes to a descriptor. If the program waits, all is written.
fn write_from(descriptor: c_int, from: &[u8], flags: c_int) -> Result<usize> {
    if prints(descriptor) {
        with(|state| state.print(from));
        return Ok(from.len());
    }
    if flags & libc::MSG_DONTWAIT != 0 {
        return ask(|kernel| kernel.write(descriptor, from));
    }
    wait_for_disk(descriptor, DiskCall::Write);
    let (until, mut written) = (gives_up(descriptor, false), 0);
    loop {
        match blocking(descriptor, until, |kernel| kernel.write(descriptor, &from[written..])) {
            Ok(count) => written += count,
            Err(_) if written > 0 => return Ok(written),
            Err(error) => return Err(error),
        }
        if written == from.len() || ask(|kernel| kernel.is_nonblocking(descriptor))? {
            return Ok(written);
        }
    }
}

/// Connects a socket. If the program waits, returns when it is connected.
fn connect_to(descriptor: c_int, to: SocketAddrV4) -> Result<()> {
    let begun = ask(|kernel| kernel.connect(descriptor, to));
    if begun != Err(Errno::EINPROGRESS) || ask(|kernel| kernel.is_nonblocking(descriptor))? {
        return begun;
    }
    let until = gives_up(descriptor, false);
    blocking(descriptor, until, |kernel| {
        if kernel.readiness(descriptor).is_none() {
            return Err(Errno::EINPROGRESS);
        }
        kernel.take_error(descriptor)?.map_or(Ok(()), Err)
    })
}

/// Applies the flags with which descriptors are created.
fn created(descriptor: Result<c_int>, is_nonblocking: bool) -> Result<c_int> {
    let descriptor = descriptor?;
    ask(|kernel| kernel.set_nonblocking(descriptor, is_nonblocking))?;
    Ok(descriptor)
}

symbols! {
    fn socket(domain: c_int, kind: c_int, protocol: c_int) -> c_int, if is_simulated() => {
        let is_nonblocking = kind & libc::SOCK_NONBLOCK != 0;
        let socket = match (domain, kind & 0xf) {
            (libc::AF_INET, libc::SOCK_STREAM) => ask(|kernel| kernel.stream_socket()),
            (libc::AF_INET, libc::SOCK_DGRAM) => ask(|kernel| kernel.datagram_socket()),
            (libc::AF_INET, _) => Err(Errno::EPROTONOSUPPORT),
            _ => Err(Errno::EAFNOSUPPORT),
        };
        returned_int(created(socket, is_nonblocking))
    }

    fn socketpair(domain: c_int, kind: c_int, protocol: c_int, pair: *mut c_int) -> c_int,
    if is_simulated() => {
        // SAFETY: the program passes an array of two.
        returned_int(unsafe { put_pair(pair, kind & libc::SOCK_NONBLOCK != 0) })
    }

    fn pipe2(pair: *mut c_int, flags: c_int) -> c_int, if is_simulated() => {
        // SAFETY: the program passes an array of two.
        returned_int(unsafe { put_pair(pair, flags & libc::O_NONBLOCK != 0) })
    }

    fn pipe(pair: *mut c_int) -> c_int, if is_simulated() => {
        // SAFETY: the program passes an array of two.
        returned_int(unsafe { put_pair(pair, false) })
    }

    fn bind(descriptor: c_int, to: *const sockaddr, length: socklen_t) -> c_int, if owns(descriptor) => {
        // SAFETY: the program passes a valid address.
        let to = unsafe { address(to, length) };
        returned_int(to.and_then(|to| ask(|kernel| kernel.bind(descriptor, to))))
    }

    fn listen(descriptor: c_int, backlog: c_int) -> c_int, if owns(descriptor) => {
        returned_int(ask(|kernel| kernel.listen(descriptor)))
    }

    fn connect(descriptor: c_int, to: *const sockaddr, length: socklen_t) -> c_int,
    if owns(descriptor) => {
        // SAFETY: the program passes a valid address.
        let to = unsafe { address(to, length) };
        returned_int(to.and_then(|to| connect_to(descriptor, to)))
    }

    fn accept4(descriptor: c_int, from: *mut sockaddr, length: *mut socklen_t, flags: c_int) -> c_int,
    if owns(descriptor) => {
        let accepted = blocking(descriptor, gives_up(descriptor, true), |kernel| kernel.accept(descriptor));
        returned_int(accepted.and_then(|(accepted, remote)| {
            // SAFETY: the program passes a buffer and its size.
            unsafe { put_address(remote, from, length) };
            created(Ok(accepted), flags & libc::SOCK_NONBLOCK != 0)
        }))
    }

    fn accept(descriptor: c_int, from: *mut sockaddr, length: *mut socklen_t) -> c_int,
    if owns(descriptor) => {
        // SAFETY: the caller's.
        unsafe { accept4(descriptor, from, length, 0) }
    }

    fn getsockname(descriptor: c_int, to: *mut sockaddr, length: *mut socklen_t) -> c_int,
    if owns(descriptor) => {
        let address = ask(|kernel| kernel.local_address(descriptor));
        // SAFETY: the program passes a buffer and its size.
        returned_int(address.map(|address| unsafe { put_address(address, to, length) }))
    }

    fn getpeername(descriptor: c_int, to: *mut sockaddr, length: *mut socklen_t) -> c_int,
    if owns(descriptor) => {
        let address = ask(|kernel| kernel.remote_address(descriptor));
        // SAFETY: the program passes a buffer and its size.
        returned_int(address.map(|address| unsafe { put_address(address, to, length) }))
    }

    fn getsockopt(
        descriptor: c_int,
        level: c_int,
        name: c_int,
        value: *mut c_void,
        length: *mut socklen_t,
    ) -> c_int, if owns(descriptor) => {
        // SAFETY: the program passes a buffer and its size.
        let value = unsafe { buffer(value, *length as usize) };
        let read = get_option(descriptor, level, name, value);
        // SAFETY: as above.
        returned_int(read.map(|size| unsafe { *length = size as socklen_t }))
    }

    fn setsockopt(
        descriptor: c_int,
        level: c_int,
        name: c_int,
        value: *const c_void,
        length: socklen_t,
    ) -> c_int, if owns(descriptor) => {
        // SAFETY: the program passes a buffer and its size.
        let value = unsafe { bytes(value, length as usize) };
        returned_int(set_option(descriptor, level, name, value))
    }

    fn shutdown(descriptor: c_int, how: c_int) -> c_int, if owns(descriptor) => {
        let (reading, writing) = (how != libc::SHUT_WR, how != libc::SHUT_RD);
        returned_int(ask(|kernel| kernel.shut_down(descriptor, reading, writing)))
    }

    fn recv(descriptor: c_int, into: *mut c_void, length: usize, flags: c_int) -> isize,
    if owns(descriptor) => {
        // SAFETY: the program passes a valid buffer.
        returned(read_into(descriptor, unsafe { buffer(into, length) }, flags))
    }

    fn send(descriptor: c_int, from: *const c_void, length: usize, flags: c_int) -> isize,
    if owns(descriptor) => {
        // SAFETY: the program passes a valid buffer.
        returned(write_from(descriptor, unsafe { bytes(from, length) }, flags))
    }

    fn read(descriptor: c_int, into: *mut c_void, length: usize) -> isize, if reads(descriptor) => {
        if length == 0 && ask(|kernel| kernel.local_address(descriptor).is_ok()) {
            // Unlike `recv`, it does not wait for the data of a socket then.
            return 0;
        }
        // SAFETY: the program passes a valid buffer.
        returned(read_into(descriptor, unsafe { buffer(into, length) }, 0))
    }

    fn write(descriptor: c_int, from: *const c_void, length: usize) -> isize,
    if owns(descriptor) || prints(descriptor) => {
        // SAFETY: the program passes a valid buffer.
        returned(write_from(descriptor, unsafe { bytes(from, length) }, 0))
    }

    fn readv(descriptor: c_int, buffers: *const iovec, count: c_int) -> isize, if reads(descriptor) => {
        // SAFETY: the program passes valid buffers. Only the first may wait.
        returned(unsafe {
            let mut flags = 0;
            for_each(buffers, count, |at, length| {
                read_into(descriptor, buffer(at, length), std::mem::replace(&mut flags, libc::MSG_DONTWAIT))
            })
        })
    }

    fn writev(descriptor: c_int, buffers: *const iovec, count: c_int) -> isize,
    if owns(descriptor) || prints(descriptor) => {
        // SAFETY: the program passes valid buffers.
        returned(unsafe {
            for_each(buffers, count, |at, length| write_from(descriptor, bytes(at, length), 0))
        })
    }

    fn recvfrom(
        descriptor: c_int,
        into: *mut c_void,
        length: usize,
        flags: c_int,
        from: *mut sockaddr,
        from_length: *mut socklen_t,
    ) -> isize, if owns(descriptor) => {
        // SAFETY: the program passes a valid buffer.
        let into = unsafe { buffer(into, length) };
        if waits_for_all(descriptor, flags) {
            return returned(read_into(descriptor, into, flags));
        }
        let mut read =
            |kernel: &mut Kernel| kernel.read_from(descriptor, into, flags & libc::MSG_PEEK != 0);
        let read = match flags & libc::MSG_DONTWAIT {
            0 => blocking(descriptor, gives_up(descriptor, true), read),
            _ => ask(&mut read),
        };
        returned(read.map(|(whole, sender)| {
            if let Some(sender) = sender {
                // SAFETY: the program passes a buffer and its size.
                unsafe { put_address(sender, from, from_length) };
            }
            if flags & libc::MSG_TRUNC != 0 { whole } else { whole.min(length) }
        }))
    }

    fn sendto(
        descriptor: c_int,
        from: *const c_void,
        length: usize,
        flags: c_int,
        to: *const sockaddr,
        to_length: socklen_t,
    ) -> isize, if owns(descriptor) => {
        // SAFETY: the program passes a valid buffer, and an address unless it is null.
        let (from, to) = unsafe { (bytes(from, length), (!to.is_null()).then(|| address(to, to_length))) };
        returned(to.transpose().and_then(|to| match to {
            None => write_from(descriptor, from, flags),
            to => ask(|kernel| kernel.send_to(descriptor, from, to)),
        }))
    }

    fn recvmsg(descriptor: c_int, message: *mut libc::msghdr, flags: c_int) -> isize,
    if owns(descriptor) => {
        // SAFETY: the program passes a valid message. Datagrams into several buffers are not split.
        unsafe {
            let message = &mut *message;
            (message.msg_controllen, message.msg_flags) = (0, 0);
            if message.msg_iovlen == 0 {
                return 0;
            }
            let &iovec { iov_base, iov_len } = &*message.msg_iov;
            let length = &mut message.msg_namelen;
            recvfrom(descriptor, iov_base, iov_len, flags, message.msg_name.cast(), length)
        }
    }

    fn sendmsg(descriptor: c_int, message: *const libc::msghdr, flags: c_int) -> isize,
    if owns(descriptor) => {
        // SAFETY: the program passes a valid message.
        unsafe {
            let message = &*message;
            let mut whole = Vec::new();
            for part in parts(message.msg_iov, message.msg_iovlen) {
                whole.extend_from_slice(bytes(part.iov_base, part.iov_len));
            }
            let (to, length) = (message.msg_name.cast(), message.msg_namelen);
            sendto(descriptor, whole.as_ptr().cast(), whole.len(), flags, to, length)
        }
    }

    fn close(descriptor: c_int) -> c_int, if owns(descriptor) => {
        returned_int(ask(|kernel| kernel.close(descriptor)))
    }

    fn ioctl(descriptor: c_int, request: c_ulong, argument: *mut c_int) -> c_int,
    if owns(descriptor) => {
        returned_int(match request {
            // SAFETY: the program passes a number.
            libc::FIONBIO => unsafe { set_nonblocking(descriptor, *argument != 0) },
            libc::FIOCLEX | libc::FIONCLEX => Ok(()),
            _ => Err(Errno::EINVAL),
        })
    }

    fn fcntl(descriptor: c_int, command: c_int, argument: usize) -> c_int, if owns(descriptor) => {
        // SAFETY: the program passes the argument that the command needs.
        if let Some(done) = unsafe { control(descriptor, command, argument) } {
            return returned_int(done);
        }
        match command {
            libc::F_GETFL => returned_int(ask(|kernel| kernel.is_nonblocking(descriptor)).map(|is| {
                libc::O_RDWR | if is { libc::O_NONBLOCK } else { 0 }
            })),
            libc::F_SETFL => {
                returned_int(set_nonblocking(descriptor, argument as c_int & libc::O_NONBLOCK != 0))
            }
            libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => {
                returned_int(ask(|kernel| kernel.duplicate(descriptor)))
            }
            libc::F_GETFD => libc::FD_CLOEXEC,
            libc::F_SETFD => 0,
            _ => returned_int::<()>(Err(Errno::EINVAL)),
        }
    }

    fn fcntl64(descriptor: c_int, command: c_int, argument: usize) -> c_int, if owns(descriptor) => {
        // SAFETY: the caller's.
        unsafe { fcntl(descriptor, command, argument) }
    }

    fn dup(descriptor: c_int) -> c_int, if owns(descriptor) => {
        returned_int(ask(|kernel| kernel.duplicate(descriptor)))
    }
}

fn set_nonblocking(descriptor: c_int, is_nonblocking: bool) -> Result<()> {
    ask(|kernel| kernel.set_nonblocking(descriptor, is_nonblocking))
}

/// Creates two connected ends.
///
/// # Safety
///
/// `to` is valid for two descriptors.
unsafe fn put_pair(to: *mut c_int, is_nonblocking: bool) -> Result<()> {
    let (first, second) = ask(|kernel| kernel.pair())?;
    created(Ok(first), is_nonblocking)?;
    created(Ok(second), is_nonblocking)?;
    // SAFETY: the caller's.
    unsafe { (to.write(first), to.add(1).write(second)) };
    Ok(())
}
