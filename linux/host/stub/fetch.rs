//! Sends the memory along that the simulator will read for a trap. Each omission costs a round trip.

use crate::processor::{EPOLL_EVENT, SIGNAL_FRAME, copy, shape};
use crate::protocol::{ARGUMENTS, DATA, Message, NUMBER, PC, Part, SP};

/// The calls whose arguments lie in memory. Each stands for all that have their arguments in the same places.
#[allow(dead_code, reason = "not each processor has all calls")]
pub enum Shape {
    Write,
    SendTo,
    Connect,
    SetSocketOption,
    Accept,
    ReceiveFrom,
    GetSocketOption,
    ReadVector,
    WriteVector,
    SendMessage,
    ReceiveMessage,
    Open,
    Rename,
    OpenAt,
    RenameAt,
    Fcntl,
    SignalAction,
    SignalMask,
    SignalStack,
    SignalReturn,
    Sleep,
    ClockSleep,
    Futex,
    EpollControl,
    EpollWait,
    Poll,
    PollWithMask,
    Select,
    Other,
}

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
    match shape(general[NUMBER]) {
        // The instruction.
        _ if !is_call => fetch.each([(general[PC], 15)]),
        Shape::Write => fetch.each([(b, c)]),
        Shape::SendTo => fetch.each([(e, f & 0xff), (b, c)]),
        Shape::Connect => fetch.each([(b, c & 0xff)]),
        Shape::SetSocketOption => fetch.each([(d, e & 0xff)]),
        Shape::Accept => fetch.each([(c, 4)]),
        Shape::ReceiveFrom => fetch.each([(f, 4)]),
        Shape::GetSocketOption => fetch.each([(e, 4)]),
        Shape::ReadVector => fetch.vector(b, c, false),
        Shape::WriteVector => fetch.vector(b, c, true),
        Shape::SendMessage => fetch.header(b, true),
        Shape::ReceiveMessage => fetch.header(b, false),
        Shape::Open => fetch.each([path(a)]),
        Shape::Rename => fetch.each([path(a), path(b)]),
        Shape::OpenAt => fetch.each([path(b)]),
        Shape::RenameAt => fetch.each([path(b), path(d)]),
        // With a lock.
        Shape::Fcntl if matches!(b as u32, 5..=7 | 36..=38) => fetch.each([(c, 32)]),
        Shape::SignalAction => fetch.each([(b, 32)]),
        Shape::SignalMask => fetch.each([(b, 8)]),
        Shape::SignalStack => fetch.each([(a, 24)]),
        Shape::SignalReturn => fetch.each([(general[SP], SIGNAL_FRAME)]),
        Shape::Sleep => fetch.each([(a, 16)]),
        Shape::ClockSleep => fetch.each([(c, 16)]),
        // FUTEX_WAIT and FUTEX_WAIT_BITSET.
        Shape::Futex if matches!(b & 0x7f, 0 | 9) => fetch.each([(a, 4), (d, 16)]),
        Shape::EpollControl => fetch.each([(d, EPOLL_EVENT)]),
        Shape::EpollWait => fetch.each([(e, 8)]),
        Shape::Poll => fetch.each([(a, 8 * (b & 0xffff))]),
        Shape::PollWithMask => fetch.each([(a, 8 * (b & 0xffff)), (c, 16), (d, 8)]),
        Shape::Select => fetch.each([(b, set), (c, set), (d, set), (e, 16)]),
        _ => {}
    }
    fetch.message.fetched[fetch.parts].length = 0;
}
