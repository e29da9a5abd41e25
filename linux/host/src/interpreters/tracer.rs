//! Puts the tracer of `stub/tracer` into processes of CPython, and answers its requests.
//!
//! The tracer changes the memory of the interpreter, so a node has it in all runs or in none. Its requests are no system calls
//! for the kernel, and only a preemption leaves a trace in the run.

use std::ffi::CString;

use stormglass_kernel::calls::Memory;
use stormglass_kernel::internal::preemption::PreemptionPoint;

use super::Interpreter;
use super::guest::{self, Exports};
use super::lines::{Line, is_standard};
use super::tracing::Untraced;
use super::tracing::requests::{
    COUNTED, DECLARE, DISPLACED, PASS, PREEMPTED, RETIRED, RETURN, START, UNSUPPORTED, WAIT,
};
use crate::Processes;
use crate::code::elf::{Content, Elf};
use crate::code::loader;
use crate::memory::{Space, text};
use crate::processes::Next;
use crate::processor::frames;
use crate::protocol::RESULT;
use crate::thread::Thread;

static TRACER: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/tracer"));

/// Most bytes of a text in a request.
const LONGEST_TEXT: usize = 4096;

impl Space {
    /// Lets the tracer ask about passes from now on.
    pub(crate) fn count_lines(&mut self) {
        if let Some(switch) = self.tracer.switch.take() {
            // The program may have unmapped it.
            let _ = self.write(switch, &[1]);
        }
    }

    fn text_at(&mut self, address: u64) -> Option<String> {
        Some(text(&(self as &mut dyn Memory).text(address, LONGEST_TEXT).ok()?))
    }

    /// Writes the address of each named symbol, or 0.
    fn find_symbols(&mut self, names: u64, addresses: u64) -> Option<()> {
        let (names, exports) = (self.text_at(names)?, Exports::of(self));
        let find = |name| exports.find(&CString::new(name).ok()?);
        let found = names.split_terminator(' ').map(|name| find(name).unwrap_or(0));
        self.write(addresses, &Vec::from_iter(found.flat_map(u64::to_le_bytes))).ok()
    }
}

impl Processes {
    /// Makes the lines of Python code places, in each process from its second thread on.
    #[doc(hidden)]
    pub fn trace_lines(&mut self) {
        self.traces_lines = true;
    }

    /// The latest reason why threads could not be preempted at lines.
    #[doc(hidden)]
    pub fn untraced(&self) -> Option<Untraced> {
        self.untraced
    }

    /// Lets a thread call the tracer before it returns from the creation of another thread. In Python, it then has the GIL.
    pub(crate) fn attach_tracer(&mut self, thread: &mut Thread) {
        let space = &mut *thread.space.borrow_mut();
        if !std::mem::replace(&mut space.tracer.is_decided, true)
            && matches!(Interpreter::of(space), Some(Interpreter::Python { .. }))
        {
            let elf = Elf::parse(Content::Bytes(TRACER.to_vec())).expect("the build has linked it");
            match loader::map(&elf, b"[stormglass]", 0, space) {
                Ok(_) => space.tracer.attach = Some(elf.entry),
                Err(_) => self.untraced = Some(Untraced::Unsupported),
            }
        }
        let Some(attach) = space.tracer.attach.filter(|_| thread.tracing.saved.is_none()) else {
            return;
        };
        let mut registers = thread.registers.clone();
        if frames::call(&mut registers, [attach, guest::RETURN], [0; 3], space).is_ok() {
            // A trace of the calls has yet to show the result.
            registers.general[RESULT] = thread.registers.general[RESULT];
            thread.tracing.saved = Some(std::mem::replace(&mut thread.registers, registers));
        }
    }

    /// Answers a [request](super::tracing::is_request). `None` if the process has no tracer, or the request is unknown.
    #[cold]
    pub(crate) fn answer_tracer(&mut self, thread: &mut Thread) -> Option<Next> {
        thread.space.borrow().tracer.attach?;
        let [_, request, a, b, c, d] = thread.registers.arguments();
        thread.registers.general[RESULT] = match request {
            START => {
                let space = &mut *thread.space.borrow_mut();
                space.find_symbols(a, b)?;
                space.tracer.switch = Some(c);
                if self.kernel.breakpoints().is_some() {
                    space.count_lines();
                }
                0
            }
            DECLARE => {
                let place = self.declare_line(&mut thread.space.borrow_mut(), [a, b, c, d]);
                place.map_or(0, PreemptionPoint::key)
            }
            PASS => self.pass_line(thread, PreemptionPoint::line(a)),
            WAIT => {
                self.kernel.wait_at_line(thread.id, thread.tracing.wait.take()?);
                return Some(Next::Stops);
            }
            RETURN => {
                thread.registers = thread.tracing.saved.take()?;
                return Some(Next::Runs);
            }
            DISPLACED | UNSUPPORTED => {
                let is_displaced = request == DISPLACED;
                self.untraced =
                    Some(if is_displaced { Untraced::Displaced } else { Untraced::Unsupported });
                0
            }
            _ => return None,
        };
        let is_preempted = request == PASS && thread.registers.general[RESULT] == PREEMPTED;
        Some(if is_preempted { Next::Stops } else { Next::Runs })
    }

    fn declare_line(
        &self,
        space: &mut Space,
        [file, number, function, package]: [u64; 4],
    ) -> Option<PreemptionPoint> {
        let file = space.text_at(file)?;
        if is_standard(&file, &space.text_at(package)?) {
            return None;
        }
        let folder = text(&self.kernel.launch().working_folder);
        Some(Line::reach(&file, number.try_into().ok()?, &space.text_at(function)?, &folder))
    }

    fn pass_line(&mut self, thread: &mut Thread, place: PreemptionPoint) -> u64 {
        if !self.kernel.counts_line(place) {
            return RETIRED;
        }
        match self.kernel.pass(thread.id, place, 0) {
            Some(preemption) => {
                thread.tracing.wait = Some(self.kernel.preempt_at_line(preemption));
                PREEMPTED
            }
            None if self.kernel.retires(place) => RETIRED,
            None => COUNTED,
        }
    }
}
