//! Emulates the readings of system registers whose values would depend on the computer.

use stormglass_kernel::Kernel;
use stormglass_kernel::calls::Sysno;
use stormglass_kernel::internal::{SIGNATURE, features};

use super::encoding::Word;
use super::system_registers::{MRS, Register, TRAPPING};
use crate::counter::Counter;
use crate::memory::Space;
use crate::protocol::{FLAGS, PC, Registers};

/// The system call for which a reading of the counter counts. It takes zeros as arguments.
pub(crate) const CLOCK_CALL: Sysno = Sysno::gettimeofday;

/// `AT_HWCAP`.
pub(crate) fn capabilities() -> u64 {
    features()[0]
}

/// The value of a register that identifies the processor. It agrees with `AT_HWCAP`.
fn identity(group: u32, number: u32) -> u64 {
    // Each pair has a bit of `AT_HWCAP`, and the value that it adds.
    let present = |fields: &[(u32, u64)]| -> u64 {
        fields.iter().filter(|(bit, _)| capabilities() >> bit & 1 == 1).map(|(_, it)| it).sum()
    };
    match (group, number) {
        // MIDR_EL1 and MPIDR_EL1.
        (0, 0) => SIGNATURE.into(),
        (0, 5) => 1 << 31,
        // ID_AA64PFR0_EL1 and ID_AA64DFR0_EL1.
        (4, 0) => 0x11 + present(&[(9, 1 << 16), (10, 1 << 20)]),
        (5, 0) => 6,
        // ID_AA64ISAR0_EL1: AES, PMULL, SHA1, SHA2, CRC32, atomic instructions, RDM and dot products.
        (6, 0) => present(&[
            (3, 1 << 4),
            (4, 1 << 4),
            (5, 1 << 8),
            (6, 1 << 12),
            (7, 1 << 16),
            (8, 2 << 20),
            (12, 1 << 28),
            (20, 1 << 44),
        ]),
        // ID_AA64ISAR1_EL1: `DC CVAP` and `LDAPR`.
        (6, 1) => present(&[(16, 1), (15, 1 << 20)]),
        _ => 0,
    }
}

/// The instruction at an address, if it reads a simulated register. It has the number of its target.
pub(crate) fn decode(space: &mut Space, address: u64) -> Option<(Register, usize)> {
    let [a, b, c, TRAPPING | MRS] = space.unit_at(address)? else { return None };
    let word = Word(u32::from_le_bytes([a, b, c, MRS]));
    Some((Register::read_by(word)?, word.target()))
}

/// True if the instruction reads the counter.
pub(crate) fn reads_clock(instruction: &Option<(Register, usize)>) -> bool {
    matches!(instruction, Some((Register::Counter, _)))
}

/// Carries out an instruction that has trapped. False if it is none of those that are emulated.
pub(crate) fn emulate(
    instruction: &Option<(Register, usize)>,
    registers: &mut Registers,
    counter: &mut Counter,
    kernel: &mut Kernel,
) -> bool {
    let Some((register, target)) = *instruction else { return false };
    let value = match register {
        Register::Counter => counter.read(kernel),
        Register::Frequency => 1_000_000_000,
        Register::Random => {
            let mut random = [0; 8];
            kernel.fill_random(&mut random);
            // Cleared flags mean success.
            registers.general[FLAGS] = 0;
            u64::from_le_bytes(random)
        }
        Register::Identity(group, number) => identity(group, number),
        Register::CacheType | Register::ZeroBlock => return false,
    };
    registers.put(target, value);
    registers.general[PC] += 4;
    true
}
