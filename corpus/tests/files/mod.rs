//! The files of the corpus.

use std::path::{Path, PathBuf};

/// The paths of all logs, sorted. Each scenario has a folder, with one log for each bug.
pub fn logs() -> Vec<PathBuf> {
    let list = |folder: PathBuf| {
        let entries = folder.read_dir().expect("the corpus can be read");
        entries.map(|entry| entry.expect("it can be listed").path())
    };
    let folders = list(Path::new(env!("CARGO_MANIFEST_DIR")).into()).filter(|path| path.is_dir());
    let mut logs: Vec<_> = folders.flat_map(list).collect();
    logs.retain(|path| path.extension().is_some_and(|extension| extension == "json"));
    logs.sort();
    logs
}
