//! The system calls of programs on ARM64.
//!
//! The first argument of a call shares its register with the result. When Linux delivers `SIGSYS`, it takes some
//! arguments for the result of an interrupted call, as that of `kill(-514, 0)`. It then moves the program counter, or
//! overwrites the argument. So the filter passes the endangered arguments in its 16 bits of data.

use crate::Info;
use crate::calls::{IF_EQUAL, Instruction, LOAD, RETURN, TRAP};
use crate::fetch::Shape;
use crate::protocol::{ARGUMENTS, PC};

const ADD: u16 = 0x04;
const OR: u16 = 0x44;
const OR_INDEX: u16 = 0x4c;
const AND: u16 = 0x54;
const SHIFT_LEFT: u16 = 0x64;
const SET_INDEX: u16 = 0x07;
const RETURN_VALUE: u16 = 0x16;
/// Offset of the first argument in `struct seccomp_data`.
const FIRST: u32 = 16;
/// The low half of an endangered argument is this, or two more.
const ENDANGERED: u32 = -516_i32 as u32;

/// The end of the seccomp filter. The data is 0, or has bit 1 of the argument above its high half plus 2.
pub const TRAP_CALL: [Instruction; 14] = [
    Instruction(LOAD, 0, 0, FIRST),
    Instruction(AND, 0, 0, !2),
    Instruction(IF_EQUAL, 1, 0, ENDANGERED),
    Instruction(RETURN, 0, 0, TRAP),
    Instruction(LOAD, 0, 0, FIRST),
    Instruction(AND, 0, 0, 2),
    Instruction(SHIFT_LEFT, 0, 0, 14),
    Instruction(SET_INDEX, 0, 0, 0),
    Instruction(LOAD, 0, 0, FIRST + 4),
    Instruction(ADD, 0, 0, 2),
    Instruction(AND, 0, 0, 0x7fff),
    Instruction(OR_INDEX, 0, 0, 0),
    Instruction(OR, 0, 0, TRAP),
    Instruction(RETURN_VALUE, 0, 0, 0),
];

/// Restores the registers with which the program has made a call.
pub(super) fn restore(info: &Info, general: &mut [u64; 34]) {
    general[PC] = info.address;
    if let Some(high) = (info.error as u64 & 0x7fff).checked_sub(1) {
        let low = u64::from(ENDANGERED) | (info.error as u64 >> 14 & 2);
        general[ARGUMENTS[0]] = high.wrapping_sub(1) << 32 | low;
    }
}

/// Size of `epoll_event`.
pub const EPOLL_EVENT: u64 = 16;
/// Size of the used part of a signal frame.
pub const SIGNAL_FRAME: u64 = size_of::<crate::protocol::Frame>() as u64;

pub fn shape(number: u64) -> Shape {
    match number {
        // write, pwrite64
        64 | 68 => Shape::Write,
        206 => Shape::SendTo,
        // connect, bind
        203 | 200 => Shape::Connect,
        208 => Shape::SetSocketOption,
        // accept, getsockname, getpeername, accept4
        202 | 204 | 205 | 242 => Shape::Accept,
        207 => Shape::ReceiveFrom,
        209 => Shape::GetSocketOption,
        // readv, preadv
        65 | 69 => Shape::ReadVector,
        // writev, pwritev
        66 | 70 => Shape::WriteVector,
        211 => Shape::SendMessage,
        212 => Shape::ReceiveMessage,
        // openat, mkdirat, newfstatat, unlinkat, readlinkat, faccessat, statx, faccessat2
        56 | 34 | 79 | 35 | 78 | 48 | 291 | 439 => Shape::OpenAt,
        // renameat, renameat2
        38 | 276 => Shape::RenameAt,
        25 => Shape::Fcntl,
        // rt_sigaction, setitimer
        134 | 103 => Shape::SignalAction,
        135 => Shape::SignalMask,
        132 => Shape::SignalStack,
        139 => Shape::SignalReturn,
        101 => Shape::Sleep,
        115 => Shape::ClockSleep,
        98 => Shape::Futex,
        21 => Shape::EpollControl,
        22 => Shape::EpollWait,
        73 => Shape::PollWithMask,
        72 => Shape::Select,
        _ => Shape::Other,
    }
}
