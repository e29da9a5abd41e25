//! The operations of an OpenAPI 3 or Swagger 2 document, and example values for their schemas.

use std::path::Path;

use serde_json::{Map, Value, json};

use crate::tree::{Data, Tree};

/// Bounds references that lead in a circle.
const DEEPEST: usize = 5;

pub(super) struct Document(pub(super) Value);

#[derive(Clone, Copy)]
pub(super) struct Operation<'d> {
    pub(super) method: &'static str,
    pub(super) path: &'d str,
    pub(super) keys: &'d Value,
}

/// The properties of an object.
#[derive(Default)]
pub(super) struct Fields<'d> {
    pub(super) all: Vec<(&'d str, &'d Value)>,
    pub(super) required: Vec<&'d str>,
}

fn json_of(tree: &Tree) -> Value {
    match &tree.data {
        Data::Null => Value::Null,
        Data::Boolean(flag) => json!(flag),
        Data::Integer(_, number) => json!(number),
        Data::Float(text) => json!(text.parse::<f64>().ok()),
        Data::Text(text) | Data::Date(text) => json!(text),
        Data::List(items) => items.iter().map(json_of).collect(),
        Data::Table(entries) => {
            entries.iter().map(|(key, it)| (key.clone(), json_of(it))).collect()
        }
    }
}

pub(super) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub(super) fn entries(table: &Value) -> impl Iterator<Item = (&str, &Value)> {
    table.as_object().into_iter().flatten().map(|(key, value)| (key.as_str(), value))
}

impl Document {
    pub(super) fn parse(file: &str, text: &str) -> Result<Document, String> {
        let root = match file.to_lowercase().ends_with(".json") {
            true => serde_json::from_str(text).map_err(|error| format!("{file}: {error}"))?,
            false => crate::compose::yaml_documents(Path::new(file), text)
                .map_err(|error| error.to_string())?
                .first()
                .map_or(Value::Null, json_of),
        };
        Ok(Document(root))
    }

    /// The path before those of all operations.
    pub(super) fn base(&self) -> &str {
        let url = self.0["servers"][0]["url"].as_str().or(self.0["basePath"].as_str());
        let path = path_of(url.unwrap_or_default()).trim_end_matches('/');
        if path.starts_with('/') && !path.contains('{') { path } else { "" }
    }

    pub(super) fn operation<'d>(
        &'d self,
        method: &'static str,
        path: &'d str,
    ) -> Option<Operation<'d>> {
        let keys = self.0["paths"][path].get(method.to_lowercase())?;
        path.starts_with('/').then_some(Operation { method, path, keys })
    }

    pub(super) fn posts(&self) -> impl Iterator<Item = Operation<'_>> {
        entries(&self.0["paths"]).filter_map(|(path, _)| self.operation("POST", path))
    }

    /// Follows references, and takes the first alternative that is not null.
    pub(super) fn resolve<'d>(&'d self, mut value: &'d Value) -> &'d Value {
        for _ in 0..DEEPEST {
            let target =
                value["$ref"].as_str().and_then(|it| self.0.pointer(it.strip_prefix('#')?));
            let mut alternatives = items(&value["anyOf"]).chain(items(&value["oneOf"]));
            let only = value["allOf"].as_array().filter(|all| all.len() == 1).map(|all| &all[0]);
            let inner = alternatives.find(|it| it["type"] != "null").or(only);
            match target.or(inner.filter(|_| value["properties"].is_null())) {
                Some(next) => value = next,
                None => break,
            }
        }
        value
    }

    pub(super) fn fields<'d>(&'d self, schema: &'d Value) -> Fields<'d> {
        let (mut fields, mut parts) = (Fields::default(), vec![(schema, 0)]);
        while let Some((part, depth)) = parts.pop() {
            let part = self.resolve(part);
            fields.all.extend(entries(&part["properties"]));
            fields.required.extend(items(&part["required"]).filter_map(Value::as_str));
            parts.extend(
                items(&part["allOf"]).filter(|_| depth < DEEPEST).map(|it| (it, depth + 1)),
            );
        }
        fields
    }

    pub(super) fn parameters<'d>(
        &'d self,
        operation: Operation<'d>,
    ) -> impl Iterator<Item = &'d Value> {
        let shared = &self.0["paths"][operation.path]["parameters"];
        items(shared).chain(items(&operation.keys["parameters"])).map(|it| self.resolve(it))
    }

    /// The key of the body in a step, and its schema.
    pub(super) fn body<'d>(
        &'d self,
        operation: Operation<'d>,
    ) -> Option<(&'static str, &'d Value)> {
        let content = &self.resolve(&operation.keys["requestBody"])["content"];
        let with = |kind| entries(content).find(|it| it.0.contains(kind)).map(|it| &it.1["schema"]);
        let parameter = self.parameters(operation).find(|it| it["in"] == "body");
        let json = with("json").or(parameter.map(|it| &it["schema"]));
        json.map(|it| ("json", it)).or(with("urlencoded").map(|it| ("form", it)))
    }

    /// The path of the shallowest field with one of these names, in the answer of a success.
    pub(super) fn in_answer(&self, operation: Operation, names: &[&str]) -> Option<String> {
        let success = entries(&operation.keys["responses"]).find(|it| it.0.starts_with('2'))?;
        let answer = self.resolve(success.1);
        let holder = entries(&answer["content"]).next().map_or(answer, |it| it.1);
        let outer = self.fields(&holder["schema"]).all;
        let find = |fields: &[(&str, &Value)]| {
            let named = |name| fields.iter().find(|it| plain(it.0) == plain(name));
            names.iter().copied().find_map(named).map(|it| it.0.to_owned())
        };
        let inner = |(key, schema): &(&str, &Value)| {
            Some(format!("{key}.{}", find(&self.fields(schema).all)?))
        };
        find(&outer).or_else(|| outer.iter().find_map(inner))
    }

    /// A valid value with few fields. `given` may choose the value of a field by its name.
    pub(super) fn example(
        &self,
        name: &str,
        schema: &Value,
        depth: usize,
        given: &mut dyn FnMut(&str) -> Option<Value>,
    ) -> Value {
        let (outer, schema) = (schema, self.resolve(schema));
        let fields = self.fields(schema);
        let kind = items(&schema["type"]).find(|it| *it != "null").unwrap_or(&schema["type"]);
        if kind == "object" || !fields.all.is_empty() {
            let mut object = Map::new();
            let has_name = fields.all.iter().any(|it| is_name(it.0));
            for &(key, field) in fields.all.iter().filter(|_| depth < DEEPEST) {
                // A request without any field would change nothing.
                let is_wanted = match (fields.required.is_empty(), has_name) {
                    (false, _) => fields.required.contains(&key),
                    (true, true) => is_name(key) || is_credential(key),
                    (true, false) => !plain(key).ends_with("id"),
                };
                if is_wanted && field["readOnly"] != true && self.resolve(field)["readOnly"] != true
                {
                    let value =
                        given(key).unwrap_or_else(|| self.example(key, field, depth + 1, given));
                    object.insert(key.to_owned(), value);
                }
            }
            return object.into();
        }
        let stated = [outer, schema].map(|it| [&it["example"], &it["examples"][0], &it["default"]]);
        let stated = stated.into_iter().flatten().find(|it| !it.is_null());
        let length = |key: &str| schema[key].as_u64().map(|it| it.min(200) as usize);
        match (kind.as_str(), schema["format"].as_str().unwrap_or_default(), stated) {
            _ if !schema["const"].is_null() => schema["const"].clone(),
            _ if !schema["enum"][0].is_null() => schema["enum"][0].clone(),
            (Some("string"), format, _) if format == "email" || plain(name).ends_with("email") => {
                json!("{fresh}@example.com")
            }
            (Some("string"), "uuid", _) => json!("{fresh.uuid}"),
            (_, _, Some(stated)) if !is_name(name) || !schema["pattern"].is_null() => {
                stated.clone()
            }
            (Some("integer" | "number"), ..) => {
                let number =
                    |key: &str| schema[key].as_f64().or_else(|| schema[key].as_str()?.parse().ok());
                let above = number("exclusiveMinimum").map(|it| it + 1.0);
                json!(above.or(number("minimum")).map_or(1, |it| (it.ceil() as i64).max(1)))
            }
            (Some("boolean"), ..) => json!(true),
            (Some("array"), ..) if depth >= DEEPEST => json!([]),
            (Some("array"), ..) => json!([self.example(name, &schema["items"], depth + 1, given)]),
            (_, "date", _) => json!("2030-01-01"),
            (_, "date-time", _) => json!("2030-01-01T00:00:00Z"),
            (_, "uri" | "url", _) => json!("https://example.com/{fresh}"),
            // A fresh value has 8 letters.
            _ => match (length("minLength").unwrap_or(0), length("maxLength")) {
                (_, Some(most @ ..8)) => json!("a".repeat(most)),
                (least, _) => json!(format!("{{fresh}}{}", "a".repeat(least.saturating_sub(8)))),
            },
        }
    }
}

/// The path of a URL, which may be only a path.
pub(super) fn path_of(url: &str) -> &str {
    match url.split_once("://") {
        Some((_, rest)) => rest.find('/').map_or("", |at| &rest[at..]),
        None => url,
    }
}

/// The letters of a name, in lower case.
pub(super) fn plain(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).collect::<String>().to_lowercase()
}

fn is_name(key: &str) -> bool {
    ["name", "title", "slug"].iter().any(|it| plain(key).ends_with(it))
}

fn is_credential(key: &str) -> bool {
    ["email", "password"].contains(&&*plain(key))
}
