//! The keys `on`, `off` and `only`, which choose families of faults by name.

use std::time::Duration;

use stormglass_kernel::internal::Family;
use stormglass_machine::FaultSwitch;
use stormglass_process::internal::families_of;
use stormglass_simulator::Faults;

use super::fault_names::{own_name, plain_name};
use super::values::Table;
use crate::Error;
use crate::platform::Platform;

/// Turns a family of all nodes on or off.
type Set = fn(&mut Faults, bool);

fn up_to(most: Duration, on: bool) -> Duration {
    if on { most } else { Duration::ZERO }
}

/// The families of all nodes that executables can meet. Those of programs have their names from the kernel's table.
const OF_ALL_NODES: &[(&str, Set)] = &[
    ("delay", |faults, on| faults.delay = on),
    ("drop", |faults, on| faults.drop = on),
    ("duplicate", |faults, on| faults.duplicate = on),
    ("corrupt", |faults, on| faults.corrupt = on),
    ("cut", |faults, on| faults.cut = on),
    ("clog", |faults, on| faults.clog = on),
    ("throttle", |faults, on| faults.throttle = on),
    ("slow link", |faults, on| faults.slow_link = on),
    ("plane", |faults, on| faults.plane = on),
    ("domain", |faults, on| faults.domain = on),
    ("crash", |faults, on| faults.crash = on),
    ("crash loop", |faults, on| faults.crash_loop = on),
    ("blackout", |faults, on| faults.blackout = on),
    ("pause", |faults, on| faults.pause = on),
    ("upgrade", |faults, on| faults.upgrade = on),
    ("late timer", |faults, on| faults.late_timer = on),
    ("clock drift", |faults, on| {
        faults.clock_drift_ppm = Faults::ALL.clock_drift_ppm * u32::from(on)
    }),
    ("clock offset", |faults, on| faults.clock_offset = up_to(Faults::ALL.clock_offset, on)),
    ("clock step", |faults, on| faults.clock_step = up_to(Faults::ALL.clock_step, on)),
    ("lose unflushed", |faults, on| faults.lose_unflushed = on),
    ("torn record", |faults, on| faults.torn_record = on),
    ("power failure", |faults, on| (faults.lose_unflushed, faults.torn_record) = (on, on)),
    ("slow flush", |faults, on| faults.slow_flush = on),
    ("slow disk", |faults, on| faults.slow_disk = on),
    ("full disk", |faults, on| faults.full_disk = on),
    ("failing sync", |faults, on| faults.failing_flush = on),
];

/// The faults of the page cache, which `power failure` switches on, too.
const OF_PAGE_CACHE: [Family; 8] = {
    use Family::*;
    [
        LATE_WRITE,
        TORN_WRITE,
        LATE_NAME,
        OVERTAKEN_WRITE,
        OVERTAKEN_NAME,
        SCATTERED_WRITE,
        EARLY_LENGTH,
        EARLY_PAGE,
    ]
};

/// The families that only say which nodes crash together, or how often.
pub(super) const OF_CLUSTER: [&str; 3] = ["crash loop", "blackout", "domain"];

/// The faults that occur only if a manifest describes them, each with that description.
pub(super) const PROCEDURES: [(&str, &str); 2] =
    [("deploy", "the table [deploy]"), ("failover", "the key `failover` to a group")];

/// True if these settings and switches allow any part of a family.
pub(super) fn is_on(name: &str, (faults, switches): (&Faults, &[FaultSwitch])) -> bool {
    let mut without = faults.clone();
    OF_ALL_NODES.iter().filter(|it| it.0 == name).for_each(|(_, set)| set(&mut without, false));
    let is_usual = |family| {
        faults.sites && families_of(faults, switches).has(family) || family == Family::RANDOM_CHOICE
    };
    let family = Family::ALL.iter().find(|it| it.row().name() == name);
    without != *faults
        || family.is_some_and(|it| it.row().switched_by(switches).unwrap_or(is_usual(*it)))
}

/// Applies the table `[faults]` to these defaults, or else to all faults.
pub(super) fn of_cluster(
    table: Option<&Table>,
    usual: Option<(Faults, Vec<FaultSwitch>)>,
) -> Result<(Faults, Vec<FaultSwitch>), Error> {
    let (faults, usual) = usual.unwrap_or((Faults::ALL, Vec::new()));
    let Some(table) = table else { return Ok((faults, usual)) };
    chosen(table, faults).map(|(faults, switches)| (faults, [usual, switches].concat()))
}

/// Applies the table `[faults]` to the deploy and the failovers. Their own keys ask for them, so `only` keeps them.
pub(super) fn choose_procedures(
    platform: &mut Platform,
    table: Option<&Table>,
) -> Result<(), Error> {
    let are_described = [platform.deploy.is_some(), !platform.failovers.is_empty()];
    for key in ["only", "on", "off"] {
        for item in table.iter().flat_map(|it| it.items(key)) {
            let name = own_name(item.string()?);
            let Some(nth) = PROCEDURES.iter().position(|it| it.0 == name) else { continue };
            match (key, &*name) {
                ("off", "deploy") => platform.deploy = None,
                ("off", _) => platform.spares_primaries = true,
                _ if are_described[nth] => {}
                _ => {
                    let remedy = PROCEDURES[nth].1;
                    return Err(item.error(format!("no {name} is described; add {remedy}")));
                }
            }
        }
    }
    Ok(())
}

/// Applies the lists of a table to the usual faults.
pub(super) fn chosen(
    table: &Table,
    mut faults: Faults,
) -> Result<(Faults, Vec<FaultSwitch>), Error> {
    if let Some(only) = table.get("only") {
        if let Some(other) = ["on", "off"].into_iter().find(|key| table.get(key).is_some()) {
            return Err(only.error(format!("`{other}` is given, too; remove one of them")));
        }
        faults = Faults::NONE;
    }
    let of_programs = Vec::from_iter(Family::ALL.iter().map(|it| (it.row().name(), it.row())));
    let names = OF_ALL_NODES.iter().map(|it| it.0).chain(of_programs.iter().map(|it| &*it.0));
    let names = Vec::from_iter(names.chain(PROCEDURES.map(|it| it.0)).map(|name| (name, name)));
    let mut switches = Vec::new();
    for (key, on) in [("only", true), ("on", true), ("off", false)] {
        for item in table.items(key) {
            let name = item.fault(&names)?;
            // `crash` is only one family, but a user who turns off `kill` means each way of killing a node.
            let is_any_kill = !on && name == "crash" && plain_name(item.string()?) != name;
            let is_meant =
                |other: &str| other == name || is_any_kill && OF_CLUSTER.contains(&other);
            OF_ALL_NODES
                .iter()
                .filter(|it| is_meant(it.0))
                .for_each(|(_, set)| set(&mut faults, on));
            if on && name == "power failure" {
                faults.crash = true;
                switches.extend(OF_PAGE_CACHE.map(|family| family.row().switch(true)));
            }
            switches
                .extend(of_programs.iter().find(|it| it.0 == name).map(|(_, row)| row.switch(on)));
        }
    }
    Ok((faults, switches))
}
