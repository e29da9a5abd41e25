//! Breakpoints in the executable and the libraries of a process, at which its threads are preempted.

use std::collections::BTreeSet;
use std::mem::{offset_of, replace};
use std::ops::Range;

use libc::{Elf64_Sym, PROT_EXEC, PROT_READ, PROT_WRITE};
use stormglass_kernel::calls::{Memory, Sysno};
use stormglass_kernel::internal::preemption::{Breakpoint, Breakpoints, PreemptionPoint};
use stormglass_kernel::{Kernel, ThreadId};

use super::addresses::PAGE;
use super::planted::{MappedFile, Planted};
use super::{Region, Space};
use crate::code::elf::{Content, Elf};
use crate::processor::code::BREAKPOINT;
use crate::protocol::{Unit, VDSO, VDSO_SYMBOLS};

const UNIT: usize = size_of::<Unit>();
/// Number of units on each side of a copied breakpoint that are compared with the files.
const AROUND: usize = 32;
/// So many of them must agree.
const FEWEST_EQUAL: usize = 8 / UNIT;

impl Space {
    /// Plants the breakpoints of the code that was mapped since the last call. Asks once for those of each file.
    #[inline]
    pub(crate) fn plant(&mut self, choose: &Breakpoints) {
        while let Some((start, (end, file))) = self.planted.new_code.pop_first() {
            self.plant_in(start..end, &file, choose);
        }
    }

    #[cold]
    fn plant_in(
        &mut self,
        range: Range<u64>,
        file: &MappedFile,
        choose: &Breakpoints,
    ) -> Option<()> {
        let (path, base) = file;
        let chosen = Some(self.planted.chosen_in(path, choose)).filter(|it| !it.is_empty())?;
        let elf = Elf::parse(Content::open(path)?)?;
        let library = Some(path).filter(|it| self.planted.executable.as_ref() != Some(it));
        // The program may have replaced its code.
        let has_file =
            |it: &Region| it.protection & PROT_EXEC != 0 && it.file.as_ref() == Some(file);
        for on_page in chosen.chunk_by(|one, other| one.address / PAGE == other.address / PAGE) {
            let (first, last) = (on_page[0].address, on_page[on_page.len() - 1].address);
            let offset = elf.offset_of(first)?;
            let start = base.wrapping_add(offset);
            if !range.contains(&start) || !self.regions.at(start).is_some_and(has_file) {
                continue;
            }
            let code = elf.content.read(offset, last - first + UNIT as u64)?;
            self.unprotect(start);
            for breakpoint in on_page {
                let within = breakpoint.address - first;
                let (address, first_unit) =
                    (start + within, *code[within as usize..].first_chunk()?);
                if breakpoint.place == PreemptionPoint::PAUSE {
                    self.planted.pauses.insert(address, (first_unit, library.cloned()));
                } else {
                    self.planted.sites.insert(address, (breakpoint.place, first_unit));
                    self.stub.patch(address, BREAKPOINT);
                }
            }
        }
        self.fetched.clear();
        Some(())
    }

    /// Plants breakpoints at the clocks of the vDSO, once.
    pub(crate) fn plant_clocks(&mut self) -> Option<()> {
        if replace(&mut self.planted.has_clocks, true) {
            return None;
        }
        for symbol in [1, 2] {
            let field = symbol * size_of::<Elf64_Sym>() + offset_of!(Elf64_Sym, st_value);
            let mut offset = [0; 8];
            self.read(VDSO_SYMBOLS + field as u64, &mut offset).ok()?;
            let address = VDSO.wrapping_add(u64::from_le_bytes(offset));
            let first_unit = self.unit_at(address)?;
            self.planted.sites.insert(address, (PreemptionPoint::CLOCK, first_unit));
            self.set_breakpoint(address, true);
        }
        Some(())
    }

    /// Restores the instruction at an address, if the program has copied it there together with a breakpoint. Its
    /// original is the site with the most similar surroundings. `None` if there is none, or if it is in doubt.
    pub(crate) fn restore_copy(&mut self, address: u64) -> Option<()> {
        self.planted.chosen.first_key_value()?;
        self.regions.at(address).filter(|region| !region.is_shared)?;
        self.unit_at(address).filter(|unit| *unit == BREAKPOINT)?;
        let start = address - (AROUND * UNIT) as u64;
        let copy: [_; 2 * AROUND] =
            std::array::from_fn(|at| self.unit_at(start + (at * UNIT) as u64));
        let mut originals = BTreeSet::new();
        for (path, chosen) in self.planted.chosen.iter().filter(|(_, it)| !it.is_empty()) {
            let Some(elf) = Content::open(path).and_then(Elf::parse) else { continue };
            originals.extend(chosen.iter().filter_map(|site| compare(&copy, &elf, site)));
        }
        let mut best = originals.iter().rev();
        let &(equal, first_unit) = best.next()?;
        if equal < FEWEST_EQUAL || best.next().is_some_and(|(other, _)| *other == equal) {
            return None;
        }
        self.unprotect(address);
        self.stub.patch(address, first_unit);
        let protection = self.regions.at(address)?.protection as u64;
        self.stub.call(Sysno::mprotect, [address / PAGE * PAGE, PAGE, protection]);
        self.fetched.clear();
        Some(())
    }

    pub(crate) fn unit_at(&mut self, address: u64) -> Option<Unit> {
        let mut unit = Unit::default();
        self.read(address, &mut unit).ok().map(|()| unit)
    }

    /// Lets the pauses in busy loops trap, after a preemption at an address: those of the executable, and those of the
    /// library there. A replay does not know the pauses of other libraries.
    pub(crate) fn plant_pauses(&mut self, preempted: u64) {
        let file = self.regions.at(preempted).and_then(|region| region.file.as_ref());
        let Planted { pauses, sites, .. } = &self.planted;
        let missing = pauses.iter().filter_map(|(address, (first_unit, library))| {
            let is_meant = library.is_none() || library.as_ref() == file.map(|(path, _)| path);
            (is_meant && !sites.contains_key(address)).then_some((*address, *first_unit))
        });
        for (address, first_unit) in Vec::from_iter(missing) {
            self.planted.sites.insert(address, (PreemptionPoint::PAUSE, first_unit));
            self.set_breakpoint(address, true);
        }
    }

    fn unprotect(&mut self, address: u64) {
        let access = (PROT_READ | PROT_WRITE | PROT_EXEC) as u64;
        self.stub.call(Sysno::mprotect, [address / PAGE * PAGE, PAGE, access]);
    }

    /// The place of the breakpoint at an address.
    pub(crate) fn breakpoint_at(&self, address: u64) -> Option<PreemptionPoint> {
        self.planted.sites.get(&address).map(|(place, _)| *place)
    }

    /// Restores the instruction of a breakpoint, or replaces it again.
    pub(crate) fn set_breakpoint(&mut self, address: u64, traps: bool) {
        if let Some(&(_, first_unit)) = self.planted.sites.get(&address) {
            self.unprotect(address);
            self.stub.patch(address, if traps { BREAKPOINT } else { first_unit });
            self.fetched.clear();
        }
    }

    pub(crate) fn remove_breakpoint(&mut self, address: u64) {
        self.set_breakpoint(address, false);
        self.planted.sites.remove(&address);
    }

    pub(crate) fn suspend_breakpoint(&mut self, address: u64) {
        self.planted.suspended.addresses.push(address);
    }

    /// Lets those suspended breakpoints trap again at which the survey wants to see a thread.
    pub(crate) fn resume_breakpoints(&mut self, thread: ThreadId, kernel: &Kernel) {
        let end = self.planted.suspended.addresses.len();
        for position in self.planted.suspended.seen.insert(thread, end).unwrap_or(0)..end {
            let address = self.planted.suspended.addresses[position];
            if self.breakpoint_at(address).is_some_and(|place| kernel.examines(place, thread)) {
                self.set_breakpoint(address, true);
            }
        }
    }
}

/// The number of units around a copied breakpoint that agree with those around a site, and the first unit of that site.
fn compare(copy: &[Option<Unit>], elf: &Elf, site: &Breakpoint) -> Option<(usize, Unit)> {
    let offset = elf.offset_of(site.address)?.checked_sub((AROUND * UNIT) as u64)?;
    let original = elf.content.read(offset, (copy.len() * UNIT) as u64)?;
    let (original, _) = original.as_chunks::<UNIT>();
    let agrees = |at: &usize| copy[*at].is_some_and(|it| it == original[*at] || it == BREAKPOINT);
    let before = (0..AROUND).rev().take_while(agrees).count();
    let after = (AROUND + 1..copy.len()).take_while(agrees).count();
    Some((before + after, original[AROUND]))
}
