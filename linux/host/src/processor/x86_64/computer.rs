//! The features that the real computer must have.

use stormglass_kernel::calls::Sysno;

use super::visits::context;
use crate::Error;
use crate::real::auxiliary;

/// The remedy for a computer that lacks a feature.
pub(crate) const OTHER_COMPUTER: &str = "use Linux 5.11 or later, on hardware or in a virtual machine. \
    Rosetta, QEMU's user mode and gVisor do not work";

/// The reasons for which a real process may die, apart from a lack of memory.
pub(crate) const OTHER_DEATHS: &str = ", or be a guest of QEMU that needs `-cpu max,-smap,-la57`";

/// Checks that the processor has the instructions of the stub, and finds its registers.
pub(crate) fn check() -> Result<(), Error> {
    const HWCAP2_FSGSBASE: u64 = 2;
    if auxiliary(libc::AT_HWCAP2) & HWCAP2_FSGSBASE != 0 && is_x86_feature_detected!("xsave") {
        context::detect();
        return Ok(());
    }
    Err(Error(format!(
        "executables need the instructions FSGSBASE and XSAVE, which this computer does not offer; {OTHER_COMPUTER}"
    )))
}

/// The call that makes the settings of a new real process. Its copies inherit them.
pub(crate) const FIRST_CALL: (Sysno, [u64; 2]) =
    (Sysno::prctl, [libc::PR_SET_TSC as u64, libc::PR_TSC_SIGSEGV as u64]);
