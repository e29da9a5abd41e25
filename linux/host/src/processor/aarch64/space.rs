//! Follows the code of a process. No call becomes a jump here, and no setting makes further instructions trap.

use std::ops::Range;

use crate::memory::Space;
use crate::protocol::Registers;

impl Space {
    pub(crate) fn count_call(&mut self, _: &Registers) {}

    pub(crate) fn note_generated_code(&mut self) {}

    pub(crate) fn release_code(&mut self, _: &Range<u64>) {}

    pub(crate) fn undo_jump(&mut self, _: &mut Registers) -> bool {
        false
    }
}
