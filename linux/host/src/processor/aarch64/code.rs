//! Finds and replaces the readings of system registers whose values would depend on the computer. Linux traps few of them.
//!
//! Their bytes also occur in tables, which often share a segment with the code. So a reading counts only in a function
//! that `.eh_frame` or Go's table of functions lists, or shortly before a return, as in the assembly code of OpenSSL.

use super::encoding::Word;
use super::system_registers::{MRS, Register, TRAPPING};
use crate::code::elf::Elf;
use crate::code::unwinding::functions;
use crate::protocol::Unit;
use crate::real::occurrences;

pub(crate) const SYSTEM_CALL: [Unit; 1] = [0xd400_0001_u32.to_le_bytes()];
/// Raises `SIGILL`. It is `UDF` with a number that programs do not use.
pub(crate) const BREAKPOINT: Unit = 0x5347_u32.to_le_bytes();

const RETURN: u32 = 0xd65f_03c0;
/// Most instructions from a reading to the return of a function that no table lists.
const SHORT: u64 = 8;

/// The positions in some bytes at which such an instruction may lie.
pub(crate) fn candidates(bytes: &[u8]) -> impl Iterator<Item = usize> {
    let upper_halves = [0x38, 0x3b].into_iter().flat_map(|low| occurrences(bytes, [low, MRS]));
    upper_halves.filter_map(|at| {
        let word = bytes[at.checked_sub(2)?..].first_chunk()?;
        Register::read_by(Word(u32::from_le_bytes(*word))).map(|_| at - 2)
    })
}

/// The positions in a file of the instructions at the addresses of candidates, in ascending order.
pub(crate) fn confirm(elf: &Elf, candidates: impl Iterator<Item = u64>) -> Vec<u64> {
    let function_at = functions(elf);
    let confirmed = candidates.filter(|address| address.is_multiple_of(4)).filter_map(|address| {
        let offset = elf.offset_of(address)?;
        let returns = || (1..=SHORT).any(|nth| elf.content.get(offset + 4 * nth) == Some(RETURN));
        (function_at(address).is_some() || returns()).then_some(offset)
    });
    let mut offsets = Vec::from_iter(confirmed);
    offsets.sort_unstable();
    offsets
}

/// The unit that replaces the original one at such a position.
pub(crate) fn replacement(original: impl FnOnce() -> Option<Unit>) -> Option<Unit> {
    let word = Word(u32::from_le_bytes(original()?));
    // Each `memset` or each flush of generated code may read these two, so they must not trap.
    let new = match Register::read_by(word)? {
        // `MOV Wn, 0x40004`: lines of 64 bytes, and caches that need all maintenance.
        Register::CacheType => 0x320e_83e0 | word.target() as u32,
        // `MOV Wn, 0x14`: `DC ZVA` is forbidden, since the size of its blocks differs between computers.
        Register::ZeroBlock => 0x5280_0280 | word.target() as u32,
        _ => word.bits(0, 24) | u32::from(TRAPPING) << 24,
    };
    Some(new.to_le_bytes())
}

/// No addresses: only the tasks of Rust functions need them, and those do not run on this processor.
pub(crate) fn addresses_in(_code: &[u8], _start: u64) -> Vec<(u64, u64)> {
    Vec::new()
}
