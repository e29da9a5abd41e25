//! Emulates the instructions whose results would depend on the host.

use iced_x86::{Decoder, DecoderOptions, Instruction, Mnemonic, Register};
use stormglass_kernel::Kernel;
use stormglass_kernel::calls::{Memory, Sysno};

use super::code::{ESCAPE, HLT};
use super::cpuid::cpuid;
use super::registers::{ARITHMETIC, CARRY, ENCODED, FLAGS, RAX, RBX, RCX, RDX, RIP, Registers};
use crate::counter::Counter;
use crate::memory::{PAGE, Space};

/// The system call for which a reading of the counter counts. It takes zeros as arguments.
pub(crate) const CLOCK_CALL: Sysno = Sysno::time;

/// `AT_HWCAP`.
pub(crate) fn capabilities() -> u64 {
    cpuid(1, 0)[3].into()
}

/// The instruction at an address, as the program's file has it.
pub(crate) fn decode(space: &mut Space, address: u64) -> Instruction {
    let mut bytes = [0; 15];
    if space.read(address, &mut bytes).is_err() {
        // An unreadable instruction stays zeros.
        let _ = space.read(address, &mut bytes[..(PAGE - address % PAGE).min(15) as usize]);
    }
    let decode = |bytes: &[u8]| Decoder::with_ip(64, bytes, address, DecoderOptions::NONE).decode();
    let found = decode(&bytes);
    if let [opcode @ HLT, 0xa2, ..] | [opcode @ HLT, 0xc7, 0xf0..=0xff, ..] =
        &mut bytes[found.len().max(1) - 1..]
        && found.mnemonic() == Mnemonic::Hlt
    {
        *opcode = ESCAPE;
        return decode(&bytes);
    }
    found
}

/// True if the instruction reads the time stamp counter.
pub(crate) fn reads_clock(instruction: &Instruction) -> bool {
    matches!(instruction.mnemonic(), Mnemonic::Rdtsc | Mnemonic::Rdtscp)
}

/// Carries out an instruction that has trapped. False if it is none of those that are emulated.
pub(crate) fn emulate(
    instruction: &Instruction,
    registers: &mut Registers,
    counter: &mut Counter,
    kernel: &mut Kernel,
) -> bool {
    let general = &mut registers.general;
    match instruction.mnemonic() {
        Mnemonic::Cpuid => {
            let values = cpuid(general[RAX] as u32, general[RCX] as u32);
            [general[RAX], general[RBX], general[RCX], general[RDX]] = values.map(u64::from);
        }
        mnemonic @ (Mnemonic::Rdtsc | Mnemonic::Rdtscp) => {
            let count = counter.read(kernel);
            (general[RAX], general[RDX]) = (count & 0xffff_ffff, count >> 32);
            if mnemonic == Mnemonic::Rdtscp {
                general[RCX] = 0;
            }
        }
        Mnemonic::Rdrand | Mnemonic::Rdseed => {
            let mut random = [0; 8];
            kernel.fill_random(&mut random);
            set(general, instruction.op0_register(), u64::from_le_bytes(random));
            general[FLAGS] = general[FLAGS] & !ARITHMETIC | CARRY;
        }
        Mnemonic::Rdpid => set(general, instruction.op0_register(), 0),
        _ => return false,
    }
    general[RIP] = instruction.next_ip();
    true
}

/// The index in [`Registers::general`] and the mask of a register with 16, 32 or 64 bits.
pub(super) fn locate(register: Register) -> Option<(usize, u64)> {
    let number = (register as usize).checked_sub(Register::AX as usize)?;
    Some((ENCODED[number % 16], *[0xffff, 0xffff_ffff, u64::MAX].get(number / 16)?))
}

fn set(general: &mut [u64; 18], register: Register, value: u64) {
    let (index, mask) = locate(register).expect("the operand is a general register");
    let kept = if mask == 0xffff { general[index] & !mask } else { 0 };
    general[index] = kept | value & mask;
}
