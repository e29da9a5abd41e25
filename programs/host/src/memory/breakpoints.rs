//! Breakpoints in the executable of a process, at which its threads are preempted.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::rc::Rc;

use libc::{PROT_EXEC, PROT_READ, PROT_WRITE};
use stormglass_kernel::calls::{Memory, Sysno};
use stormglass_kernel::internal::preemption::{Breakpoint, Breakpoints, INVALID, PreemptionPoint};

use super::{PAGE, Space};
use crate::code::elf::{Content, Elf};

/// Number of bytes on each side of a copied breakpoint that are compared with the executable.
const AROUND: usize = 32;
/// So many of them must agree.
const FEWEST_EQUAL: usize = 8;

#[derive(Clone, Default)]
pub(crate) struct Planted {
    /// The real file of the executable and the distance of its relocation, until its breakpoints are chosen.
    pub(crate) executable: Option<(Rc<Path>, u64)>,
    /// The places and the first bytes of the instructions, by their addresses.
    sites: BTreeMap<u64, (PreemptionPoint, u8)>,
    /// The addresses and first bytes of the pauses that have no breakpoint now.
    pauses: Vec<(u64, u8)>,
    /// The executable, and all breakpoints that were chosen in it.
    chosen: Option<(Rc<Path>, Rc<[Breakpoint]>)>,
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
            let code = elf.content.read(elf.offset_of(first)?, last - first + 1)?;
            let region = self.regions.at(base.wrapping_add(first))?;
            // The program may have replaced its code.
            region.file.as_ref().filter(|(file, _)| *file == path)?;
            self.unprotect(base.wrapping_add(first));
            for breakpoint in on_page {
                let address = base.wrapping_add(breakpoint.address);
                let first_byte = code[(breakpoint.address - first) as usize];
                if breakpoint.place == PreemptionPoint::PAUSE {
                    self.planted.pauses.push((address, first_byte));
                } else {
                    self.planted.sites.insert(address, (breakpoint.place, first_byte));
                    self.stub.write(address, &[INVALID]);
                }
            }
        }
        Some(())
    }

    /// Restores the instruction at an address, if the program has copied it there together with a breakpoint. Its
    /// original is the site with the most similar surroundings. `None` if there is none, or if it is in doubt.
    pub(crate) fn restore_copy(&mut self, address: u64) -> Option<()> {
        let (path, chosen) = self.planted.chosen.clone()?;
        self.regions.at(address).filter(|region| !region.is_shared)?;
        self.byte_at(address).filter(|byte| *byte == INVALID)?;
        let start = address - AROUND as u64;
        let copy: [_; 2 * AROUND] = std::array::from_fn(|at| self.byte_at(start + at as u64));
        let elf = Elf::parse(Content::open(&path)?)?;
        let originals = chosen.iter().filter_map(|site| {
            let offset = elf.offset_of(site.address)?.checked_sub(AROUND as u64)?;
            let original = elf.content.read(offset, copy.len() as u64)?;
            let agrees =
                |at: &usize| copy[*at].is_some_and(|it| it == original[*at] || it == INVALID);
            let before = (0..AROUND).rev().take_while(agrees).count();
            let after = (AROUND + 1..copy.len()).take_while(agrees).count();
            Some((before + after, original[AROUND]))
        });
        let originals = BTreeSet::from_iter(originals);
        let mut best = originals.iter().rev();
        let &(equal, first_byte) = best.next()?;
        if equal < FEWEST_EQUAL || best.next().is_some_and(|(other, _)| *other == equal) {
            return None;
        }
        self.unprotect(address);
        self.stub.write(address, &[first_byte]);
        let protection = self.regions.at(address)?.protection as u64;
        self.stub.call(Sysno::mprotect, [address / PAGE * PAGE, PAGE, protection]);
        self.fetched.clear();
        Some(())
    }

    fn byte_at(&mut self, address: u64) -> Option<u8> {
        let mut byte = [0];
        self.read(address, &mut byte).ok().map(|()| byte[0])
    }

    /// Lets each `PAUSE` trap.
    pub(crate) fn plant_pauses(&mut self) {
        for (address, first_byte) in std::mem::take(&mut self.planted.pauses) {
            self.planted.sites.insert(address, (PreemptionPoint::PAUSE, first_byte));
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
        if let Some(&(_, first_byte)) = self.planted.sites.get(&address) {
            self.unprotect(address);
            self.stub.write(address, &[if traps { INVALID } else { first_byte }]);
            self.fetched.clear();
        }
    }

    pub(crate) fn remove_breakpoint(&mut self, address: u64) {
        self.set_breakpoint(address, false);
        if let Some((PreemptionPoint::PAUSE, first_byte)) = self.planted.sites.remove(&address) {
            self.planted.pauses.push((address, first_byte));
        }
    }
}
