//! Logs during `git bisect`, which checks out commits with an older version of the log, or none.

use std::path::Path;
use std::process::Command;

/// Content of a log in the commit at which the bisection began.
///
/// `None` if there is no bisection, if that commit lacks the file, or if the file has uncommitted
/// changes.
pub(crate) fn log(path: &Path) -> Option<Vec<u8>> {
    let path = std::path::absolute(path).ok()?;
    // Older commits may lack the folder, too.
    let folder = path.ancestors().find(|folder| folder.is_dir())?;
    let name = path.strip_prefix(folder).ok()?.to_str()?;
    let git = |arguments: &[&str]| {
        let output = Command::new("git").arg("-C").arg(folder).args(arguments).output().ok()?;
        output.status.success().then_some(output.stdout)
    };
    let start = git(&["rev-parse", "--path-format=absolute", "--git-path", "BISECT_START"])?;
    let start = std::fs::read_to_string(str::from_utf8(&start).ok()?.trim_end()).ok()?;
    git(&["diff", "--quiet", "HEAD", "--", name])?;
    git(&["show", &format!("{}:./{name}", start.trim_end())])
}
