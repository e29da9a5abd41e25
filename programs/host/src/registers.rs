//! The registers of a thread.

use crate::protocol::{ARGUMENTS, VECTORS};
pub(crate) use crate::protocol::{FLAGS, RAX, RIP, RSP, Registers};

/// Indices of [`Registers::general`].
pub(crate) const RDI: usize = 8;
pub(crate) const RSI: usize = 9;
pub(crate) const RBX: usize = 11;
pub(crate) const RDX: usize = 12;
pub(crate) const RCX: usize = 14;
/// The indices in the order of the instruction set: RAX, RCX, RDX, RBX, RSP, RBP, RSI, RDI, R8 and so on.
pub(crate) const ENCODED: [usize; 16] =
    [RAX, RCX, RDX, RBX, RSP, 10, RSI, RDI, 0, 1, 2, 3, 4, 5, 6, 7];

/// Bits of the flags.
pub(crate) const CARRY: u64 = 1;
pub(crate) const ARITHMETIC: u64 = 0x8d5;
pub(crate) const SINGLE_STEP: u64 = 0x100;
pub(crate) const DIRECTION: u64 = 0x400;

impl Registers {
    /// Copies the registers that this processor has.
    pub(crate) fn copy_from(&mut self, other: &Registers) {
        let used = crate::real::used_vectors();
        self.vectors[..used].copy_from_slice(&other.vectors[..used]);
        (self.general, self.fs) = (other.general, other.fs);
    }

    /// The registers at the start of a program.
    pub(crate) fn at(entry: u64, stack: u64) -> Box<Registers> {
        let mut registers = Box::new(Registers { vectors: [0; VECTORS], general: [0; 18], fs: 0 });
        registers.reset_vectors();
        (registers.general[RIP], registers.general[RSP]) = (entry, stack);
        registers
    }

    /// Clears the vector registers, and sets the default control words of x87 and SSE.
    pub(crate) fn reset_vectors(&mut self) {
        self.vectors = [0; VECTORS];
        self.vectors[..2].copy_from_slice(&0x37f_u16.to_le_bytes());
        self.vectors[24..26].copy_from_slice(&0x1f80_u16.to_le_bytes());
    }

    /// The arguments of a system call.
    pub(crate) fn arguments(&self) -> [u64; 6] {
        let ([a, b, c, d, e, f], all) = (ARGUMENTS, &self.general);
        [all[a], all[b], all[c], all[d], all[e], all[f]]
    }
}
