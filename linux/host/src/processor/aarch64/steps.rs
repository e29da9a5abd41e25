//! Runs single instructions. A process cannot let the processor do that, and its code must stay as it is.
//!
//! So the simulator emulates the few instructions that depend on their address. It copies any other one to the page
//! [`STEP`], where a trap follows it.
//!
//! Each trap makes the next exclusive store fail, so the exclusive monitor is emulated, too. No other thread runs during the
//! life of a [`Stepper`]. A store therefore succeeds exactly if the same stepper has run its load.

use libc::{PROT_EXEC, SIGALRM, SIGVTALRM};
use stormglass_kernel::calls::Memory;

use super::encoding::{Kind, Word};
use crate::Error;
use crate::memory::{PAGE, Space};
use crate::protocol::{FLAGS, LR, PC, Registers, STEP, Trap, VDSO};

/// No program can single-step itself here.
pub(crate) fn own_step(_: &Registers) -> Option<Trap> {
    None
}

/// False, since the first instruction of a clock of the vDSO is stepped like any other.
pub(crate) fn enter_clock(_: &mut Space, _: &mut Registers) -> bool {
    false
}

/// Makes consecutive steps of one thread.
#[derive(Default)]
pub(crate) struct Stepper {
    /// The next instruction, once it has been read.
    next: Option<Word>,
    is_exclusive: bool,
}

impl Stepper {
    /// The next instruction, unless it must run at its own address.
    fn fetch(&mut self, space: &mut Space, registers: &Registers) -> Option<Word> {
        let address = registers.general[PC];
        let is_code = address / PAGE == VDSO / PAGE
            || space.regions.at(address).is_some_and(|it| it.protection & PROT_EXEC != 0);
        if self.next.is_none() && is_code && address.is_multiple_of(4) {
            let word = Word(u32::from_le_bytes(space.unit_at(address)?));
            self.next = match word.kind() {
                Kind::Exception => None,
                Kind::Literal { distance, size, .. } => {
                    literal(space, address, distance, size).map(|_| word)
                }
                _ => Some(word),
            };
        }
        self.next
    }

    /// False if the program could see from its next instruction that it is single-stepped.
    pub(crate) fn can_hide_step(&mut self, space: &mut Space, registers: &Registers) -> bool {
        self.fetch(space, registers).is_some()
    }

    /// The address of the memory that the next instruction may change without a trace in the registers.
    pub(crate) fn operand(&mut self, space: &mut Space, registers: &Registers) -> Option<u64> {
        let word = self.fetch(space, registers).filter(|word| word.kind() == Kind::Atomic)?;
        Some(registers.general[word.base()])
    }

    /// Runs one instruction. Returns its trap, if it has one.
    pub(crate) fn step(
        &mut self,
        space: &mut Space,
        registers: &mut Registers,
    ) -> Result<Option<Trap>, Error> {
        let Some(word) = self.fetch(space, registers) else {
            // The instruction traps.
            return Ok(Some(space.run(registers)?).filter(|trap| !is_timer(trap)));
        };
        self.next = None;
        let address = registers.general[PC];
        let mut next = address + 4;
        let mut trap = None;
        match word.kind() {
            Kind::Branch { distance, condition, links } => {
                if condition.holds(registers.general[FLAGS], |number| registers.get(number)) {
                    next = address.wrapping_add_signed(distance);
                }
                if links {
                    registers.general[LR] = address + 4;
                }
            }
            Kind::BranchToRegister { register, links } => {
                // The processor ignores the highest byte.
                next = ((registers.get(register) << 8) as i64 >> 8) as u64;
                if links {
                    registers.general[LR] = address + 4;
                }
            }
            Kind::Address { distance, is_page } => {
                let start = if is_page { address / PAGE * PAGE } else { address };
                registers.put(word.target(), start.wrapping_add_signed(distance));
            }
            Kind::Literal { distance, size, is_vector, is_signed } => {
                let value = literal(space, address, distance, size).unwrap_or(0);
                match size {
                    0 => {}
                    _ if is_vector => registers.vectors[8 + 16 * word.target()..][..16]
                        .copy_from_slice(&value.to_le_bytes()),
                    _ if is_signed => registers.put(word.target(), value as i32 as u64),
                    _ => registers.put(word.target(), value as u64),
                }
            }
            Kind::LoadExclusive | Kind::StoreExclusive => {
                trap = self.run_exclusive(word, space, registers)?
            }
            Kind::ClearExclusive => self.is_exclusive = false,
            Kind::Pause => {}
            _ => trap = run_copy(word, space, registers)?,
        }
        registers.general[PC] = if trap.is_some() { address } else { next };
        Ok(trap)
    }

    fn run_exclusive(
        &mut self,
        word: Word,
        space: &mut Space,
        registers: &mut Registers,
    ) -> Result<Option<Trap>, Error> {
        let is_load = word.kind() == Kind::LoadExclusive;
        let happens = std::mem::replace(&mut self.is_exclusive, is_load) || is_load;
        let trap =
            if happens { run_copy(word.without_exclusion(), space, registers)? } else { None };
        if !is_load && trap.is_none() {
            registers.put(word.status(), (!happens).into());
        }
        Ok(trap)
    }
}

fn is_timer(trap: &Trap) -> bool {
    matches!(trap.signal, SIGVTALRM | SIGALRM)
}

/// The constant that an instruction loads, if it is readable.
fn literal(space: &mut Space, address: u64, distance: i64, size: usize) -> Option<u128> {
    let mut bytes = [0; 16];
    space.read(address.wrapping_add_signed(distance), &mut bytes[..size]).ok()?;
    Some(u128::from_le_bytes(bytes))
}

/// Runs a copy of the next instruction. Returns its trap, as if it had occurred at the original.
fn run_copy(
    word: Word,
    space: &mut Space,
    registers: &mut Registers,
) -> Result<Option<Trap>, Error> {
    let original = std::mem::replace(&mut registers.general[PC], STEP);
    space.stub.patch(STEP, word.0.to_le_bytes());
    loop {
        let trap = space.run(registers)?;
        if registers.general[PC] != STEP {
            return Ok(None);
        }
        if !is_timer(&trap) {
            let address = if trap.address == STEP { original } else { trap.address };
            return Ok(Some(Trap { address, ..trap }));
        }
    }
}
