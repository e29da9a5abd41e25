//! Numbered names for files that must not replace others: `NAME.json`, `NAME-2.json`,
//! `NAME-3.json`.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use crate::files::error::LogError;
use crate::files::write::{Readers, temporary, without_path};

/// The path itself, then the path with 2, 3 and so on before its extension.
pub fn numbered(path: &Path) -> impl Iterator<Item = PathBuf> {
    let stem = path.file_stem().unwrap_or_default().to_owned();
    let with_number = move |number: u64| {
        let mut name = stem.clone();
        name.push(format!("-{number}"));
        if let Some(extension) = path.extension() {
            name.push(".");
            name.push(extension);
        }
        path.with_file_name(name)
    };
    std::iter::once(path.to_owned()).chain((2..).map(with_number))
}

/// The first of the [`numbered`] paths that does not exist, not even as a dangling link.
pub fn free_name(path: &Path) -> PathBuf {
    let is_free = |path: &PathBuf| path.symlink_metadata().is_err();
    numbered(path).find(is_free).unwrap_or_else(|| path.to_owned())
}

/// Writes a file under the first free one of the [`numbered`] paths and returns that path. Never
/// replaces a file, even if other processes write to the folder at the same time.
///
/// # Errors
///
/// If the file system refuses.
pub fn write_new(path: &Path, content: &[u8]) -> Result<PathBuf, LogError> {
    let failed = |source| LogError::File { path: path.to_owned(), source: without_path(source) };
    let mut file = temporary(path, content, Readers::All).map_err(failed)?;
    loop {
        let free = free_name(path);
        match file.persist_noclobber(&free) {
            Ok(_) => return Ok(free),
            Err(taken) if taken.error.kind() == ErrorKind::AlreadyExists => file = taken.file,
            Err(other) => return Err(failed(other.error)),
        }
    }
}

/// Removes a file under one of the [`numbered`] paths if an earlier one has the same content.
/// Returns the path of the remaining file.
pub fn without_copy(path: &Path, written: PathBuf) -> PathBuf {
    let Ok(content) = std::fs::read(&written) else { return written };
    let is_same = |path: &PathBuf| {
        let length = path.metadata().map(|found| if found.is_file() { found.len() } else { 0 });
        length.is_ok_and(|length| length == content.len() as u64)
            && std::fs::read(path).is_ok_and(|other| other == content)
    };
    let mut earlier = numbered(path).take_while(|path| *path != written && path.exists());
    match earlier.find(is_same) {
        Some(same) if std::fs::remove_file(&written).is_ok() => same,
        _ => written,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_put_before_the_extension() {
        let names: Vec<_> = numbered(Path::new("logs/a.b.json")).take(3).collect();
        assert_eq!(names, ["logs/a.b.json", "logs/a.b-2.json", "logs/a.b-3.json"].map(Path::new));
        assert_eq!(numbered(Path::new("state")).nth(1), Some("state-2".into()));
    }

    #[test]
    fn files_are_not_replaced_and_copies_are_removed() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("log.json");
        std::fs::write(&path, "a").expect("it can be written");
        let second = free_name(&path);
        assert_eq!(second, folder.path().join("log-2.json"));
        std::fs::write(&second, "b").expect("it can be written");
        assert_eq!(without_copy(&path, second.clone()), second);
        let third = free_name(&path);
        std::fs::write(&third, "b").expect("it can be written");
        assert_eq!(without_copy(&path, third.clone()), second);
        assert!(!third.exists() && path.exists());
    }
}
