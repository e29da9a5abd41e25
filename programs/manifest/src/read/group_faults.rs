//! The key `faults` of groups, and the bounds `at_most`.

use std::ops::Range;

use stormglass_kernel::internal::{Asked, Family};
use stormglass_machine::FaultSwitch;
use stormglass_process::internal::families_of;
use stormglass_simulator::Faults;
use stormglass_simulator::internal::strategy::{Bound, Limits, NodeFaults, Outage};

use super::bounds::MOST_NODES;
use super::fault_names::own_name;
use super::faults::{self, OF_CLUSTER, PROCEDURES};
use super::outline::Outline;
use super::values::{Table, Value};
use crate::Error;
use crate::manifest::Role;
use crate::options::ClusterOption;

const OUTAGES: [(&str, Outage); 3] =
    [("crash", Outage::Crash), ("power failure", Outage::PowerFailure), ("pause", Outage::Pause)];

/// Reads the limits of all groups. `cluster` is the table `faults`, and `allowed` are its families.
pub(super) fn limits(
    outlines: &[Outline],
    cluster: Option<&Table>,
    allowed: (&Faults, &[FaultSwitch]),
) -> Result<ClusterOption, Error> {
    let learns = cluster.and_then(|it| it.get("learned_plan")).map_or(Ok(true), Value::boolean)?;
    let mut limits = Limits::default();
    for Outline { role, table, commands, .. } in outlines {
        let nodes = limits.nodes.len() as u32..(limits.nodes.len() + commands.len()) as u32;
        let has_ended = learns && table.read("once", Value::boolean)? == Some(true);
        let is_of_test = has_ended || learns && *role != Role::Server;
        let mut node = if is_of_test { NodeFaults::OF_TEST } else { NodeFaults::ALL };
        node.faults.pause &= !has_ended;
        if let Some(table) =
            table.read("faults", |it| it.table(&["on", "off", "only", "at_most"]))?
        {
            node = of_group(&table, node.faults, allowed)?;
            limits.bounds.extend(bounds(Some(&table), &nodes)?);
        }
        super::antithesis::exclude(table, &mut node)?;
        limits.nodes.resize(nodes.end as usize, node);
    }
    let servers =
        outlines.iter().filter(|it| it.role == Role::Server).map(|it| it.commands.len() as u32);
    limits.bounds.extend(bounds(cluster, &(0..servers.sum()))?);
    let extends = cluster.is_none_or(|it| it.get("lasts").is_none());
    Ok(ClusterOption::LimitFaults { limits, extends })
}

fn of_group(
    table: &Table,
    usual: Faults,
    allowed: (&Faults, &[FaultSwitch]),
) -> Result<NodeFaults, Error> {
    let (faults, switches) = faults::chosen(table, usual)?;
    for (key, item) in ["on", "off", "only"]
        .iter()
        .flat_map(|key| table.items(key).into_iter().map(|it| (*key, it)))
    {
        let name = &*own_name(item.string()?);
        if OF_CLUSTER.contains(&name) {
            return Err(item.error(format!(
                "`{name}` belongs in [faults]; for a group, `crash` stands for all crashes"
            )));
        }
        if PROCEDURES.iter().any(|it| it.0 == name) {
            return Err(item.error(format!("`{name}` belongs in [faults]; move it there")));
        }
        if key != "off" && !faults::is_on(name, allowed) {
            return Err(item.error(format!(
                "`{name}` is off for the whole cluster; switch it on in [faults], and off in the groups that it must spare"
            )));
        }
    }
    let asked = families_of(&faults, &switches);
    let is_kept = |family: Family| {
        let is_usual =
            faults.sites && (asked.has(family) || family.row().asked == Asked::WithSwitch);
        // Choices belong to the workload, so `only` keeps them.
        family.row().switched_by(&switches).unwrap_or(is_usual || family == Family::RANDOM_CHOICE)
    };
    let spared =
        Family::ALL.iter().filter(|it| !is_kept(**it)).map(|it| it.row().switch(false)).collect();
    Ok(NodeFaults { faults, spared })
}

fn bounds(table: Option<&Table>, nodes: &Range<u32>) -> Result<Vec<Bound>, Error> {
    let Some(value) = table.and_then(|table| table.get("at_most")) else { return Ok(Vec::new()) };
    if !value.is_table() {
        return Err(value.error_with("names no fault; write", r#"{ "power failure" = 1 }"#));
    }
    let table = value.table(&OUTAGES.map(|it| it.0))?;
    let given = OUTAGES.into_iter().filter_map(|(name, outage)| Some((table.get(name)?, outage)));
    given
        .map(|(most, outage)| {
            Ok(Bound { nodes: nodes.clone(), outage, most: most.number(0..=MOST_NODES)? })
        })
        .collect()
}
