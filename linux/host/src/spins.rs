//! Recognizes a thread that waits in a loop without system calls.
//!
//! The real timer that interrupts such a thread must leave no trace in the run. So the thread is single-stepped.
//! If it goes twice through the same states, it would repeat them for ever, and it is stopped at the least of
//! them. That state does not depend on the timer. Any other thread continues as if nothing had happened.

use stormglass_kernel::calls::Memory;

use crate::Error;
use crate::memory::Space;
use crate::processor::steps::Stepper;
use crate::protocol::{Registers, Trap};

/// Number of instructions of the longest loop that is recognized.
pub(crate) const LONGEST: usize = 500;

/// Microseconds after which a thread is examined that probably spins. The ticks of the timer are 40 times as far apart.
pub(crate) const SOON: u64 = 100;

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
    general: Vec<u64>,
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
    let (first, mut stepper) = (registers.general, Stepper::default());
    for _ in 0..length {
        if !stepper.can_hide_step(space, registers) {
            break;
        }
        if let Some(trap) = stepper.step(space, registers)? {
            return Ok(Finding::Trapped(trap));
        }
        if registers.general == first {
            return confirm(&mut stepper, space, registers);
        }
    }
    Ok(Finding::Works)
}

/// Compares whole states, for a thread whose general registers have repeated.
fn confirm(
    stepper: &mut Stepper,
    space: &mut Space,
    registers: &mut Registers,
) -> Result<Finding, Error> {
    let mut states = Vec::new();
    while states.len() < 2 * LONGEST && stepper.can_hide_step(space, registers) {
        let mut operand = [0; 8];
        if let Some(address) = stepper.operand(space, registers) {
            // The operand may be shorter, and end with the readable memory.
            let _ = space.read(address, &mut operand);
        }
        let (general, vectors) = (registers.general.to_vec(), registers.vector_values());
        states.push(State { general, vectors, operand });
        if let Some(trap) = stepper.step(space, registers)? {
            return Ok(Finding::Trapped(trap));
        }
        let (first, second) = states.split_at(states.len() / 2);
        if first == second && first[0].general == registers.general {
            let least = (0..first.len()).min_by_key(|index| &first[*index]);
            for _ in 0..least.unwrap_or(0) {
                stepper.step(space, registers)?;
            }
            return Ok(Finding::Spins(first.len()));
        }
    }
    Ok(Finding::Works)
}
