//! The processes of nodes: each is a kernel, and the fibers that run on it.

use std::any::{Any, TypeId};
use std::ffi::c_void;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::{null, null_mut};
use std::sync::PoisonError;

use stormglass_kernel::files::Files;
use stormglass_kernel::internal::Reason;
use stormglass_kernel::{Kernel, ThreadId};
use stormglass_machine::FaultFamily;
use stormglass_machine::internal::Point;

use crate::calls::traps;
use crate::ends::{Ended, Panic, exit_status};
use crate::fibers::fiber::Fiber;
use crate::library::{fast, start};
use crate::memory::heap;
use crate::node::access::{ask, suspend, with};
use crate::node::panics::{keep_panics, message_of, watch_hook};
use crate::node::references;
use crate::node::state::{State, Work};
use crate::system::forked;
use crate::system::forked::TURN;
use crate::system::switches::is_simulated;
use crate::tasks::list::Tasks;

/// A running program with its threads, on a simulated operating system.
///
/// Dropping it ends the program as a crash does: no destructor runs.
pub struct Process(pub(crate) *mut State);

/// Shows a value to the properties of a simulation. It replaces an earlier one of the same type. Outside
/// of a simulation, nothing happens.
///
/// Each node has its own statics. So the value must not have a reference into a changeable static, such as a
/// `OnceLock`, behind a pointer such as an `Arc` or a `Vec`: a read is undefined behaviour. Publish a copy.
pub fn publish<T: Any>(mut value: T) {
    references::export(&mut value);
    // The earlier value is dropped inside of the node.
    with(|state| {
        let mut earlier = state.published.insert(TypeId::of::<T>(), Box::new(value))?;
        state.statics.inner_mirror.inspect(|mirror| mirror.release(&mut *earlier));
        Some(earlier)
    });
}

/// Returns the parameters of a fault of this family, if one occurs at this call. The program then carries it out.
/// No other thread runs meanwhile. Always `None` outside of a simulation and after the fault phase.
pub fn fault<const N: usize>(family: &FaultFamily<N>) -> Option<[u64; N]> {
    with(|state| state.asking = Some((Fiber::thread_id(), *family.point())))?;
    suspend();
    with(|state| state.fault.take())??.first_chunk().copied()
}

/// The last value of this type that the calling program has [published](publish).
pub fn last_published<T: Any + Clone>() -> Option<T> {
    with(|state| state.published.get(&TypeId::of::<T>())?.downcast_ref().cloned())?
}

/// Calls a function during which no other thread runs. It must not wait, and its calls reach the real system.
pub fn uninterrupted<T>(work: impl FnOnce() -> T) -> T {
    if is_simulated() { with(|_| work()).expect("the thread is simulated") } else { work() }
}

/// True if the node of the calling program is in a graceful stop.
pub fn is_stopping() -> bool {
    with(|state| state.kernel.is_stopping()) == Some(true)
}

impl Process {
    /// Creates a process whose first thread will call `main`.
    ///
    /// # Panics
    ///
    /// If no thread can be created.
    pub fn new(mut kernel: Kernel, main: impl FnOnce() + 'static) -> Process {
        keep_panics();
        // As the runtime of Rust does before `main`.
        kernel.ignore_signal(libc::SIGPIPE);
        let state = Box::into_raw(Box::new(State::new(kernel)));
        // SAFETY: the state has just been created, and no thread runs on it yet.
        unsafe {
            (*state).own = state;
            if can_create_threads() {
                begin(&mut *state, Box::new(main));
            }
        }
        Process(state)
    }

    /// Lets a thread unwind after each panic for which `tolerates` returns true. Any other panic ends the program.
    pub fn tolerate_panics(&mut self, tolerates: impl FnMut(&Panic, &Kernel) -> bool + 'static) {
        // SAFETY: no thread of the process runs while the simulation does.
        unsafe { (*self.0).tolerates = Box::new(tolerates) };
    }

    /// True unless it shares the statics of the test. Only then may its threads be preempted.
    #[doc(hidden)]
    #[inline]
    pub fn has_own_statics(&self) -> bool {
        // SAFETY: no thread of the process runs while the simulation does.
        unsafe { (*self.0).has_own_statics }
    }

    /// The operating system.
    #[inline]
    pub fn kernel(&mut self) -> &mut Kernel {
        // SAFETY: no thread of the process runs while the simulation does, and it has this reference only.
        unsafe { &mut (*self.0).kernel }
    }

    /// The operating system, for reading.
    #[doc(hidden)]
    pub fn peek_kernel(&self) -> &Kernel {
        // SAFETY: no thread of the process runs while the simulation does.
        unsafe { &(*self.0).kernel }
    }

    /// Its async tasks.
    #[doc(hidden)]
    #[inline]
    pub fn tasks(&mut self) -> &mut Tasks {
        // SAFETY: no thread of the process runs while the simulation does, and it has this reference only.
        unsafe { &mut (*self.0).tasks }
    }

    /// True if it has had more than one async task.
    #[doc(hidden)]
    pub fn has_several_tasks(&self) -> bool {
        // SAFETY: no thread of the process runs while the simulation does.
        unsafe { (*self.0).tasks.are_several() }
    }

    /// Number of the threads after its first one that have looked up a name.
    #[doc(hidden)]
    pub fn resolving_threads(&self) -> usize {
        // SAFETY: no thread of the process runs while the simulation does.
        unsafe { (*self.0).resolvers.range(ThreadId(1)..).count() }
    }

    /// See [`Kernel::copy_files`].
    pub fn copy_files(&self) -> Files {
        self.peek_kernel().copy_files()
    }

    /// The last value of this type that the program has [published](publish).
    pub fn published<T: Any>(&self) -> Option<&T> {
        // SAFETY: no thread of the process runs while the simulation does.
        unsafe { (*self.0).published.get(&TypeId::of::<T>())?.downcast_ref() }
    }

    /// Calls a function on a thread of the process with the next [`run`](Process::run). It must not wait.
    pub fn call(&mut self, work: impl FnOnce() + 'static) {
        // SAFETY: no thread of the process runs while the simulation does, and it has this reference only.
        let state = unsafe { &mut *self.0 };
        state.calls.push_back(Box::new(work));
        state.kernel.wake_for(Reason::Request, 1);
        if !std::mem::replace(&mut state.answers_calls, true) && can_create_threads() {
            begin(state, Box::new(answer_calls));
        }
    }

    /// What the program has printed since the last call.
    #[inline]
    pub fn take_printed(&mut self) -> String {
        // SAFETY: no thread of the process runs while the simulation does, and it has this reference only.
        let state = unsafe { &mut *self.0 };
        let printed = state.kernel.take_printed();
        state.last_output.as_mut().map_or(printed, std::mem::take)
    }

    /// Decides the [`fault`] for which a thread has asked. Returns false if none has.
    #[doc(hidden)]
    #[inline]
    pub fn decide_fault(&mut self, fires: impl FnOnce(&Point) -> Option<[u64; 4]>) -> bool {
        // SAFETY: no thread of the process runs while the simulation does, and it has this reference only.
        let state = unsafe { &mut *self.0 };
        state.fault = state.asking.and_then(|(_, point)| fires(&point));
        state.asking.is_some()
    }

    /// Lets all threads run until each waits, or until one asks for a [`fault`].
    ///
    /// # Errors
    ///
    /// If the program ends by itself, or cannot run on this computer. It must not be run again.
    // After a change of stacks, the processor mispredicts the return from each function.
    #[inline(always)]
    pub fn run(&mut self) -> Result<(), Ended> {
        // Programs share locks with those of other simulations, such as that of the standard output. A
        // thread that waited for one would wait in virtual time, which does not advance for that.
        // SAFETY: no thread of the process runs while the simulation does.
        let is_alone = unsafe { (*self.0).has_own_statics };
        let _turn = (!is_alone).then(|| TURN.lock().unwrap_or_else(PoisonError::into_inner));
        self.prepare()
            .map_err(|message| Ended::Panicked(Panic { place: "start".to_owned(), message }))?;
        // SAFETY: only the code of the program uses statics until they are exchanged again.
        unsafe {
            let room = (*self.0).check_room();
            (*self.0).statics.enter();
            let outer = (*self.0).environment.enter();
            if is_alone {
                heap::activate(room);
            }
            let result = Self::run_threads(self.0);
            if is_alone {
                (*self.0).allocated += room - heap::deactivate();
            }
            if let Some(wanted) = &mut (*self.0).breakpoints {
                wanted.disarm(&(*self.0).kernel);
            }
            outer.restore();
            (*self.0).statics.leave();
            result
        }
    }

    /// Returns the reason for which the program must not run, if there is one.
    #[inline(always)]
    fn prepare(&self) -> Result<(), String> {
        if let Some(obstacle) = start::obstacle() {
            return Err(obstacle.to_owned());
        }
        // SAFETY: no thread of the process runs while the simulation does.
        if unsafe { (*self.0).has_own_statics } && forked::has_other_threads() {
            let message = "the process of a seed has started a thread outside of its nodes, which would see \
                their statics. Join it before the next step";
            return Err(message.to_owned());
        }
        traps::turn_on()
    }

    /// # Safety
    ///
    /// The state is that of a process, and nothing else uses it.
    #[inline(always)]
    unsafe fn run_threads(state: *mut State) -> Result<(), Ended> {
        // SAFETY: each reference ends before a fiber runs. A thread that can run is suspended.
        unsafe {
            if (*state).has_own_statics && (*state).panicking == 0 {
                watch_hook();
            }
            (*state).plant_breakpoints();
            let mut asked = (*state).asking.take().map(|(thread, _)| thread);
            loop {
                if let Some((_, status)) = (*state).kernel.take_ended() {
                    (*state).end(Ended::Exited(exit_status(status)));
                }
                if let Some(excess) = (*state).kernel.excess() {
                    let (place, message) = (excess.place(), excess.to_string());
                    return Err(Ended::Panicked(Panic { place, message }));
                }
                if let Some(ended) = &(*state).ended {
                    return Err(ended.clone());
                }
                if (*state).asking.is_some() {
                    return Ok(());
                }
                let next =
                    if asked.is_some() { asked.take() } else { (*state).kernel.next_runnable() };
                let Some(place) = next.map(|thread| thread.0 as usize) else { return Ok(()) };
                let fiber = (&mut (*state).fibers)[place].as_deref_mut();
                Fiber::resume(fiber.expect("a thread that can run was not joined"));
                (&mut (*state).fibers)[place].take_if(|it| it.has_finished && it.is_detached);
            }
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // SAFETY: the simulation runs, so no thread of the process does, and none will.
        let state = unsafe { Box::from_raw(self.0) };
        if !state.has_own_statics {
            traps::release_counter();
        }
    }
}

/// Does the work that the simulation has for the process.
fn answer_calls() {
    ask(|kernel| kernel.mark_helper(Fiber::thread_id()));
    // The program does not know this thread, so it gets no signal.
    let all = u64::MAX;
    // SAFETY: the set has 8 bytes.
    unsafe {
        fast::call(libc::SYS_rt_sigprocmask, [libc::SIG_BLOCK as u64, &raw const all as u64, 0, 8])
    };
    loop {
        while let Some(work) = with(|state| state.calls.pop_front()).flatten() {
            work();
        }
        ask(|kernel| kernel.wait_for(Fiber::thread_id(), Reason::Request, None));
        suspend();
    }
}

/// False if no program can run. [`Process::run`] then returns the reason.
fn can_create_threads() -> bool {
    start::obstacle().is_none() && traps::simulates_direct_calls()
}

/// Creates a thread for work of the simulation.
fn begin(state: &mut State, work: Work) {
    let argument = Box::into_raw(Box::new(work)).cast();
    // SAFETY: the routine takes such a box.
    let created = unsafe { state.create_thread(null(), do_work, argument) };
    created.unwrap_or_else(|error| panic!("no thread can be created: error {error}"));
}

/// The start routine of threads that the simulation creates.
extern "C-unwind" fn do_work(work: *mut c_void) -> *mut c_void {
    // SAFETY: `begin` has made it of such a box.
    let work = unsafe { *Box::from_raw(work.cast::<Work>()) };
    if let Err(payload) = catch_unwind(AssertUnwindSafe(work)) {
        let message = message_of(&*payload);
        with(|state| {
            // `resume_unwind` calls no hook.
            let seen = state.panicked.take().filter(|panic| panic.message == message);
            state.end(Ended::Panicked(seen.unwrap_or(Panic { place: "main".to_owned(), message })));
        });
    }
    null_mut()
}
