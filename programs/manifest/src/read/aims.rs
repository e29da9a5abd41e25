//! The key `aim`: faults for the server that has printed a text.

use std::time::Duration;

use stormglass_process::Aim;

use super::bounds::{LONG_TIMES, TIMES};
use super::values::{Table, Value};
use crate::Error;
use crate::options::ClusterOption;

/// Creates the aim for a text.
type Fault = fn(&str) -> Aim;

const FAULTS: [(&str, Fault); 4] = [
    ("isolate", Aim::isolate),
    ("kill", Aim::kill),
    ("power failure", Aim::power_failure),
    ("pause", Aim::pause),
];

pub(super) fn read(
    faults: Option<&Table>,
    servers: &[(&str, Table)],
) -> Result<ClusterOption, Error> {
    let groups = Vec::from_iter(servers.iter().map(|(group, _)| (*group, *group)));
    let aims = faults.iter().flat_map(|table| table.items("aim"));
    aims.map(|one| aim(&one, &groups)).collect::<Result<_, _>>().map(ClusterOption::Aims)
}

fn aim(value: &Value, groups: &[(&str, &str)]) -> Result<Aim, Error> {
    let table = value.table(&["output", "fault", "group", "after", "lasts"])?;
    let output = table.require("output", r#"output = "became leader""#)?;
    if output.string()?.is_empty() {
        return Err(output.error("is empty; write a text that a server prints"));
    }
    let fault = table.require("fault", r#"fault = "isolate""#)?.fault(&FAULTS)?;
    let mut aim = fault(output.string()?);
    if let Some(group) = table.get("group") {
        aim = aim.group(group.one_of(groups)?);
    }
    if let Some(after) = table.get("after") {
        aim = aim.after(after.duration(Duration::ZERO..=*TIMES.end())?);
    }
    if let Some(lasts) = table.get("lasts") {
        aim = aim.lasts(lasts.duration(LONG_TIMES)?);
    }
    Ok(aim)
}
