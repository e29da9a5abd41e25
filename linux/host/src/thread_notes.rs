//! Adds stacks to the kernel's notes of threads.

use std::path::PathBuf;

use stormglass_kernel::calls::Memory;
use stormglass_kernel::internal::thread_notes::Stack;

use crate::Processes;
use crate::code::go;
use crate::inspection::{Frame, MOST_FRAMES, PROGRAM_COUNTER, caller};
use crate::interpreters::{Interpreter, callers};
use crate::memory::Space;
use crate::processor::registers::{DWARF, FRAME_POINTER};
use crate::protocol::Registers;
use crate::thread::Thread;

impl Processes {
    /// Gives the kernel the stack of a thread that has just passed a place, if it wants that.
    #[inline]
    pub(crate) fn offer_stack(&mut self, thread: &Thread) {
        if self.kernel.wants_stack(thread.id) {
            self.add_stack(thread);
        }
    }

    /// Completes the notes of a thread that waits or has ended.
    #[inline]
    pub(crate) fn note_stop(&mut self, thread: &Thread) {
        if self.kernel.notes_threads() {
            self.offer_stack(thread);
            self.kernel.note_end(thread.id);
            self.offer_stack(thread);
        }
    }

    /// The functions of an interpreter mean nothing to the author of a script, so its stack has only the script's lines.
    #[cold]
    fn add_stack(&mut self, thread: &Thread) {
        let (space, mut stack) = (&mut *thread.space.borrow_mut(), Stack::default());
        if Interpreter::of(space).is_some() {
            let pid = self.kernel.pid_of_thread(thread.id);
            stack.lines = callers::of(space, &thread.registers, pid).unwrap_or_default();
        } else {
            let start = callers::start_of_thread(space, self.kernel.address_of_tid(thread.id));
            let start = start.and_then(|address| space.code_at(address));
            stack.start = start.map(|(path, _, address)| (path.to_owned(), address));
            stack.code = addresses(space, &thread.registers);
        }
        self.kernel.add_stack(stack);
    }
}

/// The file and the address of the current instruction in each frame, the innermost first.
fn addresses(space: &mut Space, registers: &Registers) -> Vec<(PathBuf, u64)> {
    let (mut all, mut next) = (Vec::new(), Some(DWARF.map(|index| registers.general[index])));
    // The address of an outer frame follows its call.
    while let Some(frame) = next.filter(|_| all.len() < MOST_FRAMES)
        && let Some((path, elf, address)) =
            space.code_at(frame[PROGRAM_COUNTER].wrapping_sub(u64::from(!all.is_empty())))
    {
        all.push((path.to_owned(), address));
        next = match go::line_at(&elf, address) {
            Some(_) => caller_in_go(space, frame),
            None => caller(space, &elf, address, &frame),
        };
    }
    all
}

/// Go has no tables for unwinding, but always keeps its frame pointers.
fn caller_in_go(space: &mut Space, mut frame: Frame) -> Option<Frame> {
    let memory: &mut dyn Memory = space;
    let [outer, back]: [u64; 2] = memory.get(frame[FRAME_POINTER]).ok()?;
    (frame[FRAME_POINTER], frame[PROGRAM_COUNTER]) = (outer, back);
    Some(frame)
}
