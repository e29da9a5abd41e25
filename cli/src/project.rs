//! Finds the program that can replay a log of a user's own scenario.
//!
//! A log has the name of its scenario, but not that of the program that wrote it. A failing test notes its name in
//! the folder of its logs. Otherwise the examples and tests of the Cargo projects around the log and the current
//! folder are searched for the name of the scenario.

use std::fs;
use std::path::{Path, PathBuf};

use stormglass_campaign::internal::test_of;
use stormglass_campaign::quoted;
use stormglass_replay::RawLog;

use crate::session::{Session, folder};

/// Advice for a log whose scenario this program lacks. It ends with the command to run.
pub(crate) fn advice(session: &Session, log: &RawLog) -> String {
    let name = format!("{:?}", log.head().scenario);
    let here = std::env::current_dir().unwrap_or_default();
    let path = here.join(log.path());
    let command = session.line.iter().find(|word| *word != "--json");
    let (variable, verb) = match command.and_then(|command| command.to_str()) {
        Some("debug") => ("STORMGLASS_DEBUG", "debugs"),
        Some("explain") => ("STORMGLASS_EXPLAIN", "explains"),
        Some("walk") => ("STORMGLASS_WALK", "walks through"),
        _ => ("STORMGLASS_LOG", "replays"),
    };
    let replay = format!("{variable}={} cargo test", quoted(&path));
    let this = std::env::current_exe().unwrap_or_default();
    let projects = || path.ancestors().chain(here.ancestors());
    let noted = test_of(&path, folder(&path)).or_else(|| {
        projects().find_map(|project| test_of(&path, &project.join("target/stormglass")))
    });
    for project in projects() {
        let manifest = project.join("Cargo.toml");
        if !manifest.is_file() {
            continue;
        }
        let place = match project == here {
            true => String::new(),
            false => format!(" --manifest-path {}", quoted(&manifest)),
        };
        let example = target(&project.join("examples"), &[&name, "cli::main("]);
        if let Some(example) = example.filter(|it| this.file_stem() != Some(it.as_os_str())) {
            let line = Vec::from_iter(session.line.iter().map(|word| quoted(word.as_ref())));
            let (example, line) = (quoted(&example), line.join(" "));
            return format!("your project has it: cargo run{place} --example {example} -- {line}");
        }
        if let Some(test) = &noted {
            return format!("your test {verb} it: {replay}{place} {test}");
        }
        if let Some(test) = target(&project.join("tests"), &[&name, "check("]) {
            // Without automatic targets, the file may be a module of another one.
            let text = fs::read_to_string(&manifest).unwrap_or_default();
            let target = match text.contains("autotests") {
                true => String::new(),
                false => format!(" --test {}", quoted(&test)),
            };
            return format!("your test {verb} it: {replay}{place}{target}");
        }
    }
    let test = noted.map(|test| format!(" {test}")).unwrap_or_default();
    format!("run this in the project that has it: {replay}{test}")
}

/// The name of the first Cargo target in a folder whose main file contains all these texts.
fn target(folder: &Path, texts: &[&str]) -> Option<PathBuf> {
    let has_texts = |path: &PathBuf| {
        let main = if path.is_dir() { path.join("main.rs") } else { path.with_extension("rs") };
        let code = main.is_file().then(|| fs::read_to_string(main).ok()).flatten();
        code.is_some_and(|code| texts.iter().all(|text| code.contains(text)))
    };
    let paths = fs::read_dir(folder).ok()?.flatten().map(|entry| entry.path());
    Some(paths.filter(has_texts).min()?.file_stem()?.into())
}
