//! Keeps the keys of manifests in step with the options of `Programs`, and with the manual.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use stormglass_manifest::Manifest;

/// The options that a key of another name sets.
const RENAMED: &[(&str, &[&str])] = &[
    ("nodes", &["beside", "named"]),
    ("run", &["arg", "args"]),
    ("files", &["file", "mount"]),
    ("ready", &["ready_at", "ready_after", "ready_at_url", "ready_if"]),
    ("depends_on", &["starts_after"]),
    ("upgrade", &["upgrade_group"]),
    ("must_end", &["must_end_within"]),
    ("allow_signals", &["allow_signal"]),
    ("checker", &["bank", "counter", "identifiers", "set", "store", "stream", "transactions"]),
    ("requests", &["ask", "ask_numbered"]),
    ("load", &["steady_load", "throughput_returns"]),
    ("settings", &["tuned"]),
    ("on", &["switch"]),
    ("domains", &["domain"]),
    ("aliases", &["alias"]),
    ("networks", &["network"]),
    ("extra_hosts", &["extra_host"]),
    ("services", &["service"]),
    ("volumes", &["volume"]),
    ("lasts", &["storm"]),
    ("recovery", &["calm"]),
    ("sync_latency", &["flush"]),
];

/// The text of a file, or of all files below a folder.
fn text(path: &Path) -> String {
    match fs::read_dir(path) {
        Ok(entries) => entries.map(|entry| text(&entry.expect("it is listed").path())).collect(),
        Err(_) => fs::read_to_string(path).expect("it is text"),
    }
}

/// The keys of all tables, as the error about an unknown one lists them.
fn keys() -> BTreeSet<String> {
    let of_table = |table: &str| {
        let text = format!("name = \"a\"\nnodes.a.run = \"a\"\n{table}0 = 0");
        let error = Manifest::parse("m.toml".as_ref(), text.as_bytes(), ".".as_ref());
        let error = error.expect_err("the key is unknown").to_string();
        let (_, keys) = error.split_once("use one of: ").expect("it lists the keys");
        Vec::from_iter(keys.split(", ").map(str::to_owned))
    };
    ["", "nodes.a.", "clients.", "checks.", "operators.b.", "faults."]
        .into_iter()
        .flat_map(of_table)
        .collect()
}

/// The documented methods that change a `Programs` or an `Executable`, and the fields of `Settings`.
fn options() -> BTreeSet<String> {
    let source = ["../src", "../../simulator/src/scenario"].map(|it| text(it.as_ref())).concat();
    let name = |text: &str| {
        String::from_iter(
            text.trim_start_matches('$')
                .chars()
                .take_while(|it| it.is_alphanumeric() || *it == '_'),
        )
    };
    let is_builder = |line: &str| {
        line.starts_with("impl") && (line.contains(" Programs") || line.contains(" Executable "))
            || line.starts_with("macro_rules! builder_methods")
    };
    let mut options = BTreeSet::new();
    for item in source.split("\n}\n") {
        if let Some((_, fields)) = item.split_once("pub struct Settings {") {
            options.extend(fields.split("\n    pub ").skip(1).map(name));
        } else if item.lines().any(is_builder) {
            let methods =
                item.split("\n\n").filter(|method| !method.contains("    #[doc(hidden)]"));
            let heads =
                methods.filter_map(|method| method.split_once("pub fn ")?.1.split('{').next());
            options
                .extend(heads.filter(|it| it.contains("self") && !it.contains("&self")).map(name));
        }
    }
    options
}

fn manual() -> String {
    text("../../docs/reference/manifest.md".as_ref())
}

#[test]
fn each_option_of_programs_has_a_key_or_a_reason_in_the_manual() {
    let (keys, manual) = (keys(), manual());
    let (_, section) = manual.split_once("## Options without a key").expect("it has the section");
    let rows = section.lines().take_while(|line| !line.starts_with('#'));
    let cells = rows.filter_map(|row| row.split('|').nth(1));
    let excused = cells.flat_map(|cell| cell.split('`').skip(1).step_by(2));
    let renamed =
        RENAMED.iter().filter(|(key, _)| keys.contains(*key)).flat_map(|it| it.1).copied();
    let listed = BTreeSet::from_iter(excused.chain(renamed).map(str::to_owned));
    let without_key = &options() - &keys;
    let (missing, stale) = (&without_key - &listed, &listed - &without_key);
    assert!(missing.is_empty(), "add keys to src/read/options.rs for {missing:?}");
    assert!(stale.is_empty(), "these are gone, or have keys of their own names: {stale:?}");
}

#[test]
fn the_manual_has_each_key() {
    let (mut keys, manual) = (keys(), manual());
    keys.retain(|key| {
        !["`#`", "`# =", "`[#"].iter().any(|form| manual.contains(&form.replace('#', key)))
    });
    assert!(keys.is_empty(), "add {keys:?} to docs/reference/manifest.md");
}
