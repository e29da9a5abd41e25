//! Replaces frequent system calls by jumps to the stub, which cost a tenth of a signal.
//!
//! `SYSCALL` has two bytes, which is room for a short jump only. That leads to a long one in padding nearby, and that to
//! a *trampoline*, which loads the return address. No other instruction changes or moves, so other jumps, waiting threads
//! and restarted calls stay valid. A call without padding nearby keeps its signal.

use std::ops::Range;

use libc::{PROT_EXEC, PROT_READ, PROT_WRITE};
use stormglass_kernel::calls::Sysno;

use super::padding;
use super::registers::{RIP, Registers};
use super::state::Replaced;
use crate::memory::{PAGE, Purpose, Region, Space};

/// Number of signals that cost about as much as a replacement.
const FREQUENT: u32 = 64;

const SYSCALL: [u8; 2] = [0x0f, 0x05];
const LONG_JUMP: u64 = 5;
const TRAMPOLINE: u64 = 32;
const CODE: i32 = PROT_READ | PROT_EXEC;

impl Space {
    /// Restores the calls whose trampolines the program is about to unmap or replace.
    pub(crate) fn release_code(&mut self, range: &Range<u64>) {
        let pages = self.code.jumps.pages.iter_mut().filter(|(page, _)| range.contains(page));
        pages.for_each(|(_, used)| *used = PAGE);
        let lost = self.code.jumps.replaced.extract_if(.., |it| range.contains(&it.trampoline));
        for replaced @ Replaced { call, .. } in Vec::from_iter(lost) {
            let mut present = [0; 2];
            if self.regions.at(call).is_some_and(|it| it.protection == CODE && !it.is_shared)
                && self.stub.read(call, &mut present)
                && present == replaced.short_jump()
            {
                self.write_code(call / PAGE * PAGE, &[(call, &SYSCALL)]);
            }
        }
    }

    /// Restores a call whose short jump a program has just single-stepped, and takes that step back. False if the
    /// thread is elsewhere.
    pub(crate) fn undo_jump(&mut self, registers: &mut Registers) -> bool {
        let replaced = &mut self.code.jumps.replaced;
        let Some(nth) = replaced.iter().position(|it| it.place == registers.general[RIP]) else {
            return false;
        };
        let Replaced { call, .. } = replaced.remove(nth);
        self.write_code(call / PAGE * PAGE, &[(call, &SYSCALL)]);
        registers.general[RIP] = call;
        true
    }

    /// Counts a call of the instruction that ends at an address.
    pub(super) fn count_call_at(&mut self, next: u64) {
        let calls = self.code.jumps.calls.entry(next).or_default();
        *calls = calls.saturating_add(1);
        if *calls == FREQUENT {
            self.replace_call(next);
        }
    }

    fn replace_call(&mut self, next: u64) -> Option<()> {
        let call = next - SYSCALL.len() as u64;
        let region = self.regions.at(call).filter(|it| it.protection == CODE && !it.is_shared)?;
        let base = region.file.as_ref()?.1;
        let (_, elf, in_file) = self.code_at(call)?;
        let places = padding::around(&elf, in_file).flat_map(|it| it.start..=it.end - LONG_JUMP);
        let mut places = places.map(|place| place.wrapping_add(call.wrapping_sub(in_file)));
        // All changes are on one page, so the program cannot discard a part of them.
        let (page, mut present) = (call / PAGE * PAGE, [0; PAGE as usize]);
        self.stub.read(page, &mut present).then_some(())?;
        let at = |address: u64, length| {
            present.get(address.checked_sub(page)? as usize..)?.get(..length)
        };
        at(call, SYSCALL.len()).filter(|bytes| **bytes == SYSCALL)?;
        let place = places.find(|place| {
            i8::try_from(place.wrapping_sub(next) as i64).is_ok()
                && self
                    .code
                    .jumps
                    .replaced
                    .iter()
                    .all(|used| used.place.abs_diff(*place) >= LONG_JUMP)
                && at(*place, LONG_JUMP as usize).is_some_and(|bytes| {
                    elf.content.read(place.wrapping_sub(base), LONG_JUMP).as_deref() == Some(bytes)
                })
        })?;
        // The pages below the executable and above the libraries move no other mapping.
        let near =
            if call < self.heap.start { base.wrapping_sub(PAGE) } else { self.mappings().end };
        let near = Some(near).filter(|it| it.abs_diff(page) < (1 << 31) - PAGE)?;
        let trampoline = self.add_trampoline(near, next)?;
        let [a, b, c, d, ..] = trampoline.wrapping_sub(place + LONG_JUMP).to_le_bytes();
        let replaced = Replaced { call, place, trampoline };
        self.code.jumps.replaced.push(replaced);
        self.write_code(page, &[(place, &[0xe9, a, b, c, d]), (call, &replaced.short_jump())]);
        Some(())
    }

    /// Returns its address.
    fn add_trampoline(&mut self, page: u64, next: u64) -> Option<u64> {
        let region =
            Region { protection: CODE, purpose: Purpose::Trampolines, ..Region::default() };
        if !self.code.jumps.pages.contains_key(&page) {
            let range = self.place(page, PAGE, libc::MAP_FIXED_NOREPLACE).ok()?;
            // The call that is under way still needs its memory.
            let fetched = std::mem::take(&mut self.fetched);
            self.map_zeros(range.clone());
            self.fetched = fetched;
            self.regions.insert(range, region);
        }
        let used =
            Some(self.code.jumps.pages.entry(page).or_default()).filter(|used| **used < PAGE)?;
        let address = page + std::mem::replace(used, *used + TRAMPOLINE);
        let [next, gate] = [next, self.stub.message().gates.call].map(u64::to_le_bytes);
        // mov rcx, next; mov r11, gate; jmp r11
        let code = [&[0x48, 0xb9][..], &next, &[0x49, 0xbb], &gate, &[0x41, 0xff, 0xe3]].concat();
        self.write_code(page, &[(address, &code)]);
        Some(address)
    }

    fn write_code(&mut self, page: u64, parts: &[(u64, &[u8])]) {
        self.stub.call(Sysno::mprotect, [page, PAGE, (PROT_READ | PROT_WRITE) as u64]);
        parts.iter().for_each(|(address, bytes)| self.stub.write(*address, bytes));
        self.stub.call(Sysno::mprotect, [page, PAGE, CODE as u64]);
    }
}
