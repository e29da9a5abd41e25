//! Passes the turn. Both the stub and the simulator have this code.

use core::sync::atomic::AtomicU32;
use core::sync::atomic::Ordering::AcqRel;

use super::system::{FUTEX, system_call};
use crate::protocol::SLEEPER;

/// Gives the turn to one side, and wakes that if it sleeps.
pub(crate) fn give_turn(turn: &AtomicU32, side: u32) {
    if turn.swap(side, AcqRel) & SLEEPER != 0 {
        // SAFETY: FUTEX_WAKE touches no memory.
        unsafe { system_call(FUTEX, [turn.as_ptr() as u64, 1, 1]) };
    }
}
