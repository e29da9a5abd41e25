//! Breakpoints in the executable of a process, at which its threads are preempted.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::{offset_of, replace};
use std::path::Path;
use std::rc::Rc;

use libc::{Elf64_Sym, PROT_EXEC, PROT_READ, PROT_WRITE};
use stormglass_kernel::calls::{Memory, Sysno};
use stormglass_kernel::internal::preemption::{Breakpoint, Breakpoints, PreemptionPoint};

use super::{PAGE, Space};
use crate::code::elf::{Content, Elf};
use crate::processor::code::BREAKPOINT;
use crate::protocol::{Unit, VDSO, VDSO_SYMBOLS};

const UNIT: usize = size_of::<Unit>();
/// Number of units on each side of a copied breakpoint that are compared with the executable.
const AROUND: usize = 32;
/// So many of them must agree.
const FEWEST_EQUAL: usize = 8 / UNIT;

#[derive(Clone, Default)]
pub(crate) struct Planted {
    /// The real file of the executable and the distance of its relocation, until its breakpoints are chosen.
    pub(crate) executable: Option<(Rc<Path>, u64)>,
    /// The places and the first units of the instructions, by their addresses.
    sites: BTreeMap<u64, (PreemptionPoint, Unit)>,
    /// The addresses and first units of the pauses that have no breakpoint now.
    pauses: Vec<(u64, Unit)>,
    /// The executable, and all breakpoints that were chosen in it.
    chosen: Option<(Rc<Path>, Rc<[Breakpoint]>)>,
    /// The clocks have got their breakpoints.
    has_clocks: bool,
}

impl Space {
    /// Plants the breakpoints of the executable, once.
    pub(crate) fn plant(&mut self, choose: &Breakpoints) -> Option<()> {
        let (path, base) = self.planted.executable.take()?;
        let mut chosen = choose(&path);
        chosen.sort_by_key(|breakpoint| breakpoint.address);
        self.planted.chosen = Some((path.clone(), chosen[..].into()));
        let elf = Elf::parse(Content::open(&path)?)?;
        for on_page in chosen.chunk_by(|one, other| one.address / PAGE == other.address / PAGE) {
            let (first, last) = (on_page[0].address, on_page[on_page.len() - 1].address);
            let code = elf.content.read(elf.offset_of(first)?, last - first + UNIT as u64)?;
            let region = self.regions.at(base.wrapping_add(first))?;
            // The program may have replaced its code.
            region.file.as_ref().filter(|(file, _)| *file == path)?;
            self.unprotect(base.wrapping_add(first));
            for breakpoint in on_page {
                let address = base.wrapping_add(breakpoint.address);
                let first_unit = *code[(breakpoint.address - first) as usize..].first_chunk()?;
                if breakpoint.place == PreemptionPoint::PAUSE {
                    self.planted.pauses.push((address, first_unit));
                } else {
                    self.planted.sites.insert(address, (breakpoint.place, first_unit));
                    self.stub.patch(address, BREAKPOINT);
                }
            }
        }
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
        let (path, chosen) = self.planted.chosen.clone()?;
        self.regions.at(address).filter(|region| !region.is_shared)?;
        self.unit_at(address).filter(|unit| *unit == BREAKPOINT)?;
        let start = address - (AROUND * UNIT) as u64;
        let copy: [_; 2 * AROUND] =
            std::array::from_fn(|at| self.unit_at(start + (at * UNIT) as u64));
        let elf = Elf::parse(Content::open(&path)?)?;
        let originals = chosen.iter().filter_map(|site| {
            let offset = elf.offset_of(site.address)?.checked_sub((AROUND * UNIT) as u64)?;
            let original = elf.content.read(offset, (copy.len() * UNIT) as u64)?;
            let (original, _) = original.as_chunks::<UNIT>();
            let agrees =
                |at: &usize| copy[*at].is_some_and(|it| it == original[*at] || it == BREAKPOINT);
            let before = (0..AROUND).rev().take_while(agrees).count();
            let after = (AROUND + 1..copy.len()).take_while(agrees).count();
            Some((before + after, original[AROUND]))
        });
        let originals = BTreeSet::from_iter(originals);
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

    /// Lets each pause in a busy loop trap.
    pub(crate) fn plant_pauses(&mut self) {
        for (address, first_unit) in std::mem::take(&mut self.planted.pauses) {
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
        if let Some((PreemptionPoint::PAUSE, first_unit)) = self.planted.sites.remove(&address) {
            self.planted.pauses.push((address, first_unit));
        }
    }
}
