//! Writes files completely or not at all.

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use crate::files::error::LogError;

/// Writes a file completely or not at all. Creates missing folders. Follows links, because renaming
/// the temporary file would replace them.
///
/// # Errors
///
/// If the path leads to something other than a file, if it is a dangling link, or if the file
/// cannot be written.
pub fn write_whole(path: &Path, bytes: &[u8]) -> Result<(), LogError> {
    let target = target(path)?;
    let written = temporary(&target, bytes)
        .and_then(|file| file.persist(&target).map_err(|error| error.error).map(drop));
    written.map_err(|source| LogError::File { path: path.to_owned(), source: without_path(source) })
}

/// Writes a temporary file to the folder of its target.
pub(crate) fn temporary(target: &Path, bytes: &[u8]) -> io::Result<tempfile::NamedTempFile> {
    let folder = target.parent().filter(|folder| !folder.as_os_str().is_empty());
    let folder = folder.unwrap_or(Path::new("."));
    std::fs::create_dir_all(folder)?;
    let mut file = readable_by_all().tempfile_in(folder)?;
    file.write_all(bytes)?;
    file.as_file().sync_all()?;
    Ok(file)
}

/// The path itself, or the target of a link.
///
/// # Errors
///
/// If the path leads to something other than a file, or if it is a dangling link.
pub fn target(path: &Path) -> Result<PathBuf, LogError> {
    if std::fs::metadata(path).is_ok_and(|found| !found.is_file()) {
        return Err(LogError::NoFile { path: path.to_owned() });
    }
    match std::fs::canonicalize(path) {
        Ok(target) => Ok(target),
        Err(_) if path.is_symlink() => Err(LogError::LostLink { path: path.to_owned() }),
        Err(_) => Ok(path.to_owned()),
    }
}

/// Tests whether files can be created in a folder, which need not exist yet. Leaves no file.
///
/// # Errors
///
/// The error of the file system.
pub fn probe(folder: &Path) -> io::Result<()> {
    let is_missing = |folder: &&Path| {
        let looked_up = folder.symlink_metadata();
        looked_up.is_err_and(|error| error.kind() == io::ErrorKind::NotFound)
    };
    let there = folder.ancestors().find(|folder| !is_missing(folder));
    tempfile::NamedTempFile::new_in(there.unwrap_or(Path::new("."))).map(drop).map_err(without_path)
}

/// Removes the name of a temporary file from an error. The message will name the requested file
/// instead.
pub(crate) fn without_path(error: io::Error) -> io::Error {
    // The name is in the inner error, if there is one.
    match error.get_ref() {
        Some(_) => error.kind().into(),
        None => error,
    }
}

/// Gives temporary files the usual permissions. By default, only their owner can read them.
fn readable_by_all() -> tempfile::Builder<'static, 'static> {
    let mut builder = tempfile::Builder::new();
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o666));
    builder
}
