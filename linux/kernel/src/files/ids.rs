//! The identities of inodes, volumes and open files.

use std::hash::Hash;

/// Number of an inode. It is not used again after the inode is removed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Ino(pub u64);

/// The root folder. The number is that of ext4.
pub(super) const ROOT: Ino = Ino(2);
/// The folder `/dev/shm`. The inodes from this one on are volatile.
pub(super) const SHM: Ino = Ino(1 << 48);

impl Ino {
    /// No inode has this number.
    pub(crate) const NONE: Ino = Ino(0);

    /// True if the inode is only in memory, so that no change of it is recorded.
    pub(crate) fn is_volatile(self) -> bool {
        self >= SHM && !self.is_lower()
    }

    #[inline]
    pub(crate) fn volume(self) -> Option<VolumeId> {
        let high = self.0 >> VolumeId::SHIFT;
        (!high.is_multiple_of(VolumeId::SHARED) && !self.is_lower()).then_some(VolumeId(high))
    }

    /// True if it is in a volume that several nodes mount.
    #[inline]
    pub(crate) fn is_shared(self) -> bool {
        self.volume().is_some_and(|volume| volume.0 & VolumeId::SHARED != 0)
    }
}

/// A volume. It is the high part of the numbers of its inodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct VolumeId(pub(super) u64);

impl VolumeId {
    /// Number of the low bits of an inode's number.
    const SHIFT: u32 = 36;
    /// The flag of a volume that several nodes mount. The number of a volume is below it.
    pub(super) const SHARED: u64 = 1 << 11;
    pub(super) const VOLATILE: u64 = SHM.0 >> VolumeId::SHIFT;

    pub(crate) fn root(self) -> Ino {
        Ino(self.0 << VolumeId::SHIFT | ROOT.0)
    }

    /// Its minor device number. Those of the other file systems are lower.
    pub(super) fn minor(self) -> u32 {
        (self.0 % VolumeId::SHARED) as u32 + 15
    }
}

/// An open file. Descriptors made by `dup` share one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct FileId(pub(super) u64);
