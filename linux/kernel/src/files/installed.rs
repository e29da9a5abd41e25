//! Lets installed programs run in a node, which has the project at another path than the computer.
//!
//! A run must depend neither on the place of the checkout nor on the length of the user's `PATH`. So the folders of a
//! project move to fixed paths, and one generated folder of links stands for the whole `PATH`.

use std::path::{Path, PathBuf};
use std::{env, fs};

use super::Bytes;
use super::lower::{Body, Lower, is_inside, mode_of, split};

/// Largest file whose paths are replaced, in bytes.
const LARGEST_RECORD: u64 = 64 * 1024;

/// The places of installed programs, on the computer and in a node.
#[derive(Clone, Debug, Default, Hash)]
pub struct Installed {
    /// The real folders in which the user's shell searches for programs.
    pub search: Vec<PathBuf>,
    /// Real folders without symbolic links, each with its path in the node. The first that has a file counts.
    pub moved: Vec<(PathBuf, PathBuf)>,
    /// Symbolic links of the node, each with its target. No listing shows them.
    pub links: Vec<(PathBuf, PathBuf)>,
}

impl Installed {
    /// The `PATH` of a container.
    pub const USUAL_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// Has a link to each program of the user's `PATH` that the usual one would not find.
    pub const PROGRAMS: &str = "/installed/bin";

    /// The path in the node for a real one.
    pub fn in_node(&self, real: &Path) -> PathBuf {
        let moved = self.moved.iter().find_map(|(folder, at)| {
            Some(at.components().chain(real.strip_prefix(folder).ok()?.components()).collect())
        });
        moved.unwrap_or_else(|| real.to_owned())
    }

    /// True for a real file that may be executed.
    pub fn is_program(real: &Path) -> bool {
        fs::metadata(real).is_ok_and(|it| it.is_file() && mode_of(&it) & 0o111 != 0)
    }

    /// The real program that the user's shell starts for a name.
    fn program(&self, name: &Path) -> Option<PathBuf> {
        self.search.iter().map(|folder| folder.join(name)).find(|it| Self::is_program(it))
    }

    /// True if a path of the node may be one of the links, or leads to one.
    pub(super) fn is_related(&self, path: &[u8]) -> bool {
        is_program_link(path) || self.leads_to_link(path)
    }

    pub(super) fn leads_to_link(&self, path: &[u8]) -> bool {
        let links = self.links.iter().map(|(at, _)| bytes(at));
        links.chain([Self::PROGRAMS.as_bytes()]).any(|at| is_inside(at, path))
    }

    /// The link at a path of the node.
    pub(super) fn link(&self, path: &[u8]) -> Option<Lower> {
        let target = match is_program_link(path) {
            true => self.unusual_program(str::from_utf8(split(path).1).ok()?.as_ref())?,
            false => self.links.iter().find(|(at, _)| bytes(at) == path)?.1.clone(),
        };
        Some(Lower::new(path, Body::Link(bytes(&target).into())))
    }

    fn unusual_program(&self, name: &Path) -> Option<PathBuf> {
        let program = self.program(name)?;
        let usual = env::split_paths(Self::USUAL_PATH).find(|it| Self::is_program(&it.join(name)));
        let usual = usual.and_then(|folder| fs::canonicalize(folder).ok());
        (usual.as_deref() != program.parent()).then(|| self.in_node(&program))
    }

    /// Replaces the real paths in a mounted link, or in a file that an installer has written.
    pub(super) fn relocate(&self, file: &mut Lower, real: &Path) {
        let (text, body): (_, fn(Bytes) -> Body) = match file.body {
            Body::Link(_) => (self.moved_target(real), Body::Link),
            Body::RealFile(_) if file.stat.length <= LARGEST_RECORD && records_paths(real) => {
                (self.moved_text(real), Body::Text)
            }
            _ => return,
        };
        if let Some(text) = text {
            (file.stat.length, file.body) = (text.len() as u64, body(text.as_bytes().into()));
        }
    }

    /// The target of a real link in the node, if that is in a moved folder which its text would miss.
    fn moved_target(&self, link: &Path) -> Option<String> {
        let text = fs::read_link(link).ok()?;
        let target = without_links_on_the_way(&link.parent()?.join(&text))?;
        let folder_of = |path: &Path| self.moved.iter().find(|(real, _)| path.starts_with(real));
        let stays = Some(folder_of(&target)?) == folder_of(link) && text.is_relative();
        self.in_node(&target).to_str().filter(|_| !stays).map(str::to_owned)
    }

    fn moved_text(&self, real: &Path) -> Option<String> {
        let text = fs::read_to_string(real).ok()?;
        let is_in_name = |letter: char| letter.is_alphanumeric() || "._-".contains(letter);
        let (mut moved, mut rest) = (String::new(), &*text);
        while let Some(slash) = rest.find('/') {
            moved += &rest[..slash];
            let found = self.moved.iter().find_map(|(real, at)| {
                let after = rest[slash..].strip_prefix(real.to_str()?)?;
                let is_whole = !moved.ends_with(is_in_name) && !after.starts_with(is_in_name);
                is_whole.then_some((at.to_str()?, after))
            });
            let (path, after) = found.unwrap_or(("/", &rest[slash + 1..]));
            moved += path;
            rest = after;
        }
        Some(moved + rest).filter(|moved| *moved != text)
    }
}

pub(super) fn is_program_link(path: &[u8]) -> bool {
    path.starts_with(b"/") && split(path).0 == Installed::PROGRAMS.as_bytes()
}

/// True for the files in which installers write absolute paths: commands, and the places of editable packages.
fn records_paths(real: &Path) -> bool {
    let Some((folder, name)) = real.parent().zip(real.file_name()) else { return false };
    let name = name.to_string_lossy();
    name == "pyvenv.cfg"
        || folder.ends_with("site-packages")
            && (name.ends_with(".pth") || name.contains("_editable_"))
        || folder.ends_with("node_modules/.bin")
        || folder.ends_with("bin")
            && ["pyvenv.cfg", "conda-meta"].iter().any(|mark| folder.with_file_name(mark).exists())
}

fn bytes(path: &Path) -> &[u8] {
    path.as_os_str().as_encoded_bytes()
}

/// The path of an existing file with no symbolic link before its last part.
pub(super) fn without_links_on_the_way(path: &Path) -> Option<PathBuf> {
    fs::symlink_metadata(path).ok()?;
    match path.parent().zip(path.file_name()) {
        Some((folder, name)) => Some(fs::canonicalize(folder).ok()?.join(name)),
        None => fs::canonicalize(path).ok(),
    }
}
