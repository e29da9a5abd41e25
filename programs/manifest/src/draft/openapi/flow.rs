//! Writes the steps of one flow: it creates, reads, changes and deletes a resource.

use serde_json::{Map, Value, json};

use super::accounts::concerns_accounts;
use super::document::{Document, Operation, entries, plain};

/// Most resources that one resource needs, each within the next.
const MOST_PARENTS: usize = 3;

/// The path of one member of a collection, and the name of its parameter.
pub(super) fn member<'d>(document: &'d Document, collection: &str) -> Option<(&'d str, &'d str)> {
    entries(&document.0["paths"]).find_map(|(path, _)| {
        let rest = path.strip_prefix(collection.trim_end_matches('/'))?.strip_prefix("/{")?;
        let name = rest.trim_end_matches('/').strip_suffix('}')?;
        (!name.contains('/')).then_some((path, name))
    })
}

pub(super) struct Flow<'d> {
    pub(super) document: &'d Document,
    /// The keys of each step.
    pub(super) steps: Vec<String>,
    /// The headers of all further steps.
    pub(super) headers: Map<String, Value>,
    /// The collections in which the flow has created a member, each with the placeholder of its id.
    pub(super) ids: Vec<(&'d str, String)>,
}

impl<'d> Flow<'d> {
    pub(super) fn use_resource(&mut self, creation: Operation<'d>) -> Option<()> {
        let document = self.document;
        self.create(creation, 0)?;
        let (path, _) = member(document, creation.path)?;
        let change = document.operation("PATCH", path).or(document.operation("PUT", path));
        let operations =
            [document.operation("GET", path), change, document.operation("DELETE", path)];
        operations
            .into_iter()
            .flatten()
            .try_for_each(|operation| self.send(operation, 0, &|_| None))
    }

    /// Returns the placeholder of the id of a member, which it creates unless the flow has one.
    fn create(&mut self, creation: Operation<'d>, depth: usize) -> Option<String> {
        if let Some((_, id)) = self.ids.iter().find(|it| it.0 == creation.path) {
            return Some(id.clone());
        }
        if depth > MOST_PARENTS || concerns_accounts(self.document, creation) {
            return None;
        }
        let (_, parameter) = member(self.document, creation.path)?;
        self.send(creation, depth, &|_| None)?;
        let short =
            ["slug", "uuid", "name", "key"].into_iter().find(|it| plain(parameter).ends_with(it));
        let names = [parameter, short.unwrap_or("id"), "id", "uuid"];
        let field = self.document.in_answer(creation, &names);
        let id = format!("{{{}.{}}}", self.steps.len(), field.as_deref().unwrap_or(names[1]));
        self.ids.push((creation.path, id.clone()));
        Some(id)
    }

    /// The id for a field such as `project_id`, if the document has such a collection.
    fn reference(&mut self, field: &str, own: &str, depth: usize) -> Option<Value> {
        let field = plain(field);
        let noun = field.strip_suffix("id").filter(|it| !it.is_empty())?.trim_end_matches('y');
        let creation = self.document.posts().find(|it| {
            let last = plain(it.path.trim_end_matches('/').rsplit('/').next().unwrap_or_default());
            let end = last.strip_prefix(noun);
            it.path != own && end.is_some_and(|end| ["", "s", "es", "y", "ies"].contains(&end))
        })?;
        self.create(creation, depth + 1).map(Value::from)
    }

    /// Adds a step, after those that create what it refers to. `given` may choose the value of a field.
    pub(super) fn send(
        &mut self,
        operation: Operation<'d>,
        depth: usize,
        given: &dyn Fn(&str) -> Option<Value>,
    ) -> Option<()> {
        let document = self.document;
        let mut target = document.base().to_owned();
        let mut rest = operation.path;
        while let Some((before, after)) = rest.split_once('{') {
            let collection = &operation.path[..operation.path.len() - rest.len() + before.len()];
            let is_it = |it: &Operation| route(it.path) == route(collection);
            target += before;
            target += &self.create(document.posts().find(is_it)?, depth + 1)?;
            rest = after.split_once('}')?.1;
        }
        target += rest;
        let mut headers = Map::new();
        for parameter in document.parameters(operation).filter(|it| it["required"] == true) {
            let name = parameter["name"].as_str()?;
            let schema = parameter.get("schema").unwrap_or(parameter);
            let value = document.example(name, schema, 0, &mut |_| None);
            let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            match parameter["in"].as_str() {
                Some("query") => {
                    let value = value.replace('#', "%23");
                    target +=
                        &format!("{}{name}={value}", if target.contains('?') { '&' } else { '?' });
                }
                Some("header") => drop(headers.insert(name.to_owned(), value.into())),
                _ => {}
            }
        }
        let mut choose =
            |field: &str| given(field).or_else(|| self.reference(field, operation.path, depth));
        let body = document
            .body(operation)
            .map(|(key, it)| (key, document.example("", it, 0, &mut choose)));
        // Such a body is a file, which a written flow cannot send.
        if body.is_none() && operation.keys.get("requestBody").is_some() {
            return None;
        }
        headers.extend(self.headers.clone());
        self.push(&format!("{} {target}", operation.method), headers, body);
        Some(())
    }

    pub(super) fn push(
        &mut self,
        request: &str,
        headers: Map<String, Value>,
        body: Option<(&str, Value)>,
    ) {
        let mut step = format!("request = {}\n", json!(request));
        step.extend(
            (!headers.is_empty()).then(|| format!("headers = {}\n", toml(&headers.into()))),
        );
        step.extend(body.map(|(key, value)| format!("{key} = {}\n", toml(&value))));
        self.steps.push(step);
    }
}

/// The segments of a path, without the names of its parameters.
fn route(path: &str) -> Vec<&str> {
    let segments = path.split('/').filter(|it| !it.is_empty());
    segments.map(|it| if it.starts_with('{') { "" } else { it }).collect()
}

/// A value in one line of TOML, which has no null.
fn toml(value: &Value) -> String {
    let list = |parts: Vec<String>| parts.join(", ");
    match value {
        Value::Array(items) => {
            format!("[{}]", list(items.iter().filter(|it| !it.is_null()).map(toml).collect()))
        }
        Value::Object(_) => {
            let pairs = entries(value).filter(|it| !it.1.is_null()).map(|(key, value)| {
                let is_bare = key.chars().all(|it| it.is_ascii_alphanumeric() || "_-".contains(it));
                let key = if is_bare && !key.is_empty() {
                    key.to_owned()
                } else {
                    json!(key).to_string()
                };
                format!("{key} = {}", toml(value))
            });
            format!("{{ {} }}", list(pairs.collect())).replace("{  }", "{}")
        }
        scalar => scalar.to_string(),
    }
}
