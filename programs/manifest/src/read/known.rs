//! The tables `[[known]]`: defects that campaigns only count.

use stormglass_kernel::internal::{Class, Family};

use super::values::{Table, Value};
use crate::Error;
use crate::known::{Defect, Fault};

pub(super) fn read(top: &Table) -> Result<Vec<Defect>, Error> {
    top.items("known").iter().map(defect).collect()
}

fn defect(value: &Value) -> Result<Defect, Error> {
    let table = value.table(&["name", "failure", "output", "fault"])?;
    let name = text(table.require("name", r#"name = "a retried job is lost""#)?)?;
    let failure = table
        .require("failure", r#"failure = "checks pass", or another part of its name in reports"#)?;
    if failure.items().is_empty() {
        return Err(failure.error("is empty; write a part of the failure's name in reports"));
    }
    let texts = |key| table.items(key).iter().map(text).collect::<Result<_, _>>();
    let faults = table.items("fault").iter().map(fault).collect::<Result<_, _>>()?;
    Ok(Defect { name, failures: texts("failure")?, outputs: texts("output")?, faults })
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
    let rows = Family::ALL.iter().map(|it| it.row()).filter(|row| row.class != Class::Timing);
    let named = Vec::from_iter(rows.map(|row| (row.name(), Fault::Family(row.point.description))));
    let named = named.iter().map(|(name, fault)| (name.as_str(), *fault));
    value.one_of(&Vec::from_iter(named.chain([("crash", Fault::Crash), ("cut", Fault::Cut)])))
}
