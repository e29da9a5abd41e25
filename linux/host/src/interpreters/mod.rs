//! The stacks of interpreters: of the threads of Python and JavaScript, and of the [`callers`] of one system call.
//!
//! The layout of their frames changes with each release, but their interfaces for embedders do not. So the interpreter
//! itself prints its stack, in a [copy](guest) of the process. The run never sees that copy, which may well crash.
//!
//! The [`tracer`] uses such an interface in the process itself, to make the [`lines`] of Python places of preemption.

pub(crate) mod callers;
mod guest;
pub(crate) mod lines;
pub(crate) mod tracer;
pub(crate) mod tracing;

use std::ffi::CStr;
use std::path::Path;

use stormglass_decoders::stacks::with_line_breaks;

use self::guest::{Exports, Guest, RETURN};
use crate::code::elf::{Content, Elf};
use crate::memory::Space;
use crate::protocol::Registers;

/// Most frames that are listed of an endless loop.
const MOST_FRAMES: usize = 8;
/// Number of the instructions of an endless loop at which an interpreter is asked. At some its state is not consistent.
const TRIES: u32 = 5;

/// `v8::Message::PrintCurrentStackTrace`, with and without its optional filter of frames.
const PRINTERS_OF_V8: [&CStr; 2] = [
    c"_ZN2v87Message22PrintCurrentStackTraceEPNS_7IsolateERSoPFbS2_NS_5LocalINS_6StringEEEE",
    c"_ZN2v87Message22PrintCurrentStackTraceEPNS_7IsolateERSo",
];

/// A stack, from the innermost frame on.
#[derive(Default)]
pub(crate) struct Stack {
    /// The name of its task. `None` for the stack of the thread.
    pub(crate) task: Option<String>,
    pub(crate) frames: Vec<String>,
}

/// The addresses of an interpreter's functions and data.
#[derive(Clone, Copy)]
pub(crate) enum Interpreter {
    Python { lock: u64, clear_error: u64, run: u64 },
    V8 { isolate: u64, interrupt: u64, print: u64, stream: u64 },
}

/// True if a file has the code of an interpreter, or of a virtual machine for Java.
pub fn has_interpreter(path: &Path) -> bool {
    let Some(elf) = Content::open(path).and_then(Elf::parse) else { return false };
    let exports = Exports(vec![(elf, 0)]);
    Interpreter::among(&exports).is_some() || exports.find(c"JNI_CreateJavaVM").is_some()
}

impl Interpreter {
    /// The interpreter that a process has loaded.
    pub(crate) fn of(space: &Space) -> Option<Interpreter> {
        Interpreter::among(&Exports::of(space))
    }

    fn among(exports: &Exports) -> Option<Interpreter> {
        let python = || {
            Some(Interpreter::Python {
                lock: exports.find(c"PyGILState_Ensure")?,
                clear_error: exports.find(c"PyErr_Clear")?,
                run: exports.find(c"PyRun_SimpleString")?,
            })
        };
        python().or_else(|| {
            Some(Interpreter::V8 {
                isolate: exports.find(c"_ZN2v87Isolate10GetCurrentEv")?,
                interrupt: exports.find(c"_ZN2v87Isolate16RequestInterruptEPFvPS0_PvES2_")?,
                print: PRINTERS_OF_V8.into_iter().find_map(|name| exports.find(name))?,
                stream: exports.find(c"_ZSt4cerr")?,
            })
        })
    }

    /// The stacks of a thread that waits, and of the tasks of its event loop.
    pub(crate) fn stacks(self, space: &mut Space, registers: &Registers, pid: i32) -> Vec<Stack> {
        Guest::new(space, registers, pid).and_then(|it| self.ask(it, false)).unwrap_or_default()
    }

    /// The innermost frames of a thread in an endless loop.
    pub(crate) fn describe_loop(
        self,
        space: &mut Space,
        registers: &Registers,
        pid: i32,
    ) -> Option<String> {
        (0..TRIES).find_map(|ticks| {
            let mut guest = Guest::new(space, registers, pid)?;
            (0..ticks).try_for_each(|_| guest.run_to_tick())?;
            let mut own = self.ask(guest, true)?.into_iter().find(|it| it.task.is_none())?;
            own.frames.truncate(MOST_FRAMES);
            Some(own.frames.join(" ← "))
        })
    }

    fn ask(self, mut guest: Guest, is_running: bool) -> Option<Vec<Stack>> {
        Some(read(&self.print(&mut guest, include_bytes!("stacks.py"), is_running)?))
    }

    /// Lets a guest print its stack, and returns that text. Python runs the script for that.
    fn print(self, guest: &mut Guest, script: &[u8], is_running: bool) -> Option<String> {
        match self {
            Interpreter::Python { lock, clear_error, run } => {
                let script = guest.store(script)?;
                guest.call(lock, [0; 3])?;
                guest.call(clear_error, [0; 3])?;
                guest.call(run, [script, 0, 0]).filter(|status| *status as i32 == 0)?;
                Some(guest.output())
            }
            Interpreter::V8 { isolate, interrupt, print, stream } => {
                let isolate = guest.call(isolate, [0; 3]).filter(|it| *it != 0)?;
                // V8 can walk its stack only while compiled code is in a call.
                if is_running {
                    guest.call(interrupt, [isolate, RETURN, 0])?;
                    guest.run()?;
                }
                guest.call(print, [isolate, stream, 0])?;
                Some(with_line_breaks(&guest.output()))
            }
        }
    }
}

/// Reads a frame from each line. A tab begins the name of a task, whose frames follow.
fn read(output: &str) -> Vec<Stack> {
    let (mut stacks, mut current) = (Vec::new(), Stack::default());
    for line in output.lines().filter(|it| !it.is_empty()) {
        match line.strip_prefix('\t').map(str::to_owned) {
            None => current.frames.push(line.to_owned()),
            task => {
                stacks.push(std::mem::replace(&mut current, Stack { task, frames: Vec::new() }))
            }
        }
    }
    stacks.into_iter().chain([current]).filter(|it| !it.frames.is_empty()).collect()
}
