//! The files of the release from which a deploy starts: another folder, or a commit that is exported into the cache.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, UNIX_EPOCH};

use stormglass_process::Executable;

use crate::error::excerpt;

/// The time of all exported files. Runs see the order of the times, which must not depend on the export.
const EXPORTED_AT: Duration = Duration::from_secs(1_000_000_000);

/// The folders in which npm and Bundler install packages.
const PACKAGES: [&str; 3] = ["node_modules", "vendor/bundle", ".bundle"];

/// A real folder of today, and the one that takes its place in the old release.
#[derive(Clone, Debug)]
pub(crate) struct OldFiles {
    pub(crate) today: PathBuf,
    pub(crate) old: PathBuf,
}

impl OldFiles {
    /// Exports a revision of the repository that contains a folder. Also returns its commit.
    pub(crate) fn of_revision(folder: &Path, revision: &str) -> Result<(OldFiles, String), String> {
        let today =
            PathBuf::from(git(folder, None, &["rev-parse", "--show-toplevel"]).map_err(
                |error| format!("the manifest must lie in a git repository, but {error}"),
            )?);
        let wanted = format!("{revision}^{{commit}}");
        let commit = git(folder, None, &["rev-parse", "--verify", "--end-of-options", &wanted])
            .map_err(|_| {
                format!(
                    "git has no commit `{}`; correct it, or fetch it with `git fetch`",
                    excerpt(revision, 80)
                )
            })?;
        let cache = stormglass_process::internal::cache_folder();
        let cache = std::path::absolute(cache.unwrap_or_else(|| ".stormglass-cache".into()));
        let old = cache.map_err(|it| it.to_string())?.join("revisions").join(&commit);
        if !old.is_dir() {
            export(&today, &commit, &old).map_err(|error| {
                format!("{commit} cannot be exported to {}: {error}; set STORMGLASS_CACHE to another folder", old.display())
            })?;
        }
        let files = OldFiles { today, old };
        match files.counterpart(folder) {
            Some(_) => Ok((files, commit)),
            None => {
                Err(format!("`{revision}` lacks the folder of the manifest; name a later revision"))
            }
        }
    }

    /// True if it is today's folder, or a commit from which the checkout does not differ.
    pub(crate) fn is_today(&self, commit: Option<&str>) -> bool {
        let Some(commit) = commit else { return self.old == self.today };
        let new_files = ["ls-files", "--others", "--exclude-standard", "--exclude=stormglass-logs"];
        [&["--no-optional-locks", "diff", "--name-only", commit, "--"][..], &new_files]
            .iter()
            .all(|words| git(&self.today, None, words).is_ok_and(|it| it.is_empty()))
    }

    /// The old file for one of today, if the old release has it.
    pub(crate) fn counterpart(&self, real: &Path) -> Option<PathBuf> {
        let real = fs::canonicalize(real).ok()?;
        Some(self.old.join(real.strip_prefix(&self.today).ok()?)).filter(|it| it.exists())
    }

    /// Lets a node see the old files. It keeps today's installed packages, unless the old release has its own.
    pub(crate) fn apply(executable: Executable, files: OldFiles) -> Executable {
        executable.map_mounts(|path, real| {
            let Some(old) = files.counterpart(&real) else { return vec![(path, real)] };
            let lacking = installations(&real).filter(|it| !old.join(it).exists());
            let lacking = Vec::from_iter(lacking.map(|it| (path.join(&it), real.join(&it))));
            [vec![(path, old)], lacking].concat()
        })
    }
}

/// The venvs and the folders of packages in a folder, by their relative paths.
fn installations(folder: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let venvs = entries.filter(|it| it.path().join("pyvenv.cfg").is_file());
    let mut all = Vec::from_iter(venvs.map(|it| PathBuf::from(it.file_name())));
    all.sort();
    all.extend(PACKAGES.iter().map(PathBuf::from).filter(|it| folder.join(it).is_dir()));
    all.into_iter()
}

/// Writes the files of a commit to a new folder. It has an index of its own, so the user's checkout stays as it is.
fn export(repository: &Path, commit: &str, into: &Path) -> io::Result<()> {
    let partial =
        into.with_extension(format!("{}.{:?}", std::process::id(), std::thread::current().id()));
    let (index, files) = (partial.join("index"), partial.join("files"));
    let prefix = format!("--prefix={}/", files.display());
    let run = |words: &[&str]| git(repository, Some(&index), words).map_err(io::Error::other);
    let result = fs::create_dir_all(&files)
        .and_then(|()| run(&["read-tree", commit]))
        .and_then(|_| run(&["checkout-index", "--all", "--force", &prefix]))
        .and_then(|_| level_times(&files))
        .and_then(|()| fs::rename(&files, into));
    let _ = fs::remove_dir_all(&partial);
    // Another process may have been faster.
    if into.is_dir() { Ok(()) } else { result }
}

fn level_times(path: &Path) -> io::Result<()> {
    let kind = fs::symlink_metadata(path)?.file_type();
    if kind.is_dir() {
        fs::read_dir(path)?.try_for_each(|entry| level_times(&entry?.path()))?;
    }
    if kind.is_symlink() {
        Ok(())
    } else {
        File::open(path)?.set_modified(UNIX_EPOCH + EXPORTED_AT)
    }
}

/// The output of git in a folder, or its error.
fn git(folder: &Path, index: Option<&Path>, words: &[&str]) -> Result<String, String> {
    let mut command = Command::new("git");
    // No hook of the user runs, and neither a split index nor a sparse checkout concerns the export.
    for setting in
        ["core.hooksPath=/dev/null", "core.splitIndex=false", "core.sparseCheckout=false"]
    {
        command.args(["-c", setting]);
    }
    command.current_dir(folder).args(words).envs(index.map(|it| ("GIT_INDEX_FILE", it)));
    let ran = command.output().map_err(|error| format!("git cannot be started: {error}"))?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim_end().to_owned();
    match ran.status.success() {
        true => Ok(text(&ran.stdout)),
        false => Err(format!("git says: {}", excerpt(&text(&ran.stderr), 200))),
    }
}
