//! Calls functions in a copy of a process, as a debugger would.

use std::ffi::CStr;

use libc::{MAP_ANONYMOUS, SIGILL, SIGSEGV, SIGSYS, SIGVTALRM};
use stormglass_kernel::calls::{Memory, Sysno};

use crate::code::elf::{Content, Elf};
use crate::interpreters::tracing::is_request;
use crate::memory::{Space, text};
use crate::processor::frames;
use crate::protocol::{Clocks, NUMBER, PC, RESULT, Registers, Unlocks};

/// An address without a mapping. A guest stops when it gets there.
pub(super) const RETURN: u64 = 8;
/// Most system calls and ticks of the timer in one function, apart from its output. The ticks take a few seconds.
const MOST_TRAPS: u32 = 500;
/// Most bytes that are read of one write.
const MOST_OUTPUT: u64 = 1 << 16;

/// The files of a process that have code, each with the distance of its relocation.
pub(super) struct Exports(pub(super) Vec<(Elf, u64)>);

impl Exports {
    pub(super) fn of(space: &Space) -> Exports {
        let files = space.code_files().into_iter();
        let parsed = files.filter_map(|(path, by)| Some((Elf::parse(Content::open(&path)?)?, by)));
        let mut files = Vec::from_iter(parsed);
        // The executable may have its own copy of a library's variable.
        files.sort_by_key(|(elf, _)| elf.of_kind(libc::PT_INTERP).next().is_none());
        Exports(files)
    }

    /// The address of a symbol.
    pub(super) fn find(&self, name: &CStr) -> Option<u64> {
        self.0.iter().find_map(|(elf, distance)| {
            let [_, value] = elf.export(name).filter(|[_, value]| *value != 0)?;
            Some(value.wrapping_add(*distance))
        })
    }
}

/// A copy of one thread and its memory. It has no kernel: it can only get memory and print. Shared
/// mappings stay shared, so only the code of a node that has failed may [continue](Guest::run) in it.
pub(super) struct Guest {
    space: Space,
    registers: Box<Registers>,
    /// Asyncio hides its event loop from a process with another id.
    pid: i32,
    output: Vec<u8>,
    /// The one file that it can read at an offset, by any descriptor.
    pub(super) file: Option<Content>,
}

impl Guest {
    pub(super) fn new(original: &mut Space, registers: &Registers, pid: i32) -> Option<Guest> {
        let mut space = original.fork().ok()?;
        space.retire_loops();
        let clocks = Clocks { readings: u32::MAX.into(), ..original.stub.message().clocks };
        let message = space.stub.message();
        (message.clocks, message.unlocks) =
            (clocks, Unlocks { left: 0, function: original.unlock });
        Some(Guest {
            space,
            registers: Box::new(registers.clone()),
            pid,
            output: Vec::new(),
            file: None,
        })
    }

    /// Puts text and a zero byte into its memory. Returns their address.
    pub(super) fn store(&mut self, bytes: &[u8]) -> Option<u64> {
        let address = self.map([0, bytes.len() as u64 + 1], 0)?;
        self.space.write(address, bytes).ok().map(|()| address)
    }

    /// Reads a word of its memory.
    pub(super) fn word(&mut self, address: u64) -> Option<u64> {
        (&mut self.space as &mut dyn Memory).get(address).ok()
    }

    fn map(&mut self, [address, length]: [u64; 2], flags: i32) -> Option<u64> {
        let range = self.space.place(address, length, flags).ok()?;
        self.space.map_zeros(range.clone());
        Some(range.start)
    }

    /// Calls a function, and restores the registers. `None` if it crashes or does not return.
    pub(super) fn call(&mut self, function: u64, arguments: [u64; 3]) -> Option<u64> {
        let saved = self.registers.clone();
        frames::call(&mut self.registers, [function, RETURN], arguments, &mut self.space).ok()?;
        self.run()?;
        Some(std::mem::replace(&mut self.registers, saved).general[RESULT])
    }

    /// Continues a loop without system calls until the timer interrupts it.
    pub(super) fn run_to_tick(&mut self) -> Option<()> {
        (self.next_signal()? == SIGVTALRM).then_some(())
    }

    /// Runs up to the next trap. It removes the breakpoints on its way.
    fn next_signal(&mut self) -> Option<i32> {
        loop {
            let signal = self.space.run(&mut self.registers).ok()?.signal;
            let address = self.registers.general[PC];
            if signal != SIGILL || self.space.breakpoint_at(address).is_none() {
                return Some(signal);
            }
            self.space.remove_breakpoint(address);
        }
    }

    /// Continues up to [`RETURN`].
    pub(super) fn run(&mut self) -> Option<()> {
        let mut traps = 0;
        while traps < MOST_TRAPS {
            let printed = self.output.len();
            match self.next_signal()? {
                SIGSEGV if self.registers.general[PC] == RETURN => return Some(()),
                SIGSYS => self.registers.general[RESULT] = self.system_call()?,
                SIGVTALRM => {}
                _ => break,
            }
            // V8 writes each character by itself.
            traps += u32::from(printed == self.output.len() || printed as u64 > MOST_OUTPUT);
        }
        None
    }

    /// The result of its system call. A wait ends at once, so one for another thread uses up [`MOST_TRAPS`].
    fn system_call(&mut self) -> Option<u64> {
        let [first, second, third, fourth, ..] = self.registers.arguments();
        match Sysno::new(self.registers.general[NUMBER] as usize)? {
            Sysno::write => self.print(second, third),
            // The C library writes the further parts with its next calls.
            Sysno::writev => {
                let memory: &mut dyn Memory = &mut self.space;
                let mut parts =
                    (0..third).map_while(|nth| memory.get(second.wrapping_add(16 * nth)).ok());
                let [address, length]: [u64; 2] = parts.find(|part: &[u64; 2]| part[1] > 0)?;
                self.print(address, length)
            }
            Sysno::mmap if fourth as i32 & MAP_ANONYMOUS != 0 => {
                self.map([first, second], fourth as i32)
            }
            Sysno::mprotect => {
                self.space.protect(first..first.checked_add(second)?, third as i32).ok().map(|()| 0)
            }
            Sysno::pread64 if let Some(file) = &self.file => {
                self.space.write(second, &file.read(fourth, third)?).ok().map(|()| third)
            }
            // No line is a place here.
            Sysno::prctl if is_request(&self.registers) => Some(0),
            Sysno::getpid => Some(self.pid as u64),
            Sysno::brk | Sysno::futex | Sysno::madvise | Sysno::munmap => Some(0),
            _ => Some(-i64::from(libc::ENOSYS) as u64),
        }
    }

    /// Adds a part of its memory to its output.
    pub(super) fn print(&mut self, address: u64, length: u64) -> Option<u64> {
        let mut bytes = vec![0; length.min(MOST_OUTPUT) as usize];
        self.space.read(address, &mut bytes).ok()?;
        self.output.extend(bytes);
        Some(length)
    }

    /// The text that it has written to any descriptor.
    pub(super) fn output(&self) -> String {
        text(&self.output)
    }
}
