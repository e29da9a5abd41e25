//! Tells the kernel's survey which memory the instructions at breakpoints use.
//!
//! An instruction has written its operand if the value there has changed. A function without breakpoints, such as
//! `pthread_mutex_lock` or `free`, is judged in the same way by its first argument. So no decoder needs to know the effects of
//! instructions, and no list names the functions of locks.

use stormglass_kernel::Kernel;
use stormglass_kernel::calls::Memory;
use stormglass_kernel::internal::preemption::{Access, PreemptionPoint};

use crate::memory::{PAGE, Space};
use crate::protocol::SP;
use crate::thread::{Thread, Watch};

/// The addresses around the stack pointer that count as the thread's own stack: so many below it, and so many above.
const OWN_STACK: (u64, u64) = (256, 16 << 10);

impl Watch {
    /// `None` if no thread can change the memory at the address.
    pub(crate) fn new(
        (space, thread): (&mut Space, &Thread),
        place: PreemptionPoint,
        address: u64,
        is_read: bool,
    ) -> Option<Watch> {
        space.regions.at(address).filter(|region| region.protection & libc::PROT_WRITE != 0)?;
        let lowest = thread.registers.general[SP].wrapping_sub(OWN_STACK.0);
        let is_local = address.wrapping_sub(lowest) < OWN_STACK.1;
        let values = [value_at(space, address); 2];
        Some(Watch {
            address,
            access: Access { place, thread: thread.id, values, is_local },
            is_read,
        })
    }

    /// Notes the access, after the thread has run.
    pub(crate) fn conclude(self, space: &mut Space, kernel: &mut Kernel) {
        let Some(is_shared) = space.regions.at(self.address).map(|it| it.is_shared) else { return };
        let values @ [before, after] = [self.access.values[0], value_at(space, self.address)];
        match is_shared {
            _ if before == after && !self.is_read => {}
            true => kernel.note_shared_mapping(self.access.place),
            false => kernel.note_access(self.address, Access { values, ..self.access }),
        }
    }
}

/// The four bytes from an address on, as far as they lie in its page. More would often include a neighbour, and most changes of a
/// longer value also change these.
fn value_at(space: &mut Space, address: u64) -> u64 {
    let (mut value, in_page) = ([0; 8], PAGE - address % PAGE);
    // An unreadable value stays zeros.
    let _ = space.read(address, &mut value[..in_page.min(4) as usize]);
    u64::from_le_bytes(value)
}
