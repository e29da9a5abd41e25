//! The stacks on which signal handlers run.

use stormglass_kernel::{Delivery, Errno, Result};

/// The stack that gets the frame of a signal.
pub(crate) struct HandlerStack<'a> {
    /// The frame lies below this address.
    pub(crate) top: u64,
    delivery: &'a Delivery,
    was_on_alternate: bool,
    is_alternate: bool,
}

impl HandlerStack<'_> {
    /// Chooses the stack for a thread whose functions may use so many bytes below its stack pointer.
    pub(crate) fn choose(delivery: &Delivery, pointer: u64, red_zone: u64) -> HandlerStack<'_> {
        let alternate = delivery.alternate_stack;
        let was_on_alternate = alternate.contains(pointer);
        let switches = delivery.flags & libc::SA_ONSTACK as u64 != 0
            && alternate.size > 0
            && !was_on_alternate;
        let top = if switches {
            alternate.address.wrapping_add(alternate.size)
        } else {
            pointer.wrapping_sub(red_zone)
        };
        HandlerStack { top, delivery, was_on_alternate, is_alternate: switches || was_on_alternate }
    }

    /// The `stack_t` in a frame at an address. Fails if the frame overflows the alternate stack.
    pub(crate) fn describe(&self, frame: u64) -> Result<[u64; 3]> {
        let alternate = self.delivery.alternate_stack;
        if self.is_alternate && !alternate.contains(frame) {
            return Err(Errno::EFAULT);
        }
        let state = match alternate.size {
            0 => libc::SS_DISABLE,
            _ if self.was_on_alternate => libc::SS_ONSTACK,
            _ => 0,
        };
        Ok([alternate.address, state as u64, alternate.size])
    }
}
