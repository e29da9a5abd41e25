//! Creates and ends the threads of nodes. The C library does the rest, by futexes.

use libc::{c_char, c_int, c_void, pthread_attr_t, pthread_key_t, pthread_t};
use stormglass_kernel::Wait;

use crate::fiber::{Fiber, PAGE, Routine};
use crate::guard::Guard;
use crate::preemption::pass_call;
use crate::real::{real, symbols};
use crate::state::{State, ask, is_simulated, stop, with};
use crate::{fast, fork, objects, traps};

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
        let mut fiber = Fiber::new(attributes, routine, argument, self.own)?;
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
    fn detach(&mut self, thread: pthread_t, is_joined: bool) -> bool {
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
        kernel.wake(Wait::Futex(word as usize), usize::MAX);
        kernel.end_thread(Fiber::thread_id());
    });
    stop()
}

/// Creates a thread: see `pthread_create(3)`.
///
/// # Safety
///
/// As for the function of the C library.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pthread_create(
    thread: *mut pthread_t,
    attributes: *const pthread_attr_t,
    routine: Routine,
    argument: *mut c_void,
) -> c_int {
    // SAFETY: the caller's.
    unsafe {
        if !is_simulated() {
            traps::release_counter();
            return fork::create_real_thread(thread, attributes, routine, argument);
        }
        let guard = Guard::enter();
        let created = with(|state| state.create_thread(attributes, routine, argument));
        let created = created.expect("the thread is simulated").map(|id| thread.write(id));
        if ask(|kernel| kernel.excess().is_some()) {
            stop();
        }
        with(State::plant_breakpoints);
        pass_call(&guard, libc::SYS_clone as u64, true);
        created.err().unwrap_or(0)
    }
}

/// Defines functions that join a thread as those of the C library do, and then free its stack.
macro_rules! joins {
    ($(fn $name:ident($($argument:ident: $type:ty),*);)*) => {
        symbols! {$(
            fn $name(thread: pthread_t, $($argument: $type),*) -> c_int {
                let join = real!($name as fn(pthread_t, $($type),*) -> c_int);
                // SAFETY: the caller's.
                let error = unsafe { join(thread, $($argument),*) };
                if error == 0 {
                    with(|state| state.detach(thread, true));
                }
                error
            }
        )*}
    };
}

joins! {
    fn pthread_join(result: usize);
    fn pthread_tryjoin_np(result: usize);
    fn pthread_timedjoin_np(result: usize, until: usize);
    fn pthread_clockjoin_np(result: usize, clock: c_int, until: usize);
}

symbols! {
    fn pthread_detach(thread: pthread_t) -> c_int {
        if with(|state| state.detach(thread, false)) == Some(true) { 0 } else { libc::ESRCH }
    }

    fn pthread_getattr_np(thread: pthread_t, attributes: *mut pthread_attr_t) -> c_int {
        let get = real!(pthread_getattr_np as fn(pthread_t, *mut pthread_attr_t) -> c_int);
        // SAFETY: the caller's. glibc does not know the page below a stack that it has not made itself.
        unsafe {
            match get(thread, attributes) {
                0 => libc::pthread_attr_setguardsize(attributes, PAGE),
                error => error,
            }
        }
    }

    /// A thread can only name itself.
    fn pthread_setname_np(thread: pthread_t, name: *const c_char) -> c_int {
        // SAFETY: the caller's.
        unsafe {
            if thread == libc::pthread_self() {
                fast::call(libc::SYS_prctl, [libc::PR_SET_NAME as u64, name as u64]);
            }
        }
        0
    }

    /// The real process has 1,024 keys. Those that only the statics of a node know are deleted at its end.
    fn pthread_key_create(key: *mut pthread_key_t, destructor: usize) -> c_int {
        let create = real!(pthread_key_create as fn(*mut pthread_key_t, usize) -> c_int);
        // SAFETY: the caller's.
        let error = unsafe { create(key, destructor) };
        if error == 0 && [destructor, key as usize].into_iter().any(objects::is_exchanged) {
            // SAFETY: the function has written it.
            with(|state| state.keys.extend(state.has_own_statics.then(|| unsafe { *key })));
        }
        error
    }

    fn pthread_key_delete(key: pthread_key_t) -> c_int {
        with(|state| state.keys.retain(|own| *own != key));
        let delete = real!(pthread_key_delete as fn(pthread_key_t) -> c_int);
        // SAFETY: the caller's.
        unsafe { delete(key) }
    }
}
