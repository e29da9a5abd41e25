//! The files of a node, in which the frames of stacks are looked up.

use stormglass_kernel::files::Files;

/// The folders into which package managers install.
pub(super) const INSTALLATIONS: [&str; 5] =
    ["node_modules", "site-packages", "dist-packages", "gems", "vendor"];

/// The files that a node sees.
pub trait NodeFiles {
    /// The content of a file, if the node can read it.
    fn content(&self, path: &str) -> Option<Vec<u8>>;
}

impl NodeFiles for Files {
    fn content(&self, path: &str) -> Option<Vec<u8>> {
        self.load(path.as_bytes().into()).ok()
    }
}
