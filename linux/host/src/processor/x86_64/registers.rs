//! The registers of a thread.

use std::sync::atomic::Ordering::Relaxed;

use gimli::Vendor;

use super::visits::context;
use crate::protocol::VECTORS;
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

/// The indices in the order of DWARF. The program counter is the last.
pub(crate) const DWARF: [usize; 17] = [13, 12, 14, 11, 9, 8, 10, 15, 0, 1, 2, 3, 4, 5, 6, 7, RIP];
/// Positions in that order.
pub(crate) const STACK_POINTER: usize = 7;
pub(crate) const RETURN_ADDRESS: usize = 16;
pub(crate) const FRAME_POINTER: usize = 6;
pub(crate) const DIALECT: Vendor = Vendor::Default;

/// Number of bytes that the vector registers of this processor occupy. Most are those of AVX-512.
fn used_vectors() -> usize {
    const UP_TO_AVX: u64 = 7;
    if context::PARTS.load(Relaxed) == UP_TO_AVX { 832 } else { VECTORS }
}

impl Registers {
    /// Copies the registers that this processor has.
    pub(crate) fn copy_from(&mut self, other: &Registers) {
        let used = used_vectors();
        self.vectors[..used].copy_from_slice(&other.vectors[..used]);
        (self.general, self.storage) = (other.general, other.storage);
    }

    /// The registers at the start of a program.
    pub(crate) fn at(entry: u64, stack: u64) -> Box<Registers> {
        let mut registers =
            Box::new(Registers { vectors: [0; VECTORS], general: [0; 18], storage: 0 });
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

    /// The values in the registers of x87, SSE and AVX.
    pub(crate) fn vector_values(&self) -> Vec<u8> {
        [&self.vectors[32..416], &self.vectors[576..832]].concat()
    }

    /// The result of `PTRACE_GETREGSET`.
    pub(crate) fn set(&self, kind: u64) -> Option<Vec<u8>> {
        const GENERAL: u64 = 1;
        const FLOATING_POINT: u64 = 2;
        /// The size of `user_fpregs_struct`, with the registers of SSE.
        const FLOATING_POINT_SIZE: usize = 512;
        let [r8, r9, r10, r11, r12, r13, r14, r15, di, si, bp, bx, dx, ax, cx, sp, ip, flags] =
            self.general;
        let general = [
            r15,
            r14,
            r13,
            r12,
            bp,
            bx,
            r11,
            r10,
            r9,
            r8,
            ax,
            cx,
            dx,
            si,
            di,
            ax,
            ip,
            0,
            flags,
            sp,
            0,
            self.storage,
            0,
            0,
            0,
            0,
            0,
        ];
        match kind {
            GENERAL => Some(general.map(u64::to_le_bytes).concat()),
            FLOATING_POINT => Some(self.vectors[..FLOATING_POINT_SIZE].to_vec()),
            _ => None,
        }
    }
}
