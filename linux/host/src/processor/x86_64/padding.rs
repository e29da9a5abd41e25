//! Finds the bytes that only align code, and never run.

use std::ops::Range;

use iced_x86::{Decoder, DecoderOptions, Instruction, Mnemonic, OpKind};

use crate::code::elf::Elf;
use crate::code::unwinding::functions;

/// Longer functions take too long to decode.
const LONGEST: u64 = 16 << 10;
/// Most bytes between two functions.
const GAP: u64 = 15;

/// The padding in and after the functions within 128 bytes of an address, that of its own function first.
pub(crate) fn around(elf: &Elf, address: u64) -> impl Iterator<Item = Range<u64>> {
    let (function_at, mut seen) = (functions(elf), Vec::<Range<u64>>::new());
    let probes = (0..=8).flat_map(move |it| [address + 16 * it, address.saturating_sub(16 * it)]);
    let found = probes.filter_map(move |probe| {
        seen.iter().all(|function| !function.contains(&probe)).then_some(())?;
        let function = function_at(probe)?;
        seen.push(function.clone());
        let length = Some(((function.end + GAP) & !GAP) - function.start);
        let code = elf
            .content
            .read(elf.offset_of(function.start)?, length.filter(|it| *it <= LONGEST)?)?;
        let mut found = padding(&code, function.clone());
        // The next function may begin with `NOP`.
        found.retain(|it| it.end <= function.end || function_at(it.end - 1).is_none());
        Some(found)
    });
    found.flatten()
}

/// Padding follows a return or a jump, ends at an aligned address, and is the target of no jump.
fn padding(code: &[u8], function: Range<u64>) -> Vec<Range<u64>> {
    let all = Vec::from_iter(Decoder::with_ip(64, code, function.start, DecoderOptions::NONE));
    if all.iter().any(|it| it.is_invalid() && it.ip() < function.end) {
        return Vec::new();
    }
    let has_unknown_targets = all
        .iter()
        .any(|it| it.mnemonic() == Mnemonic::Jmp && it.op0_kind() != OpKind::NearBranch64);
    let fills = |it: &Instruction| match it.mnemonic() {
        Mnemonic::Nop => !has_unknown_targets || it.ip() >= function.end,
        other => other == Mnemonic::Int3,
    };
    let runs = all.chunk_by(|_, next| fills(next));
    runs.filter(|run| matches!(run[0].mnemonic(), Mnemonic::Ret | Mnemonic::Jmp))
        .map(|run| run[0].next_ip()..run[run.len() - 1].next_ip())
        .filter(|range| !range.is_empty() && range.end.is_multiple_of(8))
        .filter(|range| all.iter().all(|it| !range.contains(&it.near_branch_target())))
        .collect()
}
