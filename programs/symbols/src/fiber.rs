//! Threads that run one at a time, on the thread of the simulation.
//!
//! A fiber needs what a thread has: a stack, and thread-local storage that glibc and Rust have set up.
//! So each fiber is a real thread, which is parked as soon as it has begun. The simulation then
//! continues on its stack, with its thread-local storage. A switch between two fibers takes some
//! nanoseconds, where two real threads take microseconds to hand over. At the end of the fiber, the
//! parked thread continues, and leaves as any thread does.
//!
//! The stacks are ours. glibc would give a forked process those of the threads that it does not have,
//! and these hold what the forking thread has borrowed.

use std::arch::naked_asm;
use std::cell::Cell;
use std::mem::offset_of;
use std::ptr::null_mut;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

use libc::{c_int, c_void};
use stormglass_kernel::ThreadId;

use crate::process::State;
use crate::real;

/// The start routine of a thread.
pub(crate) type Routine = extern "C" fn(*mut c_void) -> *mut c_void;

/// The place at which a suspended fiber continues.
#[repr(C)]
struct Context {
    /// The stack pointer. The registers that a function preserves lie above it.
    stack: usize,
    /// Address of the thread-local storage: the base of the segment FS.
    local: usize,
}

/// A thread of a simulated process.
#[repr(C)]
pub(crate) struct Fiber {
    context: Context,
    /// State of the real thread, on which it waits.
    state: AtomicU32,
    /// The context that has resumed the fiber.
    home: *mut Context,
    routine: Routine,
    argument: *mut c_void,
    thread: libc::pthread_t,
    stack: Stack,
    pub(crate) finished: bool,
    /// Destructors of thread-local variables, the last one first to run.
    destructors: Vec<(unsafe extern "C" fn(*mut c_void), *mut c_void)>,
    /// The real thread leaves as soon as the fiber has finished.
    pub(crate) is_detached: bool,
    /// The process to which the fiber belongs, and its number there.
    pub(crate) owner: *mut State,
    pub(crate) id: ThreadId,
}

/// The memory for the stack of a thread, with a page below it that nothing may touch.
struct Stack {
    start: *mut c_void,
    size: usize,
}

/// Size of that page.
pub(crate) const PAGE: usize = 4096;

const STARTING: u32 = 0;
const PARKED: u32 = 1;
const RELEASED: u32 = 2;

thread_local! {
    /// The fiber to which this thread-local storage belongs.
    static CURRENT: Cell<*mut Fiber> = const { Cell::new(null_mut()) };
}

/// True if programs may write the base of the segment FS. Otherwise the kernel has to do it.
static WRITES_BASE: AtomicBool = AtomicBool::new(false);

/// Looks up the capabilities of the processor. Called before `main` begins.
pub(crate) fn prepare() {
    // SAFETY: the function has no preconditions.
    let capabilities = unsafe { libc::getauxval(libc::AT_HWCAP2) };
    WRITES_BASE.store(capabilities & FSGSBASE != 0, Ordering::Relaxed);
}

/// True if programs may write the base of the segment FS.
pub(crate) fn writes_base() -> bool {
    WRITES_BASE.load(Ordering::Relaxed)
}

/// Bit of `AT_HWCAP2`: the instructions for segment bases are enabled.
const FSGSBASE: u64 = 1 << 1;

/// Saves the current context, and continues another one.
///
/// # Safety
///
/// `to` must be a saved context that nothing else continues.
#[unsafe(naked)]
unsafe extern "C" fn switch(from: *mut Context, to: *const Context) {
    naked_asm!(
        "push rbp",
        "push rbx",
        "push r12",
        "push r13",
        "push r14",
        "push r15",
        "mov [rdi + {stack}], rsp",
        "mov rsp, [rsi + {stack}]",
        "mov rsi, [rsi + {local}]",
        "cmp byte ptr [rip + {writes_base}], 0",
        "je 2f",
        "wrfsbase rsi",
        "jmp 3f",
        "2:",
        // arch_prctl(ARCH_SET_FS, rsi)
        "mov edi, 0x1002",
        "mov eax, 158",
        "syscall",
        "3:",
        "pop r15",
        "pop r14",
        "pop r13",
        "pop r12",
        "pop rbx",
        "pop rbp",
        "ret",
        stack = const offset_of!(Context, stack),
        local = const offset_of!(Context, local),
        writes_base = sym WRITES_BASE,
    )
}

/// Saves the context of a new thread and parks the thread. Returns on the thread that switches to the
/// context. Once released, the parked thread continues at the last saved context.
///
/// Parked, it needs no stack: the simulation uses it.
///
/// # Safety
///
/// Called once by the thread of this fiber.
#[unsafe(naked)]
unsafe extern "C" fn park(fiber: *mut Fiber) {
    naked_asm!(
        "push rbp",
        "push rbx",
        "push r12",
        "push r13",
        "push r14",
        "push r15",
        "mov [rdi + {stack}], rsp",
        // The first word of the thread-local storage is its address.
        "mov rax, fs:[0]",
        "mov [rdi + {local}], rax",
        "mov r12, rdi",
        "lea r13, [rdi + {state}]",
        "mov dword ptr [r13], {parked}",
        // futex(r13, FUTEX_WAKE | FUTEX_PRIVATE_FLAG, 1)
        "mov eax, 202",
        "mov rdi, r13",
        "mov esi, 129",
        "mov edx, 1",
        "syscall",
        "2:",
        "cmp dword ptr [r13], {released}",
        "je 3f",
        // futex(r13, FUTEX_WAIT | FUTEX_PRIVATE_FLAG, PARKED, no timeout)
        "mov eax, 202",
        "mov rdi, r13",
        "mov esi, 128",
        "mov edx, {parked}",
        "xor r10d, r10d",
        "syscall",
        "jmp 2b",
        "3:",
        "mov rsp, [r12 + {stack}]",
        "pop r15",
        "pop r14",
        "pop r13",
        "pop r12",
        "pop rbx",
        "pop rbp",
        "ret",
        stack = const offset_of!(Fiber, context) + offset_of!(Context, stack),
        local = const offset_of!(Fiber, context) + offset_of!(Context, local),
        state = const offset_of!(Fiber, state),
        parked = const PARKED,
        released = const RELEASED,
    )
}

/// Address of the thread-local storage.
fn local_storage() -> usize {
    let address;
    // SAFETY: the first word of the thread-local storage is its own address, by the ABI of x86-64.
    unsafe { std::arch::asm!("mov {}, fs:[0]", out(reg) address, options(nostack, readonly)) };
    address
}

impl Stack {
    /// Reserves a stack of the size in `attributes`, or of the usual size if that is null.
    fn new(attributes: *const libc::pthread_attr_t) -> Result<Stack, c_int> {
        let mut size = 0;
        // SAFETY: the attributes are either the caller's or initialised here. The new mapping is no other
        // memory.
        unsafe {
            if attributes.is_null() {
                let mut usual = std::mem::zeroed();
                libc::pthread_attr_init(&mut usual);
                libc::pthread_attr_getstacksize(&usual, &mut size);
                libc::pthread_attr_destroy(&mut usual);
            } else {
                libc::pthread_attr_getstacksize(attributes, &mut size);
            }
            let size = size.next_multiple_of(PAGE) + PAGE;
            let access = libc::PROT_READ | libc::PROT_WRITE;
            let kind =
                libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_STACK | libc::MAP_NORESERVE;
            let start = libc::mmap(null_mut(), size, access, kind, -1, 0);
            if start == libc::MAP_FAILED {
                return Err(libc::EAGAIN);
            }
            libc::mprotect(start, PAGE, libc::PROT_NONE);
            Ok(Stack { start, size })
        }
    }

    /// Creates a thread on this stack.
    ///
    /// # Safety
    ///
    /// As for `pthread_create(3)`, and the stack outlives the thread.
    unsafe fn start(
        &self,
        routine: Routine,
        argument: *mut c_void,
    ) -> Result<libc::pthread_t, c_int> {
        let mut thread = 0;
        // SAFETY: the caller's, and nothing else uses the stack.
        let error = unsafe {
            let mut attributes = std::mem::zeroed();
            libc::pthread_attr_init(&mut attributes);
            libc::pthread_attr_setstack(
                &mut attributes,
                self.start.byte_add(PAGE),
                self.size - PAGE,
            );
            let error = real::pthread_create(&mut thread, &attributes, routine, argument);
            libc::pthread_attr_destroy(&mut attributes);
            error
        };
        if error == 0 { Ok(thread) } else { Err(error) }
    }
}

impl Drop for Stack {
    fn drop(&mut self) {
        // SAFETY: its thread has ended, and the mapping is ours.
        unsafe { libc::munmap(self.start, self.size) };
    }
}

impl Fiber {
    /// Creates a fiber that will run `routine`. Of the attributes, only the size of the stack counts.
    pub(crate) fn new(
        attributes: *const libc::pthread_attr_t,
        routine: Routine,
        argument: *mut c_void,
    ) -> Result<Box<Fiber>, c_int> {
        let mut fiber = Box::new(Fiber {
            context: Context { stack: 0, local: 0 },
            state: AtomicU32::new(STARTING),
            home: null_mut(),
            routine,
            argument,
            thread: 0,
            stack: Stack::new(attributes)?,
            finished: false,
            destructors: Vec::new(),
            is_detached: false,
            owner: null_mut(),
            id: ThreadId(0),
        });
        let pointer: *mut Fiber = &mut *fiber;
        // SAFETY: a signal handler would write to the stack of the parked thread, so the thread gets no
        // signals. The fiber outlives the thread: it is dropped after the thread has been joined, or never.
        // Until the thread has parked, nothing else uses the fiber.
        unsafe {
            let (mut all, mut before) = (std::mem::zeroed(), std::mem::zeroed());
            libc::sigfillset(&mut all);
            libc::pthread_sigmask(libc::SIG_SETMASK, &all, &mut before);
            let thread = (*pointer).stack.start(begin, pointer.cast());
            libc::pthread_sigmask(libc::SIG_SETMASK, &before, null_mut());
            (*pointer).thread = thread?;
            while (*pointer).state.load(Ordering::Acquire) == STARTING {
                real::futex(&(*pointer).state, libc::FUTEX_WAIT, STARTING);
            }
        }
        Ok(fiber)
    }

    /// Identifies the thread for C functions.
    pub(crate) fn thread(&self) -> libc::pthread_t {
        self.thread
    }

    /// The fiber that runs, or null on any other thread.
    #[inline]
    pub(crate) fn current() -> *mut Fiber {
        // At the end of a thread, its variables may be gone.
        CURRENT.try_with(Cell::get).unwrap_or(null_mut())
    }

    /// Sets the fiber that [`current`](Fiber::current) returns on the calling thread.
    #[inline]
    pub(crate) fn set_current(fiber: *mut Fiber) {
        // Without its variables, the thread has no current fiber either.
        let _ = CURRENT.try_with(|current| current.set(fiber));
    }

    /// Runs the fiber until it is suspended or has finished. Returns true if it has finished.
    ///
    /// # Safety
    ///
    /// The fiber must neither run nor have finished.
    pub(crate) unsafe fn resume(fiber: *mut Fiber) -> bool {
        let mut home = Context { stack: 0, local: local_storage() };
        // SAFETY: the fiber is suspended, so its context is saved and nothing else uses it. `home` lives
        // until the fiber switches back.
        unsafe {
            (*fiber).home = &mut home;
            switch(&mut home, &raw const (*fiber).context);
            (*fiber).finished
        }
    }

    /// Returns to the thread that has resumed the current fiber.
    ///
    /// # Safety
    ///
    /// Must be called on a fiber.
    pub(crate) unsafe fn suspend() {
        let fiber = Self::current();
        // SAFETY: the fiber runs, so `home` is the context that has resumed it.
        unsafe { switch(&raw mut (*fiber).context, (*fiber).home) };
    }

    /// Runs a destructor at the end of the fiber, as thread-local variables ask for.
    pub(crate) fn at_end(
        &mut self,
        destructor: unsafe extern "C" fn(*mut c_void),
        object: *mut c_void,
    ) {
        self.destructors.push((destructor, object));
    }

    /// Lets the real thread of a finished fiber end, and returns the result of its routine.
    #[expect(clippy::boxed_local, reason = "the real thread uses the fiber at its address")]
    pub(crate) fn join(self: Box<Self>) -> *mut c_void {
        assert!(self.finished, "only a finished fiber can be joined");
        self.state.store(RELEASED, Ordering::Release);
        real::futex(&self.state, libc::FUTEX_WAKE, 1);
        let mut result = null_mut();
        // SAFETY: the thread has not been joined, since that consumes the fiber.
        unsafe { real::pthread_join(self.thread, &mut result) };
        result
    }
}

/// The start routine of the real thread.
extern "C" fn begin(fiber: *mut c_void) -> *mut c_void {
    let fiber: *mut Fiber = fiber.cast();
    // SAFETY: the fiber lives until this thread has been joined. From here to the last switch, only the
    // code of the fiber runs, on the thread of the simulation.
    unsafe {
        park(fiber);
        Fiber::set_current(fiber);
        let result = ((*fiber).routine)((*fiber).argument);
        while let Some((destructor, object)) = (*fiber).destructors.pop() {
            destructor(object);
        }
        Fiber::set_current(null_mut());
        (*fiber).finished = true;
        switch(&raw mut (*fiber).context, (*fiber).home);
        result
    }
}
