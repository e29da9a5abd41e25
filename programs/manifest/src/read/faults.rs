//! The keys `on`, `off` and `only`, which choose families of faults by name.

use std::time::Duration;

use stormglass_kernel::faults as families;
use stormglass_machine::{FaultFamily, FaultSwitch};
use stormglass_simulator::Faults;

use super::values::Table;
use crate::Error;

/// The switches of a name: those in [`Faults`], and that of a family of programs.
#[derive(Clone, Copy)]
struct Switches(fn(&mut Faults, bool), Option<fn(bool) -> FaultSwitch>);

const fn built_in(set: fn(&mut Faults, bool)) -> Switches {
    Switches(set, None)
}

macro_rules! of_programs {
    ($family:ident) => {
        of_programs!($family, |_, _| {})
    };
    ($family:ident, $set:expr) => {
        Switches($set, Some(|on| switch(families::$family, on)))
    };
}

fn switch<const N: usize>(family: FaultFamily<N>, on: bool) -> FaultSwitch {
    if on { family.on() } else { family.off() }
}

fn up_to(most: Duration, on: bool) -> Duration {
    if on { most } else { Duration::ZERO }
}

/// The families that executables can meet.
const NAMES: &[(&str, Switches)] = &[
    ("delay", built_in(|faults, on| faults.delay = on)),
    ("drop", built_in(|faults, on| faults.drop = on)),
    ("duplicate", built_in(|faults, on| faults.duplicate = on)),
    ("corrupt", built_in(|faults, on| faults.corrupt = on)),
    ("cut", built_in(|faults, on| faults.cut = on)),
    ("clog", built_in(|faults, on| faults.clog = on)),
    ("throttle", built_in(|faults, on| faults.throttle = on)),
    ("slow link", built_in(|faults, on| faults.slow_link = on)),
    ("plane", built_in(|faults, on| faults.plane = on)),
    ("domain", built_in(|faults, on| faults.domain = on)),
    ("connection reset", of_programs!(CONNECTION_RESET)),
    ("connection forgotten", of_programs!(CONNECTION_FORGOTTEN)),
    ("split segment", of_programs!(SPLIT_SEGMENT)),
    ("short read", of_programs!(SHORT_READ)),
    ("slow segment", of_programs!(SLOW_SEGMENT)),
    ("short write", of_programs!(SHORT_WRITE)),
    ("small buffers", of_programs!(SMALL_BUFFERS)),
    ("slow lookup", of_programs!(SLOW_LOOKUP)),
    ("failing lookup", of_programs!(FAILING_LOOKUP)),
    ("no descriptor", of_programs!(NO_DESCRIPTOR)),
    ("aborted accept", of_programs!(ABORTED_ACCEPT)),
    ("crash", built_in(|faults, on| faults.crash = on)),
    ("crash loop", built_in(|faults, on| faults.crash_loop = on)),
    ("blackout", built_in(|faults, on| faults.blackout = on)),
    ("graceful stop", of_programs!(GRACEFUL_STOP)),
    ("pause", built_in(|faults, on| faults.pause = on)),
    ("upgrade", built_in(|faults, on| faults.upgrade = on)),
    ("random choice", of_programs!(RANDOM_CHOICE)),
    ("thread order", of_programs!(THREAD_ORDER)),
    ("interrupted wait", of_programs!(INTERRUPTED_WAIT)),
    ("late wake", of_programs!(LATE_WAKE)),
    ("give way at call", of_programs!(GIVE_WAY_AT_CALL)),
    ("give way in code", of_programs!(GIVE_WAY_IN_CODE)),
    ("hold at call", of_programs!(HOLD_AT_CALL)),
    ("hold in code", of_programs!(HOLD_IN_CODE)),
    ("late timer", built_in(|faults, on| faults.late_timer = on)),
    (
        "clock drift",
        built_in(|faults, on| faults.clock_drift_ppm = Faults::ALL.clock_drift_ppm * u32::from(on)),
    ),
    (
        "clock offset",
        built_in(|faults, on| faults.clock_offset = up_to(Faults::ALL.clock_offset, on)),
    ),
    ("clock step", built_in(|faults, on| faults.clock_step = up_to(Faults::ALL.clock_step, on))),
    ("lose unflushed", built_in(|faults, on| faults.lose_unflushed = on)),
    ("torn record", built_in(|faults, on| faults.torn_record = on)),
    ("late write", of_programs!(LATE_WRITE)),
    ("torn write", of_programs!(TORN_WRITE)),
    ("late name", of_programs!(LATE_NAME)),
    ("overtaken write", of_programs!(OVERTAKEN_WRITE)),
    ("overtaken name", of_programs!(OVERTAKEN_NAME)),
    ("scattered write", of_programs!(SCATTERED_WRITE)),
    ("early length", of_programs!(EARLY_LENGTH)),
    ("early page", of_programs!(EARLY_PAGE)),
    ("unwritten pages", of_programs!(UNWRITTEN_PAGES)),
    ("slow sync", of_programs!(SLOW_SYNC)),
    ("failing read", of_programs!(FAILING_READ)),
    ("failing write", of_programs!(FAILING_WRITE)),
    ("slow flush", built_in(|faults, on| faults.slow_flush = on)),
    ("slow disk", built_in(|faults, on| faults.slow_disk = on)),
    ("full disk", of_programs!(FULL_DISK, |faults, on| faults.full_disk = on)),
    ("failing flush", of_programs!(FAILING_SYNC, |faults, on| faults.failing_flush = on)),
];

/// Reads the allowed faults from the table `faults`.
pub(super) fn faults(table: &Table) -> Result<(Faults, Vec<FaultSwitch>), Error> {
    let mut faults = Faults::ALL;
    if let Some(only) = table.get("only") {
        if let Some(other) = ["on", "off"].into_iter().find(|key| table.get(key).is_some()) {
            return Err(only.error(format!("`{other}` is given, too; remove one of them")));
        }
        faults = Faults::NONE;
    }
    let mut switches = Vec::new();
    for (key, on) in [("only", true), ("on", true), ("off", false)] {
        for name in table.items(key) {
            let Switches(set, family) = name.one_of(NAMES)?;
            set(&mut faults, on);
            switches.extend(family.map(|switch| switch(on)));
        }
    }
    Ok((faults, switches))
}
