//! The tables `[[known]]`: defects that campaigns only count.

use std::collections::BTreeSet;

use stormglass_kernel::internal::{Class, Family};
use stormglass_machine::NodeId;

use super::values::{Table, Value};
use crate::Error;
use crate::error::remedy;
use crate::known::{Defect, Fault};
use crate::manifest::Group;

const KEYS: &[&str] = &["name", "failure", "node", "output", "also_output", "fault", "port"];

pub(super) fn read(top: &Table, groups: &[Group]) -> Result<Vec<Defect>, Error> {
    top.items("known").iter().map(|value| defect(value, groups)).collect()
}

fn defect(value: &Value, groups: &[Group]) -> Result<Defect, Error> {
    let table = value.table(KEYS)?;
    let name = text(table.require("name", r#"name = "a retried job is lost""#)?)?;
    let failure = table
        .require("failure", r#"failure = "checks pass", or another part of its name in reports"#)?;
    if failure.items().is_empty() {
        return Err(failure.error("is empty; write a part of the failure's name in reports"));
    }
    let texts = |key| table.items(key).iter().map(text).collect::<Result<_, _>>();
    let faults: Vec<_> = table.items("fault").iter().map(fault).collect::<Result<_, _>>()?;
    if let Some(port) = table.get("port")
        && (faults.is_empty() || !faults.iter().all(|it| it.has_port()))
    {
        return Err(
            port.error(r#"needs a fault of connections, such as `fault = "connection forgotten"`"#)
        );
    }
    let port = table.read("port", |port| port.number(1..=u16::MAX.into()))?.map(|it| it as u16);
    let named = table.items("node");
    let nodes = named.iter().map(|it| nodes(it, groups)).collect::<Result<Vec<_>, _>>()?.concat();
    let outputs = [texts("output")?, texts("also_output")?];
    Ok(Defect { name, failures: texts("failure")?, nodes, outputs, faults, port })
}

/// The nodes of a group, or the one of a host.
fn nodes(value: &Value, groups: &[Group]) -> Result<Vec<NodeId>, Error> {
    let hosts =
        groups.iter().flat_map(|group| group.hosts().map(|host| [group.name.clone(), host]));
    let (hosts, wanted) = (Vec::from_iter(hosts), value.string()?);
    let found =
        (0..).map(NodeId).zip(&hosts).filter(|(_, names)| names.iter().any(|it| it == wanted));
    let found = Vec::from_iter(found.map(|(node, _)| node));
    if found.is_empty() {
        let names = BTreeSet::from_iter(hosts.iter().flatten().map(String::as_str));
        let remedy = remedy(wanted, &Vec::from_iter(names));
        return Err(value.error(format!("there is no such group or host; {remedy}")));
    }
    Ok(found)
}

fn text(value: &Value) -> Result<String, Error> {
    match value.string()? {
        text if text.trim().is_empty() => Err(value.error("is empty; write a text")),
        text if text.contains('\n') => Err(value.error("has several lines; write one")),
        text => Ok(text.to_owned()),
    }
}

/// Most runs have changes of timing, so those tell no defect from another.
fn fault(value: &Value) -> Result<Fault, Error> {
    let families = Family::ALL.iter().filter(|it| it.row().class != Class::Timing);
    let named = Vec::from_iter(families.map(|it| (it.row().name(), Fault::Family(*it))));
    let named = named.iter().map(|(name, fault)| (name.as_str(), *fault));
    value.one_of(&Vec::from_iter(named.chain([("crash", Fault::Crash), ("cut", Fault::Cut)])))
}
