//! Fills the fields of a request into its placeholders.

use serde_json::Value;

use crate::error::{excerpt, remedy};
use crate::json::{at, plain};
use crate::placeholders::fill_with;

/// Fills in the placeholders of a text.
pub(crate) fn fill(
    text: &str,
    fields: &Value,
    write: fn(&Value) -> String,
) -> Result<String, String> {
    fill_with(text, |name| {
        at(fields, name).as_deref().map(write).ok_or_else(|| {
            let names = fields.as_object().into_iter().flatten().map(|(name, _)| &**name);
            let (remedy, name) = (remedy(name, &Vec::from_iter(names)), excerpt(name, 60));
            format!(
                "{{{name}}} is no field of the request ({{{{{name}}}}} keeps the braces); {remedy}"
            )
        })
    })
}

/// Fills in those of all strings. One that is only a placeholder gets the type of its field.
pub(crate) fn fill_json(json: &Value, fields: &Value) -> Result<Value, String> {
    match json {
        Value::String(text) => {
            let name = text.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
            let whole = name.filter(|name| !name.is_empty()).and_then(|name| at(fields, name));
            whole.map_or_else(
                || fill(text, fields, plain).map(Value::from),
                |it| Ok(it.into_owned()),
            )
        }
        Value::Array(items) => items.iter().map(|item| fill_json(item, fields)).collect(),
        Value::Object(entries) => {
            let filled =
                |(name, it): (&String, _)| Ok((fill(name, fields, plain)?, fill_json(it, fields)?));
            entries.iter().map(filled).collect()
        }
        other => Ok(other.clone()),
    }
}
