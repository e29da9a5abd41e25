//! Writes the manifest of a test.

use std::path::{Path, PathBuf};
use std::time::Duration;

use humantime::format_duration;
use stormglass_campaign::quoted;
use stormglass_manifest::internal::{Key, without_placeholders};
use stormglass_replay::internal::shown_line;

use super::case::{self, Case, Harness};
use super::runners::python;
use super::step::Survey;

/// The faults that any correct program survives.
const FAULTS: [&str; 7] = [
    "thread order",
    "give way at call",
    "give way in code",
    "hold at call",
    "hold in code",
    "short read",
    "split segment",
];

/// The fault that delays data within a node, with its longest delay.
const SLOW: (&str, Duration) = ("slow segment", Duration::from_millis(5));

/// The folders of a node with the project, and with the files that this command adds.
const PROJECT: &str = "/project";
const ADDED: &str = "/stormglass";

/// The fault phase lasts so long, plus twice the time of the test without faults.
const LEAST_FAULT_PHASE: Duration = Duration::from_secs(10);

/// Seeds share one start of Python, since that costs as much as dozens of them.
const SEEDS_PER_START: u32 = 100;

/// Most letters that the name of a manifest takes from that of its test.
const LONGEST_STEM: usize = 28;

/// The manifest of a test. That of its survey has no snapshot, and shows the traffic within its node as a gap.
pub(super) fn text(case: &Case, longest_stall: Duration, survey: Option<&Survey>) -> String {
    let has_snapshot = survey.is_some_and(|it| it.has_snapshot);
    let mut lines = vec![
        format!("# stormglass test: {}", shown_line(&case.name)),
        format!("name = \"{}\"", short_name(&case.name)),
    ];
    lines.extend(has_snapshot.then(|| format!("seeds_per_start = {SEEDS_PER_START}")));
    lines.extend(["".to_owned(), "[nodes.test]".to_owned()]);
    lines.extend(has_snapshot.then(|| format!("ready = {{ output = {} }}", value(python::MARK))));
    lines.extend(node(case));
    let seconds = survey.map_or(0, |it| it.duration.as_secs());
    let fault_phase = LEAST_FAULT_PHASE + 2 * Duration::from_secs(seconds);
    let faults = FAULTS.into_iter().chain((longest_stall >= SLOW.1).then_some(SLOW.0));
    lines.extend([
        "\n[faults]".to_owned(),
        format!("only = {}", list(faults)),
        format!("lasts = \"{}\"", format_duration(fault_phase)),
        format!("longest_stall = \"{}\"", format_duration(longest_stall)),
        format!("loopback = {}", survey.is_some()),
    ]);
    lines.extend(table("nodes.test.files", files(case)));
    lines.join("\n") + "\n"
}

/// A name for scenarios and files. It has the end of a text, and a hash that tells similar texts apart.
pub(super) fn short_name(text: &str) -> String {
    let words = text.split(|letter: char| !letter.is_ascii_alphanumeric());
    let all = Vec::from_iter(words.filter(|it| !it.is_empty())).join("-").to_lowercase();
    let end = &all[all.len().saturating_sub(LONGEST_STEM)..];
    let whole_words = end.split_once('-').filter(|_| end != all).map_or(end, |(_, rest)| rest);
    let stem = whole_words.trim_start_matches(|letter: char| !letter.is_ascii_lowercase());
    format!("{}-{:.8}", if stem.is_empty() { "test" } else { stem }, Key::of(text))
}

/// The keys of the only node.
fn node(case: &Case) -> Vec<String> {
    let mut words = Vec::from_iter(case.words.iter().map(|word| in_node(case, word)));
    if case.words[0].contains('/') && !matches!(case.harness, Harness::Go(_)) {
        words[0] = from_project(case, &case.working_folder.join(&case.words[0]));
    }
    // Permissions are enforced as they are for the user of this command.
    let user = if rustix::process::geteuid().is_root() { "root" } else { "user" };
    let mut lines = vec![
        format!("run = {}", command(&words)),
        "must_end = true".to_owned(),
        format!("user = \"{user}\""),
    ];
    if case.working_folder != case.project {
        let folder = from_project(case, &case.working_folder);
        lines.push(format!("working_folder = {}", value(&folder)));
    }
    if !case.env_files.is_empty() {
        let files = case.env_files.iter().map(|file| from_project(case, file));
        lines.push(format!("env_file = {}", list(files)));
    }
    let variables = case.env.iter().map(|(name, text)| (string(name), value(&in_node(case, text))));
    lines.extend(table("nodes.test.env", variables.collect()));
    lines
}

/// The paths in the node that are given, each with its value in TOML.
fn files(case: &Case) -> Vec<(String, String)> {
    let script = |(name, code): &(&str, &str)| {
        let content = format!("{{ text = '''\n{}''' }}", without_placeholders(code));
        (value(&format!("{ADDED}/{name}")), content)
    };
    let mount =
        |real: &Path| (value(&in_node(case, &case::text(real))), value(&from_project(case, real)));
    let mut files = match case.harness {
        Harness::Python(_) => vec![script(&python::DRIVER)],
        Harness::Pytest(_) => vec![script(&python::DRIVER), script(&python::PLUGIN)],
        Harness::Go(_) => vec![mount(case.words[0].as_ref())],
        Harness::Libtest | Harness::Unknown => Vec::new(),
    };
    let outside = case.mounts.iter().filter(|real| !real.starts_with(&case.project));
    files.extend(outside.map(|real| mount(real)));
    files.sort();
    files.dedup();
    files
}

/// Replaces the real paths in an argument or a variable by those of the node, which are equal in each checkout.
fn in_node(case: &Case, text: &str) -> String {
    let added = match &case.harness {
        Harness::Python(folder) | Harness::Pytest(folder) => Some(folder.as_path()),
        Harness::Go(_) => Path::new(&case.words[0]).parent(),
        Harness::Libtest | Harness::Unknown => None,
    };
    let project = Some(case.project.as_path()).filter(|folder| folder.parent().is_some());
    let folders = [added.zip(Some(ADDED)), project.zip(Some(PROJECT))];
    let moved = |part: &str| {
        let found = folders.iter().flatten().find_map(|(real, in_node)| {
            let rest = part.strip_prefix(real.to_str()?)?;
            (rest.is_empty() || rest.starts_with(['/', ':'])).then(|| format!("{in_node}{rest}"))
        });
        found.unwrap_or_else(|| part.to_owned())
    };
    text.split_inclusive([':', '=']).map(moved).collect()
}

/// A real path as a manifest names it.
fn from_project(case: &Case, real: &Path) -> String {
    let relative = real.strip_prefix(&case.project).map(|rest| PathBuf::from(".").join(rest));
    case::text(relative.as_deref().unwrap_or(real))
}

/// The words of a command as a list. A manifest takes a word such as `<` only in quotes, within a string.
fn command(words: &[String]) -> String {
    let is_operator = |word: &String| word.contains(['&', '|', ';', '<', '>']) && word.len() <= 4;
    if !words.iter().any(is_operator) {
        return list(words);
    }
    value(&Vec::from_iter(words.iter().map(|word| quoted(word.as_ref()))).join(" "))
}

fn table(name: &str, entries: Vec<(String, String)>) -> Vec<String> {
    let heading = (!entries.is_empty()).then(|| format!("\n[{name}]"));
    let lines = entries.into_iter().map(|(key, value)| format!("{key} = {value}"));
    heading.into_iter().chain(lines).collect()
}

fn list(texts: impl IntoIterator<Item: AsRef<str>>) -> String {
    let items = Vec::from_iter(texts.into_iter().map(|text| value(text.as_ref())));
    format!("[{}]", items.join(", "))
}

/// A string in which no placeholder is filled in.
fn value(text: &str) -> String {
    string(&without_placeholders(text))
}

/// TOML has the escapes of JSON, and needs one more.
fn string(text: &str) -> String {
    serde_json::Value::from(text).to_string().replace('\u{7f}', "\\u007f")
}
