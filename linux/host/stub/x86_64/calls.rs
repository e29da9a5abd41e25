//! The system calls of programs on x86-64.

use crate::calls::{Instruction, RETURN, TRAP};
use crate::fetch::Shape;

/// The end of the seccomp filter.
pub const TRAP_CALL: [Instruction; 1] = [Instruction(RETURN, 0, 0, TRAP)];

/// Size of `epoll_event`.
pub const EPOLL_EVENT: u64 = 12;
/// Size of a signal frame with the vector registers above it.
pub const SIGNAL_FRAME: u64 = 3200;

pub fn shape(number: u64) -> Shape {
    match number {
        // write, pwrite64
        1 | 18 => Shape::Write,
        44 => Shape::SendTo,
        // connect, bind
        42 | 49 => Shape::Connect,
        54 => Shape::SetSocketOption,
        // accept, getsockname, getpeername, accept4
        43 | 51 | 52 | 288 => Shape::Accept,
        45 => Shape::ReceiveFrom,
        55 => Shape::GetSocketOption,
        // readv, preadv
        19 | 295 => Shape::ReadVector,
        // writev, pwritev
        20 | 296 => Shape::WriteVector,
        46 => Shape::SendMessage,
        47 => Shape::ReceiveMessage,
        // open, stat, lstat, access, mkdir, rmdir, unlink, readlink
        2 | 4 | 6 | 21 | 83 | 84 | 87 | 89 => Shape::Open,
        82 => Shape::Rename,
        // openat, mkdirat, newfstatat, unlinkat, readlinkat, faccessat, statx, faccessat2
        257 | 258 | 262 | 263 | 267 | 269 | 332 | 439 => Shape::OpenAt,
        72 => Shape::Fcntl,
        // rt_sigaction, setitimer
        13 | 38 => Shape::SignalAction,
        14 => Shape::SignalMask,
        131 => Shape::SignalStack,
        15 => Shape::SignalReturn,
        35 => Shape::Sleep,
        230 => Shape::ClockSleep,
        202 => Shape::Futex,
        233 => Shape::EpollControl,
        281 => Shape::EpollWait,
        7 => Shape::Poll,
        271 => Shape::PollWithMask,
        // select, pselect6
        23 | 270 => Shape::Select,
        _ => Shape::Other,
    }
}
