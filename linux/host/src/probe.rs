//! Tries whether this computer can run executables.

use std::os::fd::AsFd;

use libc::{MAP_ANONYMOUS, MAP_FIXED, MAP_PRIVATE, PROT_EXEC, PROT_READ, PROT_WRITE};
use stormglass_kernel::calls::Sysno;

use crate::Error;
use crate::memory::PAGE;
use crate::processor::code::SYSTEM_CALL;
use crate::processor::computer::{self, OTHER_COMPUTER};
use crate::protocol::{BY_DISPATCH, NUMBER, Registers, Unit};
use crate::real::Channels;
use crate::stub::{Stub, cannot_start};

/// The mechanism by which Linux reports the system calls of executables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Interception {
    Dispatch,
    Seccomp,
}

/// Starts a real process as a node does, and lets it make one system call.
///
/// # Errors
///
/// If this computer cannot run executables.
pub fn probe() -> Result<Interception, Error> {
    const PROGRAM: u64 = 0x1000_0000;
    computer::check()?;
    let channels = Channels::new().map_err(cannot_start)?;
    // The program maps no file, so any descriptor serves as the node's memory.
    let mut stub = Stub::spawn(&channels, channels.file.as_fd())?;
    let protection = (PROT_READ | PROT_WRITE | PROT_EXEC) as u64;
    let flags = (MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED) as u64;
    stub.call(Sysno::mmap, [PROGRAM, PAGE, protection, flags]);
    for (address, unit) in (PROGRAM..).step_by(size_of::<Unit>()).zip(SYSTEM_CALL) {
        stub.patch(address, unit);
    }
    let mechanism = stub.mechanism()?;
    let mut registers = Registers::at(PROGRAM, PROGRAM + PAGE);
    registers.general[NUMBER] = Sysno::exit_group.id() as u64;
    stub.message().registers.copy_from(&registers);
    stub.resume()?;
    match stub.message().trap.signal {
        libc::SIGSYS if mechanism == BY_DISPATCH => Ok(Interception::Dispatch),
        libc::SIGSYS => Ok(Interception::Seccomp),
        _ => Err(Error(format!("this computer does not report system calls; {OTHER_COMPUTER}"))),
    }
}
