//! The files that a command names outside of the manifest's folder, through `..` or a symbolic link.
//!
//! A relative path leads to the same file in each checkout. So the node gets the folder above the manifest at a fixed
//! path, and runs do not depend on the place of the checkout. An absolute link names an installed program.

use std::fs;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use stormglass_process::Executable;
use stormglass_process::internal::Installations;

use crate::Manifest;
use crate::manifest::{Command, FOLDER, HOME, Node};

/// `/parent/N` shows the folder that lies N levels above that of the manifest.
const PARENT: &str = "/parent";

/// Most symbolic links in a path, as in Linux.
const MOST_LINKS: usize = 40;

impl Manifest {
    /// Lets a node reach the installations of the project, and the files that its commands name.
    pub(crate) fn open_ways(&self, node: &Node, executable: Executable) -> Executable {
        if node.image.is_some() {
            return executable;
        }
        let parts = node.commands().flat_map(|command| self.parts(command)).flatten();
        let executable = executable.with_installations(self.installations()).default_home(HOME);
        parts.filter_map(|(_, way)| way).fold(executable, |it, way| way.open_for(it))
    }

    /// The words of a command in the node. Relative paths begin in the folder of the manifest.
    pub(crate) fn words(&self, command: &Command) -> Vec<String> {
        if command.is_verbatim {
            return command.words.clone();
        }
        let in_node = |(text, way): (&str, Option<Way>)| {
            way.and_then(|it| it.in_node).map_or(text.to_owned(), |it| it.display().to_string())
        };
        let mut words: Vec<String> =
            self.parts(command).map(|parts| parts.into_iter().map(in_node).collect()).collect();
        if words[0].contains('/') {
            let path = Path::new(FOLDER).join(words[0].trim_start_matches("./"));
            words[0] = path.display().to_string();
        }
        words
    }

    /// The parts of each word, with the way to each that names a real file. A word may be a script, as after `sh -c`.
    fn parts<'c>(&self, command: &'c Command) -> impl Iterator<Item = Vec<(&'c str, Option<Way>)>> {
        let way = |path: &str| path.contains('/').then(|| Way::of(&self.folder, path))?;
        command.words.iter().enumerate().map(move |(nth, word)| match Way::of(&self.folder, word) {
            _ if nth == 0 => vec![(&**word, way(word))],
            None => split(word)
                .map(|part| (part, way(part).filter(|it| fits_script(it, part))))
                .collect(),
            whole => vec![(&**word, whole)],
        })
    }

    fn installations(&self) -> Arc<Installations> {
        let find = || {
            let mut named = Vec::new();
            for (_, node) in self.nodes() {
                let parts = node.commands().flat_map(|it| self.parts(it)).flatten().map(|it| it.0);
                let path = node
                    .env
                    .iter()
                    .chain(&node.secrets.0)
                    .filter(|it| it.0 == "PATH" && node.image.is_none())
                    .flat_map(|it| it.1.split(':'));
                let paths = parts.chain(path).filter(|it| it.contains('/')).map(Path::new);
                named.extend(paths.map(|it| it.strip_prefix(FOLDER).unwrap_or(it).to_owned()));
            }
            Installations::of_project(&self.folder, FOLDER.as_ref(), HOME.as_ref(), &named).into()
        };
        self.installations.get_or_init(find).clone()
    }
}

/// False if the way to a part of a script has a folder whose name a shell would read as syntax.
fn fits_script(way: &Way, part: &str) -> bool {
    let is_text = |it: char| it.is_alphanumeric() || "/._-+@".contains(it) || part.contains(it);
    way.in_node.as_ref().is_none_or(|path| path.to_string_lossy().chars().all(is_text))
}

/// Splits a script before and after each character that ends a path.
fn split(script: &str) -> impl Iterator<Item = &str> {
    let ends_path = |letter: char| letter.is_whitespace() || "\"'`;&|<>()=".contains(letter);
    script
        .split_inclusive(ends_path)
        .flat_map(move |part| <[_; 2]>::from(part.split_at(part.trim_end_matches(ends_path).len())))
}

/// The way from the folder of the manifest to a real file.
struct Way {
    /// The highest real folder on the way, and its path in the node. `None` if it is that of the manifest.
    mount: Option<(PathBuf, PathBuf)>,
    /// The path of the file in that mount.
    in_node: Option<PathBuf>,
    /// The path with which the way continues after an absolute link.
    installed: Option<PathBuf>,
}

impl Way {
    /// `None` unless the word is the relative path of a real file. `folder` has no symbolic links.
    fn of(folder: &Path, word: &str) -> Option<Way> {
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
    fn open_for(self, executable: Executable) -> Executable {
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
