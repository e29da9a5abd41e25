//! The paths of the test's code and sources, and the real files that nodes see.

use stormglass_kernel::files::{Files, Layout};

/// The file with the code of all functions.
pub const OWN_EXECUTABLE: &str = "/proc/self/exe";

/// The path of a published crate's file without the folder of its registry. Returns other paths as they are.
pub fn portable_path(path: &str) -> &str {
    let published = path.split_once("/registry/src/").and_then(|(_, rest)| rest.split_once('/'));
    published.map_or(path, |(_, rest)| rest)
}

/// The file system of a new node. It has an empty folder `/tmp`. System folders and the real working
/// folder can be read.
pub fn new_files() -> Files {
    Layout::system().package(std::env::current_dir().unwrap_or_default()).files()
}
