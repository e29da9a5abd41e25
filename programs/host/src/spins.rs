//! Recognizes a thread that waits in a loop without system calls.
//!
//! The real timer that interrupts such a thread must leave no trace in the run. So the thread is single-stepped.
//! If it goes twice through the same states, it would repeat them for ever, and it is stopped at the least of
//! them. That state does not depend on the timer. Any other thread continues as if nothing had happened.

use std::collections::BTreeMap;

use iced_x86::{Instruction, Mnemonic, OpKind, Register};
use libc::{SIGALRM, SIGTRAP, SIGVTALRM, TRAP_TRACE};
use stormglass_kernel::calls::Memory;

use crate::Error;
use crate::code::instructions::{decode, locate};
use crate::memory::Space;
use crate::protocol::Trap;
use crate::registers::{FLAGS, RIP, Registers, SINGLE_STEP};

/// Number of instructions of the longest loop that is recognized.
pub(crate) const LONGEST: usize = 500;

/// Microseconds after which a thread is examined that probably spins. The ticks of the timer are 40 times as far apart.
pub(crate) const SOON: u64 = 100;

/// The addresses from which threads of a process have run into a loop, as after each start of a thread in MySQL.
#[derive(Default)]
pub(crate) struct Approaches(BTreeMap<u64, Approach>);

struct Approach {
    /// Number of instructions of the loop.
    length: usize,
    /// Number of further predictions, unless one of them comes true.
    tries: u32,
}

impl Approaches {
    pub(crate) fn note(&mut self, address: u64, length: usize) {
        self.0.insert(address, Approach { length, tries: 8 });
    }

    /// The length of the loop into which a thread will probably run from an address.
    pub(crate) fn predict(&mut self, address: u64) -> Option<usize> {
        let approach = self.0.get_mut(&address)?;
        approach.tries = approach.tries.checked_sub(1)?;
        Some(approach.length)
    }
}

/// The result of single-stepping a thread.
pub(crate) enum Finding {
    /// It changes nothing, until another thread changes memory. Its loop has so many instructions.
    Spins(usize),
    Works,
    /// It has met a trap of its own.
    Trapped(Trap),
}

/// All that decides the effect of the next instruction.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct State {
    general: [u64; 18],
    /// The registers of x87, SSE and AVX.
    vectors: Vec<u8>,
    /// The first bytes of its operand in memory. A counter may be nowhere else.
    operand: [u8; 8],
}

/// Looks for a loop of at most `length` instructions.
pub(crate) fn examine(
    space: &mut Space,
    registers: &mut Registers,
    length: usize,
) -> Result<Finding, Error> {
    let first = registers.general;
    for _ in 0..length {
        if shows_single_steps(&decode(space, registers.general[RIP])) {
            break;
        }
        if let Some(trap) = step(space, registers)? {
            return Ok(Finding::Trapped(trap));
        }
        if registers.general == first {
            return confirm(space, registers);
        }
    }
    Ok(Finding::Works)
}

/// True if the program could see from the instruction that it is single-stepped.
fn shows_single_steps(instruction: &Instruction) -> bool {
    matches!(instruction.mnemonic(), Mnemonic::Syscall | Mnemonic::Pushf | Mnemonic::Pushfq)
}

/// Compares whole states, for a thread whose general registers have repeated.
fn confirm(space: &mut Space, registers: &mut Registers) -> Result<Finding, Error> {
    let mut states = Vec::new();
    while states.len() < 2 * LONGEST {
        let instruction = decode(space, registers.general[RIP]);
        if shows_single_steps(&instruction) {
            break;
        }
        states.push(state(&instruction, space, registers));
        if let Some(trap) = step(space, registers)? {
            return Ok(Finding::Trapped(trap));
        }
        let (first, second) = states.split_at(states.len() / 2);
        if first == second && first[0].general == registers.general {
            let least = (0..first.len()).min_by_key(|index| &first[*index]);
            for _ in 0..least.unwrap_or(0) {
                step(space, registers)?;
            }
            return Ok(Finding::Spins(first.len()));
        }
    }
    Ok(Finding::Works)
}

/// Runs one instruction. Returns its trap, if it has one.
pub(crate) fn step(space: &mut Space, registers: &mut Registers) -> Result<Option<Trap>, Error> {
    registers.general[FLAGS] |= SINGLE_STEP;
    let trap = space.run(registers)?;
    registers.general[FLAGS] &= !SINGLE_STEP;
    // After `POPF`, only the timer may stop the thread.
    let is_step =
        matches!((trap.signal, trap.code), (SIGTRAP, TRAP_TRACE) | (SIGVTALRM | SIGALRM, _));
    Ok((!is_step).then_some(trap))
}

fn state(instruction: &Instruction, space: &mut Space, registers: &Registers) -> State {
    let value = |register, _, _| match locate(register) {
        Some((index, mask)) => Some(registers.general[index] & mask),
        None => Some(if register == Register::FS { registers.fs } else { 0 }),
    };
    let mut operand = [0; 8];
    let index =
        (0..instruction.op_count()).find(|index| instruction.op_kind(*index) == OpKind::Memory);
    if let Some(address) = index.and_then(|index| instruction.virtual_address(index, 0, value))
        && !matches!(instruction.mnemonic(), Mnemonic::Lea | Mnemonic::Nop)
    {
        // The operand may be shorter, and end with the readable memory.
        let _ = space.read(address, &mut operand);
    }
    let vectors = [&registers.vectors[32..416], &registers.vectors[576..832]].concat();
    State { general: registers.general, vectors, operand }
}
