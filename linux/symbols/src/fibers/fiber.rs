//! Threads that run one at a time, on the thread of the simulation.
//!
//! A fiber needs what a thread has: a stack, and thread-local storage that glibc and Rust have set up.
//! So glibc creates each fiber as a thread, but its call of `clone` is trapped, and Linux never sees it. The simulation
//! later returns from that call on the new stack, with the new thread-local storage, and continues up to the system call
//! with which glibc ends a thread. A switch between two fibers takes some nanoseconds, where two real threads take
//! microseconds to hand over.

use std::cell::Cell;
use std::mem::ManuallyDrop;
use std::ptr::null_mut;
use std::sync::atomic::Ordering;
use std::thread::LocalKey;

use libc::{c_int, c_void, greg_t, pthread_attr_t, pthread_t};
use stormglass_kernel::ThreadId;
use stormglass_kernel::calls::Sysno;

use crate::fibers::context::{Context, switch};
use crate::fibers::stack::Stack;
use crate::system::glibc::{RSEQ, TID_MARK, end_of, local_storage, tid_of};
use crate::system::linux::{PAGE, on_linux, value_of};
use crate::system::real::{Routine, find_pthread_create};
use crate::system::switches;
use crate::system::switches::{Switches, UNDERLYING, switches};

/// A thread of a simulated process.
#[repr(C)]
pub(crate) struct Fiber {
    context: Context,
    /// The context that has resumed the fiber.
    home: *mut Context,
    /// Those of the real thread on which it runs.
    switches: *const Switches,
    prelude: fn(),
    routine: Routine,
    argument: *mut c_void,
    thread: pthread_t,
    stack: ManuallyDrop<Stack>,
    /// Identifies the real process whose C library knows the thread.
    generation: u32,
    /// glibc has set the thread up, and called its start routine.
    has_begun: bool,
    pub(crate) has_finished: bool,
    /// The program has joined it.
    pub(crate) is_joined: bool,
    /// It is freed as soon as it has finished.
    pub(crate) is_detached: bool,
    /// Its number in the kernel.
    id: ThreadId,
}

thread_local! {
    /// The fiber to which this thread-local storage belongs.
    static CURRENT: Cell<*mut Fiber> = const { Cell::new(null_mut()) };
    /// The first context of the fiber that glibc creates for this thread at the moment, or null.
    static CREATED: Cell<*mut Context> = const { Cell::new(null_mut()) };
}

/// Answers a trapped call with which glibc creates a fiber or sets it up. `None` for the calls of programs.
///
/// # Safety
///
/// The number, the arguments and the registers are those of the call.
pub(crate) unsafe fn answer_setup(
    number: i64,
    arguments: [u64; 6],
    registers: &[greg_t],
) -> Option<i64> {
    /// Positions in the argument of `clone3`.
    const STACK: usize = 5;
    const STACK_SIZE: usize = 6;
    const LOCAL: usize = 7;
    // SAFETY: the caller's. A fiber that runs is alive, and so is the context until its thread is created.
    unsafe {
        let Some(context) = CREATED.get().as_mut() else {
            // Its list of robust futexes, its area of `rseq` and its signal mask must not become the real thread's.
            return Fiber::own().as_ref().filter(|fiber| !fiber.has_begun).map(|_| 0);
        };
        let (stack, local) = match Sysno::new(number as usize) {
            Some(Sysno::clone) => (arguments[1], arguments[4]),
            Some(Sysno::clone3) => {
                let fields = *(arguments[0] as *const [u64; LOCAL + 1]);
                (fields[STACK] + fields[STACK_SIZE], fields[LOCAL])
            }
            Some(Sysno::rt_sigprocmask) => return Some(0),
            Some(name) => return Some(value_of(on_linux(name, arguments))),
            None => return Some(-i64::from(libc::ENOSYS)),
        };
        *context = Context::after_clone(registers, stack as usize, local as usize);
    }
    // The fiber gets its tid later.
    Some(TID_MARK.into())
}

/// Lets glibc create a thread on a stack, which Linux does not start. The system calls of the real thread
/// must be [reported](crate::simulates_direct_calls).
fn create_thread(stack: &Stack) -> Result<(pthread_t, Context), c_int> {
    let (mut thread, mut context) = (0, Context { stack: 0, local: 0 });
    // SAFETY: nothing else uses the stack. The switches outlive the caller.
    let error = unsafe {
        let mut attributes = std::mem::zeroed();
        libc::pthread_attr_init(&mut attributes);
        libc::pthread_attr_setstack(&mut attributes, stack.start.byte_add(PAGE), stack.size - PAGE);
        let (create, is_inside) = (find_pthread_create(), &(*switches()).is_inside);
        CREATED.set(&raw mut context);
        let was_inside = is_inside.replace(true);
        let error = create(&mut thread, &attributes, begin, null_mut());
        is_inside.set(was_inside);
        CREATED.set(null_mut());
        libc::pthread_attr_destroy(&mut attributes);
        error
    };
    if error == 0 { Ok((thread, context)) } else { Err(error) }
}

impl Fiber {
    /// Creates a fiber that will run `prelude`, and then `routine`. Of the attributes, only the size of the stack counts.
    pub(crate) fn new(
        attributes: *const pthread_attr_t,
        routine: Routine,
        argument: *mut c_void,
        prelude: fn(),
    ) -> Result<Box<Fiber>, c_int> {
        let stack = Stack::new(attributes)?;
        let (thread, context) = create_thread(&stack)?;
        let mut fiber = Box::new(Fiber {
            context,
            home: null_mut(),
            switches: switches(),
            routine,
            argument,
            thread,
            stack: ManuallyDrop::new(stack),
            generation: switches::generation(),
            has_begun: false,
            has_finished: false,
            is_joined: false,
            is_detached: false,
            prelude,
            id: ThreadId(0),
        });
        let own = &raw mut *fiber;
        fiber.set_local(&CURRENT, own);
        fiber.set_local(&UNDERLYING, fiber.switches);
        Ok(fiber)
    }

    /// Sets a thread-local variable of a fiber that has not run yet. Its first value must be a `const` block.
    pub(crate) fn set_local<T: Copy>(&self, key: &'static LocalKey<Cell<T>>, value: T) {
        let offset = (key.with(Cell::as_ptr) as usize).wrapping_sub(local_storage());
        // SAFETY: a variable of the executable has the same place in the local storage of each thread.
        unsafe { *(self.context.local.wrapping_add(offset) as *mut T) = value };
    }

    /// Gives a new fiber its numbers in the kernel.
    pub(crate) fn identify(&mut self, id: ThreadId, tid: i32) {
        self.id = id;
        // SAFETY: the descriptor lies on the stack.
        unsafe { tid_of(self.thread) }.store(tid as u32 | TID_MARK, Ordering::Relaxed);
    }

    /// Lets the thread count as ended for glibc. Returns the futex on which it is joined.
    pub(crate) fn mark_as_ended(&self) -> *mut u32 {
        // SAFETY: as above.
        let word = unsafe { end_of(self.thread) };
        word.store(0, Ordering::Relaxed);
        word.as_ptr()
    }

    /// Identifies the thread for C functions.
    pub(crate) fn thread(&self) -> pthread_t {
        self.thread
    }

    /// The fiber that runs, or null on any other thread.
    #[inline]
    pub(crate) fn own() -> *mut Fiber {
        CURRENT.get()
    }

    /// The number of the calling thread, which must be a fiber.
    #[inline]
    pub(crate) fn thread_id() -> ThreadId {
        // SAFETY: a fiber that runs is alive.
        unsafe { Self::own().as_ref() }.expect("only fibers have a number").id
    }

    /// Runs the fiber until it is suspended.
    ///
    /// # Safety
    ///
    /// The fiber must neither run nor have finished. The calling thread has created its process.
    #[inline(always)]
    pub(crate) unsafe fn resume(fiber: *mut Fiber) {
        let mut home = Context { stack: 0, local: local_storage() };
        // SAFETY: the fiber is suspended, so its context is saved and nothing else uses it. `home` lives
        // until the fiber switches back.
        unsafe {
            let is_inside = &(*(*fiber).switches).is_inside;
            (*fiber).home = &mut home;
            is_inside.set(true);
            switch(&mut home, &raw const (*fiber).context);
            is_inside.set(false);
        }
    }

    /// Returns to the thread that has resumed the current fiber.
    ///
    /// # Safety
    ///
    /// Must be called on a fiber.
    #[inline(always)]
    pub(crate) unsafe fn suspend() {
        let fiber = Self::own();
        // SAFETY: the fiber runs, so `home` is the context that has resumed it.
        unsafe { switch(&raw mut (*fiber).context, (*fiber).home) };
    }
}

impl Drop for Fiber {
    fn drop(&mut self) {
        if !self.has_finished {
            self.mark_as_ended();
        }
        if !self.is_joined && self.generation == switches::generation() {
            // SAFETY: glibc takes the thread from its list, once.
            unsafe { libc::pthread_join(self.thread, null_mut()) };
        }
        if self.has_finished {
            // SAFETY: it is not used again.
            unsafe { ManuallyDrop::drop(&mut self.stack) };
        } else {
            self.stack.abandon(self.context.stack);
        }
    }
}

/// The start routine of all fibers.
extern "C-unwind" fn begin(_: *mut c_void) -> *mut c_void {
    let (fiber, offset) = (Fiber::own(), RSEQ.load(Ordering::Relaxed));
    // SAFETY: a fiber that runs is alive. The area begins with two copies of the number of the real processor.
    unsafe {
        (*fiber).has_begun = true;
        if offset != 0 {
            (local_storage().wrapping_add_signed(offset) as *mut [u32; 2]).write([0; 2]);
        }
        ((*fiber).prelude)();
        ((*fiber).routine)((*fiber).argument)
    }
}
