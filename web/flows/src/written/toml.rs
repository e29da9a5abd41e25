//! Writes a converted flow as TOML.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde_json::{Value, json};
use toml_writer::{ToTomlKey as _, ToTomlValue as _, TomlStringBuilder};

use super::step::WrittenStep;
use super::{Converted, WrittenBody};

/// A longer table gets a line for each key.
const WIDTH: usize = 110;

fn inline(value: &Value) -> String {
    match value {
        Value::String(text) if text.contains('\n') => {
            TomlStringBuilder::new(text).as_basic().to_toml_value()
        }
        Value::String(text) => text.to_toml_value(),
        Value::Array(items) => format!("[{}]", Vec::from_iter(items.iter().map(inline)).join(", ")),
        Value::Object(fields) => {
            let pairs = fields.iter().filter(|it| !it.1.is_null()).map(|(key, it)| pair(key, it));
            format!("{{ {} }}", Vec::from_iter(pairs).join(", "))
        }
        other => other.to_string(),
    }
}

fn pair(key: &str, value: &Value) -> String {
    format!("{} = {}", key.to_toml_key(), inline(value))
}

fn list(key: &str, items: impl Iterator<Item = Value>) -> String {
    format!("{key} = [\n{}]", String::from_iter(items.map(|it| format!("    {},\n", inline(&it)))))
}

/// The lines for some names and values. A table cannot have a name twice.
fn table(key: &str, all: &[(String, String)]) -> Vec<String> {
    let pairs = Vec::from_iter(all.iter().map(|(name, it)| pair(name, &json!(it))));
    match format!("{key} = {{ {} }}", pairs.join(", ")) {
        _ if BTreeSet::from_iter(all.iter().map(|it| &it.0)).len() < all.len() => {
            vec![list(key, all.iter().map(|it| json!(it)))]
        }
        line if line.len() <= WIDTH && !all.is_empty() => vec![line],
        _ => pairs.iter().map(|it| format!("{key}.{it}")).collect(),
    }
}

impl Converted {
    /// The most frequent value of each header that all steps have, unless it has a placeholder.
    fn shared_headers(&self) -> Vec<(String, String)> {
        let mut all = BTreeMap::<_, BTreeMap<_, usize>>::new();
        for (name, value) in
            self.steps.iter().flat_map(|it| &it.headers).filter(|it| !it.1.contains('{'))
        {
            *all.entry(name.to_ascii_lowercase()).or_default().entry((name, value)).or_default() +=
                1;
        }
        let count = |step: &WrittenStep, name: &str| {
            step.headers.iter().filter(|it| it.0.eq_ignore_ascii_case(name)).count()
        };
        let shared =
            all.iter().filter(|(name, _)| self.steps.iter().all(|it| count(it, name) == 1));
        let usual = shared.filter_map(|(_, values)| values.iter().max_by_key(|it| it.1));
        usual.map(|(&(name, value), _)| (name.clone(), value.clone())).collect()
    }
}

fn lines(step: &WrittenStep, shared: &[(String, String)]) -> Vec<String> {
    let scalars = |all: &[(&str, Value)]| {
        Vec::from_iter(
            all.iter().filter(|it| !it.1.is_null() && it.1 != "").map(|it| pair(it.0, &it.1)),
        )
    };
    let request = json!(format!("{} {}", step.method, step.path));
    let body = match &step.body {
        None => Vec::new(),
        Some(WrittenBody::Json(it)) => vec![pair("json", it)],
        Some(WrittenBody::JsonText(it)) => vec![pair("json_text", &json!(it))],
        Some(WrittenBody::Text(it)) => vec![pair("body", &json!(it))],
        Some(WrittenBody::Base64(it)) => vec![pair("base64", &json!(it))],
        Some(WrittenBody::Form(fields)) => table("form", fields),
        Some(WrittenBody::Multipart(parts)) => {
            vec![list("multipart", parts.iter().map(|it| json!(it)))]
        }
    };
    let values = step.values.iter().map(|(name, it)| {
        format!("values.{}", pair(name, &it.text.as_ref().map_or(json!(it), |it| json!(it))))
    });
    [
        scalars(&[("request", request), ("name", json!(step.name)), ("user", json!(step.user))]),
        table(
            "headers",
            &Vec::from_iter(step.headers.iter().filter(|it| !shared.contains(it)).cloned()),
        ),
        table("cookies", &step.cookies),
        body,
        scalars(&[
            ("status", json!(step.status)),
            ("redirect", json!(step.redirect)),
            ("wait", json!((!step.wait.is_zero()).then(|| format!("{}ms", step.wait.as_millis())))),
            ("poll", json!(step.poll)),
            ("may_fail", json!(step.may_fail.then_some(true))),
        ]),
        table("until", &step.until),
        values.collect(),
    ]
    .concat()
}

/// The text of its file.
impl fmt::Display for Converted {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        let shared = self.shared_headers();
        let steps =
            self.steps.iter().zip(1..).map(|(it, number)| {
                format!("[[step]] # {number}\n{}", lines(it, &shared).join("\n"))
            });
        let blocks = [table("headers", &shared).join("\n")].into_iter().chain(steps);
        writeln!(out, "{}", Vec::from_iter(blocks.filter(|it| !it.is_empty())).join("\n\n"))
    }
}
