//! Looks into the threads of executables, for summaries and debuggers.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;

use gimli::{
    BaseAddresses, CfaRule, EhFrame, EhFrameHdr, LittleEndian, RegisterRule, UnwindContext,
    UnwindSection,
};
use stormglass_decoders::stacks::Caller;
use stormglass_kernel::calls::Memory;

use crate::Processes;
use crate::code::elf::Elf;
use crate::code::names::name_in_rust;
use crate::interpreters::{Interpreter, callers};
use crate::memory::Space;
use crate::processor::registers::{DIALECT, DWARF, RETURN_ADDRESS, STACK_POINTER};
use crate::protocol::Registers;
use crate::thread::Thread;

/// Most threads that are asked in place of a thread without frames, and most stacks that are kept of them.
const MOST_ASKED: usize = 32;
const MOST_STACKS: usize = 4;

/// Most frames that are unwound.
pub(crate) const MOST_FRAMES: usize = 24;

pub(crate) type Frame = [u64; DWARF.len()];

pub(crate) const PROGRAM_COUNTER: usize = DWARF.len() - 1;

impl Processes {
    /// Describes each thread, with the functions on its stack from the innermost one on. A stack ends at code without
    /// tables for unwinding, such as that of Go or of a compiler at run time.
    pub fn stacks(&self) -> Vec<(String, Vec<String>)> {
        let threads = self.threads.values().map(|thread| {
            let stack = stack(&mut thread.space.borrow_mut(), &thread.registers);
            (self.kernel.describe_thread(thread.id), stack)
        });
        threads.collect()
    }

    /// Like [`stacks`](Self::stacks), for the threads that have frames of Python or JavaScript, and the tasks of asyncio.
    #[doc(hidden)]
    pub fn interpreted_stacks(&self) -> Vec<(String, Vec<String>)> {
        let (mut all, mut interpreters) = (Vec::new(), BTreeMap::new());
        for thread in self.threads.values() {
            let (space, pid) =
                (&mut *thread.space.borrow_mut(), self.kernel.pid_of_thread(thread.id));
            let interpreter = *interpreters.entry(pid).or_insert_with(|| Interpreter::of(space));
            let stacks = interpreter.map(|it| it.stacks(space, &thread.registers, pid));
            all.extend(stacks.into_iter().flatten().map(|it| match it.task {
                Some(name) => (format!("the task {name} waits"), it.frames),
                None => (self.kernel.describe_thread(thread.id), it.frames),
            }));
        }
        all
    }

    /// Asks for the source lines that make the kernel's action at this position. The run stays the same.
    #[doc(hidden)]
    pub fn ask_for_callers(&mut self, position: usize) {
        self.inquiry.get_or_insert_default().entry(position).or_default();
    }

    /// Takes the stacks for each position, each from its innermost frame on. There is none if the runtime gives none.
    ///
    /// A native library may send in a thread of its own. The stacks are then those of the threads of Python that may have
    /// given it the work, the one that has run last first.
    #[doc(hidden)]
    pub fn take_callers(&mut self) -> BTreeMap<usize, Vec<Vec<Caller>>> {
        *self.inquiry.take().unwrap_or_default()
    }

    /// Asks a thread whose system call has added the actions after so many earlier ones.
    #[cold]
    pub(crate) fn note_callers(&mut self, thread: &Thread, earlier: usize) {
        let new = earlier..self.kernel.pending_actions().len();
        if !self.inquiry.iter().flat_map(|it| it.keys()).any(|it| new.contains(it)) {
            return;
        }
        let stacks = match self.callers_of(thread) {
            Some(own) => vec![own],
            None => self.callers_beside(thread),
        };
        for (_, wanted) in self.inquiry.iter_mut().flat_map(|it| it.range_mut(new.clone())) {
            wanted.clone_from(&stacks);
        }
    }

    fn callers_of(&self, thread: &Thread) -> Option<Vec<Caller>> {
        let pid = self.kernel.pid_of_thread(thread.id);
        callers::of(&mut thread.space.borrow_mut(), &thread.registers, pid)
            .filter(|it| !it.is_empty())
    }

    /// The stacks of the threads of Python that wait in the process of a thread.
    fn callers_beside(&self, sender: &Thread) -> Vec<Vec<Caller>> {
        if !matches!(Interpreter::of(&sender.space.borrow()), Some(Interpreter::Python { .. })) {
            return Vec::new();
        }
        let mut others = Vec::from_iter(self.threads.values());
        others.retain(|it| it.is_in_call && Rc::ptr_eq(&it.space, &sender.space));
        others.sort_by_key(|it| Reverse(it.latest_turn));
        let stacks = others.iter().take(MOST_ASKED).filter_map(|it| self.callers_of(it));
        stacks.take(MOST_STACKS).collect()
    }

    /// Calls a function before the next instruction of any thread. It gets the id of the real process, the address of
    /// the instruction, and the files with code, each with the distance of its relocation.
    #[doc(hidden)]
    pub fn before_it_runs(&mut self, pause: impl FnOnce(u32, u64, Vec<(PathBuf, u64)>) + 'static) {
        self.pause = Some(Box::new(pause));
    }
}

fn stack(space: &mut Space, registers: &Registers) -> Vec<String> {
    let (mut names, mut next) = (Vec::new(), Some(DWARF.map(|index| registers.general[index])));
    // Each address follows a call or a system call, which may be the end of its function.
    while let Some(frame) = next.filter(|_| names.len() < MOST_FRAMES)
        && let Some((path, elf, address)) = space.code_at(frame[PROGRAM_COUNTER].wrapping_sub(1))
    {
        names.push(match elf.symbol_at(address) {
            Some(symbol) => name_in_rust(&symbol).unwrap_or(symbol),
            None => format!("{} {address:#x}", path.file_name().unwrap_or_default().display()),
        });
        next = caller(space, &elf, address, &frame);
    }
    names
}

/// The address of the entry of `.eh_frame` that may cover an address, if the file has an index of them.
fn entry_in_index(elf: &Elf, address: u64) -> Option<u64> {
    let section = elf.section(b".eh_frame_hdr")?;
    let (bytes, bases) =
        (elf.read(&section)?, BaseAddresses::default().set_eh_frame_hdr(section.address));
    let index = EhFrameHdr::new(&bytes, LittleEndian).parse(&bases, 8).ok()?;
    index.table()?.lookup(address, &bases).ok()?.direct().ok()
}

/// The registers of the function that has called the one at this address of a file.
pub(crate) fn caller(space: &mut Space, elf: &Elf, address: u64, frame: &Frame) -> Option<Frame> {
    let section = elf.section(b".eh_frame")?;
    let (bytes, mut context) = (elf.read(&section)?, UnwindContext::new());
    let (mut tables, bases) = (
        EhFrame::new(&bytes, LittleEndian),
        BaseAddresses::default().set_eh_frame(section.address),
    );
    tables.set_vendor(DIALECT);
    let entry = match entry_in_index(elf, address) {
        Some(entry) => {
            let offset = usize::try_from(entry.checked_sub(section.address)?).ok()?;
            tables.fde_from_offset(&bases, offset.into(), EhFrame::cie_from_offset)
        }
        None => tables.fde_for_address(&bases, address, EhFrame::cie_from_offset),
    };
    let row = entry.ok()?.unwind_info_for_address(&tables, &bases, &mut context, address).ok()?;
    let CfaRule::RegisterAndOffset { register, offset } = *row.cfa() else { return None };
    let (base, mut caller) =
        (frame.get(usize::from(register.0))?.wrapping_add_signed(offset), *frame);
    (caller[STACK_POINTER], caller[PROGRAM_COUNTER]) = (base, 0);
    for (register, rule) in row.registers() {
        if let (Some(value), RegisterRule::Offset(offset)) =
            (caller.get_mut(usize::from(register.0)), rule)
        {
            let mut word = [0; 8];
            space.read(base.wrapping_add_signed(*offset), &mut word).ok()?;
            *value = u64::from_le_bytes(word);
        }
    }
    caller[PROGRAM_COUNTER] = caller[RETURN_ADDRESS];
    // The outermost function has no rule for a register with the return address.
    Some(caller).filter(|caller| caller != frame)
}
