//! The shared memory through which the simulator and a stub take turns.
//!
//! The simulator writes commands and passes the turn. The stub carries them out and passes it back. If the
//! last command resumes the program, the stub passes the turn back at the program's next trap.

#[cfg_attr(target_arch = "aarch64", path = "aarch64/protocol.rs")]
#[cfg_attr(target_arch = "x86_64", path = "x86_64/protocol.rs")]
mod processor;

use core::ops::Range;
use core::sync::atomic::{AtomicU32, AtomicU64};

pub use self::processor::*;

/// Address of the vDSO. Sanitizers take most addresses for themselves, but all leave these to executables.
pub const VDSO: u64 = 0x567f_f000_0000;
/// Its table of symbols. The entries 1 and 2 are `clock_gettime` and `gettimeofday`.
pub const VDSO_SYMBOLS: u64 = VDSO + 336;
/// Addresses in the vDSO: of the wrapper of `pthread_mutex_unlock`, and of its trap.
pub const COUNTED_UNLOCK: u64 = VDSO + 0xf00;
pub const END_OF_TURN: u64 = COUNTED_UNLOCK + 0x40;
/// Addresses of the stub. Only system calls from here reach the real kernel.
pub const CODE: Range<u64> = VDSO + 0x1000..CHANNEL;
/// Address of the [`Channel`] in the stub's process.
pub const CHANNEL: u64 = VDSO + 0x10_0000;
/// Distance between two channels in their memory file.
pub const CHANNEL_SIZE: usize = size_of::<Channel>().next_multiple_of(4096);

/// The stub's descriptor of the memory file with the node's channels.
pub const CHANNELS_FILE: u64 = 0;

/// Values of [`Channel::turn`].
pub const SIMULATOR: u32 = 0;
pub const STUB: u32 = 1;
/// Added to the turn by the side that sleeps until it changes.
pub const SLEEPER: u32 = 2;

/// Size of [`Message::data`].
pub const DATA: usize = 128 << 10;

#[repr(C)]
pub struct Channel {
    /// A futex. Only the side that has the turn touches the message.
    pub turn: AtomicU32,
    /// The last address that the simulator has missed on a visit to this process, or 0.
    pub missed: AtomicU64,
    pub message: Message,
}

#[repr(C)]
pub struct Message {
    /// Process id of the simulator.
    pub parent: u64,
    /// The address of its home, if the simulator continues in the stub's process after the commands. Otherwise 0.
    pub home: u64,
    pub gates: Gates,
    pub clocks: Clocks,
    pub unlocks: Unlocks,
    pub passes: Passes,
    /// Number of commands. The stub leaves the number of those that succeeded.
    pub count: usize,
    /// Result of the last command that ran: a value, or a negated error number.
    pub result: i64,
    pub trap: Trap,
    /// Memory of the program that the trap probably concerns. The parts follow each other in `data`.
    pub fetched: [Part; 12],
    pub registers: Registers,
    pub commands: [Command; 64],
    pub data: [u8; DATA],
}

/// The time that the vDSO reports.
#[derive(Clone, Copy)]
#[repr(C)]
pub struct Clocks {
    /// Seconds and nanoseconds.
    pub monotonic: [u64; 2],
    pub wall: [u64; 2],
    /// Number of readings that are left. Further ones are system calls.
    pub readings: u64,
    /// Number of readings of the running thread since its last other system call.
    pub streak: u64,
}

/// The data of the wrapper of `pthread_mutex_unlock`.
#[repr(C)]
pub struct Unlocks {
    /// Number of calls until it traps. 0 if it does not count.
    pub left: u64,
    /// Address of the wrapped function.
    pub function: u64,
}

/// The data of the code that counts the passes of loops.
#[repr(C)]
pub struct Passes {
    /// Number of passes until it traps.
    pub left: u64,
    /// Room for a register.
    pub saved: u64,
}

/// The signal that has stopped the program.
#[derive(Clone, Copy)]
#[repr(C)]
pub struct Trap {
    pub signal: i32,
    /// `si_code`.
    pub code: i32,
    /// `si_addr`.
    pub address: u64,
    /// `si_arch` of a system call.
    pub architecture: u32,
    /// The processor's description of a fault.
    pub exception: [u64; 2],
}

/// A range of the program's memory. An empty one ends a list.
#[derive(Clone, Copy)]
#[repr(C)]
pub struct Part {
    pub address: u64,
    pub length: usize,
}

/// An order for the stub. Each `offset` is a position in [`Message::data`].
#[derive(Clone, Copy, Debug)]
#[repr(u64)]
pub enum Command {
    /// Copies from the program's memory. The result is the number of bytes that were unreadable.
    Read { address: u64, offset: usize, length: usize },
    /// Copies to the program's memory, as far as it is writable.
    Write { address: u64, offset: usize, length: usize },
    /// Replaces a unit of writable code, also in the processor's caches.
    Patch { address: u64, unit: Unit },
    /// Makes a real system call.
    Call { number: u64, arguments: [u64; 6] },
    /// Calls `mmap` for the real file whose path is at `offset`.
    MapFile { offset: usize, arguments: [u64; 6] },
    /// Copies the process. The copy is a child of the simulator, with the channel at this position of the file.
    Fork { position: u64 },
    /// Continues the program with the message's registers.
    Resume,
    /// Lets the system calls from outside of [`CODE`] trap. The result names the mechanism. It may be repeated.
    TrapCalls,
}

/// The results of [`Command::TrapCalls`].
pub const BY_DISPATCH: i64 = 0;
pub const BY_SECCOMP: i64 = 1;

/// Number of readings in a streak that take no time.
pub const FREE_READINGS: u64 = 16;
/// Nanoseconds that each further one takes. It is prime, or each millisecond would begin at the same place of a loop.
pub const READING: u64 = 2003;
