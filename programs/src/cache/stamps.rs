//! Describes real files: by their metadata, or by their contents.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use stormglass_kernel::internal::UNLISTED;

use super::Key;

/// Number of the hexadecimal digits in the hash of a file.
const DIGITS: usize = 16;

#[derive(Hash)]
enum Stamp {
    Missing,
    Folder,
    /// The time of a folder would not do: it changes whenever an editor replaces a file.
    Listed(BTreeSet<Key>),
    File {
        inode: u64,
        length: u64,
        changed: (i64, i64),
    },
}

/// A key that changes whenever a real file does. The entries of a folder count only if it `is_listed`.
pub(crate) fn stamp(path: &Path, is_listed: bool) -> Key {
    Key::of(match fs::symlink_metadata(path) {
        Err(_) => Stamp::Missing,
        Ok(folder) if folder.is_dir() && !is_listed => Stamp::Folder,
        Ok(folder) if folder.is_dir() => Stamp::Listed(entries(path)),
        Ok(it) => Stamp::File {
            inode: it.ino(),
            length: it.len(),
            changed: (it.ctime(), it.ctime_nsec()),
        },
    })
}

fn entries(folder: &Path) -> BTreeSet<Key> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let shown = entries.filter(|it| UNLISTED.iter().all(|name| it.file_name() != *name));
    let describe = |entry: fs::DirEntry| {
        let kind = entry.file_type().ok();
        let target = kind.filter(|it| it.is_symlink()).and_then(|_| key_of_link(&entry.path()));
        Key::of((entry.file_name(), kind.map(|it| it.is_dir()), target))
    };
    shown.map(describe).collect()
}

/// The key of the target of a symbolic link, as it is written. `None` for any other file.
pub(crate) fn key_of_link(path: &Path) -> Option<Key> {
    path.read_link().ok().map(PathBuf::into_os_string).map(Key::of)
}

/// The beginning of the BLAKE3 hash of a file.
pub(crate) fn hash_of_content(path: &Path) -> io::Result<String> {
    let (mut file, mut hasher, mut buffer) =
        (File::open(path)?, blake3::Hasher::new(), vec![0; 1 << 16]);
    while let count @ 1.. = file.read(&mut buffer)? {
        hasher.update(&buffer[..count]);
    }
    Ok(hasher.finalize().to_hex()[..DIGITS].to_owned())
}
