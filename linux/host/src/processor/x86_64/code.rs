//! Finds the addresses that a function uses. Finds and replaces `CPUID`, `RDRAND`, `RDSEED` and `RDPID`. Most processors cannot trap them.
//!
//! Their bytes also occur inside other instructions, and in tables. So each function that has these bytes is
//! decoded from its start, which `.eh_frame` or Go's table of functions gives.

use std::ops::Range;

use iced_x86::{Decoder, DecoderOptions, Mnemonic};
use stormglass_kernel::internal::preemption::INVALID;

use crate::code::elf::Elf;
use crate::code::unwinding::functions;
use crate::protocol::Unit;
use crate::real::occurrences;

pub(crate) const SYSTEM_CALL: [Unit; 2] = [[0x0f], [0x05]];
/// Raises `SIGILL`.
pub(crate) const BREAKPOINT: Unit = [INVALID];

/// The first byte of the opcodes.
pub(super) const ESCAPE: u8 = 0x0f;
/// Replaces that byte. The instruction is privileged, so it traps.
pub(super) const HLT: u8 = 0xf4;

/// The positions in some bytes at which such an instruction may lie.
pub(crate) fn candidates(bytes: &[u8]) -> impl Iterator<Item = usize> {
    let has_register = |at: &usize| bytes.get(at + 2).is_some_and(|operand| *operand >= 0xf0);
    let random = occurrences(bytes, [ESCAPE, 0xc7]).filter(has_register);
    occurrences(bytes, [ESCAPE, 0xa2]).chain(random)
}

/// The positions in a file of the instructions at the addresses of candidates, in ascending order.
pub(crate) fn confirm(elf: &Elf, candidates: impl Iterator<Item = u64>) -> Vec<u64> {
    let mut functions = Vec::from_iter(candidates.filter_map(functions(elf)));
    functions.sort_by_key(|function| function.start);
    functions.dedup();
    functions.into_iter().filter_map(|function| opcodes_in(elf, function)).flatten().collect()
}

fn opcodes_in(elf: &Elf, function: Range<u64>) -> Option<Vec<u64>> {
    let offset = elf.offset_of(function.start)?;
    let bytes = elf.content.read(offset, function.end - function.start)?;
    let decoder = Decoder::new(64, &bytes, DecoderOptions::NONE);
    let found = decoder.into_iter().take_while(|it| !it.is_invalid()).filter_map(|instruction| {
        use Mnemonic::{Cpuid, Rdpid, Rdrand, Rdseed};
        match instruction.mnemonic() {
            Cpuid => Some(offset + instruction.next_ip() - 2),
            Rdrand | Rdseed | Rdpid => Some(offset + instruction.next_ip() - 3),
            _ => None,
        }
    });
    Some(found.collect())
}

/// The unit that replaces the original one at such a position.
pub(crate) fn replacement(_original: impl FnOnce() -> Option<Unit>) -> Option<Unit> {
    Some([HLT])
}

/// The instructions of a function that jump to a fixed address or use one, each with that address.
pub(crate) fn addresses_in(code: &[u8], start: u64) -> Vec<(u64, u64)> {
    let instructions = Decoder::with_ip(64, code, start, DecoderOptions::NONE).into_iter();
    let with_address = instructions.map(|it| match it.is_ip_rel_memory_operand() {
        true => (it.ip(), it.ip_rel_memory_address()),
        false => (it.ip(), it.near_branch_target()),
    });
    with_address.filter(|(_, address)| *address != 0).collect()
}
