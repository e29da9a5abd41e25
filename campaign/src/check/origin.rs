//! The test that has written a log. A file beside the log's page names it, for the command `stormglass`.

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use stormglass_replay::write_whole;

/// A longer file is not read to its end.
const MOST_BYTES: u64 = 4_096;

fn file_of(log: &Path, folder: &Path) -> PathBuf {
    folder.join(log.file_name().unwrap_or_default()).with_extension("test")
}

/// Notes in a folder that the test on this thread replays a log.
pub(super) fn note_test_of(log: &Path, folder: &Path) {
    let thread = std::thread::current();
    let test = thread.name().filter(|name| *name != "main");
    if let Some((test, package)) = test.zip(std::env::var("CARGO_PKG_NAME").ok()) {
        // Without the file, the command gives a less exact line.
        let _ = write_whole(&file_of(log, folder), format!("{package}\n{test}\n").as_bytes());
    }
}

/// The arguments of `cargo test` that run only the test of a log, if a folder has its note.
///
/// The note is untrusted, so it counts only if it consists of two plain names.
pub fn test_of(log: &Path, folder: &Path) -> Option<String> {
    let (path, mut text) = (Some(file_of(log, folder)).filter(|it| it.is_file())?, String::new());
    File::open(path).ok()?.take(MOST_BYTES).read_to_string(&mut text).ok()?;
    let (package, test) = text.strip_suffix('\n')?.split_once('\n')?;
    (is_name(package) && is_name(test)).then(|| format!("-p {package} {test} -- --exact"))
}

/// True for a name that is no option, and that a shell takes as it is.
fn is_name(text: &str) -> bool {
    text.starts_with(|first: char| first.is_alphabetic() || first == '_')
        && text.chars().all(|letter| letter.is_alphanumeric() || "_-:#".contains(letter))
}
