//! The paths that the programs of a node have not found. Errors name those that exist on the computer.

use std::path::{Path, PathBuf};

use super::Files;
use super::lower::{Body, Handle, join};
use super::real::OF_THE_KERNEL;
use crate::Kernel;

/// Most paths that are kept for one start of a node.
const MOST: usize = 1024;

impl Files {
    /// Notes a path from a folder that lacks its first part.
    #[cold]
    pub(super) fn note_missed(&self, folder: &Handle, rest: &[u8]) {
        let is_mounted = matches!(folder, Handle::Lower(it)
            if it.is_writable && matches!(it.body, Body::RealFolder(..)));
        if let Some(real) = self.real.as_ref().filter(|it| it.installed.is_some() && !is_mounted)
            && !self.is_probing
            && let mut paths = real.missed.paths()
            && paths.len() < MOST
        {
            paths.extend(self.path_of(folder).map(|folder| join(&folder, rest)));
        }
    }
}

impl Kernel {
    /// The paths that the node has looked for and still lacks, each with the path that it has on the computer. That is
    /// the same one, or one that begins with `..` in the project.
    #[doc(hidden)]
    pub fn hidden_paths(&self) -> Vec<(PathBuf, PathBuf)> {
        let Some(real) = &self.files.real else { return Vec::new() };
        let project = real.installed.as_ref().and_then(|it| Some(&it.moved.first()?.0));
        let on_computer = |path: &Path| {
            // `/bin` and `/lib` are links into `/usr`.
            let above = ["/", "/usr"].iter().filter_map(|top| path.strip_prefix(top).ok());
            let mut above = above.map(|rest| Path::new("..").join(rest));
            let same = path.exists().then(|| path.to_owned());
            same.or_else(|| above.find(|it| project.is_some_and(|top| top.join(it).exists())))
        };
        let missed = real.missed.paths().clone();
        missed
            .into_iter()
            .filter(|path| self.find_file(path.into(), true).is_err())
            .filter_map(|path| Some(Path::new(str::from_utf8(&path).ok()?).components().collect()))
            .filter(|path: &PathBuf| !OF_THE_KERNEL.iter().any(|folder| path.starts_with(folder)))
            .filter_map(|path| on_computer(&path).map(|real| (path, real)))
            .collect()
    }
}
