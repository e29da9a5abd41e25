//! Runs single instructions, by the trap flag.

use iced_x86::{Mnemonic, OpKind, Register};
use libc::{SIGALRM, SIGTRAP, SIGVTALRM, TRAP_TRACE};

use super::instructions::{decode, locate};
use super::registers::{FLAGS, RIP, Registers, SINGLE_STEP};
use crate::Error;
use crate::memory::Space;
use crate::protocol::Trap;

/// Makes consecutive steps of one thread.
#[derive(Default)]
pub(crate) struct Stepper {}

impl Stepper {
    /// False if the program could see from its next instruction that it is single-stepped.
    pub(crate) fn can_hide_step(&mut self, space: &mut Space, registers: &Registers) -> bool {
        let mnemonic = decode(space, registers.general[RIP]).mnemonic();
        !matches!(mnemonic, Mnemonic::Syscall | Mnemonic::Pushf | Mnemonic::Pushfq)
    }

    /// The address of the memory that the next instruction may change without a trace in the registers.
    pub(crate) fn operand(&mut self, space: &mut Space, registers: &Registers) -> Option<u64> {
        let instruction = decode(space, registers.general[RIP]);
        let value = |register, _, _| match locate(register) {
            Some((index, mask)) => Some(registers.general[index] & mask),
            None => Some(if register == Register::FS { registers.storage } else { 0 }),
        };
        let index = (0..instruction.op_count())
            .find(|index| instruction.op_kind(*index) == OpKind::Memory)?;
        let is_access = !matches!(instruction.mnemonic(), Mnemonic::Lea | Mnemonic::Nop);
        instruction.virtual_address(index, 0, value).filter(|_| is_access)
    }

    /// Runs one instruction. Returns its trap, if it has one.
    pub(crate) fn step(
        &mut self,
        space: &mut Space,
        registers: &mut Registers,
    ) -> Result<Option<Trap>, Error> {
        registers.general[FLAGS] |= SINGLE_STEP;
        let trap = space.run(registers)?;
        registers.general[FLAGS] &= !SINGLE_STEP;
        // After `POPF`, only the timer may stop the thread.
        let is_step =
            matches!((trap.signal, trap.code), (SIGTRAP, TRAP_TRACE) | (SIGVTALRM | SIGALRM, _));
        Ok((!is_step).then_some(trap))
    }
}
