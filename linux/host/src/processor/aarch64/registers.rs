//! The registers of a thread.

use gimli::Vendor;

use super::encoding::SP_OR_ZERO;
use crate::protocol::{LR, PC, PREDICATES, Registers, SP, VECTORS};

/// The indices of [`Registers::general`] in the order of DWARF. The program counter is the last.
pub(crate) const DWARF: [usize; PC + 1] = {
    let (mut indices, mut index) = ([0; _], 0);
    while index <= PC {
        indices[index] = index;
        index += 1;
    }
    indices
};
/// Positions in that order.
pub(crate) const STACK_POINTER: usize = SP;
pub(crate) const RETURN_ADDRESS: usize = LR;
pub(crate) const FRAME_POINTER: usize = 29;
pub(crate) const DIALECT: Vendor = Vendor::AArch64;

impl Registers {
    pub(crate) fn copy_from(&mut self, other: &Registers) {
        self.clone_from(other);
    }

    /// The registers at the start of a program.
    pub(crate) fn at(entry: u64, stack: u64) -> Box<Registers> {
        let (vectors, predicates) = ([0; VECTORS], [0; PREDICATES]);
        let mut registers =
            Box::new(Registers { vectors, predicates, general: [0; _], storage: 0 });
        (registers.general[PC], registers.general[SP]) = (entry, stack);
        registers
    }

    /// The value of a general register, or of the zero register.
    pub(super) fn get(&self, number: usize) -> u64 {
        if number == SP_OR_ZERO { 0 } else { self.general[number] }
    }

    pub(super) fn put(&mut self, number: usize, value: u64) {
        if number != SP_OR_ZERO {
            self.general[number] = value;
        }
    }

    /// The values in the vector registers.
    pub(crate) fn vector_values(&self) -> Vec<u8> {
        [&self.vectors[..], &self.predicates].concat()
    }

    /// The result of `PTRACE_GETREGSET`.
    pub(crate) fn set(&self, kind: u64) -> Option<Vec<u8>> {
        const GENERAL: u64 = 1;
        const FLOATING_POINT: u64 = 2;
        const STORAGE: u64 = 0x401;
        match kind {
            GENERAL => Some(self.general.map(u64::to_le_bytes).concat()),
            FLOATING_POINT => Some([&self.vectors[8..], &self.vectors[..8], &[0; 8]].concat()),
            STORAGE => Some(self.storage.to_le_bytes().to_vec()),
            _ => None,
        }
    }
}
