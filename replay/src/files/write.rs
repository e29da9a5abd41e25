//! Writes files completely or not at all.

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use tempfile::{NamedTempFile, TempPath};

use crate::files::error::LogError;

/// Writes a file completely or not at all. Creates missing folders. Follows links, because renaming
/// the temporary file would replace them.
///
/// # Errors
///
/// If the path leads to something other than a file, if it is a dangling link, or if the file
/// cannot be written.
pub fn write_whole(path: &Path, bytes: &[u8]) -> Result<(), LogError> {
    let mut files = WholeFiles::default();
    files.replace(path, bytes)?;
    files.commit()
}

/// Files that belong together. Each is written beside its place first, so a full disk leaves all of them unchanged.
#[derive(Debug, Default)]
pub struct WholeFiles {
    /// Each temporary file with its place.
    new: Vec<(TempPath, PathBuf)>,
    replacing: Vec<(TempPath, PathBuf)>,
}

impl WholeFiles {
    /// Adds a file as [`write_whole`] writes it. An existing file keeps its permissions.
    ///
    /// # Errors
    ///
    /// Those of [`write_whole`].
    pub fn replace(&mut self, path: &Path, bytes: &[u8]) -> Result<(), LogError> {
        let target = target(path)?;
        let permissions = std::fs::metadata(&target).map(|old| old.permissions());
        let readers = if permissions.is_ok() { Readers::Owner } else { Readers::All };
        let file = temporary(&target, bytes, readers).map_err(|it| failed(path, it))?;
        // Some file systems have no permissions.
        let _ = permissions.and_then(|old| file.as_file().set_permissions(old));
        self.replacing.push((file.into_temp_path(), target));
        Ok(())
    }

    /// Adds a file that must not exist yet.
    ///
    /// # Errors
    ///
    /// If the file cannot be written.
    pub fn create(&mut self, path: &Path, bytes: &[u8], readers: Readers) -> Result<(), LogError> {
        let file = temporary(path, bytes, readers).map_err(|it| failed(path, it))?;
        self.new.push((file.into_temp_path(), path.to_owned()));
        Ok(())
    }

    /// Moves the files to their places: first the new ones, and each kind in the order of its calls.
    ///
    /// # Errors
    ///
    /// If a file cannot be moved, or if a new one exists already. None of the new files stays then.
    pub fn commit(self) -> Result<(), LogError> {
        let mut created = Vec::new();
        let moved = self.new.into_iter().try_for_each(|(file, place)| {
            file.persist_noclobber(&place).map_err(|it| failed(&place, it.error))?;
            created.push(place);
            Ok(())
        });
        let replace = |(file, place): (TempPath, PathBuf)| {
            file.persist(&place).map_err(|it| failed(&place, it.error))
        };
        moved.and_then(|()| self.replacing.into_iter().try_for_each(replace)).inspect_err(|_| {
            // The first error is the one to report.
            created.iter().for_each(|place| _ = std::fs::remove_file(place));
        })
    }
}

/// The users who may read a new file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Readers {
    /// Those whom the umask allows.
    All,
    /// For a file with secrets.
    Owner,
}

fn failed(path: &Path, source: io::Error) -> LogError {
    LogError::File { path: path.to_owned(), source: without_path(source) }
}

/// Writes a temporary file to the folder of its target.
pub(crate) fn temporary(
    target: &Path,
    bytes: &[u8],
    readers: Readers,
) -> io::Result<NamedTempFile> {
    let folder = target.parent().filter(|folder| !folder.as_os_str().is_empty());
    let folder = folder.unwrap_or(Path::new("."));
    std::fs::create_dir_all(folder)?;
    let mut file = match readers {
        Readers::All => readable_by_all().tempfile_in(folder)?,
        Readers::Owner => NamedTempFile::new_in(folder)?,
    };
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
    NamedTempFile::new_in(there.unwrap_or(Path::new("."))).map(drop).map_err(without_path)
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
    #[cfg_attr(not(unix), expect(unused_mut))]
    let mut builder = tempfile::Builder::new();
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o666));
    builder
}
