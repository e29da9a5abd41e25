//! Applies the layers of an image to a folder.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use serde::{Deserialize, Serialize};
use tar::{Entry, EntryType};

use crate::archive::{Blob, Packed};
use crate::digest::Hashing;
use crate::error::{Error, Result};
use crate::limits;
use crate::progress::{Reporter, Stage};
use crate::streams::{Budget, decompressed, metered};
use crate::tree::{Access, Tree};

/// So many files are synced one by one. For more, one sync of the whole file system is faster.
const SYNCED_ALONE: u32 = 32;

/// The facts of an unpacked image that its real files lack.
#[derive(Serialize, Deserialize)]
pub(crate) struct Summary {
    /// Size of the files of all layers.
    pub(crate) bytes: u64,
    /// By absolute path in the image.
    pub(crate) owners: BTreeMap<String, Access>,
}

struct Unpacker<'u> {
    tree: Tree<'u>,
    files: u32,
    bytes: u64,
}

/// Creates the folder `root`. After an error, its content is unchecked.
pub(crate) fn unpack(image: &Packed, root: &Path, reporter: Reporter) -> Result<Summary> {
    let total = image.layers.iter().map(Blob::length).fold(0, u64::saturating_add);
    Budget::of_image().spend(total)?;
    let (meter, budget) = (reporter.begin(Stage::Unpacking, total), Budget::of_image());
    let mut unpacker = Unpacker { tree: Tree::create(root)?, files: 0, bytes: 0 };
    for (blob, digest) in image.layers.iter().zip(&image.description.layers) {
        let mut layer = Hashing::new(budget.bound(decompressed(metered(blob.open()?, &meter))?));
        unpacker.layer(&mut layer)?;
        digest.check(&layer.finish()?)?;
    }
    if unpacker.files > SYNCED_ALONE {
        rustix::fs::syncfs(File::open(root)?).map_err(io::Error::from)?;
    }
    let owners = unpacker.tree.owners.into_iter();
    let owners = owners.filter_map(|(path, access)| Some((format!("/{}", path.to_str()?), access)));
    Ok(Summary { bytes: unpacker.bytes, owners: owners.collect() })
}

impl Unpacker<'_> {
    fn layer(&mut self, layer: &mut dyn Read) -> Result<()> {
        self.tree.begin_layer();
        // The reader of tar files holds long names and extensions in memory.
        let header = Budget::of_document();
        // Some tools omit the padding after the last file.
        let padded = layer.chain(io::repeat(0).take(1024));
        for entry in tar::Archive::new(header.bound(padded)).entries()? {
            let mut entry = entry?;
            header.set(u64::MAX);
            let name = entry.path()?.into_owned();
            self.entry(&name, &mut entry).map_err(|error| error.about(name.display()))?;
            io::copy(&mut entry, &mut io::sink())?;
            header.set(limits::DOCUMENT);
        }
        Ok(())
    }

    fn entry(&mut self, name: &Path, entry: &mut Entry<impl Read>) -> Result<()> {
        // A sparse file is larger than its bytes in the layer.
        self.bytes = self.bytes.saturating_add(entry.size());
        Budget::of_image().spend(self.bytes)?;
        let (tree, header) = (&mut self.tree, entry.header());
        let (path, kind) = (&tree.locate(name)?, header.entry_type());
        if kind == EntryType::XGlobalHeader {
            return Ok(());
        }
        tree.add(path)?;
        if let Some(hidden) = path.file_name().and_then(|it| it.as_bytes().strip_prefix(b".wh.")) {
            let folder = path.parent().expect("it has a name");
            return match hidden {
                b".wh..opq" => tree.hide_entries(folder),
                b"" | b"." | b".." => Err(Error::damaged("this whiteout names no file")),
                _ => tree.hide(&folder.join(OsStr::from_bytes(hidden))),
            };
        }
        // An empty field means 0.
        let [user, group] = [header.uid(), header.gid()].map(|id| id.unwrap_or(0) as u32);
        let mode = if kind.is_symlink() { 0o777 } else { header.mode().unwrap_or(0) & 0o7777 };
        if kind.is_dir() || kind.is_file() && entry.path_bytes().ends_with(b"/") {
            return tree.folder(path, Access(user, group, mode));
        }
        tree.remove(path)?;
        let real = tree.real(path);
        match (kind, entry.link_name()?) {
            (EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse, _) => {
                self.file(&real, entry)?
            }
            (EntryType::Symlink, Some(target)) => symlink(target, real)?,
            (EntryType::Link, Some(target)) => {
                fs::hard_link(tree.real(&tree.locate(&target)?), real)?
            }
            (EntryType::Char | EntryType::Block | EntryType::Fifo, _) => return Ok(()),
            _ => return Err(Error::damaged("this is no file, folder or link")),
        }
        self.tree.set_access(path, Access(user, group, mode))
    }

    fn file(&mut self, real: &Path, entry: &mut Entry<impl Read>) -> Result<()> {
        let mut extensions = entry.pax_extensions()?.into_iter().flatten().flatten();
        if extensions.any(|it| it.key_bytes().starts_with(b"GNU.sparse.")) {
            return Err(Error::new(
                "sparse files of the pax format are not supported; pack the layer without --sparse",
            ));
        }
        let mut file = File::create_new(real)?;
        if io::copy(entry, &mut file)? != entry.size() {
            return Err(Error::damaged("the layer ends within this file"));
        }
        // Nodes see this time, so each file system must be able to keep it.
        let seconds = entry.header().mtime().unwrap_or(0).min(i32::MAX as u64);
        file.set_modified(UNIX_EPOCH + Duration::from_secs(seconds))?;
        self.files += 1;
        if self.files <= SYNCED_ALONE {
            file.sync_all()?;
        }
        Ok(())
    }
}
