//! Runs single instructions, by the trap flag.

use iced_x86::{Mnemonic, OpKind, Register};
use libc::{SIGALRM, SIGTRAP, SIGVTALRM, TRAP_TRACE};
use stormglass_kernel::calls::Memory as _;

use super::instructions::{decode, locate};
use super::registers::{FLAGS, RAX, RIP, Registers, SINGLE_STEP};
use crate::Error;
use crate::memory::Space;
use crate::protocol::{ARCHITECTURE, Trap};

/// The trap after an emulated instruction, if the program single-steps itself.
pub(crate) fn own_step(registers: &Registers) -> Option<Trap> {
    const DEBUG_EXCEPTION: u64 = 1;
    (registers.general[FLAGS] & SINGLE_STEP != 0).then_some(Trap {
        signal: SIGTRAP,
        code: TRAP_TRACE,
        address: registers.general[RIP],
        architecture: ARCHITECTURE,
        exception: [0, DEBUG_EXCEPTION],
    })
}

/// Emulates the first instruction of a clock of the vDSO, which loads a number into EAX. A step over its breakpoint would cost
/// a second trap and two changes of code, and a runtime reads its clock thousands of times a second. False if that step is needed.
pub(crate) fn enter_clock(space: &mut Space, registers: &mut Registers) -> bool {
    let (address, mut number) = (registers.general[RIP], [0; 4]);
    let is_emulated = own_step(registers).is_none() && space.read(address + 1, &mut number).is_ok();
    if is_emulated {
        registers.general[RAX] = u32::from_le_bytes(number).into();
        registers.general[RIP] = address + 1 + number.len() as u64;
    }
    is_emulated
}

/// Makes consecutive steps of one thread.
#[derive(Default)]
pub(crate) struct Stepper {}

impl Stepper {
    /// False if the program could see from its next instruction that it is single-stepped.
    pub(crate) fn can_hide_step(&mut self, space: &mut Space, registers: &Registers) -> bool {
        use Mnemonic::{Iretq, Popf, Popfq, Pushf, Pushfq, Syscall};
        let mnemonic = decode(space, registers.general[RIP]).mnemonic();
        // The last three may set the flag for the program itself.
        !matches!(mnemonic, Syscall | Pushf | Pushfq | Popf | Popfq | Iretq)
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
        // A program that single-steps itself keeps its flag, and gets its trap.
        let is_own = registers.general[FLAGS] & SINGLE_STEP != 0;
        registers.general[FLAGS] |= SINGLE_STEP;
        let trap = space.run(registers)?;
        if !is_own {
            registers.general[FLAGS] &= !SINGLE_STEP;
        }
        Ok(match (trap.signal, trap.code) {
            (SIGTRAP, TRAP_TRACE) if !is_own => None,
            (SIGVTALRM | SIGALRM, _) => None,
            _ => Some(trap),
        })
    }
}
