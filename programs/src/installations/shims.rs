//! Asks version managers, such as pyenv, for the programs behind their shims.
//!
//! A shim cannot run in a node: it needs the user's variables and home folder, and starts dozens of processes.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError};

/// The folders of the selected programs, or the error of the manager.
type Selected = Result<Vec<PathBuf>, String>;

/// The selection for a project. `None` unless the folder has the shims of a known kind of manager.
pub(super) fn selected(shims: &Path, project: &Path) -> Option<Selected> {
    // An answer takes up to 100 ms, and most projects select no version of their own.
    static KNOWN: Mutex<BTreeMap<(PathBuf, PathBuf), Selected>> = Mutex::new(BTreeMap::new());
    let manager = Manager::of(shims)?;
    let folder = project.ancestors().find(|it| may_select(it)).unwrap_or(Path::new("/"));
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    let entry = known.entry((shims.to_owned(), folder.to_owned()));
    Some(entry.or_insert_with(|| manager.selected(folder)).clone())
}

/// True if a folder has a file such as `.python-version`, or settings of mise.
fn may_select(folder: &Path) -> bool {
    entries(folder).iter().filter_map(|it| it.file_name()?.to_str()).any(|name| {
        ["-version", ".nvmrc", "mise", ".config"].iter().any(|part| name.contains(part))
    })
}

struct Manager<'m> {
    name: String,
    program: PathBuf,
    /// The folder above its shims.
    root: &'m Path,
}

impl Manager<'_> {
    /// A shim is a link to its manager, or a script that ends with `exec MANAGER exec …`.
    fn of(shims: &Path) -> Option<Manager<'_>> {
        let root = shims.parent().filter(|_| shims.ends_with("shims"))?;
        let program = entries(shims).iter().find_map(|shim| match fs::read_link(shim) {
            Ok(target) => target.ends_with("mise").then(|| shims.join(target)),
            Err(_) => {
                let text = fs::read_to_string(shim).ok()?;
                let (program, _) =
                    text.lines().last()?.strip_prefix("exec ")?.split_once(" exec ")?;
                Some(program.trim_matches('"').into())
            }
        })?;
        Some(Manager { name: program.file_name()?.to_str()?.to_owned(), program, root })
    }

    fn selected(&self, folder: &Path) -> Selected {
        let bin = |prefix: &str| Path::new(prefix).join("bin");
        let folders: Vec<_> = match &*self.name {
            "mise" => self.ask(&["bin-paths"], folder)?.lines().map(PathBuf::from).collect(),
            "asdf" => entries(&self.root.join("installs"))
                .iter()
                .filter_map(|tool| self.ask(&["where", tool.file_name()?.to_str()?], folder).ok())
                .map(|prefix| bin(&prefix))
                .collect(),
            // The version `system` leaves the search to the rest of the `PATH`.
            _ => (self.ask(&["version-name"], folder)?.split(':'))
                .take_while(|version| *version != "system")
                .map(|version| self.root.join("versions").join(bin(version)))
                .collect(),
        };
        Ok(folders.into_iter().flat_map(fs::canonicalize).collect())
    }

    fn ask(&self, arguments: &[&str], folder: &Path) -> Result<String, String> {
        let failed = |problem: &str| {
            format!("`{} {}` has failed: {}", self.name, arguments.join(" "), problem.trim())
        };
        let variable = |suffix| format!("{}_{suffix}", self.name.to_uppercase());
        let mut command = Command::new(&self.program);
        command.args(arguments).current_dir(folder).env("PWD", folder);
        command.env(variable("ROOT"), self.root).env_remove(variable("DIR"));
        let output = command.output().map_err(|error| failed(&error.to_string()))?;
        match output.status.success() {
            true => Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned()),
            false => Err(failed(&String::from_utf8_lossy(&output.stderr))),
        }
    }
}

/// The entries of a real folder, sorted.
pub(super) fn entries(folder: &Path) -> BTreeSet<PathBuf> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}
