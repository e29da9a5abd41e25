//! Lets the logs of `test` be replayed without a file of their manifest.
//!
//! A log is untrusted input, so its own copy of the manifest runs only with `--trust-log`. But the user has already asked
//! for the commands of a manifest that `test` has generated. So the user's cache has a note for each such manifest.
//! Its name is a hash of the whole text and of the command's working folder, and its content is the project's folder.

use std::ffi::OsString;
use std::fs::{self, DirBuilder};
use std::os::unix::ffi::OsStringExt as _;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use stormglass_manifest::internal::{Key, computer};
use stormglass_replay::{RawLog, write_whole};

fn note(manifest: &str, working_folder: &Path) -> Option<PathBuf> {
    let key = Key::of((manifest, working_folder.as_os_str()));
    Some(computer::cache_folder()?.join(format!("generated-{key}")))
}

/// Notes a generated manifest. Returns false if the cache cannot keep that.
pub(super) fn remember(manifest: &str, project: &Path) -> bool {
    let write = || {
        let note = note(manifest, &std::env::current_dir().ok()?)?;
        DirBuilder::new().recursive(true).mode(0o700).create(note.parent()?).ok()?;
        write_whole(&note, project.as_os_str().as_encoded_bytes()).ok()
    };
    write().is_some()
}

/// The project of a log whose manifest `test` has generated, in a folder at or above the current one or the log.
pub(crate) fn project_of(log: &RawLog) -> Option<PathBuf> {
    let manifest = log.input("manifest").ok()??;
    let starts = [std::env::current_dir(), fs::canonicalize(log.path())];
    let mut folders = starts.iter().flatten().flat_map(|start| start.ancestors());
    let project = folders.find_map(|folder| fs::read(note(&manifest, folder)?).ok())?;
    Some(OsString::from_vec(project).into())
}
