//! Follows the code of a process.

use stormglass_kernel::calls::Sysno;

use super::registers::{RAX, RIP, Registers};
use crate::memory::Space;

/// Number of system calls for which `CPUID` traps after a process has first generated code. Java asks it there,
/// at its start. For longer it would cost too much: each call takes twice as long.
const WATCHED_CALLS: u32 = 1000;

impl Space {
    /// Notes that the process makes a system call.
    pub(crate) fn count_call(&mut self, registers: &Registers) {
        // Unwinders recognize the return from a signal handler by its instructions.
        if registers.general[RAX] != Sysno::rt_sigreturn.id() as u64 {
            self.count_call_at(registers.general[RIP]);
        }
        if let Some(left @ 1..) = self.code.watched_calls {
            self.code.watched_calls = Some(left - 1);
            if left == 1 {
                self.trap_cpuid(false);
            }
        }
    }

    /// Notes that the process has code that was not scanned.
    pub(crate) fn note_generated_code(&mut self) {
        if self.code.watched_calls.is_none() {
            self.code.watched_calls = Some(WATCHED_CALLS);
            self.trap_cpuid(true);
        }
    }

    /// Only some processors can do this.
    fn trap_cpuid(&mut self, traps: bool) {
        const ARCH_SET_CPUID: u64 = 0x1012;
        let _ = self.stub.try_call(Sysno::arch_prctl, [ARCH_SET_CPUID, (!traps).into()]);
    }
}
