//! The tracer: native code in a process of CPython, which tells the simulator of the lines that threads pass.
//!
//! A search and its replay ask about different passes, and the interpreter must not notice that. So the tracer is no
//! Python code, and its calls of the interpreter depend on no answer but a preemption. A trace function in Python would
//! also write stale values back to the variables that threads share.
#![no_std]
#![no_main]
#![deny(unsafe_op_in_unsafe_fn, clippy::undocumented_unsafe_blocks)]

#[allow(dead_code, reason = "the stub and the simulator use the rest")]
#[path = "../protocol.rs"]
mod protocol;
mod python;
#[allow(dead_code, reason = "only the simulator names `COUNTED`")]
mod requests;
#[path = "../system.rs"]
mod system;

use core::ffi::{CStr, c_char, c_int};
use core::mem::MaybeUninit;
use core::ptr::{self, null, null_mut};
use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicBool, AtomicPtr, AtomicU64};

use protocol::{CHANNEL, Channel, END_OF_TURN};
use python::{Method, NAMES, Object, Python, Text, TraceFunction};
use requests::{
    DECLARE, DISPLACED, OPTION, PASS, PREEMPTED, RETIRED, RETURN, START, UNSUPPORTED, WAIT,
};
use system::{PRCTL, system_call};

/// `PyTrace_LINE`, `sys.monitoring.events.LINE` and `METH_FASTCALL`.
const TRACED_LINE: c_int = 2;
const MONITORED_LINE: c_int = 1 << 5;
const FAST_CALL: c_int = 0x80;
/// The ids of `sys.monitoring` that are not meant for debuggers, coverage, profilers or optimizers.
const FREE_TOOLS: [c_int; 2] = [4, 3];

/// Number of the lines that are remembered.
const SLOTS: u64 = 1 << 16;
/// Number of the slots in which a line may be, and their distance.
const PROBES: u64 = 8;
const STRIDE: u64 = 8191;

/// A line of which the simulator knows.
struct Line {
    /// The hash of its file's name, plus its number.
    tag: AtomicU64,
    /// The key of its place, or 0.
    place: AtomicU64,
    is_retired: AtomicBool,
}

static LINES: [Line; SLOTS as usize] = [const {
    Line { tag: AtomicU64::new(0), place: AtomicU64::new(0), is_retired: AtomicBool::new(false) }
}; _];

/// The simulator writes these two.
static mut SYMBOLS: MaybeUninit<Python> = MaybeUninit::zeroed();
static PASSES_COUNT: AtomicBool = AtomicBool::new(false);

static HAS_SYMBOLS: AtomicBool = AtomicBool::new(false);
/// The string `co_filename`, once the tracer is [prepared](prepare).
static FILE_NAME: AtomicPtr<core::ffi::c_void> = AtomicPtr::new(null_mut());
/// The file of a package in the standard library.
static LIBRARY: AtomicPtr<c_char> = AtomicPtr::new(null_mut());
/// `sys.monitoring.DISABLE`. It is null before 3.12.
static DISABLE: AtomicPtr<core::ffi::c_void> = AtomicPtr::new(null_mut());
/// The tracer itself changes a trace function.
static IS_SETTING: AtomicBool = AtomicBool::new(false);

static mut ON_LINE: Method = Method {
    name: c"stormglass".as_ptr(),
    function: monitor,
    flags: FAST_CALL,
    documentation: null(),
};

fn ask(request: u64, [a, b, c, d]: [u64; 4]) -> u64 {
    // SAFETY: The simulator writes only to the statics that `START` names.
    unsafe { system_call(PRCTL, [OPTION, request, a, b, c, d]) as u64 }
}

fn address<T>(pointer: *const T) -> u64 {
    pointer.expose_provenance() as u64
}

/// The symbols, in a function that the interpreter has called.
fn python() -> &'static Python {
    // SAFETY: The interpreter learns of those functions only after `attach` has checked the symbols.
    unsafe { &*(&raw const SYMBOLS).cast() }
}

/// The simulator lets a thread call this that has just created another one.
#[unsafe(no_mangle)]
extern "C" fn attach() -> ! {
    let symbols = &raw mut SYMBOLS;
    if !HAS_SYMBOLS.swap(true, Relaxed) {
        ask(START, [address(NAMES.as_ptr()), address(symbols), address(&PASSES_COUNT), 0]);
    }
    // SAFETY: The simulator has written the addresses. `trace_threads` is called with the GIL.
    let traced = unsafe {
        Python::of(&*symbols).and_then(|python| match python.own_thread() {
            Some(own) => trace_threads(python, own),
            None => Some(()),
        })
    };
    if traced.is_none() {
        ask(UNSUPPORTED, [0; 4]);
    }
    ask(RETURN, [0; 4]);
    system::crash()
}

/// Traces the calling thread and the latest one, if the new thread is one of Python. `None` if that is impossible.
unsafe fn trace_threads(python: &Python, own: Object) -> Option<()> {
    // SAFETY: The caller has the GIL. Before 3.12, it may adopt the state of another thread.
    unsafe {
        let Some(latest) = python.latest_of_several() else { return Some(()) };
        if FILE_NAME.load(Relaxed).is_null() {
            prepare(python)?;
        }
        if DISABLE.load(Relaxed).is_null() {
            for thread in [latest, own] {
                (python.PyThreadState_Swap)(thread);
                if has_other_tracer(python) {
                    ask(DISPLACED, [0; 4]);
                } else {
                    set_trace(python, Some(trace));
                }
            }
        }
    }
    Some(())
}

/// Does what is needed once in a process. With `sys.monitoring`, that is all.
unsafe fn prepare(python: &Python) -> Option<()> {
    // SAFETY: The caller has the GIL. The new references are never given up.
    unsafe {
        // Each start of the interpreter imports this package, also with `-S`.
        let package = python.checked((python.PyImport_AddModule)(c"encodings".as_ptr()))?;
        let file = python.attribute(package, c"__file__")?;
        (python.Py_IncRef)(file);
        LIBRARY.store(python.text(file)?.cast_mut(), Relaxed);
        let monitoring = (python.PySys_GetObject)(c"monitoring".as_ptr());
        // Such a build aborts if a thread adopts the state of another one.
        if monitoring.is_null() && python.is_debug_build() {
            return None;
        }
        let name = (python.PyUnicode_InternFromString)(c"co_filename".as_ptr());
        FILE_NAME.store(python.checked(name)?, Relaxed);
        if monitoring.is_null() {
            (python.PySys_AddAuditHook)(audit, null_mut());
        } else {
            start_monitoring(python, monitoring)?;
        }
    }
    Some(())
}

unsafe fn start_monitoring(python: &Python, monitoring: Object) -> Option<()> {
    let call = python.PyObject_CallMethod;
    // SAFETY: The caller has the GIL, and the arguments have the types of their formats.
    unsafe {
        DISABLE.store(python.attribute(monitoring, c"DISABLE")?, Relaxed);
        let takes = |tool: &c_int| {
            let (method, format) = (c"use_tool_id".as_ptr(), c"is".as_ptr());
            python.borrow(call(monitoring, method, format, *tool, ON_LINE.name)).is_some()
        };
        let tool = FREE_TOOLS.into_iter().find(takes)?;
        let function = (python.PyCFunction_NewEx)(&raw const ON_LINE, null_mut(), null_mut());
        let function = python.checked(function)?;
        let (method, format) = (c"register_callback".as_ptr(), c"iiN".as_ptr());
        python.borrow(call(monitoring, method, format, tool, MONITORED_LINE, function))?;
        let (method, format) = (c"set_events".as_ptr(), c"ii".as_ptr());
        python.borrow(call(monitoring, method, format, tool, MONITORED_LINE)).map(drop)
    }
}

/// True if `sys.gettrace()` is not `None`. It does not show the tracer's own function.
unsafe fn has_other_tracer(python: &Python) -> bool {
    // SAFETY: The caller has the GIL. The result is only compared.
    unsafe {
        let function = (python.PySys_GetObject)(c"gettrace".as_ptr());
        function.is_null()
            || python.borrow((python.PyObject_CallObject)(function, null_mut()))
                != Some(python._Py_NoneStruct)
    }
}

unsafe fn set_trace(python: &Python, function: Option<TraceFunction>) {
    IS_SETTING.store(true, Relaxed);
    // SAFETY: The caller has the GIL.
    unsafe { (python.PyEval_SetTrace)(function, null_mut()) };
    IS_SETTING.store(false, Relaxed);
}

/// Notices that a tool replaces the trace function of one of several threads.
unsafe extern "C" fn audit(event: Text, _arguments: Object, _: Object) -> c_int {
    // SAFETY: The interpreter calls this with the GIL. The comparison ends with the shorter text.
    let is_displaced =
        unsafe { is_text(event, c"sys.settrace") && python().latest_of_several().is_some() };
    if is_displaced && !IS_SETTING.load(Relaxed) {
        ask(DISPLACED, [0; 4]);
    }
    0
}

unsafe fn is_text(text: Text, other: &CStr) -> bool {
    let mut bytes = other.to_bytes_with_nul().iter().enumerate();
    // SAFETY: No byte after the first difference is read.
    bytes.all(|(nth, byte)| unsafe { text.cast::<u8>().add(nth).read() } == *byte)
}

/// The trace function before 3.12.
unsafe extern "C" fn trace(_: Object, frame: Object, event: c_int, _: Object) -> c_int {
    let python = python();
    if event != TRACED_LINE {
        return 0;
    }
    // SAFETY: The interpreter calls this with the GIL and a frame.
    unsafe {
        if python.latest_of_several().is_none() {
            // The only thread gets its speed back until it creates another one.
            set_trace(python, None);
        } else {
            count_for_turn();
            if let Some(file) = python.code_of(frame).and_then(|code| File::of(python, code)) {
                file.pass(python, (python.PyFrame_GetLineNumber)(frame) as u64);
            }
        }
    }
    0
}

/// The callback of `sys.monitoring`.
unsafe extern "C" fn monitor(_: Object, arguments: *const Object, count: isize) -> Object {
    let python = python();
    // SAFETY: The interpreter calls this with the GIL, a code object and a number.
    unsafe {
        let result = match (count == 2).then(|| File::of(python, *arguments)).flatten() {
            Some(file) => {
                if python.latest_of_several().is_some() {
                    count_for_turn();
                    file.pass(python, (python.PyLong_AsLong)(*arguments.add(1)) as u64);
                }
                python._Py_NoneStruct
            }
            None => DISABLE.load(Relaxed),
        };
        (python.Py_IncRef)(result);
        result
    }
}

/// Lets a line count like the release of a mutex. So time passes in a loop, and a thread that waits for the GIL gets it.
fn count_for_turn() {
    let channel = ptr::with_exposed_provenance_mut::<Channel>(CHANNEL as usize);
    // SAFETY: The running thread owns this count. The code at the address traps and returns.
    unsafe {
        let count = &raw mut (*channel).message.unlocks.left;
        let Some(left) = count.read_volatile().checked_sub(1) else { return };
        count.write_volatile(left);
        if left == 0 {
            let end = ptr::with_exposed_provenance::<()>(END_OF_TURN as usize);
            core::mem::transmute::<*const (), extern "C" fn()>(end)();
        }
    }
}

/// The file of a running code object.
struct File {
    code: Object,
    name: Object,
    hash: u64,
}

/// These need the GIL.
impl File {
    /// `None` if its lines are no places.
    unsafe fn of(python: &Python, code: Object) -> Option<File> {
        // SAFETY: The code object keeps its name alive.
        unsafe {
            let name = python.borrow((python.PyObject_GetAttr)(code, FILE_NAME.load(Relaxed)))?;
            let file = File { code, name, hash: (python.PyObject_Hash)(name) as u64 };
            (file.line(python, 0).place.load(Relaxed) != 0).then_some(file)
        }
    }

    /// Finds a line among those that are remembered, or else declares it.
    unsafe fn line(&self, python: &Python, number: u64) -> &'static Line {
        let tag = self.hash.wrapping_add(number);
        let slot = |probe: u64| &LINES[(tag.wrapping_add(probe * STRIDE) % SLOTS) as usize];
        let usable = (0..PROBES).map(slot).find(|line| {
            let known = line.tag.load(Relaxed);
            known == tag || known == 0
        });
        let line = usable.unwrap_or(slot(0));
        if line.tag.load(Relaxed) != tag {
            // SAFETY: As the caller's.
            line.place.store(unsafe { self.declare(python, number) }.unwrap_or(0), Relaxed);
            line.is_retired.store(false, Relaxed);
            line.tag.store(tag, Relaxed);
        }
        line
    }

    #[cold]
    unsafe fn declare(&self, python: &Python, number: u64) -> Option<u64> {
        // SAFETY: The code object keeps both names alive.
        let (file, function) = unsafe {
            (python.text(self.name)?, python.text(python.attribute(self.code, c"co_name")?)?)
        };
        Some(ask(
            DECLARE,
            [address(file), number, address(function), address(LIBRARY.load(Relaxed))],
        ))
    }

    /// Passes a line, and waits there without the GIL if the thread is preempted.
    unsafe fn pass(&self, python: &Python, number: u64) {
        // SAFETY: As the caller's.
        let line = unsafe { self.line(python, number) };
        let place = line.place.load(Relaxed);
        if place == 0 || !PASSES_COUNT.load(Relaxed) || line.is_retired.load(Relaxed) {
            return;
        }
        match ask(PASS, [place, 0, 0, 0]) {
            RETIRED => line.is_retired.store(true, Relaxed),
            // SAFETY: The interpreter also lets a trace function release the GIL.
            PREEMPTED => unsafe {
                let thread = (python.PyEval_SaveThread)();
                ask(WAIT, [0; 4]);
                (python.PyEval_RestoreThread)(thread);
            },
            _ => {}
        }
    }
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    system::crash()
}
