//! The tests of `cargo test`.

use std::collections::BTreeMap;
use std::env::consts::ARCH;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use stormglass_replay::write_whole;

use super::super::case::{self, Case, Harness, Skips, Suite};
use super::super::native;
use super::super::verdict::{Status, Verdict};
use super::Invocation;
use super::recorder::{self, Record};
use crate::problem::Problem;

/// The argument that makes test programs and rustdoc list their tests.
const LIST: &str = "--list";

/// Each program with the harness of the standard library contains the name of this variable.
const SIGN_OF_LIBTEST: &[u8] = b"RUST_TEST_NOCAPTURE";

/// The beginnings of the variables that Cargo gives to tests by its manual. They hold no secrets.
const DOCUMENTED: [&str; 5] =
    ["CARGO_BIN_EXE_", "CARGO_MANIFEST_", "CARGO_PKG_", "LD_LIBRARY_PATH", "OUT_DIR"];

/// The beginnings of the variables that only serve Cargo and rustup.
const OF_TOOLS: [&str; 6] =
    ["CARGO_HOME", "CARGO_TARGET_", "RUSTUP_", "RUST_RECURSION_COUNT", "SSL_CERT_", "__CARGO"];

pub(super) fn list(invocation: &Invocation) -> Result<Suite, Problem> {
    let (words, title) = (invocation.words(), invocation.title());
    let mut own_words = words.iter().take_while(|word| *word != "--");
    if !own_words.any(|word| word == "test" || word == "t")
        || words.get(1).is_some_and(|it| it == "nextest")
    {
        return Err(Problem::new(format!(
            "`{title}`: only `cargo test` is supported; write that, or build the program and give its path"
        )));
    }
    let mut command = invocation.case().command();
    command.args((!words.iter().any(|word| word == "--")).then_some("--")).arg(LIST);
    let runner = recorder::install(invocation.scratch)?;
    for library in ["GNU", "MUSL"] {
        let target = format!("{}_UNKNOWN_LINUX_{library}", ARCH.to_uppercase());
        command.env(format!("CARGO_TARGET_{target}_RUNNER"), &runner);
    }
    let output = native::run(&mut command, invocation.limit)?.success(&format!("`{title}`"))?;
    let mut suite = Suite::default();
    match names(&output).len() {
        0 => {}
        1 => suite.left_out.push("1 doc test is not simulated".to_owned()),
        count => suite.left_out.push(format!("{count} doc tests are not simulated")),
    }
    for record in recorder::records(invocation.scratch)? {
        add_tests(&mut suite, whole_program(invocation, record)?, invocation)?;
    }
    Ok(suite)
}

/// A test program with the user's filters, as one test.
fn whole_program(invocation: &Invocation, record: Record) -> Result<Case, Problem> {
    let Record { working_folder, mut words, mut variables, .. } = record;
    words.retain(|word| word != LIST);
    let program = working_folder.join(&words[0]);
    let file = program.file_name().unwrap_or_default().to_string_lossy();
    let target = file.rsplit_once('-').map_or(&*file, |(name, _hash)| name);
    let name = match variables.get("CARGO_PKG_NAME") {
        Some(package) if package.replace('-', "_") != target => format!("{package}/{target}"),
        _ => target.to_owned(),
    };
    let cargo = variables.remove("CARGO").unwrap_or_else(|| invocation.words()[0].clone());
    let project = workspace(&cargo, &working_folder, invocation)?;
    let mut case = Case { project, ..Case::new(name, words, &working_folder) };
    // Tests start the other programs of their build, which may lie outside of the workspace.
    case.mounts.extend(program.ancestors().nth(2).map(Path::to_owned));
    let begins = |name: &str, all: &[&str]| all.iter().any(|start| name.starts_with(start));
    variables.retain(|name, _| name != "PATH" && !begins(name, &OF_TOOLS));
    let (documented, others): (BTreeMap<_, _>, _) =
        variables.into_iter().partition(|(name, _)| begins(name, &DOCUMENTED));
    case.env = documented.into_iter().chain(invocation.arguments.env.iter().cloned()).collect();
    case.secrets = others;
    case.secrets.retain(|name, _| !case.env.contains_key(name));
    case.env_files.extend(write_variables(&program, &case.secrets)?);
    Ok(case)
}

/// Keeps the variables of build scripts and of Cargo's configuration out of logs, in a file beside the program.
fn write_variables(
    program: &Path,
    variables: &BTreeMap<String, String>,
) -> Result<Option<PathBuf>, Problem> {
    if variables.is_empty() {
        return Ok(None);
    }
    let line = |(name, value): (&String, &String)| {
        let escaped = value.replace('\\', r"\\").replace('"', "\\\"").replace('$', r"\$");
        format!("{name}=\"{escaped}\"\n")
    };
    let file = program.with_extension("env");
    write_whole(&file, String::from_iter(variables.iter().map(line)).as_bytes())?;
    Ok(Some(file))
}

/// The folder of the workspace to which a package belongs.
fn workspace(cargo: &str, package: &Path, invocation: &Invocation) -> Result<PathBuf, Problem> {
    let mut command = Command::new(cargo);
    command.args(["locate-project", "--quiet", "--workspace", "--message-format", "plain"]);
    let ended = native::run(command.current_dir(package), invocation.limit)?;
    let output = ended.success("`cargo locate-project`")?;
    let manifest = Path::new(output.lines().last().unwrap_or_default());
    Ok(manifest.parent().unwrap_or(package).to_owned())
}

/// Adds the tests of a program that the user's filters select. A program with a harness of its own is one test.
fn add_tests(suite: &mut Suite, program: Case, invocation: &Invocation) -> Result<(), Problem> {
    let path = program.working_folder.join(&program.words[0]);
    let code = fs::read(&path).map_err(|error| Problem::file(&path, &error, "build it again"))?;
    if !code.windows(SIGN_OF_LIBTEST.len()).any(|bytes| bytes == SIGN_OF_LIBTEST) {
        suite.cases.push(program);
        return Ok(());
    }
    let listed = |further: Option<&str>| {
        let ended = native::run(program.command().arg(LIST).args(further), invocation.limit)?;
        Ok::<_, Problem>(names(&ended.success(&format!("listing the tests of {}", program.name))?))
    };
    let runs_ignored =
        program.words.iter().any(|it| it == "--ignored" || it == "--include-ignored");
    let ignored = if runs_ignored { Vec::new() } else { listed(Some("--ignored"))? };
    for test in listed(None)? {
        let name = format!("{} {test}", program.name);
        if ignored.contains(&test) {
            suite.ignored.push(Verdict::new(&name, Status::Skipped).because("ignored"));
            continue;
        }
        let options = ["--exact", "--include-ignored", "--", &test].map(str::to_owned);
        let words = [case::text(&path)].into_iter().chain(options).collect();
        suite.cases.push(Case { name, words, harness: Harness::Libtest, ..program.clone() });
    }
    Ok(())
}

/// The tests in a listing. `cargo test` runs each benchmark once, as a test.
fn names(listing: &str) -> Vec<String> {
    let name = |line: &str| {
        Some(line.strip_suffix(": test").or(line.strip_suffix(": benchmark"))?.to_owned())
    };
    listing.lines().filter_map(name).collect()
}

pub(super) fn skips(output: &str) -> Skips {
    let totals = output.lines().rfind(|line| line.starts_with("test result: "));
    let is_skipped = totals.is_some_and(|line| line.contains(" 0 passed;"));
    let whole = is_skipped.then(|| "its harness has not run it".to_owned());
    let mut skips = Skips { whole, ..Skips::default() };
    if totals.is_none() {
        skips.add_early_exit();
    }
    skips
}
