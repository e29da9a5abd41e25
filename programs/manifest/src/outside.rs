//! The files that a command names outside of the manifest's folder, through `..` or a symbolic link.
//!
//! A relative path leads to the same file in each checkout. So the node gets the folder above the manifest at a fixed
//! path, and runs do not depend on the place of the checkout. An absolute link names an installed program.

use std::fs;
use std::path::{Component, Path, PathBuf};

use stormglass_process::Executable;

/// `/parent/N` shows the folder that lies N levels above that of the manifest.
const PARENT: &str = "/parent";

/// Most symbolic links in a path, as in Linux.
const MOST_LINKS: usize = 40;

/// The way from the folder of the manifest to a real file.
pub(crate) struct Way {
    /// The highest real folder on the way, and its path in the node. `None` if it is that of the manifest.
    mount: Option<(PathBuf, PathBuf)>,
    /// The path of the file in that mount.
    pub(crate) in_node: Option<PathBuf>,
    /// The path with which the way continues after an absolute link.
    installed: Option<PathBuf>,
}

impl Way {
    /// `None` unless the word is the relative path of a real file. `folder` has no symbolic links.
    pub(crate) fn of(folder: &Path, word: &str) -> Option<Way> {
        if word.starts_with('/') || !folder.join(word).is_file() {
            return None;
        }
        let (top, installed) = follow(folder, word)?;
        let levels = folder.strip_prefix(&top).ok()?.components().count();
        if levels == 0 {
            return Some(Way { mount: None, in_node: None, installed });
        }
        let at = Path::new(PARENT).join(levels.to_string());
        let (mut start, mut rest) = (folder, word.trim_start_matches("./"));
        while let Some(below) = rest.strip_prefix("../") {
            (start, rest) = (start.parent().unwrap_or(start), below.trim_start_matches('/'));
        }
        let in_node = at.join(start.strip_prefix(&top).ok()?).join(rest);
        Some(Way { mount: Some((top, at)), in_node: Some(in_node), installed })
    }

    /// Lets a node reach the file.
    pub(crate) fn open_for(self, executable: Executable) -> Executable {
        let executable =
            self.mount.into_iter().fold(executable, |it, (real, at)| it.mount(at, real));
        self.installed.into_iter().fold(executable, Executable::installed)
    }
}

/// Follows a path up to its first absolute link. Returns the highest folder on the way, and the path after that link.
fn follow(folder: &Path, path: &str) -> Option<(PathBuf, Option<PathBuf>)> {
    let (mut top, mut here, mut rest) = (folder.to_owned(), folder.to_owned(), PathBuf::from(path));
    let mut links = 0..MOST_LINKS;
    loop {
        let mut parts = rest.components();
        let mut link = PathBuf::new();
        match parts.next() {
            None => return Some((top, None)),
            Some(Component::RootDir) => return Some((top, Some(rest))),
            Some(Component::ParentDir) => {
                if here == top {
                    top.pop();
                }
                here.pop();
            }
            Some(Component::Normal(name)) => match fs::read_link(here.join(name)) {
                Ok(target) => link = links.next().and(Some(target))?,
                Err(_) => here.push(name),
            },
            Some(_) => {}
        }
        link.extend(parts);
        rest = link;
    }
}
