//! Creates and ends the threads of a node.

use libc::{c_int, c_void, pthread_attr_t, pthread_t};
use stormglass_kernel::internal::Reason;

use crate::fibers::fiber::Fiber;
use crate::node::access::{ask, inspect, stop};
use crate::node::signals;
use crate::node::state::{OWNER, State};
use crate::system::real::Routine;

unsafe extern "C" {
    fn pthread_attr_getdetachstate(attributes: *const pthread_attr_t, state: *mut c_int) -> c_int;
}

impl State {
    /// Creates a thread, which runs when all others wait. It inherits from the calling one if that is a fiber.
    ///
    /// # Safety
    ///
    /// The arguments are those of `pthread_create(3)`.
    pub(crate) unsafe fn create_thread(
        &mut self,
        attributes: *const pthread_attr_t,
        routine: Routine,
        argument: *mut c_void,
    ) -> Result<pthread_t, c_int> {
        let mut fiber = Fiber::new(attributes, routine, argument, prelude)?;
        fiber.set_local(&OWNER, self.own);
        let id = match Fiber::own().is_null() {
            true => self.kernel.create_thread(),
            false => self.kernel.clone_thread(Fiber::thread_id(), 0),
        };
        fiber.identify(id, self.kernel.tid(id));
        if !attributes.is_null() {
            let mut kind = 0;
            // SAFETY: the caller's.
            unsafe { pthread_attr_getdetachstate(attributes, &mut kind) };
            fiber.is_detached = kind == libc::PTHREAD_CREATE_DETACHED;
        }
        let thread = fiber.thread();
        self.fibers.resize_with(id.0 as usize, || None);
        self.fibers.push(Some(fiber));
        Ok(thread)
    }

    /// Frees a thread as soon as it has finished. Returns false if it is none of this node.
    pub(crate) fn detach(&mut self, thread: pthread_t, is_joined: bool) -> bool {
        let is_meant = |fiber: &Fiber| fiber.thread() == thread;
        let slot = self.fibers.iter_mut().rfind(|slot| slot.as_deref().is_some_and(is_meant));
        let Some(slot) = slot else { return false };
        slot.take_if(|fiber| {
            (fiber.is_detached, fiber.is_joined) = (true, is_joined);
            fiber.has_finished
        });
        true
    }
}

/// Ends the calling thread, for the system call `exit`. The C library has run its destructors.
pub(crate) fn finish() -> ! {
    // SAFETY: a fiber that runs is alive.
    let word = unsafe {
        let word = (*Fiber::own()).mark_as_ended();
        (*Fiber::own()).has_finished = true;
        word
    };
    ask(|kernel| {
        kernel.wake_for(Reason::Futex(word as usize), usize::MAX);
        kernel.end_thread(Fiber::thread_id());
    });
    stop()
}

/// The work of a new thread before its start routine.
fn prelude() {
    inspect();
    signals::handle_pending();
}
