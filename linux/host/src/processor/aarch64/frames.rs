//! Signal frames: the registers of an interrupted thread, on its stack.

use std::mem::offset_of;

use stormglass_kernel::calls::Memory;
use stormglass_kernel::{Delivery, Errno, Result};

use crate::handlers::HandlerStack;
use crate::protocol::{
    COUNTED_UNLOCK, FLAGS, FP, Frame, LR, MOST_RECORDS, PC, PROGRAM_FLAGS, RECORDS, Registers, SP,
    Trap,
};

/// [`Context`](crate::protocol::Context): flags and link, the alternate stack, the mask, unused words, the faulty
/// address, the general registers, and padding.
type Context = ([u64; 2], [u64; 3], u64, [u64; 16], u64, [u64; 34], u64);
const CONTEXT: u64 = offset_of!(Frame, context) as u64;
const FIRST_RECORD: u64 = offset_of!(Frame, records) as u64;

/// The code in the vDSO to which a handler returns, unless the program has its own.
const SIGNAL_RETURN: u64 = COUNTED_UNLOCK - 8;
const SA_RESTORER: u64 = 0x400_0000;

/// Describes a fault without the details that depend on the computer: its syndrome, and its address.
pub(crate) fn exception(trap: &Trap) -> [u64; 3] {
    const SEGV_ACCERR: i32 = 2;
    /// The class, the length of the instruction, and the bits for cache maintenance and for a write.
    const KEPT: u64 = 0xfe00_0140;
    if !matches!(trap.signal, libc::SIGSEGV | libc::SIGBUS) {
        return [0; 3];
    }
    let status = match trap.exception[0] & 0x3f {
        // These depend on the pages and tables that the host had loaded.
        0x04..=0x0f if (trap.signal, trap.code) == (libc::SIGSEGV, SEGV_ACCERR) => 0x0f,
        0x04..=0x0f => 0x07,
        other => other,
    };
    [trap.exception[0] & KEPT | status, 0, trap.address]
}

/// Saves the registers on the stack, and sets them for the handler.
pub(crate) fn enter(
    registers: &mut Registers,
    delivery: &Delivery,
    [syndrome, _, address]: [u64; 3],
    memory: &mut dyn Memory,
) -> Result<()> {
    let stack = HandlerStack::choose(delivery, registers.general[SP], 0);
    // A record above the frame continues the chain of frame pointers.
    let link = stack.top.wrapping_sub(16) & !15;
    let frame = link.wrapping_sub(FIRST_RECORD + MOST_RECORDS as u64);
    let context: Context =
        ([0; 2], stack.describe(frame)?, delivery.mask, [0; 16], address, registers.general, 0);
    memory.write(frame, &delivery.info)?;
    memory.put(frame + CONTEXT, context)?;
    memory.write(frame + FIRST_RECORD, &registers.records(syndrome))?;
    memory.put(link, [registers.general[FP], registers.general[LR]])?;

    let general = &mut registers.general;
    general[..3].copy_from_slice(&[delivery.signal as u64, frame, frame + CONTEXT]);
    (general[PC], general[SP], general[FP]) = (delivery.handler, frame, link);
    general[LR] = if delivery.flags & SA_RESTORER == 0 { SIGNAL_RETURN } else { delivery.restorer };
    Ok(())
}

/// Restores the registers after a handler, which may have changed the frame. Returns the mask to restore.
pub(crate) fn leave(registers: &mut Registers, memory: &mut dyn Memory) -> Result<u64> {
    let (frame, mut records) = (registers.general[SP], [0; RECORDS]);
    let (_, _, mask, _, _, general, _): Context = memory.get(frame.wrapping_add(CONTEXT))?;
    memory.read(frame.wrapping_add(FIRST_RECORD), &mut records)?;
    registers.read_records(&records).ok_or(Errno::EINVAL)?;
    registers.general = general;
    registers.general[FLAGS] &= PROGRAM_FLAGS;
    Ok(mask)
}

/// Sets the registers for a call of a function, which returns to an address.
pub(crate) fn call(
    registers: &mut Registers,
    [function, back]: [u64; 2],
    arguments: [u64; 3],
    _: &mut dyn Memory,
) -> Result<()> {
    let general = &mut registers.general;
    general[..3].copy_from_slice(&arguments);
    (general[PC], general[LR], general[SP]) = (function, back, general[SP] & !15);
    Ok(())
}
