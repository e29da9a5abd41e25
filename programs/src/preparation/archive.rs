//! The files that a preparation has left, in a form that can be stored.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use stormglass_kernel::files::{
    FileOrder, Files, O_CREAT, O_RDONLY, O_TRUNC, O_WRONLY, S_IFDIR, S_IFIFO, S_IFLNK, S_IFMT,
    S_IFREG,
};
use stormglass_kernel::internal::PagePool;
use stormglass_kernel::{Errno, Result};
use stormglass_machine::Time;
use stormglass_machine::internal::hash_of;

use crate::files::file_type;

const PAGE: usize = PagePool::PAGE;

/// The differences between two states of a node's files. A folder comes before its entries.
#[derive(Serialize, Deserialize)]
pub(super) struct Archive {
    removed: Vec<Vec<u8>>,
    entries: Vec<Entry>,
    /// The distinct pages of all files.
    pages: ByteBuf,
}

#[derive(Serialize, Deserialize)]
struct Entry {
    path: Vec<u8>,
    permissions: u32,
    owner: (u32, u32),
    /// Nanoseconds since the Unix epoch.
    modified: u64,
    content: Content,
}

#[derive(Serialize, Deserialize)]
enum Content {
    Folder,
    /// Its length, and the numbers of its pages.
    File(u64, Vec<u32>),
    SymbolicLink(Vec<u8>),
    /// A further name of the file at this path.
    HardLink(Vec<u8>),
    Pipe,
}

impl Archive {
    /// Collects the differences. Leaves out sockets, which nothing listens to any more.
    pub(super) fn of(before: &Files, after: &Files) -> Result<Archive> {
        let mut before = before.clone();
        let mut archive =
            Archive { removed: Vec::new(), entries: Vec::new(), pages: ByteBuf::new() };
        let mut numbers = BTreeMap::new();
        let all = after.all();
        for (position, (path, stat)) in all.iter().enumerate() {
            let first_name = || all[..position].iter().find(|(_, other)| other.inode == stat.inode);
            let content = match file_type(stat) {
                S_IFDIR => {
                    let old = paths_in(&mut before, path).unwrap_or_default();
                    let is_removed = |old: &Vec<u8>| {
                        let type_in =
                            |files: &Files| files.stat(old.into(), false).map(|it| file_type(&it));
                        type_in(&before) != type_in(after)
                    };
                    archive.removed.extend(old.into_iter().filter(is_removed));
                    Content::Folder
                }
                S_IFREG => match (stat.links > 1).then(first_name).flatten() {
                    Some((first, _)) => Content::HardLink(first.clone()),
                    None => {
                        let bytes = after.load(path.into())?;
                        let pages = bytes.chunks(PAGE).map(|page| archive.add(page, &mut numbers));
                        Content::File(bytes.len() as u64, pages.collect())
                    }
                },
                S_IFLNK => Content::SymbolicLink(after.readlink(path.into())?.to_vec()),
                S_IFIFO => Content::Pipe,
                _ => continue,
            };
            let permissions = stat.attributes.mode & !S_IFMT;
            let owner = (stat.attributes.uid, stat.attributes.gid);
            // A rank also depends on files whose changes do not renew the cache.
            let modified = FileOrder::unranked(stat.attributes.modified).as_nanos();
            archive.entries.push(Entry {
                path: path.clone(),
                permissions,
                owner,
                modified,
                content,
            });
        }
        Ok(archive)
    }

    /// Stores a page unless it is known, and returns its number. `numbers` has those of the known ones by their hashes.
    fn add(&mut self, bytes: &[u8], numbers: &mut BTreeMap<u64, u32>) -> u32 {
        let mut page = [0; PAGE];
        page[..bytes.len()].copy_from_slice(bytes);
        let hash = if page == [0; PAGE] { 0 } else { hash_of(page) };
        let (known, _) = self.pages.as_chunks();
        if let Some(number) = numbers.get(&hash).filter(|it| known[**it as usize] == page) {
            return *number;
        }
        let number = known.len() as u32;
        numbers.insert(hash, number);
        self.pages.extend_from_slice(&page);
        number
    }

    /// Turns the first state into the second.
    pub(super) fn unpack(&self, files: &mut Files) -> Result<()> {
        for path in &self.removed {
            // The archive of another node may have removed it from a shared volume.
            if files.stat(path.into(), false).is_ok() {
                remove(files, path)?;
            }
        }
        let pool = PagePool::new(&self.pages);
        for Entry { path, content, modified, .. } in &self.entries {
            files.set_time(Time::from_nanos(*modified));
            let exists = files.stat(path.into(), false).is_ok();
            if exists && matches!(content, Content::SymbolicLink(_) | Content::HardLink(_)) {
                files.unlink(path.into())?;
            }
            match content {
                Content::Folder | Content::Pipe if exists => {}
                Content::Pipe => drop(files.mknod(path.into(), S_IFIFO)?),
                Content::Folder => files.mkdir(path.into(), 0o755)?,
                Content::SymbolicLink(target) => files.symlink(target, path.into())?,
                Content::HardLink(first) => files.link(first.into(), path.into(), false)?,
                Content::File(length, pages) => {
                    let file = files.open(path.into(), O_WRONLY | O_CREAT | O_TRUNC, 0o644)?;
                    pool.fill(files, file, pages, *length)?;
                    files.close(file)?;
                }
            }
        }
        for Entry { path, permissions, owner, modified, .. } in &self.entries {
            let set = files.set_attributes(path.into(), false, |attributes| {
                (attributes.uid, attributes.gid) = *owner;
                (attributes.mode, attributes.modified) =
                    (*permissions, Time::from_nanos(*modified));
            });
            // A system folder with a given file in it stays as it is.
            set.or_else(|error| if error == Errno::EROFS { Ok(()) } else { Err(error) })?;
        }
        Ok(())
    }
}

/// The paths of the entries of a folder.
fn paths_in(files: &mut Files, path: &[u8]) -> Result<Vec<Vec<u8>>> {
    let folder = files.open(path.into(), O_RDONLY, 0)?;
    let entries = files.list(folder);
    files.close(folder)?;
    let names = entries?.into_iter().map(|entry| entry.name);
    let names = names.filter(|name| !matches!(&name[..], b"." | b".."));
    Ok(names.map(|name| [path, &name[..]].join(&b'/')).collect())
}

/// Removes a file, or a folder with its entries.
fn remove(files: &mut Files, path: &[u8]) -> Result<()> {
    if file_type(&files.stat(path.into(), false)?) != S_IFDIR {
        return files.unlink(path.into());
    }
    paths_in(files, path)?.iter().try_for_each(|entry| remove(files, entry))?;
    files.rmdir(path.into())
}
