//! The native system calls that only this processor has.

use stormglass_kernel::calls::Sysno;

use crate::processes::Next;
use crate::thread::Thread;
use crate::{End, Processes};

impl Processes {
    /// ARM64 has no native call of its own.
    pub(crate) fn own_call(&mut self, _: &mut Thread, _: Sysno) -> Option<Result<Next, End>> {
        None
    }
}
