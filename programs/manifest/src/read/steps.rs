//! The steps of a written flow, in a manifest or in a file of their own.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use serde::de::DeserializeOwned;
use stormglass_decoders::secrets::add_secret;
use stormglass_flows::{Definition, Flow, WrittenBody, WrittenStep};
use stormglass_http::har::LARGEST;
use stormglass_http::{Headers, header};

use super::recording::Recording;
use super::values::{Table, Value};
use super::{env_file, http};
use crate::Error;
use crate::http::Body;
use crate::tree::Tree;

const LONGEST_WAIT: Duration = Duration::from_secs(120);
const BODIES: [&str; 6] = ["json", "form", "body", "json_text", "multipart", "base64"];
const OTHER_KEYS: [&str; 15] = [
    "request", "headers", "cookies", "status", "redirect", "until", "poll", "may_fail", "name",
    "user", "skip", "event", "sign", "values", "wait",
];

pub(super) fn file(name: &str, file: &Path) -> Result<Recording, Error> {
    let text =
        env_file::text_of(file, LARGEST, "the flow is too large; let it upload smaller files")?;
    let tree = Tree::of_toml(file, &text)?;
    let table = Value::root(&tree).table(&["headers", "step"])?;
    let steps = table.require("step", "[[step]] with request = \"GET /\"")?;
    let (flow, secrets) = flow(name, steps, &http::headers(&table)?, &file.with_extension("env"))?;
    Ok(Recording { flow, checksum: crc32fast::hash(text.as_bytes()), secrets })
}

/// Reads steps that share some headers. Also returns their secrets, which the environment or a file of `variables` has.
pub(super) fn flow(
    name: &str,
    steps: &Value,
    shared: &Headers,
    variables: &Path,
) -> Result<(Flow, BTreeSet<String>), Error> {
    let (mut all, mut secrets) = (Vec::new(), BTreeSet::new());
    for value in steps.items() {
        let mut step = step(&value)?;
        let lacking = Vec::from_iter(
            shared.iter().filter(|it| header(&step.headers, &it.0).is_none()).cloned(),
        );
        step.headers.extend(lacking);
        for (_, definition) in &mut step.values {
            let Some(name) = &definition.secret else { continue };
            let secret = secret(name, variables)?.ok_or_else(|| {
                value.error(format!(
                    "the secret {name} is not set; export it, or add it to {}",
                    variables.display()
                ))
            })?;
            add_secret(&secret);
            *definition = Definition::constant(secret.clone());
            secrets.insert(secret);
        }
        all.push(step);
    }
    Ok((Flow::written(name, all).map_err(|error| steps.error(error.to_string()))?, secrets))
}

fn secret(name: &str, file: &Path) -> Result<Option<String>, Error> {
    let mut all = Vec::new();
    file.is_file().then(|| env_file::read(file, &mut all)).transpose()?;
    Ok(std::env::var(name).ok().or_else(|| Some(all.into_iter().rfind(|it| it.0 == name)?.1)))
}

fn typed<T: DeserializeOwned>(value: &Value) -> Result<T, Error> {
    serde_json::from_value(value.json()?).map_err(|error| value.error(error.to_string()))
}

/// A table, or a list of names and values in which a name may recur.
fn pairs(value: &Value) -> Result<Vec<(String, String)>, Error> {
    if value.is_array() { typed(value) } else { http::pairs(value) }
}

fn body(table: &Table) -> Result<Option<WrittenBody>, Error> {
    Ok(
        match Vec::from_iter(BODIES.into_iter().filter_map(|key| Some((key, table.get(key)?))))[..]
        {
            [(first, _), (_, second), ..] => {
                return Err(
                    second.error(format!("a request has one body; remove this or `{first}`"))
                );
            }
            [("form", it)] => Some(WrittenBody::Form(pairs(it)?)),
            [("json_text", it)] => Some(WrittenBody::JsonText(it.string()?.to_owned())),
            [("base64", it)] => Some(WrittenBody::Base64(it.string()?.to_owned())),
            [("multipart", it)] => Some(WrittenBody::Multipart(
                it.items().iter().map(typed).collect::<Result<_, _>>()?,
            )),
            _ => http::body(table)?.map(|body| match body {
                Body::Json(json) => WrittenBody::Json(json),
                Body::Form(pairs) => WrittenBody::Form(pairs),
                Body::Text(text) => WrittenBody::Text(text),
            }),
        },
    )
}

/// Reads `"METHOD /path"`, or a table.
fn step(value: &Value) -> Result<WrittenStep, Error> {
    let line = |value: &Value| {
        let (method, path) = value.string()?.trim().split_once(' ').unwrap_or_default();
        Ok(WrittenStep {
            method: method.into(),
            path: path.trim().into(),
            ..WrittenStep::default()
        })
    };
    if !value.is_table() {
        return line(value);
    }
    let table = value.table(&[&OTHER_KEYS[..], &BODIES].concat())?;
    let definition = |(name, it): (&str, Value)| {
        Ok((
            name.to_owned(),
            if it.is_table() { typed(&it)? } else { Definition::constant(it.scalar()?) },
        ))
    };
    let values = table.read("values", Value::entries)?.into_iter().flatten().map(definition);
    Ok(WrittenStep {
        headers: table
            .get("headers")
            .filter(|it| it.is_array())
            .map_or_else(|| http::headers(&table), pairs)?,
        cookies: table.read("cookies", pairs)?.unwrap_or_default(),
        body: body(&table)?,
        status: table.read("status", |it| it.number(200..=599))?.map(|it| it as u16),
        redirect: table.read("redirect", Value::scalar)?,
        until: table.read("until", pairs)?.unwrap_or_default(),
        poll: table.read("poll", Value::boolean)?,
        wait: table
            .read("wait", |it| it.duration(Duration::ZERO..=LONGEST_WAIT))?
            .unwrap_or_default(),
        may_fail: table.read("may_fail", Value::boolean)?.unwrap_or(false),
        name: table.read("name", Value::scalar)?,
        user: table.read("user", Value::scalar)?.unwrap_or_default(),
        skip: table.read("skip", Value::boolean)?.unwrap_or(false),
        event: table.read("event", Value::boolean)?,
        sign: table.read("sign", typed)?,
        values: values.collect::<Result<_, Error>>()?,
        ..line(table.require("request", "request = \"POST /orders\"")?)?
    })
}
