//! The table `[settings]`.

use stormglass_simulator::Knob;

use super::values::{Table, Value};
use crate::Error;
use crate::manifest::check_name;
use crate::settings::Setting;

const MOST_SETTINGS: usize = 32;
const MOST_VALUES: usize = 16;
const LONGEST_VALUE: usize = 100;

pub(super) fn read(top: &Table) -> Result<Vec<Setting>, Error> {
    let entries = top.read("settings", Value::entries)?.unwrap_or_default();
    if let Some((_, excess)) = entries.get(MOST_SETTINGS) {
        return Err(
            excess.error(format!("there are more than {MOST_SETTINGS} settings; remove some"))
        );
    }
    entries.iter().map(|(name, list)| setting(name, list)).collect()
}

fn setting(name: &str, list: &Value) -> Result<Setting, Error> {
    check_name(name).map_err(|remedy| list.error(remedy))?;
    if !(1..=MOST_VALUES).contains(&list.items().len()) {
        return Err(list.error(format!("list 1 to {MOST_VALUES} values, the usual one first")));
    }
    let mut values = Vec::new();
    for item in list.items() {
        let value = item.scalar()?;
        if value.len() > LONGEST_VALUE || value.contains(char::is_control) {
            return Err(item
                .error(format!("write a value of one line, with at most {LONGEST_VALUE} bytes")));
        }
        if values.contains(&value) {
            return Err(item.error("the list has this value already; remove it"));
        }
        values.push(value);
    }
    let usual = values.remove(0);
    let others = values.into_iter().map(|value| (Knob::of_setting(name, &value), value)).collect();
    Ok(Setting { placeholder: format!("{{settings.{name}}}"), usual, others })
}
