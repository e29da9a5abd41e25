//! The entries of folders.

use std::collections::BTreeMap;

use stormglass_machine::internal::hash_of;

use super::ids::ROOT;
use super::lower::{Body, Entry, Handle, join};
use super::path::{Follow, Generate};
use super::{FileId, Files, S_IFDIR, Stat};
use crate::{Errno, Result};

impl Files {
    /// The entries of an open folder in the order of their names, after `.` and `..`.
    pub fn list(&self, folder: FileId) -> Result<Vec<Entry>> {
        self.entries(&self.current(&self.file(folder)?.handle), None)
    }

    pub(super) fn entries(&self, folder: &Handle, generate: Generate<'_>) -> Result<Vec<Entry>> {
        let entry = |name: &[u8]| {
            let found = self.look_up(folder, name, generate).ok()??;
            let file_type = self.file_type(&found).ok()?;
            Some(Entry { name: name.into(), inode: self.shown_inode(&found), file_type })
        };
        if self.file_type(folder)? != S_IFDIR {
            return Err(Errno::ENOTDIR);
        }
        let mut entries = BTreeMap::new();
        let place = self.real.as_ref().and_then(|real| Some((real, self.path_of(folder).ok()?)));
        let lower = place.as_ref().and_then(|(real, path)| real.find(path));
        let mut add = |name: &[u8]| entries.extend(entry(name).map(|it| (it.name.clone(), it)));
        if let Some((real, lower)) = self.real.as_ref().zip(lower) {
            real.listing(|| real.entries(&lower).iter().for_each(|entry| add(&entry.name)));
        }
        place.iter().flat_map(|(real, path)| real.mounted_in(path)).for_each(&mut add);
        if let Handle::Own(inode) = folder {
            self.tree.folder(*inode)?.entries.keys().for_each(|name| add(name));
        }
        // The names that the folder had when it was found may be out of date.
        if let (Some(Body::Names(_)), Some(generate)) = (folder.body(), generate)
            && let Some(Body::Names(names)) = generate(&self.path_of(folder)?)
        {
            names.iter().for_each(|name| add(name.as_bytes()));
        }
        Ok([entry(b"."), entry(b"..")].into_iter().flatten().chain(entries.into_values()).collect())
    }

    /// The entries of an open folder in the order of `getdents`. In the tree it is that of a salted hash, as
    /// in ext4.
    pub(super) fn list_unsorted(
        &self,
        folder: FileId,
        generate: Generate<'_>,
    ) -> Result<Vec<Entry>> {
        let folder = self.current(self.file(folder)?.usable()?);
        let mut entries = self.entries(&folder, generate)?;
        if let (Handle::Own(inode), Some(named)) = (folder, entries.get_mut(2..)) {
            if self.tree.inode(inode)?.names == 0 {
                return Err(Errno::ENOENT);
            }
            named.sort_by_cached_key(|entry| hash_of((self.salt, &entry.name)));
        }
        Ok(entries)
    }

    /// The paths and attributes of all files that the node has created, changed or was given. A folder
    /// comes before its entries, and they come in the order of their names.
    pub fn all(&self) -> Vec<(Vec<u8>, Stat)> {
        let (mut all, mut left) = (Vec::new(), vec![(b"/".to_vec(), ROOT)]);
        while let Some((path, inode)) = left.pop() {
            let Some(inode) = self.tree.stored_at(&path, inode) else { continue };
            let entries = self.tree.folder(inode).into_iter().flat_map(|it| &it.entries).rev();
            let entries = entries.filter(|(_, inode)| !self.is_whiteout(**inode));
            left.extend(entries.map(|(name, inode)| (join(&path, name), *inode)));
            all.extend(self.stat_inode(inode).map(|stat| (path, stat)));
        }
        all
    }

    /// The whole content of a file. Fails with `EFBIG` above 4 GiB, holes included.
    pub fn load(&self, path: super::PathAt<'_>) -> Result<Vec<u8>> {
        self.load_handle(&self.resolve(path, Follow::Always)?)
    }

    pub(super) fn load_handle(&self, file: &Handle) -> Result<Vec<u8>> {
        match file.body() {
            None => {
                let content = self.tree.content(file.inode())?;
                if content.length() > 4 << 30 {
                    return Err(Errno::EFBIG);
                }
                let mut bytes = Vec::new();
                bytes.try_reserve_exact(content.length() as usize).map_err(|_| Errno::ENOMEM)?;
                bytes.resize(content.length() as usize, 0);
                content.read(0, &mut bytes);
                Ok(bytes)
            }
            Some(Body::RealFile(path)) => super::real::load(path),
            Some(Body::Text(text)) => Ok(text.to_vec()),
            Some(Body::RealFolder(..) | Body::Way | Body::Names(_)) => Err(Errno::EISDIR),
            Some(_) => Err(Errno::EINVAL),
        }
    }
}
