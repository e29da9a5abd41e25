//! Turns a command line into single tests, and reads from their output whether they have run.

mod cargo;
mod go;
pub(super) mod python;
mod recorder;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{env, fs};

use stormglass_campaign::internal::{Limit, phase};
use stormglass_campaign::quoted;
use stormglass_manifest::internal::variables_of;

use super::case::{Case, Harness, Skips, Suite};
use crate::arguments::Test;
use crate::problem::Problem;

/// The user's variables that tests get. They configure languages and test runners, and hold no secrets.
const PASSED_ON: [&str; 22] = [
    "ASAN_OPTIONS",
    "CI",
    "DJANGO_SETTINGS_MODULE",
    "GODEBUG",
    "GOGC",
    "GOMAXPROCS",
    "GORACE",
    "LANG",
    "LC_ALL",
    "LD_LIBRARY_PATH",
    "LSAN_OPTIONS",
    "NODE_OPTIONS",
    "PYTEST_ADDOPTS",
    "PYTEST_DISABLE_PLUGIN_AUTOLOAD",
    "PYTEST_PLUGINS",
    "PYTHONHASHSEED",
    "PYTHONPATH",
    "RUST_LOG",
    "RUST_MIN_STACK",
    "TSAN_OPTIONS",
    "TZ",
    "UBSAN_OPTIONS",
];

/// The user's command, with the surroundings in which it is built.
struct Invocation<'i> {
    arguments: &'i Test,
    working_folder: PathBuf,
    /// The variables of `--env-file`.
    secrets: BTreeMap<String, String>,
    /// A private folder that exists until all tests have ended.
    scratch: &'i Path,
    limit: Limit,
}

impl Invocation<'_> {
    fn words(&self) -> &[String] {
        &self.arguments.command
    }

    /// The command as the user has typed it.
    fn title(&self) -> String {
        Vec::from_iter(self.words().iter().map(|word| quoted(word.as_ref()))).join(" ")
    }

    /// The whole command as one test.
    fn case(&self) -> Case {
        let mut case = Case::new(self.title(), self.words().to_vec(), &self.working_folder);
        case.env.extend(self.arguments.env.iter().cloned());
        case
    }
}

/// Builds and lists the tests of a command.
pub(super) fn list(arguments: &Test, scratch: &Path, limit: Limit) -> Result<Suite, Problem> {
    let working_folder = env::current_dir()
        .map_err(|error| Problem::file(".".as_ref(), &error, "change to your project's folder"))?;
    let real = |path: &PathBuf| {
        let found = fs::metadata(path).and_then(|_| fs::canonicalize(path));
        found.map_err(|error| Problem::file(path, &error, "check the path"))
    };
    let env_files: Vec<_> = arguments.env_file.iter().map(real).collect::<Result<_, _>>()?;
    let mounts: Vec<_> = arguments.mount.iter().map(real).collect::<Result<_, _>>()?;
    let secrets = BTreeMap::from_iter(variables_of(&env_files)?);
    let invocation = Invocation { arguments, working_folder, secrets, scratch, limit };
    phase::begin("builds and lists the tests");
    let mut suite = of_runner(&invocation)?;
    if suite.cases.is_empty() && suite.ignored.is_empty() {
        let others = String::from_iter(suite.left_out.iter().map(|text| format!(", and {text}")));
        let title = invocation.title();
        return Err(Problem::new(format!(
            "`{title}` has no test to run{others}; check its filters and packages"
        )));
    }
    for case in &mut suite.cases {
        let passed_on = PASSED_ON.iter().filter_map(|name| Some((*name, env::var(name).ok()?)));
        for (name, value) in passed_on {
            case.env.entry(name.to_owned()).or_insert(value);
        }
        case.secrets.extend(invocation.secrets.clone());
        case.env_files.extend(env_files.iter().cloned());
        case.mounts.extend(mounts.iter().cloned());
    }
    Ok(suite)
}

fn of_runner(invocation: &Invocation) -> Result<Suite, Problem> {
    let program = invocation.words()[0].rsplit('/').next().unwrap_or_default();
    let is_version = |text: &str| text.chars().all(|it| it.is_ascii_digit() || it == '.');
    let is_called = |name| program.strip_prefix(name).is_some_and(is_version);
    match program {
        "cargo" => cargo::list(invocation),
        "pytest" | "py.test" | "pytest-3" => python::list_pytest(invocation, 1),
        _ if is_called("go") => go::list(invocation),
        _ if program == "python" || is_called("python3") => python::list(invocation),
        _ => Ok(Suite { cases: vec![invocation.case()], ..Suite::default() }),
    }
}

/// Reads the output of a test that has ended with success.
pub(super) fn skips(harness: &Harness, output: &str) -> Skips {
    match harness {
        Harness::Unknown => Skips::default(),
        Harness::Libtest => cargo::skips(output),
        Harness::Go(test) => go::skips(test, output),
        Harness::Python(_) => python::skips(output),
        Harness::Pytest(_) => python::skips_of_pytest(output),
    }
}
