//! Sends the memory along that the simulator will read for a trap. Each omission costs a round trip.

use crate::processor::copy;
use crate::protocol::{ARGUMENTS, DATA, Message, Part, RAX, RIP, RSP};

struct Fetch<'a> {
    message: &'a mut Message,
    parts: usize,
    used: usize,
}

impl Fetch<'_> {
    /// Copies as much of a range as is readable and fits. Returns its place in the data.
    fn bytes(&mut self, address: u64, length: u64) -> core::ops::Range<usize> {
        let start = self.used;
        if address != 0 && self.parts < self.message.fetched.len() - 1 {
            let to = &mut self.message.data[start..];
            let wanted = (length as usize).min(DATA - start);
            // SAFETY: The bytes fit, and the copy survives a fault.
            let length = wanted - unsafe { copy(to.as_mut_ptr(), address as _, wanted) };
            self.message.fetched[self.parts] = Part { address, length };
            self.parts += usize::from(length > 0);
            self.used += length;
        }
        start..self.used
    }

    fn each<const N: usize>(&mut self, ranges: [(u64, u64); N]) {
        for (address, length) in ranges {
            self.bytes(address, length);
        }
    }

    fn word(&self, offset: usize) -> u64 {
        self.message.data[offset..].first_chunk().map_or(0, |bytes| u64::from_le_bytes(*bytes))
    }

    /// Copies a list of `iovec`, and perhaps their buffers.
    fn vector(&mut self, address: u64, count: u64, with_buffers: bool) {
        let list = self.bytes(address, 16 * count.min(1024));
        for entry in list.step_by(16).filter(|_| with_buffers) {
            self.bytes(self.word(entry), self.word(entry + 8));
        }
    }

    /// Copies a `msghdr` and its parts.
    fn header(&mut self, address: u64, with_buffers: bool) {
        let header = self.bytes(address, 56);
        if header.len() == 56 {
            self.vector(self.word(header.start + 16), self.word(header.start + 24), with_buffers);
        }
    }
}

/// The start of a path. It ends with its page, since the next one may be unreadable.
fn path(address: u64) -> (u64, u64) {
    (address, (4096 - address % 4096).min(256))
}

pub fn fetch(message: &mut Message, is_call: bool) {
    let general = message.registers.general;
    let [a, b, c, d, e, f] = ARGUMENTS.map(|index| general[index]);
    let mut fetch = Fetch { message, parts: 0, used: 0 };
    let set = (a & 0xffff).div_ceil(64) * 8;
    match general[RAX] {
        // The instruction.
        _ if !is_call => fetch.each([(general[RIP], 15)]),
        // write, pwrite64; sendto; connect, bind; setsockopt
        1 | 18 => fetch.each([(b, c)]),
        44 => fetch.each([(e, f & 0xff), (b, c)]),
        42 | 49 => fetch.each([(b, c & 0xff)]),
        54 => fetch.each([(d, e & 0xff)]),
        // accept, getsockname, getpeername, accept4; recvfrom; getsockopt
        43 | 51 | 52 | 288 => fetch.each([(c, 4)]),
        45 => fetch.each([(f, 4)]),
        55 => fetch.each([(e, 4)]),
        // readv, preadv; writev, pwritev; sendmsg; recvmsg
        19 | 295 => fetch.vector(b, c, false),
        20 | 296 => fetch.vector(b, c, true),
        46 => fetch.header(b, true),
        47 => fetch.header(b, false),
        // open, stat, lstat, access, mkdir, rmdir, unlink, readlink; rename
        2 | 4 | 6 | 21 | 83 | 84 | 87 | 89 => fetch.each([path(a)]),
        82 => fetch.each([path(a), path(b)]),
        // openat, mkdirat, newfstatat, unlinkat, readlinkat, faccessat, statx, faccessat2
        257 | 258 | 262 | 263 | 267 | 269 | 332 | 439 => fetch.each([path(b)]),
        // fcntl with a lock
        72 if matches!(b as u32, 5..=7 | 36..=38) => fetch.each([(c, 32)]),
        // rt_sigaction, setitimer; rt_sigprocmask; sigaltstack
        13 | 38 => fetch.each([(b, 32)]),
        14 => fetch.each([(b, 8)]),
        131 => fetch.each([(a, 24)]),
        // rt_sigreturn: the frame, and the vector registers above it
        15 => fetch.each([(general[RSP], 3200)]),
        // nanosleep; clock_nanosleep; futex with FUTEX_WAIT or FUTEX_WAIT_BITSET
        35 => fetch.each([(a, 16)]),
        230 => fetch.each([(c, 16)]),
        202 if matches!(b & 0x7f, 0 | 9) => fetch.each([(a, 4), (d, 16)]),
        // epoll_ctl; epoll_pwait; poll; ppoll; select, pselect6
        233 => fetch.each([(d, 12)]),
        281 => fetch.each([(e, 8)]),
        7 => fetch.each([(a, 8 * (b & 0xffff))]),
        271 => fetch.each([(a, 8 * (b & 0xffff)), (c, 16), (d, 8)]),
        23 | 270 => fetch.each([(b, set), (c, set), (d, set), (e, 16)]),
        _ => {}
    }
    fetch.message.fetched[fetch.parts].length = 0;
}
