//! The output for GitHub Actions.

use std::io::Write as _;
use std::path::PathBuf;

use crate::problem::Problem;

/// Prints annotations for GitHub, on standard error because of --json, and adds to the summary of the job.
pub(super) fn annotate(annotations: &[String], summary: &str) -> Result<(), Problem> {
    for line in annotations {
        // Unlike lines of progress, these must be commands. The reader may be gone.
        let _ = writeln!(std::io::stderr(), "{line}");
    }
    let Some(path) = std::env::var_os("GITHUB_STEP_SUMMARY").map(PathBuf::from) else {
        return Ok(());
    };
    let file = std::fs::File::options().create(true).append(true).open(&path);
    let append = |mut file: std::fs::File| {
        let length = file.metadata()?.len();
        // Earlier steps of the job own the text before, so the file is not replaced.
        file.write_all(summary.as_bytes()).inspect_err(|_| _ = file.set_len(length))?;
        // A network file system reports its errors only then. A pipe cannot be synced.
        if path.is_file() { file.sync_data() } else { Ok(()) }
    };
    file.and_then(append)
        .map_err(|error| Problem::file(&path, &error, "check the variable GITHUB_STEP_SUMMARY"))
}
