//! The features that the real computer must have.

use libc::{MAP_ANONYMOUS, MAP_FIXED, MAP_PRIVATE, PROT_EXEC, PROT_READ, PROT_WRITE};
use stormglass_kernel::calls::Sysno;

use crate::Error;
use crate::memory::{PAGE, USABLE};
use crate::protocol::STEP;
use crate::real::auxiliary;

/// The remedy for a computer that lacks a feature.
pub(crate) const OTHER_COMPUTER: &str = "use Linux 5.13 or later with pages of 4 KiB and addresses of 48 bits, \
    on hardware or in a virtual machine. QEMU's user mode does not work";

/// The reasons for which a real process may die, apart from a lack of memory.
pub(crate) const OTHER_DEATHS: &str = "";

/// Checks the size of pages and addresses, and that Linux can turn pointer authentication off.
pub(crate) fn check() -> Result<(), Error> {
    // The random bytes lie on the first stack, near the highest address.
    let (page, stack) = (auxiliary(libc::AT_PAGESZ), auxiliary(libc::AT_RANDOM));
    let problem = if page != PAGE {
        format!("pages of 4 KiB, and this Linux has pages of {} KiB", page >> 10)
    } else if stack < USABLE.end {
        format!(
            "addresses of 48 bits, and this Linux has addresses of {} bits",
            stack.max(1).ilog2() + 1
        )
    } else if has_lasting_keys() {
        "prctl(PR_PAC_SET_ENABLED_KEYS), which hides random keys, and this computer refuses it"
            .to_owned()
    } else {
        return Ok(());
    };
    Err(Error(format!("executables need {problem}; {OTHER_COMPUTER}")))
}

#[allow(unsafe_code, reason = "calls the C library")]
fn has_lasting_keys() -> bool {
    const GET_ENABLED_KEYS: i32 = 61;
    // SAFETY: The call touches no memory.
    let ask = || unsafe { libc::prctl(GET_ENABLED_KEYS, 0_u64, 0_u64, 0_u64, 0_u64) };
    auxiliary(libc::AT_HWCAP) & libc::HWCAP_PACA != 0 && ask() < 0
}

/// The call that makes the settings of a new real process. Its copies inherit them.
pub(crate) const FIRST_CALL: (Sysno, [u64; 4]) = {
    let protection = (PROT_READ | PROT_WRITE | PROT_EXEC) as u64;
    (Sysno::mmap, [STEP, PAGE, protection, (MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED) as u64])
};
