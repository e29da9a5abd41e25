//! Signal frames: the registers of an interrupted thread, on its stack.

use stormglass_kernel::calls::Memory;
use stormglass_kernel::{Delivery, Result};

use super::registers::{DIRECTION, FLAGS, RAX, RDI, RDX, RIP, RSI, RSP, Registers, SINGLE_STEP};
use crate::handlers::HandlerStack;
use crate::protocol::{Trap, VECTOR_PARTS, VECTORS};

/// Bytes below the stack pointer that functions may use.
const RED_ZONE: u64 = 128;
/// `ucontext_t`: flags and link, the alternate stack, the general registers, the segments, the exception with the
/// old mask and the faulty address, the address of the vector registers, unused words, and the mask.
type Context = ([u64; 2], [u64; 3], [u64; 18], u64, [u64; 4], u64, [u64; 8], u64);
const CONTEXT_SIZE: u64 = 304;
/// The return address, the context, and `siginfo_t`.
const FRAME_SIZE: u64 = 8 + CONTEXT_SIZE + 128;

/// Describes a fault without the details that depend on the computer.
pub(crate) fn exception(trap: &Trap) -> [u64; 3] {
    // The lowest bit of a page fault's code says whether the host had loaded the page.
    let [error, number] = trap.exception;
    [if number == 14 { error & !1 } else { error }, number, trap.address]
}

/// Saves the registers on the stack, and sets them for the handler.
pub(crate) fn enter(
    registers: &mut Registers,
    delivery: &Delivery,
    [error, number, address]: [u64; 3],
    memory: &mut dyn Memory,
) -> Result<()> {
    let stack = HandlerStack::choose(delivery, registers.general[RSP], RED_ZONE);
    let vectors = stack.top.wrapping_sub(VECTORS as u64) & !63;
    let frame = (vectors.wrapping_sub(FRAME_SIZE) & !15).wrapping_sub(8);
    let stack = stack.describe(frame)?;
    let (segments, mask) = (0x2b << 48 | 0x33, delivery.mask);
    let exception = [error, number, mask, address];
    let context: Context =
        ([6, 0], stack, registers.general, segments, exception, vectors, [0; 8], mask);
    memory.write(vectors, &portable(registers.vectors))?;
    memory.put(frame, (delivery.restorer, context))?;
    memory.write(frame + 8 + CONTEXT_SIZE, &delivery.info)?;

    registers.reset_vectors();
    let general = &mut registers.general;
    (general[RIP], general[RSP], general[RAX]) = (delivery.handler, frame, 0);
    (general[RDI], general[RSI]) = (delivery.signal as u64, frame + 8 + CONTEXT_SIZE);
    general[RDX] = frame + 8;
    general[FLAGS] &= !(DIRECTION | SINGLE_STEP);
    Ok(())
}

/// Sets the registers for a call of a function, which returns to an address.
pub(crate) fn call(
    registers: &mut Registers,
    [function, back]: [u64; 2],
    arguments: [u64; 3],
    memory: &mut dyn Memory,
) -> Result<()> {
    let general = &mut registers.general;
    general[RSP] = (general[RSP].wrapping_sub(RED_ZONE) & !15).wrapping_sub(8);
    (general[RIP], [general[RDI], general[RSI], general[RDX]]) = (function, arguments);
    general[FLAGS] &= !(DIRECTION | SINGLE_STEP);
    memory.put(general[RSP], back)
}

/// Clears the fields of the vector registers that depend on the host, or on its switches between processes.
fn portable(mut vectors: [u8; VECTORS]) -> [u8; VECTORS] {
    vectors[6..24].fill(0);
    vectors[28..32].copy_from_slice(&0xffff_u32.to_le_bytes());
    vectors[416..576].fill(0);
    vectors[512..520].copy_from_slice(&VECTOR_PARTS.to_le_bytes());
    vectors
}

/// Restores the registers after a handler, which may have changed the frame. Returns the mask to restore.
pub(crate) fn leave(registers: &mut Registers, memory: &mut dyn Memory) -> Result<u64> {
    let (_, _, general, _, _, vectors, _, mask): Context = memory.get(registers.general[RSP])?;
    match vectors {
        0 => registers.reset_vectors(),
        _ => memory.read(vectors, &mut registers.vectors)?,
    }
    registers.general = general;
    Ok(mask)
}
