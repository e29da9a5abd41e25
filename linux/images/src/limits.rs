//! The limits of an image. The manual lists them.

/// Largest index, manifest, configuration or header of a file, in bytes.
pub(crate) const DOCUMENT: u64 = 4 << 20;
/// Most bytes of an archive, and of all layers, before and after their decompression.
pub(crate) const BYTES: u64 = 32 << 30;
/// Most files, folders and links in all layers.
pub(crate) const ENTRIES: u32 = 2_000_000;
pub(crate) const LAYERS: usize = 256;
/// Longest path of a file, in bytes.
pub(crate) const PATH: usize = 1024;
/// Most symbolic links in a path, as in Linux.
pub(crate) const LINKS: usize = 40;
/// Most files in an archive of images.
pub(crate) const MEMBERS: usize = 100_000;
/// Most entries in the index of an archive.
pub(crate) const IMAGES: usize = 256;
/// Most memory for the decompression of xz, in KiB. `xz -9` needs a quarter of it.
pub(crate) const XZ_KIB: u32 = 256 << 10;
