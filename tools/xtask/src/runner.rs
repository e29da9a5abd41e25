//! Runs checks in the mirror. After a failure the other checks still run, unless the build has failed.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::{env, thread};

use crate::Result;
use crate::checks::{Check, Checks};
use crate::mirror::{Mirror, command};
use crate::packages::{self, BINARIES};
use crate::passes::Inputs;
use crate::process::output;
use crate::summary::Summary;

/// The arguments with which nextest makes the one build of all tiers.
const BUILD: &str = "--cargo-profile full $WORKSPACE";

pub struct Runner<'a> {
    mirror: Mirror,
    checks: &'a Checks,
    summary: Summary,
}

#[derive(Clone, Copy, PartialEq)]
enum Tier {
    /// Skips the checks that have passed with today's inputs.
    Daily,
    /// Trusts no earlier result.
    Gate,
}

impl<'a> Runner<'a> {
    pub fn new(mirror: Mirror, checks: &'a Checks) -> Result<Self> {
        let runner = Runner { mirror, checks, summary: Summary::new() };
        output(&mut runner.bash(&checks.prepare))?;
        Ok(runner)
    }

    pub fn daily(&self) -> Result {
        self.run(Tier::Daily)
    }

    pub fn gate(&self) -> Result {
        self.run(Tier::Gate)
    }

    /// Runs the tests that these arguments of nextest select.
    pub fn filtered(&self, arguments: &[String]) -> Result {
        let script = format!(r#"cargo nextest run {BUILD} --run-ignored all "$@""#);
        self.time("tests", self.bash(&script).args(arguments)).map(drop)
    }

    pub fn exec(&self, words: &[String]) -> Result {
        self.time(&words[0], self.bash(r#""$@""#).args(words).stdin(Stdio::inherit()))?;
        self.mirror.copy_back()
    }

    pub fn check(&self, check: &Check) -> Result {
        self.time(&check.name, &mut self.bash(&check.run)).map(drop)
    }

    /// Prints the summary, and returns whether all checks have passed.
    pub fn finish(self) -> bool {
        self.summary.print()
    }

    fn run(&self, tier: Tier) -> Result {
        let is_broken = AtomicBool::new(false);
        thread::scope(|scope| {
            let lints = scope.spawn(|| {
                let lints = self.checks.lints.iter();
                let lints = lints.take_while(|_| !is_broken.load(Ordering::Relaxed));
                lints.map(|lint| self.lint(lint, tier)).collect::<Result<String>>()
            });
            if self.build()? {
                self.test_packages(tier)?;
                for test in &self.checks.tests {
                    self.check_if_due(test, tier, &mut self.bash(&test.run))?;
                }
            } else {
                is_broken.store(true, Ordering::Relaxed);
            }
            print!("{}", lints.join().expect("it does not panic")?);
            Ok(())
        })
    }

    fn build(&self) -> Result<bool> {
        let listing = format!("--list-type binaries-only --message-format json >{BINARIES}");
        let script = format!("mkdir -p target; cargo nextest list {BUILD} {listing}");
        self.time("build", &mut self.bash(&script))
    }

    fn test_packages(&self, tier: Tier) -> Result {
        let mut packages = packages::inputs(&self.mirror, &self.checks.reads)?;
        let has_passed = match tier {
            Tier::Gate => self.nextest("tests", "--run-ignored all", "all()")?,
            Tier::Daily => {
                packages.retain(|_, inputs| !inputs.have_passed());
                self.test_affected(&packages)?
            }
        };
        packages.values().try_for_each(|inputs| inputs.record(has_passed))
    }

    /// Runs the quick tests of these packages, and the slow tests in their changed files.
    fn test_affected(&self, packages: &BTreeMap<String, Inputs>) -> Result<bool> {
        let (mut quick, mut slow) = (Vec::new(), Vec::new());
        for (package, inputs) in packages {
            quick.push(format!("package(={package})"));
            for file in inputs.changed_files().iter().filter(|file| file.ends_with(".rs")) {
                let source = fs::read_to_string(self.mirror.root().join(file))?;
                let filter = |test| format!("package(={package}) & test(/(^|::){test}$/)");
                slow.extend(slow_tests(&source).map(filter));
            }
        }
        let mut has_passed = true;
        for (name, ignored, filters) in [("tests", "default", quick), ("slow tests", "only", slow)]
        {
            let flags = format!("--no-tests pass --run-ignored {ignored}");
            has_passed &= filters.is_empty() || self.nextest(name, &flags, &filters.join(" | "))?;
        }
        Ok(has_passed)
    }

    /// Runs the tests of a filterset, except for those of the nightly groups.
    fn nextest(&self, name: &str, flags: &str, filterset: &str) -> Result<bool> {
        // With the list of programs, nextest does not wait for the lock that Clippy holds.
        let script = format!(r#"cargo nextest run --binaries-metadata {BINARIES} {flags} -E "$1""#);
        self.time(name, self.bash(&script).arg(format!("group(@global) & ({filterset})")))
    }

    /// Runs a lint at the lowest priority, so that it uses only idle cores. Returns its output if it fails.
    fn lint(&self, lint: &Check, tier: Tier) -> Result<String> {
        let path = self.mirror.root().join(".git/lint.log");
        let log = File::create(&path)?;
        let mut bash = self.bash(&format!("renice -n 19 -p $$ >/dev/null\n{}", lint.run));
        if self.check_if_due(lint, tier, bash.stdout(log.try_clone()?).stderr(log))? {
            return Ok(String::new());
        }
        Ok(format!("\n{} has failed:\n{}", lint.name, String::from_utf8_lossy(&fs::read(path)?)))
    }

    /// Runs the command of a check, unless the tier skips the check. Returns false if it fails.
    fn check_if_due(&self, check: &Check, tier: Tier, command: &mut Command) -> Result<bool> {
        let inputs = Inputs::of(&self.mirror, &check.name, &[&check.inputs], &[])?;
        if tier == Tier::Daily && (check.inputs.is_empty() || inputs.have_passed()) {
            return Ok(true);
        }
        let has_passed = self.time(&check.name, command)?;
        inputs.record(has_passed)?;
        Ok(has_passed)
    }

    fn time(&self, name: &str, command: &mut Command) -> Result<bool> {
        self.summary.time(name, || Ok(command.status()?.success()))
    }

    /// A command that runs a script. Its further arguments become those of the script.
    fn bash(&self, script: &str) -> Command {
        let mut bash = command("bash", self.mirror.root());
        bash.args(["-euo", "pipefail", "-c", script, "xtask"]);
        let is_overridden = |name: &str| name.starts_with("CARGO_") && env::var_os(name).is_some();
        bash.envs(self.checks.env.iter().filter(|(name, _)| !is_overridden(name)))
            .stdin(Stdio::null());
        bash
    }
}

/// The names of the functions in a source file that have the attribute `ignore`.
fn slow_tests(source: &str) -> impl Iterator<Item = &str> {
    source.split("#[ignore").skip(1).filter_map(|rest| {
        rest.split_once("fn ")?.1.split(|it: char| it != '_' && !it.is_alphanumeric()).next()
    })
}
