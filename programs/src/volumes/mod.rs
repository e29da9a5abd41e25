//! Volumes, bind mounts and tmpfs of nodes.

mod plan;

use std::path::{Path, PathBuf};

pub(crate) use self::plan::{mount, plan};
use crate::Executable;

/// A file system that a node [mounts](Executable::volume), as a container does.
///
/// ```
/// use stormglass_process::{Executable, Volume};
///
/// let api = Executable::new("./api")
///     .volume("/uploads", Volume::named("uploads"))
///     .volume("/etc/api", Volume::bind("settings").read_only(true))
///     .volume("/tmp", Volume::tmpfs().size(64 << 20))
///     .read_only(true);
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
#[must_use]
pub struct Volume {
    source: Source,
    is_read_only: bool,
    copies_image: bool,
    /// Only the image declares it, so the user may keep data elsewhere.
    is_implied: bool,
    subpath: PathBuf,
    size: Option<u64>,
    mode: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
enum Source {
    Named(String),
    Anonymous,
    Bind(PathBuf),
    Tmpfs,
}

impl Volume {
    fn of(source: Source) -> Self {
        let (subpath, size) = Default::default();
        Volume {
            source,
            is_read_only: false,
            copies_image: true,
            is_implied: false,
            subpath,
            size,
            mode: 0o1777,
        }
    }

    /// A volume that all nodes share which use this name. It starts as a copy of the first folder that it hides.
    pub fn named(name: impl Into<String>) -> Self {
        Volume::of(Source::Named(name.into()))
    }

    /// Like [`named`](Volume::named), for one node alone.
    pub fn anonymous() -> Self {
        Volume::of(Source::Anonymous)
    }

    /// The anonymous volume for a `VOLUME` of an image.
    #[doc(hidden)]
    pub fn implied() -> Self {
        Volume { is_implied: true, ..Volume::anonymous() }
    }

    /// A real file or folder, or an empty folder if it is missing. The nodes that mount it or a part of it see each
    /// other's changes, and the real one never changes.
    pub fn bind(real: impl AsRef<Path>) -> Self {
        Volume::of(Source::Bind(real.as_ref().to_owned()))
    }

    /// A folder in memory, which is empty after each start.
    pub fn tmpfs() -> Self {
        Volume::of(Source::Tmpfs)
    }

    /// If true, the changes of this node fail with `EROFS`, except in its [preparation](Executable::prepare).
    pub fn read_only(self, is_read_only: bool) -> Self {
        Volume { is_read_only, ..self }
    }

    /// If true, the volume gets no copy of the folder that it hides.
    pub fn no_copy(self, stays_empty: bool) -> Self {
        Volume { copies_image: !stays_empty, ..self }
    }

    /// Mounts only this folder of the volume, and creates it if it is missing.
    pub fn subpath(self, path: impl AsRef<Path>) -> Self {
        Volume { subpath: path.as_ref().to_owned(), ..self }
    }

    /// Sets the size of a tmpfs. Writes beyond it fail with `ENOSPC`. The default is 4 GiB, and 0 stands for it.
    pub fn size(self, bytes: u64) -> Self {
        Volume { size: (bytes > 0).then_some(bytes), ..self }
    }

    /// Sets the permissions of the folder of a tmpfs. The default is `0o1777`.
    pub fn mode(self, mode: u32) -> Self {
        Volume { mode: mode & 0o7777, ..self }
    }
}

/// The options of a node that concern its mounts.
#[derive(Clone, Debug, Default, Hash, serde::Serialize, serde::Deserialize)]
pub(crate) struct Options {
    volumes: Vec<(PathBuf, Volume)>,
    is_read_only: bool,
    is_recreated: Option<bool>,
    /// See [`Executable::twin`].
    pub(crate) is_twin: bool,
}

impl Options {
    /// The paths of its mounts in the node, and the real ones of its bind mounts.
    pub(crate) fn paths(&self) -> impl Iterator<Item = &Path> {
        self.volumes.iter().map(|(path, _)| path.as_path()).chain(self.bound())
    }

    /// The real files and folders of its bind mounts.
    pub(crate) fn bound(&self) -> impl Iterator<Item = &Path> {
        self.binds().map(|(_, real)| real)
    }

    /// The same, each after its path in the node.
    pub(crate) fn binds(&self) -> impl Iterator<Item = (&Path, &Path)> {
        self.volumes.iter().filter_map(|(path, volume)| match &volume.source {
            Source::Bind(real) => Some((path.as_path(), real.as_path())),
            _ => None,
        })
    }

    /// See [`Executable::recreate`].
    pub(crate) fn is_recreated(&self) -> bool {
        let keeps_data = |it: &Volume| match &it.source {
            Source::Tmpfs => false,
            Source::Bind(real) if real.is_file() => false,
            _ => !it.is_read_only && !it.is_implied,
        };
        self.is_recreated.unwrap_or_else(|| self.volumes.iter().any(|(_, it)| keeps_data(it)))
    }
}

impl Executable {
    /// Mounts a volume at an absolute path, in place of an earlier one at that path. All versions of a node have the
    /// volumes of the first.
    pub fn volume(mut self, path: impl AsRef<Path>, volume: Volume) -> Self {
        let path = PathBuf::from_iter(Path::new("/").join(path).components());
        self.disks.volumes.retain(|(other, _)| *other != path);
        self.disks.volumes.push((path, volume));
        self
    }

    /// If true, changes outside of [volumes](Executable::volume) and `/dev/shm` fail with `EROFS`, except in the
    /// [preparation](Executable::prepare).
    pub fn read_only(mut self, is_read_only: bool) -> Self {
        self.disks.is_read_only = is_read_only;
        self
    }

    /// If true, the node may come back from a crash or stop in a [new container](crate::faults::NEW_CONTAINER). That
    /// is the default if it can write to a volume or a bound folder.
    pub fn recreate(mut self, is_recreated: bool) -> Self {
        self.disks.is_recreated = Some(is_recreated);
        self
    }

    /// Gives it copies of the prepared files and the volumes of the node before it, so that it can take over that node's disk.
    #[doc(hidden)]
    pub fn twin(mut self) -> Self {
        self.disks.is_twin = true;
        self
    }
}
