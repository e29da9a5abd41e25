//! The native system calls that only this processor has.

use stormglass_kernel::Errno;
use stormglass_kernel::calls::{Memory, Sysno};

use crate::memory::USABLE;
use crate::native::{VFORK, set_result};
use crate::processes::Next;
use crate::thread::Thread;
use crate::{End, Processes};

impl Processes {
    /// Carries out a native call that only this processor has. `None` if it is none.
    pub(crate) fn own_call(
        &mut self,
        thread: &mut Thread,
        name: Sysno,
    ) -> Option<Result<Next, End>> {
        let [operation, address, ..] = thread.registers.arguments();
        Some(match name {
            Sysno::fork => self.clone_task(thread, libc::SIGCHLD, [0; 4]),
            Sysno::vfork => self.clone_task(thread, VFORK, [0; 4]),
            Sysno::arch_prctl => self.arch_prctl(thread, operation as u32, address),
            _ => return None,
        })
    }

    fn arch_prctl(
        &mut self,
        thread: &mut Thread,
        operation: u32,
        address: u64,
    ) -> Result<Next, End> {
        const SET_GS: u32 = 0x1001;
        const SET_FS: u32 = 0x1002;
        const GET_FS: u32 = 0x1003;
        const GET_GS: u32 = 0x1004;
        let result = match operation {
            SET_FS if address >= USABLE.end => Err(Errno::EPERM),
            SET_FS => {
                thread.registers.storage = address;
                Ok(())
            }
            GET_FS => {
                thread.space.borrow_mut().write(address, &thread.registers.storage.to_le_bytes())
            }
            SET_GS | GET_GS => {
                return self.refuse(thread, "arch_prctl for the segment GS".to_owned());
            }
            // The others concern features that the simulated processor lacks.
            _ => Err(Errno::EINVAL),
        };
        Ok(set_result(thread, result.map(|()| 0)))
    }
}
