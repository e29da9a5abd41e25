//! Joins an OpenAPI document with the files to which it refers.

use serde_json::Value;

use super::document::{Document, entries};
use crate::draft::repository::Repository;

pub(super) const LARGEST: usize = 16 << 20;

/// The key of the list with all files, the document's own first.
const FILES: &str = "x-stormglass-files";

/// Reads a document. Each reference to a file of the repository becomes one within the document.
pub(super) fn joined(
    repository: &Repository,
    file: &str,
    notes: &mut Vec<String>,
) -> Result<Document, String> {
    let (mut names, mut contents, mut missing) = (vec![file.to_owned()], Vec::new(), None);
    while let Some(name) = names.get(contents.len()).cloned() {
        let mut content = Document::parse(&name, &repository.read_start(&name, LARGEST))?.0;
        visit(&mut content, &mut |reference| {
            let (path, pointer) = reference.split_once('#').unwrap_or((reference, ""));
            let target = if path.is_empty() { Some(name.clone()) } else { beside(&name, path) };
            let Some(target) = target.filter(|it| repository.has(it)) else {
                missing.get_or_insert_with(|| format!("`{reference}` of {name}"));
                return;
            };
            let position = names.iter().position(|it| *it == target).unwrap_or(names.len());
            names.extend((position == names.len()).then_some(target));
            *reference = format!("#/{FILES}/{position}{pointer}");
        });
        contents.push(content);
    }
    notes.extend(missing.map(|it| {
        format!("the reference {it} names no file of the repository; check the drafted flows")
    }));
    let mut keys = contents[0].as_object().cloned().unwrap_or_default();
    keys.insert(FILES.to_owned(), contents.into());
    let mut document = Document(keys.into());
    let paths = entries(document.resolve(&document.0["paths"]));
    document.0["paths"] =
        paths.map(|(path, item)| (path, document.resolve(item).clone())).collect();
    Ok(document)
}

fn visit(value: &mut Value, change: &mut dyn FnMut(&mut String)) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|it| visit(it, change)),
        Value::Object(keys) => keys.iter_mut().for_each(|(key, it)| match it {
            Value::String(reference) if key == "$ref" => change(reference),
            _ => visit(it, change),
        }),
        _ => {}
    }
}

/// The path within the repository of a path from the folder of a file.
fn beside(file: &str, path: &str) -> Option<String> {
    let (mut parts, path) = (Vec::from_iter(file.split('/')), stormglass_http::url::decode(path));
    for part in [".."].into_iter().chain(path.split('/')) {
        match part {
            "." => {}
            ".." => _ = parts.pop()?,
            name => parts.push(name),
        }
    }
    Some(parts.join("/"))
}
