//! Writes one recording for each test of a suite.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde_json::Value;
use stormglass_flows::Test;
use stormglass_replay::internal::{Readers, WholeFiles};

use super::archive::whole_text;
use crate::problem::Problem;

/// Most characters of a test's name in that of its file.
const LONGEST_NAME: usize = 60;

/// The folder for the tests of a recording, unless it has files already.
pub(super) fn folder_of(recording: &Path) -> Result<PathBuf, Problem> {
    let folder = recording.with_extension("");
    match folder == recording
        || folder.is_file()
        || folder.read_dir().is_ok_and(|mut it| it.next().is_some())
    {
        true => Err(Problem::new(format!(
            "--split: {} is in use; remove it, or name another FILE.har with --out",
            folder.display()
        ))),
        false => Ok(folder),
    }
}

/// Returns the new files.
pub(super) fn split(recording: &Path, text: &str) -> Result<Vec<PathBuf>, Problem> {
    let problem =
        |error: &dyn std::fmt::Display| Problem::new(format!("{}: {error}", recording.display()));
    let (folder, tests) = (folder_of(recording)?, Test::all_in(text).map_err(|it| problem(&it))?);
    let (whole, mut names) =
        (serde_json::from_str::<Value>(text).map_err(|it| problem(&it))?, BTreeSet::new());
    let mut files = WholeFiles::default();
    let write = |(Test { name, entries }, number): (Test, usize)| {
        let name =
            String::from_iter(name.unwrap_or_default().to_lowercase().chars().take(LONGEST_NAME));
        let mut name = Vec::from_iter(
            name.split(|it: char| !it.is_alphanumeric()).filter(|it| !it.is_empty()),
        )
        .join("-");
        while name.is_empty() || !names.insert(name.clone()) {
            name = format!("{}-{number}", if name.is_empty() { "test" } else { &name });
        }
        let path = folder.join(format!("{name}.har"));
        let text = whole_text(entries.iter().map(|nth| &whole["log"]["entries"][nth - 1]));
        files.create(&path, text.as_bytes(), Readers::Owner).map(|()| path)
    };
    let paths = tests.into_iter().zip(1..).map(write).collect::<Result<_, _>>();
    let written = paths.and_then(|paths| files.commit().map(|()| paths));
    written.map_err(|error| Problem::unwritten(error, "name another file with --out"))
}
