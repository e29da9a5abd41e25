//! Counts the passes of [loops that may wait](crate::code::loops).
//!
//! Each has a breakpoint at one of its jumps or calls. No [site](crate::code::sites) is such a branch, so the two kinds of
//! breakpoints never meet. A frequent breakpoint becomes a jump to a *counter*, which does the same in a nanosecond.
//! Counters last only until the thread stops, so they leave no trace, and no other code needs to know of them.

pub(crate) mod branch;
mod conditions;
mod search;

use std::mem::{replace, take};
use std::path::Path;

use libc::{CLONE_THREAD, MAP_FIXED_NOREPLACE, MAP_SHARED, PROT_EXEC, PROT_READ, PROT_WRITE};
use stormglass_kernel::calls::Sysno;

use self::branch::{Branch, Counter};
pub(crate) use self::search::{Getter, branches_in, getter};
use super::code::BREAKPOINT;
use super::registers::{RIP, Registers};
use super::state::{Loop, Loops};
use super::steps::Stepper;
use crate::Error;
use crate::interpreters::Interpreter;
use crate::memory::{PAGE, Purpose, Region, Space};

/// Number of traps that cost about as much as a counter.
const FREQUENT: u32 = 2;
/// A loop loses its breakpoint once system calls have separated so many of its passes, and no slice has ended in it.
const MOST_CALLS: u32 = 256;
/// The bytes for one counter, and for all.
const SLOT: u64 = 128;
const ROOM: u64 = 4 * PAGE;
const CODE: i32 = PROT_READ | PROT_EXEC;

/// True for a call after which a thread, a signal or a process may end a loop.
fn enables_waiting(call: Sysno, [first, _, protection, flags, ..]: [u64; 6]) -> bool {
    match call {
        Sysno::clone => first as i32 & CLONE_THREAD != 0,
        Sysno::mmap => flags as i32 & MAP_SHARED != 0 && protection as i32 & PROT_WRITE != 0,
        _ => matches!(call, Sysno::alarm | Sysno::setitimer | Sysno::timer_settime | Sysno::shmat),
    }
}

impl Space {
    /// Notes the executable, with the distance of its relocation and its lowest address.
    pub(crate) fn note_executable(&mut self, path: &Path, base: u64, lowest: u64) {
        self.code.loops.executable = Some((path.into(), base));
        // The page just below it is for the trampolines of calls.
        self.code.loops.room = (lowest / PAGE * PAGE).wrapping_sub(PAGE + ROOM);
    }

    /// Gives all loops their breakpoints, if they may wait after this call.
    pub(crate) fn count_loops_after(
        &mut self,
        call: Sysno,
        arguments: [u64; 6],
        find: fn(&Path) -> Vec<u8>,
    ) {
        if !enables_waiting(call, arguments) {
            return;
        }
        // The loops of a script are not in the code of its interpreter, whose own ones would only cost time.
        let executable = self.code.loops.executable.take();
        if let Some((path, base)) = executable.filter(|_| Interpreter::of(self).is_none()) {
            let encoded = find(&path);
            let all = encoded.as_chunks().0.iter().filter_map(|bytes| Branch::decode(bytes, base));
            // The program may have replaced its code.
            let is_original = |branch: &Branch| {
                let file = self.regions.at(branch.address).and_then(|it| it.file.as_ref());
                file.is_some_and(|(file, _)| *file == path)
            };
            let all = Vec::from_iter(all.filter(is_original));
            if !all.is_empty() && self.map_room().is_some() {
                self.code.loops.retired = all;
            }
        }
        let branches = take(&mut self.code.loops.retired);
        let patches = Vec::from_iter(branches.iter().map(|it| (it.address, &BREAKPOINT[..])));
        if self.patch_code(&patches).is_some() {
            let fresh = |branch| Loop { branch, last_call: 0, calls: 0, traps: 0 };
            self.code.loops.counted.extend(branches.into_iter().map(|it| (it.address, fresh(it))));
        }
    }

    fn map_room(&mut self) -> Option<()> {
        let range = self.place(self.code.loops.room, ROOM, MAP_FIXED_NOREPLACE).ok()?;
        // The call that is under way still needs its memory.
        let fetched = take(&mut self.fetched);
        self.map_zeros(range.clone());
        self.fetched = fetched;
        let region =
            Region { protection: CODE, purpose: Purpose::Trampolines, ..Region::default() };
        self.regions.insert(range, region);
        Some(())
    }

    /// True if any loop has a breakpoint.
    pub(crate) fn counts_loops(&self) -> bool {
        !self.code.loops.counted.is_empty()
    }

    /// True if a loop has its breakpoint at an address.
    pub(crate) fn counts_at(&self, address: u64) -> bool {
        self.code.loops.counted.contains_key(&address)
    }

    /// Carries out the branch at whose breakpoint a thread stands, after so many system calls of the node.
    pub(crate) fn pass_loop(&mut self, registers: &mut Registers, calls: u64) {
        let Some(passed) = self.code.loops.counted.get_mut(&registers.general[RIP]) else { return };
        let branch = passed.branch;
        if replace(&mut passed.last_call, calls) != calls {
            (passed.calls, passed.traps) = (passed.calls + 1, 0);
        }
        passed.traps += 1;
        let (is_idle, is_frequent) = (passed.calls > MOST_CALLS, passed.traps > FREQUENT);
        if is_frequent {
            passed.traps = 0;
        }
        if is_idle || branch.emulate(registers, self).is_none() {
            self.retire_loop(branch.address);
        } else if is_frequent {
            self.add_counter(branch);
        }
    }

    /// Notes that a slice has ended at an address, so that its loop needs its breakpoint.
    pub(crate) fn keep_loop(&mut self, address: u64) {
        self.code.loops.counted.entry(address).and_modify(|kept| kept.calls = 0);
    }

    /// Removes the breakpoint at an address, until the next call that [enables waiting](enables_waiting).
    pub(crate) fn retire_loop(&mut self, address: u64) {
        self.remove_counters();
        if let Some(Loop { branch, .. }) = self.code.loops.counted.remove(&address) {
            self.patch_code(&[(address, &[branch.first_byte()])]);
            self.code.loops.retired.push(branch);
        }
    }

    /// Restores the code of all loops.
    pub(crate) fn retire_loops(&mut self) {
        self.remove_counters();
        let counted = take(&mut self.code.loops.counted);
        let bytes = Vec::from_iter(counted.values().map(|it| [it.branch.first_byte()]));
        self.patch_code(&Vec::from_iter(counted.into_keys().zip(bytes.iter().map(|it| &it[..]))));
    }

    fn add_counter(&mut self, branch: Branch) -> Option<()> {
        let Loops { room, counters, .. } = &self.code.loops;
        let slot = room + Some(SLOT * counters.len() as u64).filter(|used| *used < ROOM)?;
        let mut present = vec![0; (branch.end() - branch.window()) as usize];
        self.stub.read(branch.window(), &mut present).then_some(())?;
        let (counter, code) = Counter::new(branch, &present, slot)?;
        self.patch_code(&[(slot, &code)])?;
        self.patch_code(&[(branch.window(), &counter.entry)])?;
        self.code.loops.counters.push(counter);
        Some(())
    }

    /// Moves a thread that has stopped in a counter to the same place of its loop.
    pub(crate) fn leave_counter(&mut self, registers: &mut Registers) -> Result<(), Error> {
        loop {
            let offset = registers.general[RIP].wrapping_sub(self.code.loops.room);
            let Some(counter) = self.code.loops.counters.get((offset / SLOT) as usize) else {
                return Ok(());
            };
            if let Some(address) = counter.original(offset % SLOT) {
                registers.general[RIP] = address;
                return Ok(());
            }
            let address = counter.branch.address;
            // Only a call can fault here, for lack of stack.
            if Stepper::default().step(self, registers)?.is_some() {
                registers.general[RIP] = address;
            }
        }
    }

    /// Puts breakpoints in place of all counters.
    pub(crate) fn remove_counters(&mut self) {
        for Counter { branch, replaced, .. } in take(&mut self.code.loops.counters) {
            self.patch_code(&[(branch.window(), &replaced)]);
        }
    }

    /// Writes bytes to addresses. `None` if there are none, or if their pages are not all private and equally protected.
    fn patch_code(&mut self, patches: &[(u64, &[u8])]) -> Option<()> {
        let start = patches.iter().map(|(address, _)| address / PAGE * PAGE).min()?;
        let end = patches.iter().map(|(address, bytes)| address + bytes.len() as u64).max()?;
        let pages = start..end.next_multiple_of(PAGE);
        let mut protection = None;
        let is_alike = |region: &Region| {
            !region.is_shared && *protection.get_or_insert(region.protection) == region.protection
        };
        self.regions.all(&pages, is_alike).then_some(())?;
        // They stay writable, as those of sites do. A change of the protection costs more than all else.
        let writable = (protection? | PROT_WRITE) as u64;
        self.stub.call(Sysno::mprotect, [start, pages.end - start, writable]);
        patches.iter().for_each(|(address, bytes)| self.stub.write(*address, bytes));
        Some(())
    }
}
