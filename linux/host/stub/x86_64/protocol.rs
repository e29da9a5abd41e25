//! The part of the protocol that belongs to x86-64.

use core::sync::atomic::{AtomicBool, AtomicU32};

/// The smallest piece of code that can be replaced.
pub type Unit = [u8; 1];

/// The `si_arch` of `SYSCALL`.
pub const ARCHITECTURE: u32 = 0xc000_003e;

/// Size of the vector registers in the format of `XSAVE`, up to those of AVX-512.
pub const VECTORS: usize = 2688;
/// The parts of that format that belong to a thread: x87, SSE, AVX, AVX-512 and APX.
pub const VECTOR_PARTS: u64 = 0x8_00e7;

/// The registers of a thread.
#[derive(Clone)]
#[repr(C, align(64))]
pub struct Registers {
    pub vectors: [u8; VECTORS],
    /// In the order of `mcontext_t`.
    pub general: [u64; 18],
    /// Base of the segment with thread-local storage.
    pub storage: u64,
}

/// Indices of [`Registers::general`].
pub const RAX: usize = 13;
pub const RSP: usize = 15;
pub const RIP: usize = 16;
pub const FLAGS: usize = 17;
/// Their names on all processors: the stack pointer, the program counter, and the number and result of a system call.
pub const SP: usize = RSP;
pub const PC: usize = RIP;
pub const NUMBER: usize = RAX;
pub const RESULT: usize = RAX;
/// The registers with the arguments of a system call.
pub const ARGUMENTS: [usize; 6] = [8, 9, 12, 2, 0, 1];

/// The state of the simulator's thread, which may visit the processes of stubs.
#[repr(C)]
pub struct Home {
    /// A futex like that of a channel. The stubs have the turn while the thread is away.
    pub turn: AtomicU32,
    /// Id of the process that it visits.
    pub process: AtomicU32,
    /// It waits for a stub, and continues with this stack pointer at this address.
    pub is_parked: AtomicBool,
    pub stack: u64,
    pub next: u64,
    /// Its registers, when a trap has sent it home.
    pub registers: Registers,
}

/// The addresses at which other code enters the stub.
#[repr(C)]
pub struct Gates {
    /// For a system call of the program.
    pub call: u64,
    /// For the simulator on a visit.
    pub visitor: u64,
}
