//! The files with which nodes start.

use std::hash::{Hash, Hasher};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use std::{env, fs};

use stormglass_machine::internal::hash_of;

use super::ids::SHM;
use super::installed::{Installed, without_links_on_the_way};
use super::lower::{is_inside, split};
use super::path::Follow;
use super::real::{Mount, RealDisk};
use super::{Bytes, FileOrder, Files, O_CREAT, O_TRUNC, O_WRONLY, PathAt, Tree};
use crate::{Errno, Result};

/// The real folders with programs, libraries and their settings.
const SYSTEM: [&str; 8] = ["/bin", "/etc", "/lib", "/lib64", "/nix", "/opt", "/sbin", "/usr"];
/// Maximum length of a chain of symbolic links that becomes visible.
const LINKS_MAX: usize = 40;

/// The files of a new node: real ones, generated ones, and those that a test gives or prepares.
///
/// No call of a node changes a real file. Clones share the given files, and all that they have learnt
/// about real ones.
///
/// ```
/// use stormglass_kernel::files::Layout;
///
/// let layout = Layout::system().file("/etc/api.conf", "port = 80", 0o644)?;
/// assert_eq!(layout.files().load("/etc/api.conf".into())?, b"port = 80");
/// # Ok::<(), stormglass_kernel::Errno>(())
/// ```
#[derive(Clone, Debug)]
pub struct Layout {
    pub(super) real: Arc<RealDisk>,
    pub(super) tree: Tree,
}

/// Of real files, only the paths count.
impl Hash for Layout {
    fn hash<H: Hasher>(&self, into: &mut H) {
        let Layout { real, tree } = self;
        // The hash of a tree is a part of the run hash, and lacks its mounts.
        (real, tree, &tree.mounts).hash(into);
    }
}

impl Default for Layout {
    fn default() -> Layout {
        Layout::new()
    }
}

impl Layout {
    /// An empty folder `/tmp`, and the generated files in `/dev`, `/etc`, `/proc` and `/sys`.
    pub fn new() -> Layout {
        let mut files = Files::new(&[]);
        files.umask(0);
        files.mkdir("/tmp".into(), 0o1777).expect("the folder is new");
        Layout { real: Arc::default(), tree: files.tree }
    }

    /// Like [`new`](Layout::new). The system folders, such as `/usr`, and the running executable are
    /// [visible](Layout::visible).
    pub fn system() -> Layout {
        // Resolving the links takes dozens of system calls, and each node asks.
        thread_local!(static RESOLVED: Layout = {
            let mut layout = SYSTEM.iter().fold(Layout::new(), Layout::visible);
            if let Ok(executable) = env::current_exe() {
                layout = layout.visible(&executable);
                layout.real_mut().executable = bytes_of(&executable);
            }
            layout
        });
        // The copy has not looked at any real file.
        RESOLVED.with(|it| Layout { real: RealDisk::clone(&it.real).into(), tree: it.tree.clone() })
    }

    /// Lets nodes read a real file or folder at its own path. Changes fail with `EROFS`. A path that
    /// does not exist has no effect.
    #[must_use]
    pub fn visible(mut self, real: impl AsRef<Path>) -> Layout {
        let Ok(mut path) = std::path::absolute(real) else { return self };
        for _ in 0..LINKS_MAX {
            let Some(real) = without_links_on_the_way(&path) else { break };
            if !path.components().any(|part| part == Component::ParentDir) {
                self.add(&path, &real, false);
            }
            self.add(&real, &real, false);
            let Ok(target) = fs::read_link(&real) else { break };
            path = real.with_file_name(target);
        }
        self
    }

    /// Makes a real folder [visible](Layout::visible). A node that works in `/` also reads there the
    /// relative paths that it lacks.
    #[must_use]
    pub fn package(self, real: impl AsRef<Path>) -> Layout {
        let Ok(real) = fs::canonicalize(real) else { return self };
        if real == Path::new("/") || real == Path::new("/tmp") {
            return self;
        }
        let mut layout = self.visible(&real);
        layout.real_mut().package = bytes_of(&real);
        layout
    }

    /// Shows a real file or folder at another path. Each node can change it, and sees only its own changes.
    /// Real folders cannot be moved or removed. A real path that does not exist has no effect.
    #[must_use]
    pub fn mount(mut self, path: impl AsRef<Path>, real: impl AsRef<Path>) -> Layout {
        if let Ok(real) = fs::canonicalize(real) {
            self.add(&Path::new("/").join(path), &real, true);
        }
        self
    }

    /// [Mounts](Layout::mount) a real folder as `/`, such as an unpacked container image. Hides all real
    /// files that were visible before.
    #[must_use]
    pub fn root(mut self, real: impl AsRef<Path>) -> Layout {
        self.real = Arc::default();
        self.mount("/", real)
    }

    /// Lets the times of mounted files have the order of the real ones. Otherwise they are equal.
    #[doc(hidden)]
    #[must_use]
    pub fn ordered(mut self, order: &FileOrder) -> Layout {
        self.real_mut().order = order.clone();
        self
    }

    /// The layout for the commands of a preparation. The times of mounted files are further apart, for tools that
    /// round them. Python finds no bytecode in mounts, so it leaves the same files in each checkout.
    #[doc(hidden)]
    #[must_use]
    pub fn preparing(mut self) -> Layout {
        self.real_mut().is_preparing = true;
        self
    }

    /// Generates `/usr/lib/libvoidstar.so` with this content. It is not in the tree, so no run hash depends on it.
    #[doc(hidden)]
    #[must_use]
    pub fn sdk_library(mut self, content: &'static [u8]) -> Layout {
        self.real_mut().sdk_library = Some(content);
        self
    }

    /// [Mounts](Layout::mount) a real folder beside its own path, which then leads there, too. No listing shows
    /// either name. Earlier mounts in the folder move along.
    #[doc(hidden)]
    #[must_use]
    pub fn mount_with_alias(mut self, path: &Path, real: &Path) -> Layout {
        let Some((alias, at)) = bytes_of(real).zip(bytes_of(path)) else { return self };
        self = self.mount(path, real);
        let disk = self.real_mut();
        let inside = disk.mounts.extract_if(.., |mount| is_inside(&mount.at, &alias));
        for mut mount in Vec::from_iter(inside) {
            mount.at = [&at[..], &mount.at[alias.len()..]].concat()[..].into();
            disk.mounts.push(mount);
        }
        disk.aliases.push((alias, at));
        self
    }

    /// Mounts the moved folders of installations, and adds their links.
    #[doc(hidden)]
    #[must_use]
    pub fn installed(mut self, installed: Arc<Installed>) -> Layout {
        installed.moved.iter().for_each(|(real, at)| self.add(at, real, true));
        self.real_mut().installed = Some(installed);
        self
    }

    /// True if an absolute path of the node lies in a real folder, or is a real file.
    #[doc(hidden)]
    pub fn shows(&self, path: &[u8]) -> bool {
        self.real.mounts.iter().any(|mount| is_inside(path, &mount.at))
    }

    pub(super) fn add(&mut self, at: &Path, real: &Path, is_writable: bool) {
        let Some(at) = bytes_of(at) else { return };
        let mounts = &mut self.real_mut().mounts;
        mounts.retain(|mount| mount.at != at);
        mounts.push(Mount { at, real: real.to_owned(), is_writable });
    }

    pub(super) fn real_mut(&mut self) -> &mut RealDisk {
        let real = Arc::make_mut(&mut self.real);
        real.forget();
        real
    }

    /// Gives nodes a folder in which they can create files, and the folders above it.
    pub fn folder(self, path: impl AsRef<[u8]>) -> Result<Layout> {
        self.give(|files| files.give_folder(path.as_ref()))
    }

    /// Gives nodes a file with these permissions, and the folders above it. It hides a real or generated
    /// file of the same name. Fails with `EROFS` in `/dev`, `/proc` and `/sys`.
    pub fn file(
        self,
        path: impl AsRef<[u8]>,
        content: impl AsRef<[u8]>,
        mode: u32,
    ) -> Result<Layout> {
        let path = [b"/", path.as_ref()].concat();
        self.give(|files| {
            files.give_folder(split(&path).0)?;
            match files.unlink((&path).into()) {
                Ok(()) | Err(Errno::ENOENT) => {}
                Err(error) => return Err(error),
            }
            let file = files.open((&path).into(), O_WRONLY | O_CREAT | O_TRUNC, mode)?;
            if files.write(file, content.as_ref())? < content.as_ref().len() {
                return Err(Errno::ENOSPC);
            }
            files.close(file)
        })
    }

    /// Gives nodes a folder in which each user can create files, with a symbolic link in it.
    #[doc(hidden)]
    pub fn public_folder(self, link: &[u8], target: &[u8]) -> Result<Layout> {
        let (folder, _) = split(link);
        self.give(|files| {
            files.give_folder(split(folder).0)?;
            files.mkdir(folder.into(), 0o777)?;
            files.symlink(target, link.into())
        })
    }

    pub(super) fn give(mut self, change: impl FnOnce(&mut Files) -> Result<()>) -> Result<Layout> {
        let mut files = self.files();
        files.is_given = true;
        files.umask(0);
        files.unchecked(change)?;
        files.tree.keep_volatile();
        self.tree = files.tree.named();
        Ok(self)
    }

    /// Starts with the files that another node has left, instead of those that were given so far. Nodes
    /// share them until they change them.
    #[must_use]
    pub fn prepared(mut self, files: &Files) -> Layout {
        self.tree = files.tree.named();
        self.show_bound();
        // Processes that are forked later inherit the hashes.
        hash_of(&self.tree);
        self
    }

    /// The real paths that its nodes have looked up, whether they exist or not. Each comes with true if it is
    /// a folder that was listed.
    pub fn consulted(&self) -> Vec<(PathBuf, bool)> {
        self.real.consulted(0)
    }

    /// Returns a function that gives those paths which its nodes have first looked up after this call, and all listed folders.
    #[doc(hidden)]
    pub fn watch_lookups(&self) -> impl Fn() -> Vec<(PathBuf, bool)> + Send + Sync + use<> {
        let (real, period) = (self.real.clone(), self.real.begin_period());
        move || real.consulted(period)
    }

    /// A hash of the given and prepared files, and of the order of the mounted ones.
    #[doc(hidden)]
    pub fn fingerprint(&self) -> u64 {
        hash_of((&self.tree, &self.real.order))
    }

    /// Creates the files of a node. Copies none of them.
    pub fn files(&self) -> Files {
        Files { real: Some(self.real.clone()), ..Files::with_tree(self.tree.clone(), &[]) }
    }

    /// Shows each real bundle of root certificates with this further one, which is in PEM.
    #[doc(hidden)]
    #[must_use]
    pub fn further_root(mut self, certificate: &'static str) -> Layout {
        self.real_mut().further_root = Some(certificate);
        self
    }
}

impl Files {
    /// Prepares a new entry at a path. If the node has read its folder in the package so far, it gets an
    /// empty one of its own.
    pub(super) fn leave_package(&mut self, path: PathAt<'_>) -> Result<()> {
        let Some(slash) = path.path.iter().rposition(|byte| *byte == b'/') else { return Ok(()) };
        let folder = PathAt { path: &path.path[..=slash], ..path };
        let is_last = slash + 1 == path.path.len();
        if !is_last
            && self.in_package(folder).is_some()
            && self.locate(path, Follow::Never).err() == Some(Errno::ENOENT)
            && self.resolve(folder, Follow::Always).is_ok()
        {
            self.give_folder(folder.path)?;
            self.record_checkpoint();
        }
        Ok(())
    }

    pub(super) fn give_folder(&mut self, path: &[u8]) -> Result<()> {
        let path = [b"/", path, b"/"].concat();
        for end in (1..path.len()).filter(|end| path[*end] == b'/') {
            let folder = (&path[..=end]).into();
            match self.resolve(folder, Follow::Always) {
                Ok(found) if found.inode() == SHM => return Err(Errno::EROFS),
                Ok(found) => drop(self.own(&found)?),
                Err(_) => self.mkdir(folder, 0o755)?,
            }
        }
        Ok(())
    }
}

/// A path without needless slashes and dots.
fn bytes_of(path: &Path) -> Option<Bytes> {
    Some(path.components().collect::<PathBuf>().to_str()?.as_bytes().into())
}
