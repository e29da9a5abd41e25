//! The description of a volume, and the mounts of a node.

use std::path::{Path, PathBuf};

/// A file system that a node [mounts](crate::Executable::volume), as a container does.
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
    pub(super) source: Source,
    pub(super) is_read_only: bool,
    pub(super) copies_image: bool,
    /// Only the image declares it, so the user may keep data elsewhere.
    pub(super) is_implied: bool,
    pub(super) subpath: PathBuf,
    pub(super) size: Option<u64>,
    pub(super) mode: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub(super) enum Source {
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

    /// If true, the changes of this node fail with `EROFS`, except in its [preparation](crate::Executable::prepare).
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
    pub(super) volumes: Vec<(PathBuf, Volume)>,
    pub(super) is_read_only: bool,
    pub(super) is_recreated: Option<bool>,
    /// See [`Executable::twin`](crate::Executable::twin).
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

    /// See [`Executable::recreate`](crate::Executable::recreate).
    pub(crate) fn is_recreated(&self) -> bool {
        let keeps_data = |it: &Volume| match &it.source {
            Source::Tmpfs => false,
            Source::Bind(real) if real.is_file() => false,
            _ => !it.is_read_only && !it.is_implied,
        };
        self.is_recreated.unwrap_or_else(|| self.volumes.iter().any(|(_, it)| keeps_data(it)))
    }
}
