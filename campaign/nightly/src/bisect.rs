//! Finds the commit that introduced a failure, with `git bisect` in a temporary worktree.

use std::fmt;
use std::fs::File;
use std::io::{self, Read, Seek};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use stormglass_campaign::{Signature, Stopwatch};
use stormglass_replay::{LOG, Place, Verdict, read_text};
use stormglass_simulator::{Deviation, KnownFailure};
use tempfile::{NamedTempFile, TempDir};

use crate::finding::signature_of;

/// Limit of the builds for one failure. Without commits that must be skipped, 12 are enough for 1,000.
const MOST_BUILDS: usize = 24;
/// Limit of the other failures after which a replay continues.
const MOST_OTHERS: usize = 8;
/// Limit of the time of all bisections of a night, since its report waits for them.
const TIME_LIMIT: Duration = Duration::from_hours(2);

/// The result of a bisection. A commit is its abbreviated hash with its subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Origin {
    /// The first commit in which the log fails.
    Commit(String),
    /// The candidates, if some do not build or panic first.
    OneOf(Vec<String>),
    /// The log also fails in this commit, that of the night before.
    NotAfter(String),
    /// The bisection failed, for this reason.
    Unknown(String),
}

impl fmt::Display for Origin {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Origin::Commit(commit) => write!(out, "introduced by {commit}"),
            Origin::OneOf(commits) => {
                write!(
                    out,
                    "introduced by one of these, not all of which can be tested: {}",
                    commits.join("; ")
                )
            }
            Origin::NotAfter(commit) => {
                write!(out, "older than the night before: it also fails in {commit}")
            }
            Origin::Unknown(reason) => write!(out, "not bisected: {reason}"),
        }
    }
}

/// The commit of the current folder.
pub(crate) fn head() -> Option<String> {
    git(Path::new("."), &["rev-parse", "--verify", "HEAD"]).ok()
}

/// Runs git and returns its output, or its error.
fn git(folder: &Path, arguments: &[&str]) -> Result<String, String> {
    let output = Command::new("git").arg("-C").arg(folder).args(arguments).output();
    let output = output.map_err(|error| format!("git: {error}"))?;
    let text = |bytes| String::from_utf8_lossy(bytes).trim().to_owned();
    if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) }
}

/// The part of the output of `replay --json` that decides a commit.
#[derive(Deserialize)]
struct Replayed {
    verdict: String,
    property: Option<String>,
    signature: Option<String>,
}

/// A copy of a log whose run continues after these failures.
fn continued(log: &Path, known: &[Signature]) -> io::Result<NamedTempFile> {
    let text = read_text(log, LOG, u32::MAX.into()).map_err(io::Error::other)?;
    let mut log: Value = serde_json::from_str(&text)?;
    for signature in known {
        let deviation = json!(Deviation::<()>::KnownFailure(KnownFailure(signature.clone())));
        for (list, item) in
            [("/deviations", deviation), ("/context/places", json!(Place::default()))]
        {
            if let Some(Value::Array(list)) = log.pointer_mut(list) {
                list.push(item);
            }
        }
    }
    let file = NamedTempFile::with_suffix(".json")?;
    std::fs::write(&file, log.to_string()).map(|()| file)
}

/// The files of one replay.
#[derive(Clone, Copy)]
pub(crate) struct Replay<'r> {
    pub(crate) log: &'r Path,
    /// The manifest of its scenario in the first checkout, if it has one.
    pub(crate) manifest: Option<&'r Path>,
}

/// A second checkout of the current folder's repository. All bisections of a night share it and its build cache.
pub(crate) struct Worktree<'w> {
    root: TempDir,
    /// The root of the first checkout.
    top: PathBuf,
    /// The current folder, relative to the root.
    prefix: String,
    head: String,
    /// Builds and starts the program, in a shell.
    command: &'w str,
    stop: &'w AtomicBool,
    watch: Stopwatch,
}

impl<'w> Worktree<'w> {
    pub(crate) fn add(command: &'w str, stop: &'w AtomicBool) -> Result<Self, String> {
        let here = Path::new(".");
        let top = git(here, &["rev-parse", "--show-toplevel"])?;
        let (prefix, head) =
            (git(here, &["rev-parse", "--show-prefix"])?, git(here, &["rev-parse", "HEAD"])?);
        // Beside the repository, so that relative paths of dependencies stay valid.
        let beside = Path::new(&top)
            .parent()
            .and_then(|parent| TempDir::with_prefix_in("stormglass-bisect-", parent).ok());
        let root = beside.map_or_else(TempDir::new, Ok).map_err(|error| error.to_string())?;
        git(here, &["worktree", "add", "--detach", &root.path().to_string_lossy(), &head])?;
        Ok(Worktree {
            root,
            top: top.into(),
            prefix,
            head,
            command,
            stop,
            watch: Stopwatch::start(),
        })
    }

    /// Searches the commits after `good` for the first in which a log fails.
    pub(crate) fn bisect(&self, good: &str, replay: Replay<'_>) -> Result<Origin, String> {
        let is_hash = good.bytes().all(|digit| digit.is_ascii_hexdigit());
        if !is_hash || self.git(&["merge-base", "--is-ancestor", good, &self.head]).is_err() {
            return Err(format!(
                "the commit of the night before, {good}, is no ancestor of this one; fetch the whole history"
            ));
        }
        if !self.fails(&self.head, replay)? {
            return Err(
                "the log passes in the last commit; look for uncommitted changes".to_owned()
            );
        }
        if self.fails(good, replay) == Ok(true) {
            return self.git(&["log", "-1", "--format=%h %s", good]).map(Origin::NotAfter);
        }
        self.git(&["bisect", "start", "--no-checkout", &self.head, good, "--"])?;
        let candidates = || {
            self.git(&[
                "log",
                "--format=%h %s",
                "refs/bisect/bad",
                "--not",
                "--glob=refs/bisect/good-*",
            ])
        };
        for _ in (0..MOST_BUILDS).take_while(|_| self.has_time()) {
            if candidates()?.lines().count() == 1 {
                break;
            }
            let fails = self.fails("BISECT_HEAD", replay);
            let verdict = fails.map_or("skip", |fails| if fails { "bad" } else { "good" });
            // It fails if only skipped commits are left.
            if self.git(&["bisect", verdict]).is_err() {
                break;
            }
        }
        let commits: Vec<_> = candidates()?.lines().map(str::to_owned).collect();
        self.git(&["bisect", "reset"])?;
        Ok(match &commits[..] {
            [commit] => Origin::Commit(commit.clone()),
            _ => Origin::OneOf(commits),
        })
    }

    /// True if a log fails in a commit. The run continues after other failures, such as bugs that were fixed since.
    fn fails(&self, commit: &str, replay: Replay<'_>) -> Result<bool, String> {
        self.git(&["checkout", "--force", "--detach", commit])?;
        let (mut replayed, mut others) = (self.replay(replay)?, Vec::new());
        while replayed.verdict == Verdict::Absent.name() {
            let Some((property, text)) = replayed.property.zip(replayed.signature) else {
                return Ok(false);
            };
            let other = signature_of(&property, &text);
            if others.contains(&other) || others.len() == MOST_OTHERS {
                return Err(format!("the log violates another property: {other}"));
            }
            others.push(other);
            let log = continued(replay.log, &others).map_err(|error| error.to_string())?;
            replayed = self.replay(Replay { log: log.path(), ..replay })?;
        }
        Ok(true)
    }

    /// Replays a log in the worktree. Goes by the output, since a failed build may have any exit code.
    fn replay(&self, replay: Replay<'_>) -> Result<Replayed, String> {
        let (out, errors) = self.run(replay).map_err(|error| format!("sh: {error}"))?;
        // The build may have printed lines before.
        let start = out.rfind("\n{").unwrap_or_default();
        serde_json::from_str(&out[start..]).map_err(|_| {
            let last = errors.trim_end().lines().last().unwrap_or("no output");
            format!("the command does not replay the log: {last}")
        })
    }

    /// Runs the command, and returns its standard output and its standard error.
    fn run(&self, Replay { log, manifest }: Replay<'_>) -> io::Result<(String, String)> {
        let (out, errors) = (tempfile::tempfile()?, tempfile::tempfile()?);
        let manifest = manifest.map(|file| self.own_copy(file)).transpose()?;
        let option = if manifest.is_some() { " --manifest \"$2\"" } else { "" };
        let script = format!("{} replay \"$1\" --json{option}", self.command.trim_end());
        let mut shell = Command::new("sh")
            .args(["-c", &script, "sh"])
            .arg(std::path::absolute(log)?)
            .args(manifest)
            .current_dir(self.root.path().join(&self.prefix))
            .stdin(Stdio::null())
            .stdout(out.try_clone()?)
            .stderr(errors.try_clone()?)
            .spawn()?;
        while shell.try_wait()?.is_none() {
            if !self.has_time() {
                shell.kill().and_then(|()| shell.wait())?;
                return Err(io::Error::other("interrupted, or out of time"));
            }
            std::thread::park_timeout(Duration::from_millis(20));
        }
        let text = |mut file: File| {
            let mut bytes = Vec::new();
            let read = file.rewind().and_then(|()| file.read_to_end(&mut bytes));
            read.map(|_| String::from_utf8_lossy(&bytes).into_owned())
        };
        Ok((text(out)?, text(errors)?))
    }

    /// The worktree's version of a file of the first checkout. A file outside of the repository has only one version.
    fn own_copy(&self, file: &Path) -> io::Result<PathBuf> {
        let file = std::path::absolute(file)?;
        // Git resolves the links in the path of its root. The file itself may be a link.
        let folder = file.parent().unwrap_or(&file).canonicalize()?;
        let Ok(within) = folder.strip_prefix(&self.top) else { return Ok(file) };
        Ok(self.root.path().join(within).join(file.file_name().unwrap_or_default()))
    }

    fn has_time(&self) -> bool {
        !self.stop.load(Ordering::Relaxed) && self.watch.elapsed() < TIME_LIMIT
    }

    fn git(&self, arguments: &[&str]) -> Result<String, String> {
        git(self.root.path(), arguments)
    }
}

impl Drop for Worktree<'_> {
    fn drop(&mut self) {
        // Otherwise git forgets it at its next garbage collection.
        let _ = git(
            Path::new("."),
            &["worktree", "remove", "--force", &self.root.path().to_string_lossy()],
        );
    }
}
