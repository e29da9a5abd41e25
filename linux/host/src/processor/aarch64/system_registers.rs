//! The system registers that are simulated, and the instruction that reads them.

use super::encoding::Word;

/// The highest byte of `MRS`.
pub(super) const MRS: u8 = 0xd5;
/// Replaces that byte. The instruction is then undefined, so it traps.
pub(super) const TRAPPING: u8 = 0;

/// A system register that is simulated.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Register {
    /// `CNTVCT_EL0`, and its variant `CNTVCTSS_EL0`.
    Counter,
    Frequency,
    /// `RNDR` and `RNDRRS`.
    Random,
    CacheType,
    ZeroBlock,
    /// One of those that identify the processor, by its `CRm` and `op2`.
    Identity(u32, u32),
}

impl Register {
    pub(super) fn read_by(word: Word) -> Option<Register> {
        (word.bits(19, 13) == 0xd538 >> 3).then_some(())?;
        Some(match [word.bits(16, 3), word.bits(12, 4), word.bits(8, 4), word.bits(5, 3)] {
            [3, 14, 0, 2 | 6] => Register::Counter,
            [3, 14, 0, 0] => Register::Frequency,
            [3, 2, 4, 0 | 1] => Register::Random,
            [3, 0, 0, 1] => Register::CacheType,
            [3, 0, 0, 7] => Register::ZeroBlock,
            [0, 0, group @ 0, number @ (0 | 5 | 6)] | [0, 0, group @ 4..=7, number] => {
                Register::Identity(group, number)
            }
            _ => return None,
        })
    }
}
