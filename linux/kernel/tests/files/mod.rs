//! The file system: its rules one by one, and compared with the real one. Also the whole kernel under random calls.

mod content;
mod dump;
mod durability;
#[cfg(unix)]
mod layout;
mod locks;
mod names;
mod open;
mod operations;
mod outside;
#[cfg(system_calls)]
mod power_failures;
mod random;
#[cfg(target_os = "linux")]
mod real;
mod reordering;

use stormglass_kernel::Result;
use stormglass_kernel::files::{
    FileId, Files, O_CREAT, O_RDONLY, O_RDWR, O_TRUNC, PathAt, RENAME_NOREPLACE,
};

/// An empty file system.
fn empty() -> Files {
    Files::new(&[])
}

fn at(path: &str) -> PathAt<'_> {
    path.into()
}

/// Opens a file for reading and writing, and creates it if needed.
fn create(files: &mut Files, path: &str) -> FileId {
    files.open(at(path), O_RDWR | O_CREAT, 0o644).expect("it can be created")
}

/// Replaces the content of a file.
fn save(files: &mut Files, path: &str, data: &str) {
    let file = files.open(at(path), O_RDWR | O_CREAT | O_TRUNC, 0o644).expect("it can be opened");
    assert_eq!(files.write(file, data.as_bytes()), Ok(data.len()));
    files.close(file).expect("it is open");
}

/// The content of a file.
fn load(files: &mut Files, path: &str) -> Result<String> {
    let file = files.open(at(path), O_RDONLY, 0)?;
    let mut content = vec![0; files.fstat(file)?.length as usize];
    let length = files.read(file, &mut content)?;
    assert_eq!(length, content.len());
    files.close(file)?;
    Ok(String::from_utf8(content).expect("a text"))
}

fn rename(files: &mut Files, old: &str, new: &str) -> Result<()> {
    files.rename(at(old), at(new), 0)
}

fn rename_to_vacant(files: &mut Files, old: &str, new: &str) -> Result<()> {
    files.rename(at(old), at(new), RENAME_NOREPLACE)
}
