//! No process has mappings of the simulator.

use crate::protocol::Trap;
use crate::real::Channel;

#[derive(Default)]
pub(crate) struct Visited {}

impl Visited {
    pub(crate) fn inherited(&self) -> Visited {
        Visited {}
    }

    pub(crate) fn is_busy(&self) -> bool {
        false
    }

    pub(crate) fn may_have(&self, _address: u64) -> bool {
        false
    }

    pub(crate) fn hide_from(&self, trap: Trap) -> Trap {
        trap
    }

    pub(crate) fn exchange(&self, _: &mut Channel, _process: u32) -> Option<bool> {
        None
    }
}
