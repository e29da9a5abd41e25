//! The state of a node.

use std::any::{Any, TypeId};
use std::backtrace::Backtrace;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ffi::c_void;
use std::rc::Rc;

use stormglass_kernel::{Kernel, ThreadId};
use stormglass_machine::internal::Point;

use crate::ends::{Ended, Panic};
use crate::fibers::fiber::Fiber;
use crate::memory::breakpoints::Wanted;
use crate::memory::environment::Environment;
use crate::memory::heap;
use crate::memory::mappings::Shared;
use crate::memory::statics::Statics;
use crate::tasks::list::Tasks;

/// Work for a thread of a process.
pub(crate) type Work = Box<dyn FnOnce()>;

/// Returns true if a program may continue after a panic.
type Tolerance = Box<dyn FnMut(&Panic, &Kernel) -> bool>;

/// A function that `exit` calls, with its argument.
pub(crate) type AtExit = (unsafe extern "C" fn(*mut c_void), *mut c_void);

/// Work for a thread before it continues.
pub(crate) enum Inspection {
    /// It captures its stack, and stays suspended.
    Stack(Rc<Cell<Option<Backtrace>>>),
    /// It calls the function with an address that it reaches next.
    Pause(Box<dyn FnOnce(u64)>),
}

thread_local! {
    /// For a fiber, the state of its node. Otherwise null.
    pub(crate) static OWNER: Cell<*mut State> = const { Cell::new(std::ptr::null_mut()) };
}

/// The data of the C functions. Only one thread of the whole simulation runs at a time, and none keeps a
/// reference while it lets others run.
pub(crate) struct State {
    /// The address of this state.
    pub(crate) own: *mut State,
    pub(crate) kernel: Kernel,
    /// By thread. Nothing if the thread was joined.
    pub(crate) fibers: Vec<Option<Box<Fiber>>>,
    /// Work for the thread that does nothing else.
    pub(crate) calls: VecDeque<Work>,
    /// There is such a thread.
    pub(crate) answers_calls: bool,
    pub(crate) tasks: Tasks,
    /// The threads that have looked up a name.
    pub(crate) resolvers: BTreeSet<ThreadId>,
    pub(crate) statics: Statics,
    pub(crate) has_own_statics: bool,
    pub(crate) environment: Environment,
    pub(crate) shared: Shared,
    /// Size of its blocks of the heap in bytes, at the end of its last run.
    pub(crate) allocated: i64,
    /// The thread-local keys that no other node knows.
    pub(crate) keys: Vec<libc::pthread_key_t>,
    pub(crate) at_exit: Vec<AtExit>,
    pub(crate) tolerates: Tolerance,
    /// The last panic of any thread that was tolerated.
    pub(crate) panicked: Option<Panic>,
    /// Number of threads that wait in the middle of a panic.
    pub(crate) panicking: u32,
    /// The end of the program.
    pub(crate) ended: Option<Ended>,
    /// The output before that end that the simulation has not taken. Later output is dropped.
    pub(crate) last_output: Option<String>,
    /// What the program has published, by type.
    pub(crate) published: BTreeMap<TypeId, Box<dyn Any>>,
    /// The thread that has asked for a [`fault`](crate::fault). It continues before all others.
    pub(crate) asking: Option<(ThreadId, Point)>,
    /// The parameters of that fault, if it occurs.
    pub(crate) fault: Option<[u64; 4]>,
    /// Work for the next thread that is resumed.
    pub(crate) inspection: Option<Inspection>,
    /// `None` until it has chosen them.
    pub(crate) breakpoints: Option<Wanted>,
}

impl State {
    pub(crate) fn new(kernel: Kernel) -> State {
        let statics = Statics::new();
        let has_own_statics = statics.are_separate();
        State {
            own: std::ptr::null_mut(),
            environment: Environment::new(kernel.launch(), has_own_statics),
            kernel,
            fibers: Vec::new(),
            calls: VecDeque::new(),
            answers_calls: false,
            tasks: Tasks::default(),
            resolvers: BTreeSet::new(),
            statics,
            has_own_statics,
            shared: Shared::default(),
            allocated: 0,
            keys: Vec::new(),
            at_exit: Vec::new(),
            tolerates: Box::new(|_, _| false),
            panicked: None,
            panicking: 0,
            ended: None,
            last_output: None,
            published: BTreeMap::new(),
            asking: None,
            fault: None,
            inspection: None,
            breakpoints: None,
        }
    }

    /// Bytes that it may still allocate. With fewer than none, it has exceeded its limit.
    #[inline]
    pub(crate) fn check_room(&mut self) -> i64 {
        let room = self.kernel.memory_for_processes().min(1 << heap::BITS) as i64 - self.allocated;
        if room < 0 {
            self.kernel.exceed_memory();
        }
        room
    }

    /// Notes a panic. Ends the program and returns false unless the panic is tolerated.
    pub(crate) fn continues_after(&mut self, panic: Panic) -> bool {
        self.kernel.print(format!("panicked at {}: {}\n", panic.place, panic.message).as_bytes());
        if self.ended.is_none() && (self.tolerates)(&panic, &self.kernel) {
            // Its consequences are tolerated only in the same step.
            self.kernel.end_holds();
            self.panicked = Some(panic);
            return true;
        }
        self.end(Ended::Panicked(panic));
        false
    }

    /// Ends the program as soon as the calling thread waits. Only its first end counts.
    pub(crate) fn end(&mut self, ended: Ended) {
        if self.ended.is_none() {
            (self.ended, self.last_output) = (Some(ended), Some(self.kernel.take_printed()));
        }
    }
}

impl Drop for State {
    fn drop(&mut self) {
        // The destructors of a node's values would run outside of it, and reach the real computer.
        std::mem::forget((std::mem::take(&mut self.published), std::mem::take(&mut self.calls)));
        for key in &self.keys {
            // SAFETY: the threads that have used it never run again.
            unsafe { libc::pthread_key_delete(*key) };
        }
    }
}
