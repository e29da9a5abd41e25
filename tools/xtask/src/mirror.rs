//! A copy of the checkout at a fixed path, in which all checks run.
//!
//! Cargo compares the dates of files, and tests contain their own paths. So a new clone cannot use the builds of
//! another clone, and Cargo misses a changed file with an old date. The mirror is updated by content: exactly the files
//! that differ get a new date.

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, io};

use crate::Result;
use crate::process::{output, output_for};

/// The variable that names another folder for the mirror.
const FOLDER: &str = "STORMGLASS_MIRROR";
/// The lock file. It also marks a folder as a mirror, whose files may be deleted.
const LOCK: &str = ".git/mirror.lock";

/// The mirror of a checkout. Other commands wait until it is dropped.
pub struct Mirror {
    checkout: PathBuf,
    root: PathBuf,
    _lock: File,
}

/// The root of the checkout that contains the working directory.
pub fn current_checkout() -> Result<PathBuf> {
    Ok(output(git(".".as_ref()).args(["rev-parse", "--show-toplevel"]))?.trim_end().into())
}

impl Mirror {
    /// Gives the mirror the history and the files of a checkout, with all uncommitted files that are not ignored.
    pub fn of(checkout: &Path) -> Result<Mirror> {
        let root = location()?;
        if root.canonicalize().is_ok_and(|root| root == checkout) {
            return Err("this is the mirror; run the command in your checkout".into());
        }
        let lock = lock(&root).map_err(|error| format!("{}: {error}", root.display()))?;
        let mirror = Mirror { checkout: checkout.into(), root: root.canonicalize()?, _lock: lock };
        mirror.git(&["init", "--quiet"])?;
        // A killed command may have left this file.
        remove_if_present(&mirror.root.join(".git/index.lock"))?;
        let fetch = ["fetch", "--quiet", "--no-tags", "--no-auto-gc", "--update-shallow"];
        output(git(&mirror.root).args(fetch).arg(checkout).arg("HEAD"))?;
        mirror.git(&["update-ref", "HEAD", "FETCH_HEAD"])?;
        let tree = mirror.store_checkout()?;
        // A restored cache has other inodes, and Git would rewrite all of its files.
        mirror.git(&["update-index", "-q", "--refresh"])?;
        mirror.git(&["read-tree", "--reset", "-u", tree.trim_end()])?;
        mirror.git(&["clean", "-ffdxq", "--exclude=target/"])?;
        Ok(mirror)
    }

    /// Stores the files of the checkout as a tree of Git, and returns its id.
    fn store_checkout(&self) -> Result<String> {
        let listing = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
        let files = output(git(&self.checkout).args(listing))?;
        let is_file = |file: &&str| {
            let path = self.checkout.join(file.trim_end_matches('\0'));
            path.symlink_metadata().is_ok_and(|it| !it.is_dir())
        };
        let files = String::from_iter(files.split_inclusive('\0').filter(is_file));
        // With an empty index, Git reads each file and trusts no date.
        let index = self.root.join(".git/checkout");
        remove_if_present(&index)?;
        remove_if_present(&index.with_extension("lock"))?;
        let storing = || {
            let mut git = git(&self.checkout);
            git.env("GIT_DIR", self.root.join(".git")).env("GIT_WORK_TREE", &self.checkout);
            git.env("GIT_INDEX_FILE", &index);
            git
        };
        output_for(storing().args(["update-index", "--add", "-z", "--stdin"]), &files)?;
        output(storing().arg("write-tree"))
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Lists the files that match these pathspecs, with the hashes of their contents.
    pub fn contents(&self, pathspecs: &[String]) -> Result<String> {
        output(git(&self.root).args(["ls-files", "--stage", "--"]).args(pathspecs))
    }

    /// Applies the changes of the mirror's files to the checkout. Fails if they conflict with newer edits there.
    pub fn copy_back(&self) -> Result {
        self.git(&["add", "--intent-to-add", "--ignore-removal", "."])?;
        let patch = self.root.join(".git/changes.patch");
        output(git(&self.root).args(["diff-files", "--binary", "--output"]).arg(&patch))?;
        let apply = ["apply", "--allow-empty", "--whitespace=nowarn"];
        output(git(&self.checkout).args(apply).arg(&patch)).map(drop).map_err(|_| {
            format!("the changes conflict with your edits; run git apply --reject {patch:?}").into()
        })
    }

    fn git(&self, arguments: &[&str]) -> Result {
        output(git(&self.root).args(arguments)).map(drop)
    }
}

/// A command without the variables that Git passes to hooks, and Cargo to this program.
///
/// Git's variables would point at the checkout. Build scripts depend on Cargo's, which would cause rebuilds.
pub fn command(program: &str, folder: &Path) -> Command {
    const REMOVED: [&str; 7] = [
        "GIT_DIR",
        "GIT_INDEX_FILE",
        "GIT_WORK_TREE",
        "CARGO_MANIFEST_",
        "CARGO_PKG_",
        "CARGO_TARGET_DIR",
        "CARGO_INCREMENTAL",
    ];
    let mut command = Command::new(program);
    for (name, _) in env::vars_os() {
        if REMOVED.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            command.env_remove(name);
        }
    }
    command.current_dir(folder);
    command
}

fn git(folder: &Path) -> Command {
    command("git", folder)
}

fn location() -> Result<PathBuf> {
    let variable = |name| env::var_os(name).filter(|it| !it.is_empty()).map(PathBuf::from);
    let cache = variable("XDG_CACHE_HOME").or_else(|| Some(env::home_dir()?.join(".cache")));
    let folder = variable(FOLDER).or_else(|| Some(cache?.join("stormglass/mirror")));
    folder.ok_or_else(|| format!("there is no home directory; set {FOLDER}").into())
}

fn lock(root: &Path) -> Result<File> {
    let has_files = root.read_dir().is_ok_and(|mut entries| entries.next().is_some());
    if has_files && !root.join(LOCK).exists() {
        return Err(format!("has files, and is no mirror; set {FOLDER} to a new folder").into());
    }
    fs::create_dir_all(root.join(".git"))?;
    let file = File::create(root.join(LOCK))?;
    match file.try_lock() {
        Err(TryLockError::WouldBlock) => {
            eprintln!("waiting for another command that uses {}", root.display());
            file.lock()?;
        }
        result => result?,
    }
    Ok(file)
}

fn remove_if_present(file: &Path) -> io::Result<()> {
    if file.exists() { fs::remove_file(file) } else { Ok(()) }
}
