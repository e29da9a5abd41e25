//! The steps of a written flow, in a manifest or in a file of their own.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use serde::de::DeserializeOwned;
use stormglass_decoders::secrets::add_secret;
use stormglass_flows::{Definition, Flow, Slip, WrittenBody, WrittenStep};
use stormglass_http::har::LARGEST;
use stormglass_http::{Headers, header};

use super::recording::Recording;
use super::uploads::Uploads;
use super::values::{Table, Value};
use super::{env_file, http};
use crate::Error;
use crate::error::excerpt;
use crate::http::Body;
use crate::tree::Tree;

const LONGEST_WAIT: Duration = Duration::from_secs(120);
const BODIES: [&str; 6] = ["json", "form", "body", "json_text", "multipart", "base64"];
const OTHER_KEYS: [&str; 15] = [
    "request", "headers", "cookies", "status", "redirect", "until", "poll", "may_fail", "name",
    "user", "skip", "event", "sign", "values", "wait",
];

pub(super) fn file(name: &str, file: &Path, uploads: &mut Uploads) -> Result<Recording, Error> {
    let text =
        env_file::text_of(file, LARGEST, "the flow is too large; let it upload smaller files")?;
    let tree = Tree::of_toml(file, &text)?;
    let table = Value::root(&tree).table(&["headers", "step"])?;
    let steps = table.require("step", "[[step]] with request = \"GET /\"")?;
    let places = (file.parent().unwrap_or(file), &*file.with_extension("env"));
    let (flow, secrets) = flow(name, steps, &http::headers(&table)?, places, uploads)?;
    Ok(Recording { flow, checksum: crc32fast::hash(text.as_bytes()), secrets })
}

/// Reads steps that share some headers, and that send files of a `folder`.
///
/// Also returns their secrets, which the environment or a file of `variables` has.
pub(super) fn flow(
    name: &str,
    steps: &Value,
    shared: &Headers,
    (folder, variables): (&Path, &Path),
    uploads: &mut Uploads,
) -> Result<(Flow, BTreeSet<String>), Error> {
    let (mut all, mut secrets) = (Vec::new(), BTreeSet::new());
    for value in steps.items() {
        let mut step = step(&value)?;
        attach_files(&mut step, &value, folder, uploads)?;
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
    let at_its_line = |slip: Slip| {
        let step = slip.step.and_then(|position| steps.items().into_iter().nth(position));
        below(step.as_ref().unwrap_or(steps), &slip.keys).error(slip.to_string())
    };
    Ok((Flow::written(name, all).map_err(at_its_line)?, secrets))
}

/// The value at a path of keys, as far as those exist.
fn below<'m>(value: &Value<'m>, keys: &[impl AsRef<str>]) -> Value<'m> {
    let Some((first, others)) = keys.split_first() else { return value.clone() };
    let mut entries = value.entries().unwrap_or_default().into_iter();
    let found = entries.find(|(key, _)| *key == first.as_ref());
    found.map_or_else(|| value.clone(), |(_, inner)| below(&inner, others))
}

/// Gives the parts of a form that only name a file its content.
fn attach_files(
    step: &mut WrittenStep,
    value: &Value,
    folder: &Path,
    uploads: &mut Uploads,
) -> Result<(), Error> {
    let (Some(WrittenBody::Multipart(parts)), false) = (&mut step.body, step.skip) else {
        return Ok(());
    };
    for (part, place) in parts.iter_mut().zip(below(value, &["multipart"]).items()) {
        if let Some(name) = part.file_to_read() {
            let content = uploads.read(folder, name).map_err(|problem| place.error(problem))?;
            part.attach(content);
        }
    }
    Ok(())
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
    if value.is_array() {
        return typed(value);
    }
    match value.entries()?.into_iter().find(|(_, it)| it.is_array()) {
        Some((name, list)) => {
            let (key, name) = (value.last_key(), serde_json::json!(excerpt(name, 60)));
            let example = format!("{key}{}[[{name}, \"a\"], [{name}, \"b\"]]", value.spell(" = "));
            Err(list.error(format!("is a list; to repeat a name, write all as pairs: {example}")))
        }
        None => http::pairs(value),
    }
}

/// A text, a number, a boolean, or a table with an origin.
fn definition(value: &Value) -> Result<Definition, Error> {
    if value.is_table() {
        return typed(value);
    }
    let text = value.scalar()?;
    Ok(match value.json() {
        Ok(json) if !json.is_string() => Definition::typed_constant(text, &json),
        _ => Definition::constant(text),
    })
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
        let text = value.string()?.trim();
        let (method, path) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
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
    let named = |(name, it): (&str, Value)| Ok((name.to_owned(), definition(&it)?));
    let values = table.read("values", Value::entries)?.into_iter().flatten().map(named);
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
