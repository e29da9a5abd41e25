//! Paths, modes and errors of files, between the computer and a node.

use std::collections::BTreeMap;
use std::io;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use stormglass_kernel::Errno;
use stormglass_kernel::files::{Files, O_CREAT, O_TRUNC, O_WRONLY, S_IFMT, Stat};

/// Given files, by their absolute paths in the node.
pub(crate) type Given = BTreeMap<PathBuf, Arc<[u8]>>;

/// The bytes of a path.
pub(crate) fn bytes(path: &Path) -> &[u8] {
    path.as_os_str().as_bytes()
}

/// The message of an error of the simulated system.
pub(crate) fn reason(error: Errno) -> io::Error {
    io::Error::from_raw_os_error(error.0)
}

/// The permissions of a given file.
pub(crate) fn mode_of(content: &[u8]) -> u32 {
    if content.starts_with(b"#!") { 0o755 } else { 0o644 }
}

pub(crate) fn file_type(stat: &Stat) -> u32 {
    stat.attributes.mode & S_IFMT
}

/// Replaces the content of a node's file, or creates it with these permissions.
pub(crate) fn write_file(
    files: &mut Files,
    at: &[u8],
    data: &[u8],
    mode: u32,
) -> Result<(), Errno> {
    let file = files.open(at.into(), O_WRONLY | O_CREAT | O_TRUNC, mode)?;
    files.write(file, data)?;
    files.close(file)
}
