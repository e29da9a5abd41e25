//! The tests of pytest, and other Python programs. Both pause after their imports, so that runs continue from a snapshot.

use std::path::{Path, PathBuf};
use std::{env, fs};

use serde::Deserialize;

use super::super::case::{self, Case, Harness, Skips, Suite};
use super::super::native::{self, no_temporary};
use super::super::verdict::{Status, Verdict};
use super::Invocation;
use crate::problem::Problem;

/// The name and the code of the script that runs a program, and of the plugin for pytest.
pub(crate) const DRIVER: (&str, &str) =
    ("stormglass_driver.py", include_str!("stormglass_driver.py"));
pub(crate) const PLUGIN: (&str, &str) =
    ("stormglass_one_test.py", include_str!("stormglass_one_test.py"));

/// The beginnings of the lines that the driver prints.
pub(crate) const MARK: &str = "stormglass: the imports are done";
const SKIPPED: &str = "stormglass: skipped: ";
const SKIPPED_PART: &str = "stormglass: skipped part: ";
const FINISHED: &str = "stormglass: pytest has finished";

/// The status of pytest if it has selected no test.
const NO_TESTS: i32 = 5;

/// The plugin writes this.
#[derive(Deserialize)]
struct Listing {
    root: PathBuf,
    tests: Vec<Listed>,
    skipped_modules: Vec<String>,
}

#[derive(Deserialize)]
struct Listed {
    id: String,
    /// The names that it may have within its file.
    names: Vec<String>,
    file: PathBuf,
}

/// The tests of a command that begins with `python`.
pub(super) fn list(invocation: &Invocation) -> Result<Suite, Problem> {
    let words = Vec::from_iter(invocation.words().iter().map(String::as_str));
    let mut position = 1;
    while let Some(option) = words.get(position).and_then(|word| word.strip_prefix('-')) {
        match option {
            "W" | "X" => position += 2,
            _ if option.starts_with(['W', 'X']) => position += 1,
            "" => break,
            _ if option.contains(['c', 'm', '-']) => break,
            _ => position += 1,
        }
    }
    let has_driver = match words.get(position..).unwrap_or_default() {
        ["-m", "pytest", ..] => return list_pytest(invocation, position + 2),
        ["-mpytest", ..] => return list_pytest(invocation, position + 1),
        ["-m", "unittest", ..] => true,
        [script, ..] => script.ends_with(".py") && Path::new(script).is_file(),
        [] => false,
    };
    let mut case = invocation.case();
    if has_driver {
        let folder = install(invocation)?;
        case.words.insert(position, case::text(&folder.join(DRIVER.0)));
        case.harness = Harness::Python(folder);
    }
    case.mounts.extend(search_path(&case));
    Ok(Suite { cases: vec![case], ..Suite::default() })
}

/// The tests of a command whose arguments for pytest begin at this position.
pub(super) fn list_pytest(invocation: &Invocation, position: usize) -> Result<Suite, Problem> {
    let (folder, mut whole) = (install(invocation)?, invocation.case());
    whole.secrets.clone_from(&invocation.secrets);
    whole.mounts.extend(search_path(&whole));
    let path = python_path(&whole).into_iter().chain([case::text(&folder)]);
    whole.env.insert("PYTHONPATH".to_owned(), Vec::from_iter(path).join(":"));
    whole.harness = Harness::Pytest(folder);
    let with_options = |options: &[String]| {
        let (mut case, plugin) = (whole.clone(), ["-p", PLUGIN.0.trim_end_matches(".py")]);
        let words = plugin.map(str::to_owned).into_iter().chain(options.iter().cloned());
        case.words.splice(position..position, words);
        case
    };
    let file = invocation.scratch.join("listing.json");
    let options = ["--collect-only", "-q", &format!("--stormglass-listing={}", file.display())];
    let mut listing = with_options(&options.map(str::to_owned)).command();
    let ended = native::run(&mut listing, invocation.limit)?;
    if ended.status.and_then(|status| status.code()) != Some(NO_TESTS) {
        ended.success(&format!("`{}`", invocation.title()))?;
    }
    let listing = fs::read(file).ok().and_then(|json| serde_json::from_slice(&json).ok());
    let Some(Listing { root, tests, skipped_modules }) = listing else {
        return Ok(Suite::default());
    };
    let case = |Listed { id, names, file }| {
        let mut options = vec![format!("--stormglass-file={}", file.display())];
        options.extend(names.iter().map(|name| format!("--stormglass-name={name}")));
        let mut case = with_options(&options);
        match invocation.working_folder.starts_with(&root) {
            true => case.project.clone_from(&root),
            false => case.mounts.push(root.clone()),
        }
        Case { name: id, ..case }
    };
    let skipped = |name: &String| Verdict::new(name, Status::Skipped).because("the whole module");
    let ignored = skipped_modules.iter().map(skipped).collect();
    Ok(Suite { cases: tests.into_iter().map(case).collect(), ignored, left_out: Vec::new() })
}

/// Writes the driver and the plugin for the runs on this computer. Returns their folder.
fn install(invocation: &Invocation) -> Result<PathBuf, Problem> {
    let folder = invocation.scratch.join("python");
    let write = |(name, code): (&str, &str)| fs::write(folder.join(name), code);
    let written = fs::create_dir(&folder).and_then(|()| write(DRIVER)).and_then(|()| write(PLUGIN));
    written.map(|()| folder).map_err(|error| no_temporary(&error))
}

fn python_path(case: &Case) -> Option<String> {
    let path = case.env.get("PYTHONPATH").cloned().or_else(|| env::var("PYTHONPATH").ok());
    path.filter(|path| !path.is_empty())
}

/// The absolute folders in the user's `PYTHONPATH`.
fn search_path(case: &Case) -> Vec<PathBuf> {
    let path = python_path(case).unwrap_or_default();
    env::split_paths(&path).filter(|folder| folder.is_absolute() && folder.exists()).collect()
}

pub(super) fn skips(output: &str) -> Skips {
    let after = |start| output.lines().filter_map(move |line| line.strip_prefix(start));
    let whole = after(SKIPPED).next().map(str::to_owned);
    Skips { whole, parts: after(SKIPPED_PART).map(str::to_owned).collect() }
}

pub(super) fn skips_of_pytest(output: &str) -> Skips {
    let mut skips = skips(output);
    if !output.lines().any(|line| line == FINISHED) {
        skips.add_early_exit();
    }
    skips
}
