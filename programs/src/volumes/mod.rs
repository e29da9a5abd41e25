//! Volumes, bind mounts and tmpfs of nodes.

mod plan;
mod volume;

use std::path::{Path, PathBuf};

pub(crate) use self::plan::{mount, plan};
pub(crate) use self::volume::Options;
pub use self::volume::Volume;
use crate::Executable;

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
