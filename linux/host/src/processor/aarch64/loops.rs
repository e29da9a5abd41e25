//! No loop counts its passes on this processor, so only calls for memory end a [time slice](crate::slices).

use std::path::Path;

use stormglass_kernel::calls::Sysno;

use crate::Error;
use crate::memory::Space;
use crate::protocol::Registers;

pub(crate) struct Getter {
    pub(crate) reads_static: bool,
    pub(crate) callees: Vec<u64>,
}

pub(crate) fn getter(_: &[u8], _: u64, _: u64) -> Option<Getter> {
    None
}

pub(crate) fn branches_in(_: &[u8], _: u64, _: &dyn Fn(u64) -> bool) -> Vec<u8> {
    Vec::new()
}

impl Space {
    pub(crate) fn note_executable(&mut self, _: &Path, _: u64, _: u64) {}

    pub(crate) fn count_loops_after(&mut self, _: Sysno, _: [u64; 6], _: fn(&Path) -> Vec<u8>) {}

    pub(crate) fn counts_loops(&self) -> bool {
        false
    }

    pub(crate) fn counts_at(&self, _: u64) -> bool {
        false
    }

    pub(crate) fn pass_loop(&mut self, _: &mut Registers, _: u64) {}

    pub(crate) fn keep_loop(&mut self, _: u64) {}

    pub(crate) fn retire_loop(&mut self, _: u64) {}

    pub(crate) fn retire_loops(&mut self) {}

    pub(crate) fn leave_counter(&mut self, _: &mut Registers) -> Result<(), Error> {
        Ok(())
    }

    pub(crate) fn remove_counters(&mut self) {}
}
