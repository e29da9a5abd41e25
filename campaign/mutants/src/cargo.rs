//! Builds the user's command with the mutated copy of one library.
//!
//! Cargo calls this program in place of the compiler, and it replaces the path of that library. So manifests, features
//! and relative dependencies stay as they are.

use std::env;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use serde::Deserialize;

use crate::sources::Sources;
use crate::{Arguments, Result, in_file, say};

/// Variables with the root file of the library, and with that of its copy.
const ORIGINAL: &str = "STORMGLASS_MUTANTS_ORIGINAL";
const COPY: &str = "STORMGLASS_MUTANTS_COPY";

/// Runs the compiler if Cargo has called this program as its wrapper. Returns true if it succeeds.
pub fn wrap_compiler() -> Option<Result<bool>> {
    let (original, copy) = (env::var_os(ORIGINAL)?, env::var_os(COPY)?);
    let mut arguments = env::args_os().skip(1);
    let mut compiler = Command::new(arguments.next()?);
    for argument in arguments {
        match fs::canonicalize(&argument).is_ok_and(|path| path == original) {
            true => compiler.arg(&copy).args(["--cap-lints", "allow"]),
            false => compiler.arg(argument),
        };
    }
    let status = compiler.status().map_err(in_file(compiler.get_program().as_ref()));
    Some(status.map(|status| status.success()))
}

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
    target_directory: PathBuf,
}

#[derive(Deserialize)]
struct Package {
    name: String,
    manifest_path: PathBuf,
    targets: Vec<Target>,
}

#[derive(Deserialize)]
struct Target {
    name: String,
    kind: Vec<String>,
    src_path: PathBuf,
}

impl Target {
    fn is(&self, kind: &str) -> bool {
        self.kind.iter().any(|own| own == kind)
    }
}

/// A line of the output of a build.
#[derive(Deserialize)]
struct Line {
    executable: Option<PathBuf>,
    message: Option<Diagnostic>,
}

#[derive(Deserialize)]
struct Diagnostic {
    level: String,
    rendered: String,
    spans: Vec<Span>,
}

/// A place in a compiler error.
#[derive(Deserialize)]
pub struct Span {
    pub file_name: PathBuf,
    pub byte_start: usize,
    pub byte_end: usize,
    pub line_start: usize,
    pub is_primary: bool,
}

pub struct Project<'a> {
    arguments: &'a Arguments,
    /// The folder of the mutated package.
    pub folder: PathBuf,
    /// The root file of its library, relative to that folder.
    pub library: PathBuf,
    /// The arguments of Cargo that select the command.
    command: [String; 2],
    /// A build folder of its own, so that no other build gets mutants.
    target: PathBuf,
    _lock: File,
}

impl<'a> Project<'a> {
    /// Finds the package and the command in the workspace of the current folder.
    pub fn open(arguments: &'a Arguments) -> Result<Self> {
        let output = checked(cargo().args(["metadata", "--no-deps", "--format-version=1"]))?;
        let Metadata { packages, target_directory } =
            serde_json::from_slice(&output).map_err(|error| format!("cargo metadata: {error}"))?;
        let name = &arguments.package;
        let package = packages.iter().find(|package| package.name == *name).ok_or_else(|| {
            let all = Vec::from_iter(packages.iter().map(|package| &*package.name)).join(", ");
            format!("the workspace has no package {name:?}; choose among {all}")
        })?;
        let folder = package.manifest_path.with_file_name("");
        let library = package.targets.iter().find(|target| target.is("lib") || target.is("rlib"));
        let library = library.and_then(|target| target.src_path.strip_prefix(&folder).ok());
        let library = library.map(Path::to_owned).ok_or_else(|| {
            format!("{name} has no library in its folder; move the machine to src/lib.rs")
        })?;
        let (kind, program) =
            arguments.bin.as_ref().map_or(("example", &arguments.example), |bin| ("bin", bin));
        let is_command = |target: &Target| target.is(kind) && target.name == *program;
        let mut nearest_first = std::iter::once(package).chain(&packages);
        let owner = nearest_first.find(|package| package.targets.iter().any(is_command));
        let owner = owner.ok_or_else(|| {
            format!(
                "the workspace has no {kind} {program:?}; name the program that calls \
                 stormglass::cli::main with --example or --bin"
            )
        })?;
        let command = [format!("--package={}", owner.name), format!("--{kind}={program}")];
        let target = target_directory.join("mutants");
        let lock = fs::create_dir_all(&target).and(File::create(target.join("lock")));
        let lock = lock.map_err(in_file(&target))?;
        lock.try_lock()
            .map_err(|_| "is in use; wait for the other run")
            .map_err(in_file(&target))?;
        Ok(Project { arguments, folder, library, command, target, _lock: lock })
    }

    /// Builds the command and returns its path. Removes the mutants that do not compile.
    pub fn build(&self, sources: &mut Sources) -> Result<PathBuf> {
        let (copies, package) = (self.target.join("copies"), &self.arguments.package);
        let copy = copies.join(package);
        // Cargo builds a package again if its copy is gone, but does not notice that one gets a copy.
        if copies.exists() {
            fs::remove_dir_all(&copies).map_err(in_file(&copies))?;
        }
        checked(self.cargo("clean").arg(format!("--package={package}")))?;
        self.copy_folder(&self.folder, &copy)?;
        let original = self.folder.join(&self.library);
        let mut build = self.cargo("build");
        build.args(&self.command).arg("--message-format=json");
        build.env("RUSTC_WRAPPER", env::current_exe().map_err(|error| error.to_string())?);
        build.env(ORIGINAL, fs::canonicalize(&original).map_err(in_file(&original))?);
        build.env(COPY, copy.join(&self.library));
        loop {
            say(&format!("{package}: builds {} mutants into one program", sources.mutants.len()));
            sources.write(&copy)?;
            let Output { status, stdout, stderr } = output(&mut build)?;
            let lines =
                stdout.split(|byte| *byte == b'\n').flat_map(serde_json::from_slice::<Line>);
            if status.success() {
                let program = lines.rev().find_map(|line| line.executable);
                return program.ok_or_else(|| format!("{} is no program", self.command[1]));
            }
            let errors = lines.filter_map(|line| line.message).filter(|one| one.level == "error");
            let (text, errors): (String, Vec<_>) =
                errors.map(|one| (one.rendered, one.spans)).unzip();
            if !sources.remove_invalid(&copy, &errors) {
                let stderr = String::from_utf8_lossy(&stderr);
                return Err(format!(
                    "the build fails, and no mutant explains it; the package must compile, and include no \
                     file from outside of its folder:\n{text}{stderr}"
                ));
            }
        }
    }

    fn cargo(&self, subcommand: &str) -> Command {
        let mut cargo = cargo();
        cargo.args([subcommand, "--quiet", "--profile", &self.arguments.profile]);
        cargo.env("CARGO_TARGET_DIR", &self.target).env("CARGO_BUILD_BUILD_DIR", &self.target);
        cargo
    }

    /// Copies the files that a library may include: all but hidden folders, build folders and other packages.
    fn copy_folder(&self, from: &Path, to: &Path) -> Result<()> {
        fs::create_dir_all(to).map_err(in_file(to))?;
        for entry in fs::read_dir(from).map_err(in_file(from))? {
            let name = entry.map_err(in_file(from))?.file_name();
            let (from, to) = (from.join(&name), to.join(&name));
            let is_foreign = name.to_string_lossy().starts_with('.')
                || self.target.starts_with(&from)
                || ["Cargo.toml", "CACHEDIR.TAG"].iter().any(|mark| from.join(mark).exists());
            if from.is_file() {
                // Unlike `fs::copy`, this does not keep a file read-only.
                let copied = File::open(&from)
                    .and_then(|mut from| std::io::copy(&mut from, &mut File::create(&to)?));
                copied.map_err(in_file(&from))?;
            } else if from.is_dir() && !from.is_symlink() && !is_foreign {
                self.copy_folder(&from, &to)?;
            }
        }
        Ok(())
    }
}

fn cargo() -> Command {
    Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
}

fn output(command: &mut Command) -> Result<Output> {
    command.output().map_err(in_file(command.get_program().as_ref()))
}

/// The standard output of a command that must succeed.
pub fn checked(command: &mut Command) -> Result<Vec<u8>> {
    let Output { status, stdout, stderr } = output(command)?;
    match status.success() {
        true => Ok(stdout),
        false => {
            Err(String::from_utf8_lossy(&stderr).trim().trim_start_matches("error: ").to_owned())
        }
    }
}
