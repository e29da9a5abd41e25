//! The files that a node has before its first start.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use stormglass_images::resolve;
use stormglass_process::Executable;

use crate::manifest::{Content, FOLDER, Node};

/// The paths of a node, without links and the first slash. Each has the real file or folder that it shows, if any.
pub(super) struct Files(Vec<(PathBuf, Option<PathBuf>)>);

impl Files {
    /// `folder` is that of the manifest.
    pub(super) fn of(node: &Node, folder: &Path) -> Files {
        let mounts = node.options.apply(Executable::none()).real_sources();
        let root = node.image.as_ref().map(|it| ("/".into(), it.root().to_owned()));
        let has_root = root.is_some() || mounts.iter().any(|(path, _)| path == Path::new("/"));
        let system = (!has_root).then(|| ("/usr".into(), "/usr".into()));
        let project = (!node.is_service).then(|| (FOLDER.into(), folder.to_owned()));
        let given = node.files.iter().map(|(path, content)| match content {
            Content::Path(real) => (PathBuf::from(path), Some(real.clone())),
            Content::Text(_) => (PathBuf::from(path), None),
        });
        let shown = [root, system, project].into_iter().flatten().chain(mounts);
        let mut files = Files(Vec::new());
        for (path, real) in shown.map(|(path, real)| (path, Some(real))).chain(given) {
            let path = files.resolved(&path);
            files.0.extend(path.map(|path| (path, real)));
        }
        files
    }

    /// The real path of one that has no links above it. Also returns true if it is a mount point.
    fn real(&self, path: &Path) -> Option<(PathBuf, bool)> {
        let above =
            self.0.iter().filter_map(|(at, real)| Some((path.strip_prefix(at).ok()?, real)));
        let (rest, real) = above.min_by_key(|(rest, _)| rest.as_os_str().len())?;
        Some((real.as_ref()?.join(rest), rest.as_os_str().is_empty()))
    }

    /// Follows the links of a path as the node would.
    fn resolved(&self, path: &Path) -> Option<PathBuf> {
        let link = |path: &Path| match self.real(path)? {
            (real, false) => fs::read_link(real).ok(),
            (_, true) => None,
        };
        resolve(path, link).ok()
    }

    /// The names in a folder, without those of helpers. `None` if it is no folder.
    pub(super) fn entries(&self, folder: &str) -> Option<BTreeSet<String>> {
        let folder = self.resolved(folder.as_ref())?;
        let listed = self.real(&folder).and_then(|(real, _)| fs::read_dir(real).ok());
        let mut names = listed.map(|it| Vec::from_iter(it.flatten().map(|it| it.file_name())));
        let below = self.0.iter().filter_map(|(path, _)| path.strip_prefix(&folder).ok());
        for name in below.filter_map(|it| it.iter().next()) {
            names.get_or_insert_default().push(name.to_owned());
        }
        let names = names?.into_iter().map(|it| it.to_string_lossy().into_owned());
        Some(names.filter(|it| !it.starts_with("helper_") && !it.starts_with('.')).collect())
    }
}
