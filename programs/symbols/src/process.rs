//! The processes of nodes: each is a kernel, and the fibers that run on it.

use std::any::{Any, TypeId};
use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::{null, null_mut};
use std::sync::{Mutex, PoisonError};

use libc::c_void;
use stormglass_kernel::{Kernel, Reported, ThreadId, Wait, Woken};
use stormglass_machine::{FaultFamily, Point, Time};

use crate::direct::Watched;
use crate::fiber::{Fiber, Routine};
use crate::folders::Lists;
use crate::panics::{
    Panic, end_after_panic_of_system, keep_panics, message_of, wrap_hook_of_program,
};
use crate::statics::Statics;

/// Work for a thread of a process.
type Work = Box<dyn FnOnce()>;

/// Returns true if a program may continue after a panic.
type Tolerance = Box<dyn FnMut(&Panic, &Kernel) -> bool>;

/// Held by the simulation whose programs run.
pub(crate) static TURN: Mutex<()> = Mutex::new(());

/// A running program with its threads, on a simulated operating system.
///
/// Dropping it ends the program as a crash does: no destructor runs.
pub struct Process(*mut State, Statics);

/// What the C functions use. Only one thread of the whole simulation runs at a time, and none keeps a
/// reference while it lets others run.
pub(crate) struct State {
    pub(crate) kernel: Kernel,
    /// By thread. Nothing if the thread was joined.
    pub(crate) fibers: Vec<Option<Box<Fiber>>>,
    /// Work for the thread that does nothing else.
    calls: VecDeque<Work>,
    /// There is such a thread.
    answers_calls: bool,
    pub(crate) has_own_statics: bool,
    tolerates: Tolerance,
    /// The last panic of any thread that was tolerated.
    panicked: Option<Panic>,
    /// Number of threads that wait in the middle of a panic.
    panicking: u32,
    /// The end of the program.
    ended: Option<Ended>,
    /// What it has printed since the simulation has taken the last text.
    printed: Vec<u8>,
    /// The folders that it lists.
    pub(crate) lists: Lists,
    /// Buffer for the descriptors that are ready.
    pub(crate) reported: Vec<Reported>,
    /// What the program has published, by type.
    published: BTreeMap<TypeId, Box<dyn Any>>,
    /// The thread that has asked for a [`fault`]. It continues before all others.
    asking: Option<(ThreadId, Point)>,
    /// The parameters of that fault, if it occurs.
    fault: Option<[u64; 4]>,
}

/// The end of a program by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ended {
    /// A panic was not [tolerated](Process::tolerate_panics), or has ended the main function.
    Panicked(Panic),
    /// It has exited with this status.
    Exited(i32),
    /// It has made a system call that is not simulated, without the C library.
    Escaped {
        /// Name of the call.
        call: String,
        /// The line of source that has made it, or that has called a function for it.
        caller: String,
    },
}

/// Most bytes of output that are kept until the simulation takes them.
const MOST_PRINTED: usize = 64 * 1024;

impl State {
    /// Keeps what the program prints before its end.
    pub(crate) fn print(&mut self, bytes: &[u8]) {
        if self.ended.is_some() {
            return;
        }
        let room = MOST_PRINTED.saturating_sub(self.printed.len());
        self.printed.extend_from_slice(&bytes[..bytes.len().min(room)]);
    }

    /// Notes a panic. Ends the program and returns false unless the panic is tolerated.
    pub(crate) fn continues_after(&mut self, panic: Panic) -> bool {
        self.print(format!("panicked at {}: {}\n", panic.place, panic.message).as_bytes());
        if self.ended.is_none() && (self.tolerates)(&panic, &self.kernel) {
            self.panicked = Some(panic);
            return true;
        }
        self.end(Ended::Panicked(panic));
        false
    }

    /// Ends the program as soon as the calling thread waits. Only its first end counts.
    pub(crate) fn end(&mut self, ended: Ended) {
        self.ended.get_or_insert(ended);
    }
}

/// Shows a value to the properties of a simulation. It replaces an earlier one of the same type. Outside
/// of a simulation, nothing happens.
pub fn publish<T: Any>(value: T) {
    with(|state| state.published.insert(TypeId::of::<T>(), Box::new(value)));
}

/// Returns the parameters of a fault of this family, if one occurs at this call. The program then carries it out.
/// No other thread runs meanwhile. Always `None` outside of a simulation and after the fault phase.
pub fn fault<const N: usize>(family: &FaultFamily<N>) -> Option<[u64; N]> {
    let fiber = Fiber::current();
    if fiber.is_null() {
        return None;
    }
    // SAFETY: the current fiber is alive. No reference to the state exists while it is suspended.
    unsafe {
        let state = (*fiber).owner;
        (*state).asking = Some(((*fiber).id, *family.point()));
        suspend(state);
        (*state).fault.take()?.first_chunk().copied()
    }
}

/// The last value of this type that the calling program has [published](publish).
#[doc(hidden)]
pub fn last_published<T: Any + Clone>() -> Option<T> {
    with(|state| state.published.get(&TypeId::of::<T>())?.downcast_ref().cloned())?
}

impl Process {
    /// Creates a process whose first thread will call `main`.
    ///
    /// # Panics
    ///
    /// If no thread can be created.
    pub fn new(kernel: Kernel, main: impl FnOnce() + 'static) -> Process {
        keep_panics();
        let statics = Statics::new();
        let state = Box::into_raw(Box::new(State {
            kernel,
            fibers: Vec::new(),
            calls: VecDeque::new(),
            answers_calls: false,
            has_own_statics: statics.are_separate(),
            tolerates: Box::new(|_, _| false),
            panicked: None,
            panicking: 0,
            ended: None,
            printed: Vec::new(),
            lists: Lists::new(),
            reported: Vec::new(),
            published: BTreeMap::new(),
            asking: None,
            fault: None,
        }));
        // SAFETY: the state has just been created, and no thread runs on it yet.
        unsafe { begin(state, Box::new(main)) };
        Process(state, statics)
    }

    /// Lets a thread unwind after each panic for which `tolerates` returns true. Any other panic ends the program.
    pub fn tolerate_panics(&mut self, tolerates: impl FnMut(&Panic, &Kernel) -> bool + 'static) {
        // SAFETY: no thread of the process runs while the simulation does.
        unsafe { (*self.0).tolerates = Box::new(tolerates) };
    }

    /// The operating system.
    pub fn kernel(&mut self) -> &mut Kernel {
        // SAFETY: no thread of the process runs while the simulation does, and it has this reference only.
        unsafe { &mut (*self.0).kernel }
    }

    /// The last value of this type that the program has [published](publish).
    pub fn published<T: Any>(&self) -> Option<&T> {
        // SAFETY: no thread of the process runs while the simulation does.
        unsafe { (*self.0).published.get(&TypeId::of::<T>())?.downcast_ref() }
    }

    /// Calls a function on a thread of the process with the next [`run`](Process::run). It must not wait.
    pub fn call(&mut self, work: impl FnOnce() + 'static) {
        // SAFETY: no thread of the process runs while the simulation does, and the reference ends here.
        let has_thread = unsafe {
            let state = &mut *self.0;
            state.calls.push_back(Box::new(work));
            state.kernel.wake(Wait::Futex(CALLS), 1);
            std::mem::replace(&mut state.answers_calls, true)
        };
        if !has_thread {
            // SAFETY: as above.
            unsafe { begin(self.0, Box::new(answer_calls)) };
        }
    }

    /// What the program has printed since the last call.
    pub fn take_printed(&mut self) -> String {
        // SAFETY: no thread of the process runs while the simulation does.
        let printed = unsafe { std::mem::take(&mut (*self.0).printed) };
        String::from_utf8_lossy(&printed).into_owned()
    }

    /// Decides the [`fault`] for which a thread has asked. Returns false if none has.
    #[doc(hidden)]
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
    /// If the program ends by itself. It must not be run again.
    pub fn run(&mut self) -> Result<(), Ended> {
        // Programs share locks with those of other simulations, such as that of the standard output. A
        // thread that waited for one would wait in virtual time, which does not advance for that.
        let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
        // SAFETY: only the code of the program uses statics until they are exchanged again.
        unsafe {
            self.1.exchange();
            let result = Self::run_threads(self.0);
            self.1.exchange();
            result
        }
    }

    /// # Safety
    ///
    /// The state is that of a process, and nothing else uses it.
    unsafe fn run_threads(state: *mut State) -> Result<(), Ended> {
        // SAFETY: each reference ends before a fiber runs. A thread that can run is suspended.
        unsafe {
            if (*state).has_own_statics && (*state).panicking == 0 {
                keep_panics();
                wrap_hook_of_program(None);
            }
            let mut asked = (*state).asking.take().map(|(thread, _)| thread);
            while (*state).asking.is_none()
                && let Some(thread) = asked.take().or_else(|| (*state).kernel.next_runnable())
            {
                let fiber = (&mut (*state).fibers)[thread.0 as usize].as_deref_mut();
                let fiber: *mut Fiber = fiber.expect("a thread that can run was not joined");
                let watched = Watched::new();
                let has_finished = Fiber::resume(fiber);
                drop(watched);
                if let Some(ended) = (*state).ended.take() {
                    return Err(ended);
                }
                if has_finished {
                    (*state).kernel.wake(Wait::Thread(thread), usize::MAX);
                    if (*fiber).is_detached {
                        join(state, thread);
                    }
                }
            }
        }
        Ok(())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // SAFETY: the simulation runs, so no thread of the process does, and none will.
        let state = unsafe { *Box::from_raw(self.0) };
        // The parked threads look at their fibers.
        std::mem::forget(state.fibers);
    }
}

/// Any address that no program uses.
const CALLS: usize = 1;

/// Does the work that the simulation has for the process.
fn answer_calls() {
    loop {
        while let Some(work) = with(|state| state.calls.pop_front()).flatten() {
            work();
        }
        pause(Wait::Futex(CALLS), None);
    }
}

/// Creates a thread for work of the simulation.
///
/// # Safety
///
/// Nothing else uses the state.
unsafe fn begin(state: *mut State, work: Work) {
    let argument = Box::into_raw(Box::new(work)).cast();
    // SAFETY: the caller's, and the routine takes such a box.
    let created = unsafe { create_thread(state, null(), do_work, argument) };
    created.unwrap_or_else(|error| panic!("no thread can be created: error {error}"));
}

/// The start routine of threads that the simulation creates.
extern "C" fn do_work(work: *mut c_void) -> *mut c_void {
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

/// Creates a thread of a process. It runs when all others wait.
///
/// # Safety
///
/// Nothing else uses the state, and the other arguments are those of `pthread_create(3)`.
pub(crate) unsafe fn create_thread(
    state: *mut State,
    attributes: *const libc::pthread_attr_t,
    routine: Routine,
    argument: *mut c_void,
) -> Result<libc::pthread_t, libc::c_int> {
    let mut fiber = Fiber::new(attributes, routine, argument)?;
    fiber.owner = state;
    let thread = fiber.thread();
    // SAFETY: the caller's.
    let state = unsafe { &mut *state };
    fiber.id = state.kernel.create_thread();
    state.fibers.push(Some(fiber));
    Ok(thread)
}

/// Removes a thread that has finished. Returns the result of its routine.
///
/// # Safety
///
/// Nothing else uses the state, and the thread has finished.
pub(crate) unsafe fn join(state: *mut State, thread: ThreadId) -> *mut c_void {
    // SAFETY: the caller's.
    let fiber = unsafe { (&mut (*state).fibers)[thread.0 as usize].take() };
    fiber.expect("a thread is joined once").join()
}

/// The state of the process to which the calling thread belongs, or null.
#[inline]
pub(crate) fn current() -> *mut State {
    let fiber = Fiber::current();
    // SAFETY: the current fiber is alive.
    if fiber.is_null() { null_mut() } else { unsafe { (*fiber).owner } }
}

/// True if the calling thread belongs to a node.
#[inline]
pub(crate) fn is_simulated() -> bool {
    !Fiber::current().is_null()
}

/// Gives the state of the calling thread's process to a function. Nothing if it belongs to none.
///
/// Meanwhile the thread counts as one of the simulation: it gets the functions of the C library. A panic of
/// the function ends the program, since it cannot unwind through the C function that the program has called.
#[inline]
pub(crate) fn with<T>(work: impl FnOnce(&mut State) -> T) -> Option<T> {
    let fiber = Fiber::current();
    if fiber.is_null() {
        return None;
    }
    OUTSIDE.set(fiber);
    Fiber::set_current(null_mut());
    // SAFETY: the calling thread is the only one that runs, and cannot let others run before `work` ends.
    let state = unsafe { &mut *(*fiber).owner };
    let Ok(done) = catch_unwind(AssertUnwindSafe(|| work(state))) else {
        end_after_panic_of_system()
    };
    return_inside();
    Some(done)
}

thread_local! {
    /// The fiber of the calling thread, while that counts as one of the simulation.
    static OUTSIDE: Cell<*mut Fiber> = const { Cell::new(null_mut()) };
}

/// True if the calling thread belongs to a node, and is in a call of [`with`].
pub(crate) fn is_outside() -> bool {
    !OUTSIDE.get().is_null()
}

/// Lets a thread that [is outside](is_outside) count as one of its node again.
#[inline]
pub(crate) fn return_inside() {
    Fiber::set_current(OUTSIDE.replace(null_mut()));
}

/// Lets the calling thread wait for ever, since its program has ended.
pub(crate) fn stop() -> ! {
    loop {
        pause(Wait::Sleep, None);
    }
}

/// Returns to the simulation until the calling thread runs again.
///
/// # Safety
///
/// The thread belongs to this state, to which no reference exists.
pub(crate) unsafe fn suspend(state: *mut State) {
    let panicking = u32::from(std::thread::panicking());
    // SAFETY: the caller's.
    unsafe {
        (*state).panicking += panicking;
        Fiber::suspend();
        (*state).panicking -= panicking;
    }
}

/// Lets the calling thread wait. Returns the reason for which it continues.
pub(crate) fn pause(on: Wait, until: Option<Time>) -> Woken {
    let fiber = Fiber::current();
    // SAFETY: only fibers wait, and the current one is alive. No reference to the state exists while it is
    // suspended.
    unsafe {
        let (state, thread) = ((*fiber).owner, (*fiber).id);
        (*state).kernel.wait(thread, on, until);
        suspend(state);
        (*state).kernel.woken(thread)
    }
}

/// Lets all other threads of the process run that can.
pub(crate) fn give_way() {
    let fiber = Fiber::current();
    // SAFETY: as above.
    unsafe {
        (*(*fiber).owner).kernel.give_way((*fiber).id);
        suspend((*fiber).owner);
    }
}
