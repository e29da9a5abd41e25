//! The set of families for which a node asks.
#![doc(hidden)]

use stormglass_machine::FaultSwitch;

use super::row::{Row, Setting};
use super::table::Family;

/// The families for which a node asks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Families(u64);

const _: () = assert!(Family::ALL.len() <= u64::BITS as usize, "`Families` needs more bits");

impl Default for Families {
    /// The families of a scenario without switches, whose settings are all off.
    fn default() -> Self {
        Families::of(&[], |_| false)
    }
}

impl Families {
    /// The families of a scenario with these switches and settings.
    pub fn of(switches: &[FaultSwitch], is_on: impl Fn(Setting) -> bool) -> Families {
        Families(u64::MAX).filter(|row| row.is_asked(switches, &is_on))
    }

    /// Leaves out the families that spare clients.
    pub fn of_clients(self) -> Families {
        self.filter(|row| !row.spares_clients)
    }

    /// Leaves out the families that have a switch in this list.
    pub fn without(self, spared: &[FaultSwitch]) -> Families {
        if spared.is_empty() { self } else { self.filter(|row| row.switched_by(spared).is_none()) }
    }

    #[inline]
    pub fn has(self, family: Family) -> bool {
        self.0 & 1 << family as u32 != 0
    }

    pub(crate) fn with(self, family: Family, is_asked: bool) -> Families {
        Families(self.0 & !(1 << family as u32) | u64::from(is_asked) << family as u32)
    }

    fn filter(self, keeps: impl Fn(&Row) -> bool) -> Families {
        let kept = Family::ALL.iter().filter(|family| self.has(**family) && keeps(family.row()));
        kept.fold(Families(0), |all, family| all.with(*family, true))
    }
}
