//! Generates the JSON schema of manifests from the reader itself.
//!
//! The generator gives the reader a value of each type for each key. The errors tell the keys of each table, the types
//! that a key refuses, and the names that it takes. The tables of the manual supply the descriptions. So a new key needs
//! no change here, and the schema refuses only what the reader has refused.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Map, Value, json};
use stormglass_manifest::Manifest;
use stormglass_manifest::internal::tables_of;

use crate::run;

/// Stands for each name that the user chooses, such as that of a group.
const ANY: &str = "zq";

/// The keys that a table needs before the reader looks at a further key. Without a row, that key accepts any type.
fn needed(table: &[&str], key: &str) -> Value {
    let clients = json!({ "run": "a", "requests": [{ "type": ANY, "number": "{number}" }] });
    match (table, key) {
        ([], _) => json!({ "name": "a", "nodes": { ANY: { "run": "a" } }, "clients": clients }),
        (["clients"], "url" | "headers" | "http") => {
            json!({ "url": format!("http://{ANY}"), "http": { ANY: "GET /" } })
        }
        (["clients"], "level" | "data" | "keys") => {
            json!({ "run": "a", "checker": "transactions" })
        }
        (["clients"], _) => clients,
        (["clients", "http", _], _) => json!({ "request": "GET /" }),
        (["checks"], _) => json!({ "finally": "a" }),
        (["checks", "work"], _) => {
            json!({ "request": ANY, "id": "{number}", "done": { "command": "a" } })
        }
        (["operators", _], "effect" | "within") => json!({ "run": "a", "in": ANY }),
        (["nodes", _], "server" | "server_options" | "replica_of") => json!({ "server": "redis" }),
        (["nodes" | "operators", _] | [.., "post_start"], _) => json!({ "run": "a" }),
        ([.., "health"], _) => json!({ "command": "a" }),
        (["known"], _) => json!({ "name": "a", "failure": "a" }),
        (["faults", "aim"], _) => json!({ "output": "a", "fault": "kill" }),
        _ => json!({}),
    }
}

/// A name of the user's choice in a table.
fn any_name(table: &[&str]) -> &'static str {
    match table {
        [.., "files" | "volumes"] => "/zq",
        ["operators"] => "zq-operator",
        _ => ANY,
    }
}

fn toml(value: &Value) -> String {
    match value {
        Value::Object(table) => format!("{{ {} }}", entries(table).join(", ")),
        Value::Array(items) => format!("[{}]", Vec::from_iter(items.iter().map(toml)).join(", ")),
        scalar => scalar.to_string(),
    }
}

fn entries(table: &Map<String, Value>) -> Vec<String> {
    table.iter().map(|(key, value)| format!("{key:?} = {}", toml(value))).collect()
}

/// The reader's error for a value at a path, after the key that it names. Empty if the error is about another key.
fn answer(path: &[&str], value: Value) -> String {
    let whole = (0..path.len()).rfold(value, |inner, depth| {
        let mut table = needed(&path[..depth], path[depth]);
        table[path[depth]] = inner;
        table
    });
    let text = entries(whole.as_object().expect("it is a table")).join("\n");
    let error = Manifest::parse("m.toml".as_ref(), text.as_bytes(), ".".as_ref()).err();
    let error = error.map(|it| it.to_string()).unwrap_or_default();
    error.split_once(&format!(": {}: ", path.join("."))).map_or(String::new(), |it| it.1.to_owned())
}

/// The names that an error lists, unless they come from the manifest.
fn listed(error: &str) -> Option<Vec<&str>> {
    let (_, list) = error.split_once("use one of:").filter(|it| !it.1.contains(ANY))?;
    let lines = list.lines().map(|line| line.rsplit(": ").next().unwrap_or(line).trim());
    Some(lines.flat_map(|line| line.split(", ")).filter(|name| !name.is_empty()).collect())
}

struct Generator {
    /// The description of each key, for each table of keys in the manual.
    manual: Vec<BTreeMap<String, String>>,
    /// Lists of names, by the first key that takes them.
    names: Map<String, Value>,
}

impl Generator {
    fn value(&mut self, path: &[&str]) -> Value {
        let probes = [
            ("string", "a string", json!("0")),
            ("integer", "an integer", json!(1)),
            ("number", "a float", json!(1.5)),
            ("boolean", "a boolean", json!(true)),
            ("array", "an array", json!([])),
            ("object", "a table", json!({})),
        ];
        let answers = probes.map(|(kind, words, probe)| (kind, words, answer(path, probe)));
        let accepted =
            answers.iter().filter(|(_, words, error)| !error.starts_with(&format!("is {words};")));
        let types = Vec::from_iter(accepted.map(|it| it.0));
        let mut schema = if types.contains(&"object") { self.table(path) } else { json!({}) };
        if let Some(names) =
            listed(&answers[0].2).filter(|_| answers[0].2.starts_with("`0` is unknown"))
        {
            // Names may have aliases, or depend on other keys, so the schema only suggests them.
            schema["anyOf"] = json!([self.reference(path, &names), {}]);
        }
        // The reader takes a single value for a list of one.
        if types.contains(&"array")
            && ["anyOf", "properties"].iter().any(|it| schema.get(it).is_some())
        {
            schema["items"] = schema.clone();
        }
        if types.len() < answers.len() {
            schema["type"] = if let [only] = types[..] { json!(only) } else { json!(types) };
        }
        schema
    }

    fn table(&mut self, path: &[&str]) -> Value {
        let error = answer(&[path, &["0"]].concat(), json!(0));
        if !error.starts_with("unknown key") {
            // Below a name of the user's choice, a table with any keys may be free JSON, which has no end.
            let is_free = path.last().is_some_and(|it| it.contains(ANY));
            let values =
                if is_free { json!({}) } else { self.value(&[path, &[any_name(path)]].concat()) };
            return if values == json!({}) {
                values
            } else {
                json!({ "additionalProperties": values })
            };
        }
        let Some(keys) = listed(&error) else { return json!({}) };
        let mut properties = Map::new();
        for key in &keys {
            let mut schema = self.value(&[path, &[key]].concat());
            if let Some(description) = self.description(key, &keys) {
                schema["description"] = description.into();
            }
            properties.insert((*key).to_owned(), schema);
        }
        json!({ "properties": properties, "additionalProperties": false })
    }

    fn reference(&mut self, path: &[&str], names: &[&str]) -> Value {
        let list = json!({ "enum": names });
        let known = self.names.iter().find(|it| *it.1 == list).map(|it| it.0.clone());
        let name = known.unwrap_or_else(|| {
            Vec::from_iter(path.iter().copied().filter(|it| !it.contains(ANY))).join(".")
        });
        self.names.insert(name.clone(), list);
        json!({ "$ref": format!("#/definitions/{name}") })
    }

    /// Many tables have a key such as `run`. The right table of the manual also has the keys beside it.
    fn description(&self, key: &str, beside: &[&str]) -> Option<&str> {
        let tables = Vec::from_iter(self.manual.iter().filter(|table| table.contains_key(key)));
        let shared =
            |table: &BTreeMap<_, _>| beside.iter().filter(|it| table.contains_key(**it)).count();
        let fits = |table: &&&BTreeMap<String, String>| {
            let (shared, is_only) = (shared(table), tables.len() == 1);
            let is_most = 4 * shared >= 3 * table.len().min(beside.len());
            shared > 1 && (is_most || is_only && 3 * shared >= table.len())
        };
        Some(&tables.iter().filter(fits).max_by_key(|table| shared(table))?[key])
    }
}

/// The files below a folder that have an extension, in the order of their paths.
fn files(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let mut paths =
        Vec::from_iter(fs::read_dir(folder).expect("it is a folder").flatten().map(|it| it.path()));
    paths.retain(|it| !it.is_symlink() && !it.ends_with("target") && !it.ends_with("node_modules"));
    paths.sort();
    let below = |path: PathBuf| match path.is_dir() {
        true => files(&path, extension),
        false => Vec::from_iter(path.extension().is_some_and(|it| it == extension).then_some(path)),
    };
    paths.into_iter().flat_map(below).collect()
}

/// The descriptions in a paragraph of Markdown, if it is a table of keys.
fn descriptions(paragraph: &str) -> Option<BTreeMap<String, String>> {
    let mut rows = paragraph
        .lines()
        .map(|line| Vec::from_iter(line.trim_matches('|').split(" | ").map(str::trim)));
    let head = rows.next().filter(|head| head.len() > 1 && head[0].starts_with("key"))?;
    let column = |names: &[&str]| head.iter().position(|it| names.contains(it));
    let mut all = BTreeMap::new();
    for row in rows.filter(|row| row.len() > 1) {
        let cell =
            |index: usize| row.get(index).map(|it| without_links(it)).filter(|it| !it.is_empty());
        let mut text =
            cell(column(&["meaning", "effect", "counts"]).unwrap_or(1)).unwrap_or_default();
        text.extend(
            column(&["default"]).and_then(cell).map(|default| format!("\n\nDefault: {default}")),
        );
        let keys = row[0].split('`').skip(1).step_by(2).filter_map(|it| it.split(' ').next());
        all.extend(keys.map(|key| (key.trim_matches(['[', ']']).to_owned(), text.clone())));
    }
    Some(all)
}

fn without_links(text: &str) -> String {
    let link = text
        .split_once("](")
        .and_then(|(before, after)| Some((before.rsplit_once('[')?, after.split_once(')')?.1)));
    link.map_or(text.to_owned(), |((before, words), after)| {
        format!("{before}{words}{}", without_links(after))
    })
}

#[test]
#[ignore = "slow"]
fn golden_schema_of_manifests() {
    let pages = files("../docs/reference".as_ref(), "md")
        .into_iter()
        .map(|it| fs::read_to_string(it).unwrap());
    let manual = pages
        .flat_map(|page| Vec::from_iter(page.split("\n\n").filter_map(descriptions)))
        .collect();
    let mut generator = Generator { manual, names: Map::new() };
    let mut schema = generator.table(&[]);
    schema["$schema"] = "http://json-schema.org/draft-07/schema#".into();
    schema["title"] = "stormglass.toml".into();
    schema["type"] = "object".into();
    schema["definitions"] = generator.names.into();
    stormglass_generated::check("../docs/stormglass.schema.json", &format!("{schema:#}\n"));
    stormglass_generated::check("src/commands/schema.json", &format!("{schema}\n"));
}

/// The first key that the schema refuses. It knows only the keywords with which the generator refuses values.
fn refused(schema: &Value, value: &Value, path: &str) -> Option<String> {
    let (kind, children) = match value {
        Value::Object(table) => {
            let of_key =
                |key| schema["properties"].get(key).unwrap_or(&schema["additionalProperties"]);
            (
                "object",
                Vec::from_iter(
                    table.iter().map(|(key, it)| (of_key(key), it, format!("{path}.{key}"))),
                ),
            )
        }
        Value::Array(items) => (
            "array",
            Vec::from_iter(items.iter().map(|it| (&schema["items"], it, path.to_owned()))),
        ),
        Value::Number(number) => (if number.is_f64() { "number" } else { "integer" }, Vec::new()),
        Value::Bool(_) => ("boolean", Vec::new()),
        _ => ("string", Vec::new()),
    };
    let types = &schema["type"];
    let fits = types.is_null()
        || types == kind
        || types.as_array().is_some_and(|it| it.contains(&kind.into()));
    if *schema == false || !fits {
        return Some(path.to_owned());
    }
    children.into_iter().find_map(|(schema, value, path)| refused(schema, value, &path))
}

#[test]
fn the_schema_accepts_all_examples_and_refuses_wrong_keys_and_types() {
    let schema = run(&["schema"]).object();
    let mut all = ["../examples", "../benchmarks/published/executables"]
        .map(|it| files(it.as_ref(), "toml"))
        .concat();
    all.retain(|file| tables_of(file).is_ok_and(|it| it["nodes"].is_object()));
    assert!(all.len() > 20, "{all:?}");
    for file in all {
        assert_eq!(refused(&schema, &tables_of(&file).unwrap(), ""), None, "{}", file.display());
    }
    for (wrong, key) in [
        (json!({ "nodes": { "db": { "rnu": "a" } } }), ".nodes.db.rnu"),
        (json!({ "nodes": { "db": { "count": "3" } } }), ".nodes.db.count"),
        (json!({ "faults": { "aim": [{ "outptu": "a" }] } }), ".faults.aim.outptu"),
    ] {
        assert_eq!(refused(&schema, &wrong, "").as_deref(), Some(key));
    }
}
