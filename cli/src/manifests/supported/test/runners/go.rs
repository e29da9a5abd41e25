//! The tests of `go test`.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use super::super::case::{self, Case, Harness, Skips, Suite};
use super::super::manifest::short_name;
use super::super::native;
use super::Invocation;
use super::recorder::{self, Record};
use crate::problem::Problem;

/// The folder beside the logs that keeps the test programs, since their replays need them.
const PROGRAMS: &str = "programs";

/// The flags of a test program that a single simulated test keeps. The others select tests, or write files for `go`.
const KEPT: [&str; 9] = [
    "count",
    "cpu",
    "failfast",
    "fullpath",
    "paniconexit0",
    "parallel",
    "short",
    "skip",
    "timeout",
];

pub(super) fn list(invocation: &Invocation) -> Result<Suite, Problem> {
    let (mut build, title) = (invocation.case(), invocation.title());
    if build.words.get(1).is_none_or(|word| word != "test") {
        return Err(Problem::new(format!(
            "`{title}`: only `go test` is supported; write that, or build the program and give its path"
        )));
    }
    // Otherwise Go would repeat cached results, and strip the source lines. The user's own flags override these.
    let recorder = format!("-exec={}", recorder::install(invocation.scratch)?);
    let flags = [&recorder, "-count=1", "-ldflags=-s=false -w=false"].map(str::to_owned);
    let position = if build.words.get(2).is_some_and(|word| word == "-C") { 4 } else { 2 };
    let position = position.min(build.words.len());
    build.words.splice(position..position, flags);
    native::run(&mut build.command(), invocation.limit)?.success(&format!("`{title}`"))?;
    let mut suite = Suite::default();
    for record in recorder::records(invocation.scratch)? {
        add_tests(&mut suite, &record, invocation)?;
    }
    suite.left_out.sort();
    suite.left_out.dedup();
    Ok(suite)
}

fn add_tests(suite: &mut Suite, record: &Record, invocation: &Invocation) -> Result<(), Problem> {
    let (folder, arguments) = (&record.working_folder, &record.words[1..]);
    let module = folder.ancestors().find(|it| it.join("go.mod").is_file()).unwrap_or(folder);
    let project = module.ancestors().find(|it| it.join("go.work").is_file()).unwrap_or(module);
    let below = folder.strip_prefix(project).ok().filter(|path| *path != Path::new(""));
    let package = below.map(|path| format!("./{} ", path.display())).unwrap_or_default();
    let program = case::text(&keep_program(record, &package, &invocation.arguments.out)?);
    let is_kept = |word: &&String| flag(word).is_none_or(|(name, _)| KEPT.contains(&name));
    let kept = Vec::from_iter(arguments.iter().filter(is_kept).cloned());
    let case_with = |name: String, flags: &[String]| Case {
        project: project.to_owned(),
        env: invocation.arguments.env.iter().cloned().collect(),
        secrets: invocation.secrets.clone(),
        ..Case::new(name, [std::slice::from_ref(&program), flags, &kept].concat(), folder)
    };
    let value = |wanted| arguments.iter().filter_map(|it| flag(it)).rfind(|it| it.0 == wanted);
    if value("bench").or(value("fuzz")).is_some() {
        suite.left_out.push("benchmarks and fuzzing are not simulated".to_owned());
    }
    let mut patterns = BTreeMap::<String, Vec<String>>::new();
    for (of_tests, of_subtests) in alternatives(value("run").map_or("", |(_, pattern)| pattern)) {
        // An empty pattern would run the tests.
        let listing = case_with(String::new(), &[format!("-test.list=(?:{of_tests})")]);
        let ended = native::run(&mut listing.command(), invocation.limit)?;
        let output = ended.success(&format!("listing the tests in {}", folder.display()))?;
        for test in output.lines().filter(|line| is_test(line)) {
            patterns.entry(test.to_owned()).or_default().push(format!("^{test}${of_subtests}"));
        }
    }
    for (test, patterns) in patterns {
        let flags = [format!("-test.run={}", patterns.join("|")), "-test.v".to_owned()];
        let case = case_with(format!("{package}{test}"), &flags);
        suite.cases.push(Case { harness: Harness::Go(test), ..case });
    }
    Ok(())
}

/// Moves a program to the same path as in each earlier command, so that a replay runs the latest build.
fn keep_program(record: &Record, package: &str, out: &Path) -> Result<PathBuf, Problem> {
    let file = Path::new(&record.words[0]).file_name().unwrap_or_default();
    let folder = out.join(PROGRAMS).join(short_name(&format!("{package}{}", file.display())));
    let keep = || {
        fs::create_dir_all(&folder)?;
        let path = fs::canonicalize(&folder)?.join(file);
        // Another command may run the former file.
        let partial = path.with_extension(format!("{}.partial", std::process::id()));
        fs::copy(&record.copy, &partial)?;
        fs::rename(&partial, &path)?;
        fs::remove_file(&record.copy).map(|()| path)
    };
    keep().map_err(|error| Problem::file(&folder, &error, "name another folder with --out"))
}

/// The name and the value of a flag of the package `testing`.
fn flag(word: &str) -> Option<(&str, &str)> {
    let flag = word.strip_prefix("-test.")?;
    Some(flag.split_once('=').unwrap_or((flag, "")))
}

/// False for benchmarks, and for the other lines that a program prints. A name has no special character of a pattern.
fn is_test(line: &str) -> bool {
    ["Test", "Example", "Fuzz"].iter().any(|start| line.starts_with(start))
        && line.chars().all(|letter| letter.is_alphanumeric() || letter == '_')
}

/// Splits the pattern of `-run` as Go does. Each alternative has a pattern for tests, and the rest from its first slash on.
fn alternatives(pattern: &str) -> Vec<(&str, &str)> {
    let (mut all, mut start, mut slash) = (Vec::new(), 0, None);
    let (mut brackets, mut parentheses, mut is_escaped) = (0_u32, 0_i32, false);
    for (at, letter) in pattern.char_indices() {
        let is_outside = brackets == 0 && parentheses == 0;
        match letter {
            _ if std::mem::take(&mut is_escaped) => {}
            '\\' => is_escaped = true,
            '[' => brackets += 1,
            ']' => brackets = brackets.saturating_sub(1),
            '(' if brackets == 0 => parentheses += 1,
            ')' if brackets == 0 => parentheses -= 1,
            '/' if is_outside => slash = slash.or(Some(at)),
            '|' if is_outside => {
                all.push(pattern[start..at].split_at(slash.take().unwrap_or(at) - start));
                start = at + 1;
            }
            _ => {}
        }
    }
    all.push(pattern[start..].split_at(slash.unwrap_or(pattern.len()) - start));
    all
}

pub(super) fn skips(test: &str, output: &str) -> Skips {
    let skipped = output.lines().filter_map(|line| {
        let (name, _time) = line.split_once("--- SKIP: ")?.1.rsplit_once(" (")?;
        Some(name.to_owned())
    });
    let (whole, parts): (Vec<_>, _) = skipped.partition(|name| name == test);
    let has_line = |wanted: &str| output.lines().any(|line| line == wanted);
    let reason = if !whole.is_empty() {
        Some("it calls Skip")
    } else if has_line("testing: warning: no tests to run") {
        Some("the filters leave nothing of it")
    } else {
        (!has_line("PASS")).then_some("its TestMain has not run it")
    };
    Skips { whole: reason.map(str::to_owned), parts }
}
