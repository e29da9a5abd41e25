//! Threads that run one at a time, on the thread of the simulation.
//!
//! A fiber needs what a thread has: a stack, and thread-local storage that glibc and Rust have set up.
//! So glibc creates each fiber as a thread, but its call of `clone` is trapped, and Linux never sees it. The simulation
//! later returns from that call on the new stack, with the new thread-local storage, and continues up to the system call
//! with which glibc ends a thread. A switch between two fibers takes some nanoseconds, where two real threads take
//! microseconds to hand over.
//!
//! The stacks are ours. glibc would give a forked process those of the threads that it does not have,
//! and these hold what the forking thread has borrowed.

use std::arch::naked_asm;
use std::cell::Cell;
use std::mem::{ManuallyDrop, offset_of};
use std::ptr::null_mut;
use std::sync::atomic::{AtomicBool, AtomicIsize, AtomicU32, AtomicUsize, Ordering};

use libc::{c_int, c_void, greg_t, pthread_attr_t, pthread_t};
use stormglass_kernel::ThreadId;
use stormglass_kernel::calls::Sysno;

use crate::real::real;
use crate::state::State;
use crate::traps::{self, Switches, on_linux, stormglass_exempt_call};
use crate::{gate, heap, signals};

/// The start routine of a thread.
pub(crate) type Routine = extern "C-unwind" fn(*mut c_void) -> *mut c_void;

/// The place at which a suspended fiber continues.
#[derive(Clone, Copy)]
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
    /// The context that has resumed the fiber.
    home: *mut Context,
    /// Those of the real thread on which it runs.
    pub(crate) switches: *const Switches,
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
    /// The process to which the fiber belongs, and its number there.
    pub(crate) owner: *mut State,
    id: ThreadId,
}

/// The memory for the stack of a thread, with a page below it that nothing may touch.
struct Stack {
    start: *mut c_void,
    size: usize,
    /// It belongs to a larger mapping, and keeps its pages.
    is_reserved: bool,
}

/// Size of that page.
pub(crate) const PAGE: usize = 4096;

/// Room for the simulated kernel and the frames of signals, which a program does not expect on its stack.
const HEADROOM: usize = 128 * 1024;

/// Position of the tid in glibc's descriptor of a thread.
const TID: usize = 0x2d0;
/// Set in the tid of a fiber's descriptor. The tid names the owner of a lock, and so must differ from all real ones.
pub(crate) const TID_MARK: u32 = 1 << 29;

thread_local! {
    /// The fiber to which this thread-local storage belongs.
    static CURRENT: Cell<*mut Fiber> = const { Cell::new(null_mut()) };
    /// The first context of the fiber that glibc creates for this thread at the moment, or null.
    static CREATED: Cell<*mut Context> = const { Cell::new(null_mut()) };
}

/// True if programs may write the base of the segment FS. Otherwise the kernel has to do it.
static WRITES_BASE: AtomicBool = AtomicBool::new(false);

/// Distance from the thread-local storage to the area of `rseq(2)`, or 0.
static RSEQ: AtomicIsize = AtomicIsize::new(0);

/// Position of the word in the descriptor that Linux clears at the end of the thread. Older versions of glibc take the tid.
static END: AtomicUsize = AtomicUsize::new(TID);

/// Examines the processor and the C library. Called before `main` begins.
pub(crate) fn prepare() -> Result<(), String> {
    // Otherwise each forked process would look it up.
    find_pthread_create();
    // SAFETY: the functions have no preconditions. The symbol is such a number, and the descriptor is larger.
    unsafe {
        WRITES_BASE.store(libc::getauxval(libc::AT_HWCAP2) & FSGSBASE != 0, Ordering::Relaxed);
        let offset = libc::dlsym(libc::RTLD_DEFAULT, c"__rseq_offset".as_ptr()).cast::<isize>();
        RSEQ.store(offset.as_ref().map_or(0, |offset| *offset), Ordering::Relaxed);
        let mut end = 0_usize;
        if on_linux(Sysno::prctl, [libc::PR_GET_TID_ADDRESS as u64, &raw mut end as u64]).is_ok() {
            END.store(end.wrapping_sub(libc::pthread_self() as usize), Ordering::Relaxed);
        }
        let tid = tid_of(libc::pthread_self()).load(Ordering::Relaxed);
        let is_known =
            on_linux(Sysno::gettid, []) == Ok(tid.into()) && END.load(Ordering::Relaxed) < PAGE;
        is_known
            .then_some(())
            .ok_or_else(|| "this version of glibc has threads of an unknown form".to_owned())
    }
}

/// Ends the use of `rseq(2)` by the calling thread. Linux may kill a thread that restores an earlier content of its area.
pub(crate) fn unregister_rseq() {
    const UNREGISTER: u64 = 1;
    const SIGNATURE: u64 = 0x5305_3053;
    const LEAST_SIZE: u32 = 32;
    let area = local_storage().wrapping_add_signed(RSEQ.load(Ordering::Relaxed));
    // SAFETY: the symbol is such a number. glibc then asks Linux for the number of the processor.
    unsafe {
        if let Some(size) =
            libc::dlsym(libc::RTLD_DEFAULT, c"__rseq_size".as_ptr()).cast::<u32>().as_ref()
        {
            let size = LEAST_SIZE.max(*size).into();
            let _ = on_linux(Sysno::rseq, [area as u64, size, UNREGISTER, SIGNATURE]);
        }
    }
}

/// The word in the descriptor of a thread that has its tid.
///
/// # Safety
///
/// The descriptor outlives the reference.
unsafe fn tid_of<'a>(thread: pthread_t) -> &'a AtomicU32 {
    // SAFETY: the caller's.
    unsafe { AtomicU32::from_ptr((thread as usize + TID) as *mut u32) }
}

/// The word in the descriptor of a thread that is 0 after its end. Other threads join it on this futex.
///
/// # Safety
///
/// The descriptor outlives the reference.
unsafe fn end_of<'a>(thread: pthread_t) -> &'a AtomicU32 {
    // SAFETY: the caller's.
    unsafe { AtomicU32::from_ptr((thread as usize + END.load(Ordering::Relaxed)) as *mut u32) }
}

type Create = unsafe extern "C-unwind" fn(
    *mut pthread_t,
    *const pthread_attr_t,
    Routine,
    *mut c_void,
) -> c_int;

fn find_pthread_create() -> Create {
    real!(
        pthread_create as fn(*mut pthread_t, *const pthread_attr_t, Routine, *mut c_void) -> c_int
    )
}

/// # Safety
///
/// As for `pthread_create(3)`.
pub(crate) unsafe fn real_pthread_create(
    thread: *mut pthread_t,
    attributes: *const pthread_attr_t,
    routine: Routine,
    argument: *mut c_void,
) -> c_int {
    // SAFETY: the caller's.
    unsafe { find_pthread_create()(thread, attributes, routine, argument) }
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
        "call {exempt}",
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
        exempt = sym stormglass_exempt_call,
    )
}

/// Returns from `clone` as a new thread does. The first [`switch`] to a fiber leads here.
#[unsafe(naked)]
unsafe extern "C" fn return_from_clone() {
    naked_asm!(
        "pop rdi",
        "pop rsi",
        "pop rdx",
        "pop r10",
        "pop r8",
        "pop r9",
        "xor eax, eax",
        "ret"
    )
}

impl Context {
    /// The context in which a new thread returns from the call with these registers.
    ///
    /// # Safety
    ///
    /// Nothing uses the memory below the stack pointer.
    unsafe fn after_clone(registers: &[greg_t], stack: usize, local: usize) -> Context {
        use libc::{REG_R8, REG_R9, REG_R10, REG_RDI, REG_RDX, REG_RIP, REG_RSI};
        use libc::{REG_R12, REG_R13, REG_R14, REG_R15, REG_RBP, REG_RBX};
        let value = |register: c_int| registers[register as usize];
        let frame = [
            &[REG_R15, REG_R14, REG_R13, REG_R12, REG_RBX, REG_RBP].map(value)[..],
            &[return_from_clone as *const () as greg_t],
            &[REG_RDI, REG_RSI, REG_RDX, REG_R10, REG_R8, REG_R9, REG_RIP].map(value),
        ];
        let mut stack = stack as *mut greg_t;
        for word in frame.into_iter().flatten().rev() {
            // SAFETY: the caller's.
            unsafe {
                stack = stack.sub(1);
                stack.write(*word);
            }
        }
        Context { stack: stack as usize, local }
    }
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
            Some(name) => return Some(gate::value_of(on_linux(name, arguments))),
            None => return Some(-i64::from(libc::ENOSYS)),
        };
        *context = Context::after_clone(registers, stack as usize, local as usize);
    }
    // The fiber gets its tid later.
    Some(TID_MARK.into())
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
    fn new(attributes: *const pthread_attr_t) -> Result<Stack, c_int> {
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
            let size = size.next_multiple_of(PAGE) + HEADROOM + PAGE;
            let access = libc::PROT_READ | libc::PROT_WRITE;
            let kind =
                libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_STACK | libc::MAP_NORESERVE;
            let (place, is_reserved) = heap::place_for_stack(size);
            let place = place as *mut c_void;
            let start =
                if is_reserved { place } else { libc::mmap(place, size, access, kind, -1, 0) };
            if start == libc::MAP_FAILED {
                return Err(libc::EAGAIN);
            }
            libc::mprotect(start, PAGE, libc::PROT_NONE);
            Ok(Stack { start, size, is_reserved })
        }
    }

    /// Lets glibc create a thread on this stack, which Linux does not start. The system calls of the real thread
    /// must be [reported](traps::simulates_direct_calls).
    fn create_thread(&self) -> Result<(pthread_t, Context), c_int> {
        let (mut thread, mut context) = (0, Context { stack: 0, local: 0 });
        // SAFETY: nothing else uses the stack. The switches outlive the caller.
        let error = unsafe {
            let mut attributes = std::mem::zeroed();
            libc::pthread_attr_init(&mut attributes);
            libc::pthread_attr_setstack(
                &mut attributes,
                self.start.byte_add(PAGE),
                self.size - PAGE,
            );
            let (create, is_inside) = (find_pthread_create(), &(*traps::switches()).is_inside);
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

    /// Frees the pages below a stack pointer. The others stay for ever: statics may have their addresses.
    fn abandon(&self, pointer: usize) {
        if self.is_reserved {
            return;
        }
        // A handler of a signal may have been on another stack.
        let unused = (pointer / PAGE * PAGE).wrapping_sub(self.start as usize);
        let unused = if unused < self.size { unused } else { 0 };
        // SAFETY: no thread uses the stack. Without the guard, Linux merges the mappings of such stacks.
        unsafe {
            libc::mprotect(self.start, PAGE, libc::PROT_READ | libc::PROT_WRITE);
            libc::madvise(self.start, unused, libc::MADV_DONTNEED);
        }
    }
}

impl Drop for Stack {
    fn drop(&mut self) {
        if !self.is_reserved {
            // SAFETY: its thread has ended, and the mapping is ours.
            unsafe { libc::munmap(self.start, self.size) };
        }
    }
}

impl Fiber {
    /// Creates a fiber that will run `routine`. Of the attributes, only the size of the stack counts.
    pub(crate) fn new(
        attributes: *const pthread_attr_t,
        routine: Routine,
        argument: *mut c_void,
        owner: *mut State,
    ) -> Result<Box<Fiber>, c_int> {
        let stack = Stack::new(attributes)?;
        let (thread, context) = stack.create_thread()?;
        let mut fiber = Box::new(Fiber {
            context,
            home: null_mut(),
            switches: traps::switches(),
            routine,
            argument,
            thread,
            stack: ManuallyDrop::new(stack),
            generation: traps::generation(),
            has_begun: false,
            has_finished: false,
            is_joined: false,
            is_detached: false,
            owner,
            id: ThreadId(0),
        });
        let offset = (CURRENT.with(Cell::as_ptr) as usize).wrapping_sub(local_storage());
        // SAFETY: a variable of the executable has the same place in the local storage of each thread.
        unsafe { *(context.local.wrapping_add(offset) as *mut *mut Fiber) = &raw mut *fiber };
        Ok(fiber)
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
        if !self.is_joined && self.generation == traps::generation() {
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
        crate::inspection::inspect();
        signals::handle_pending();
        ((*fiber).routine)((*fiber).argument)
    }
}
