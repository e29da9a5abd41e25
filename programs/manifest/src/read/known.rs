//! The tables `[[known]]`: defects that campaigns only count.

use stormglass_kernel::internal::{Class, Family};

use super::values::{Table, Value};
use crate::Error;
use crate::known::{Defect, Fault};

pub(super) fn read(top: &Table) -> Result<Vec<Defect>, Error> {
    top.items("known").iter().map(defect).collect()
}

fn defect(value: &Value) -> Result<Defect, Error> {
    let table = value.table(&["name", "failure", "output", "also_output", "fault", "port"])?;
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
        return Err(port.error_with(
            "needs a fault of connections, such as",
            r#"`fault = "connection forgotten"`"#,
        ));
    }
    let port = table.read("port", |port| port.number(1..=u16::MAX.into()))?;
    let outputs = [texts("output")?, texts("also_output")?];
    Ok(Defect { name, failures: texts("failure")?, outputs, faults, port })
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
    value.fault(&Vec::from_iter(named.chain([("crash", Fault::Crash), ("cut", Fault::Cut)])))
}
