//! The visible parts of the real disk. They are only read.

use std::fs::{self, File};
use std::hash::{Hash, Hasher};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use super::attributes::ANYONE;
use super::bytecode;
use super::constants::{CACHE, LOGS, OWNER};
use super::installed::Installed;
use super::known::{Known, Missed, Unmounted, is_listed};
use super::lower::{Body, Lower, is_inside, join, mode_of, split};
use super::times::{FileOrder, MOUNTED, modified};
use super::users::Users;
use super::{Bytes, Entry, S_IFREG};
use crate::{Errno, PAGE, Result};

/// The folders that the real kernel generates. They are never visible.
pub(super) const OF_THE_KERNEL: [&str; 3] = ["/dev", "/proc", "/sys"];

/// The folders that no listing of a mount shows.
pub const UNLISTED: [&str; 2] = [LOGS, CACHE];

/// A real file or folder, and its path in a node.
#[derive(Clone, Debug, Hash)]
pub(super) struct Mount {
    pub(super) at: Bytes,
    /// Only its last part may be a symbolic link.
    pub(super) real: PathBuf,
    pub(super) is_writable: bool,
}

/// The real files of all nodes that have the same [`Layout`](super::Layout).
#[derive(Debug, Default)]
pub(super) struct RealDisk {
    pub(super) mounts: Vec<Mount>,
    /// Paths that lead to a mount in the same folder, each with the path of that mount.
    pub(super) aliases: Vec<(Bytes, Bytes)>,
    /// The folder of the node in which relative paths are looked up that the tree lacks.
    pub(super) package: Option<Bytes>,
    /// The path of the running executable, if it is visible.
    pub(super) executable: Option<Bytes>,
    pub(super) sdk_library: Option<&'static [u8]>,
    /// See [`Layout::further_root`](super::Layout::further_root).
    pub(super) further_root: Option<&'static str>,
    pub(super) order: FileOrder,
    /// See [`Layout::preparing`](super::Layout::preparing).
    pub(super) is_preparing: bool,
    pub(super) installed: Option<Arc<Installed>>,
    pub(super) users: Option<Arc<Users>>,
    pub(super) missed: Missed,
    pub(super) unmounted: Unmounted,
    /// Each real file is looked at once.
    known: Mutex<Known>,
}

impl Clone for RealDisk {
    /// The copy is about to get other mounts, so it knows no files.
    fn clone(&self) -> RealDisk {
        let (mounts, package) = (self.mounts.clone(), self.package.clone());
        let (executable, order) = (self.executable.clone(), self.order.clone());
        let (aliases, installed) = (self.aliases.clone(), self.installed.clone());
        let (missed, unmounted, known) = Default::default();
        let users = self.users.clone();
        RealDisk {
            users,
            mounts,
            aliases,
            package,
            executable,
            order,
            installed,
            missed,
            unmounted,
            known,
            ..*self
        }
    }
}

/// Leaves out the results of lookups.
impl Hash for RealDisk {
    fn hash<H: Hasher>(&self, into: &mut H) {
        let RealDisk {
            mounts,
            aliases,
            package,
            executable,
            sdk_library,
            further_root,
            order,
            is_preparing,
            installed,
            users,
            missed: _,
            unmounted: _,
            known: _,
        } = self;
        (mounts, aliases, package, executable, sdk_library, further_root).hash(into);
        (order, is_preparing, installed, users).hash(into);
    }
}

impl RealDisk {
    /// Forgets the files that were looked at.
    pub(super) fn forget(&mut self) {
        (self.known, self.unmounted) = Default::default();
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The file at an absolute path of the node. Follows no symbolic link.
    pub(super) fn find(&self, path: &[u8]) -> Option<Arc<Lower>> {
        if let Some(found) = self.known().get(path) {
            return found.clone();
        }
        let is_related = |mount: &Mount| is_inside(path, &mount.at) || is_inside(&mount.at, path);
        if !self.mounts.iter().any(is_related)
            && !self.installed.iter().any(|it| it.is_related(path))
        {
            return None;
        }
        let found = self.look_at(path).or_else(|| self.way(path)).map(Arc::new);
        self.known().insert(path, found.clone());
        found
    }

    /// Makes the lookups of a listing. It shows only names and types, so its entries do not count as consulted.
    pub(super) fn listing<T>(&self, list: impl FnOnce() -> T) -> T {
        self.known().listings += 1;
        let entries = list();
        self.known().listings -= 1;
        entries
    }

    fn look_at(&self, path: &[u8]) -> Option<Lower> {
        if let Some(link) = self.installed.as_ref().and_then(|it| it.link(path))
            && !self.is_mounted(path)
            && self.mounted_in(path).next().is_none()
        {
            return Some(link);
        }
        if let Some(mount) = self.mounts.iter().rfind(|mount| *mount.at == *path) {
            return self.describe(path, mount.real.clone(), mount.is_writable);
        }
        let (folder, name) = split(path);
        let folder = self.find((!name.is_empty()).then_some(folder)?)?;
        let Body::RealFolder(real, _) = &folder.body else { return None };
        if name == LOGS.as_bytes() && folder.is_writable
            || self.is_preparing && self.is_mounted_cache(path)
            || self.known().lacks(&folder.path, name)
        {
            return None;
        }
        let found = self.describe(path, real.join(str::from_utf8(name).ok()?), folder.is_writable);
        if found.is_none() {
            self.known().count_miss(&folder.path, real);
        }
        found
    }

    /// Describes a real file. Mounted files come from checkouts, whose times and umasks differ. Installed ones
    /// keep their times, on which the caches of Python rely.
    fn describe(&self, path: &[u8], real: PathBuf, is_writable: bool) -> Option<Lower> {
        let mut lower = describe(path, real.clone(), is_writable)?;
        if let Body::RealFile(real) = &lower.body
            && self.is_mounted(path)
        {
            let stat = &mut lower.stat;
            stat.attributes.modified =
                self.order.shown(stat.attributes.modified, self.is_preparing);
            (stat.attributes.accessed, stat.changed, stat.created) = (MOUNTED, MOUNTED, MOUNTED);
            stat.attributes.mode &= !0o022;
            if let Some(source) = bytecode::source_of(path).filter(|it| self.find(it).is_some()) {
                lower.body = bytecode::mounted(real, &self.real_path(&source)?)?;
            }
        }
        match self.users.as_ref().filter(|_| is_writable) {
            Some(users) if !self.is_mounted(path) => users.describe(&mut lower, &real),
            Some(_) => (lower.stat.attributes.uid, lower.stat.attributes.gid) = (ANYONE, ANYONE),
            None => {}
        }
        if let Some(installed) = self.installed.as_ref().filter(|_| is_writable) {
            installed.relocate(&mut lower, &real);
        }
        if let Some(certificate) = self.further_root {
            super::roots::extend(&mut lower, certificate);
        }
        Some(lower)
    }

    fn of_first_user(&self, mut file: Lower) -> Lower {
        if let Some(users) = &self.users {
            (file.stat.attributes.uid, file.stat.attributes.gid) = users.first.owner();
        }
        file
    }

    /// True if a path lies in a mount other than the root.
    fn is_mounted(&self, path: &[u8]) -> bool {
        self.mounts.iter().any(|it| it.is_writable && *it.at != *b"/" && is_inside(path, &it.at))
    }

    /// True for a folder of bytecode in a mount. Other checkouts lack it, so it is not listed.
    fn is_mounted_cache(&self, path: &[u8]) -> bool {
        split(path).1 == CACHE.as_bytes() && self.is_mounted(path)
    }

    /// The real path for one of the node, whether it exists or not.
    fn real_path(&self, path: &[u8]) -> Option<PathBuf> {
        let mounts = self.mounts.iter().filter(|mount| is_inside(path, &mount.at));
        let mount = mounts.max_by_key(|mount| mount.at.len())?;
        let rest = str::from_utf8(&path[mount.at.len()..]).ok()?;
        let mut real = mount.real.clone();
        real.extend(rest.split('/').filter(|part| !part.is_empty()));
        Some(real)
    }

    /// The path in the node for a real one without symbolic links. A mount comes before the real path, which may differ between checkouts.
    pub(super) fn path_in_node(&self, real: &Path) -> Option<Vec<u8>> {
        let mounts = self.mounts.iter().filter(|mount| real.starts_with(&mount.real));
        let mount = mounts.max_by_key(|mount| (mount.is_writable, mount.real.as_os_str().len()))?;
        Some(match real.strip_prefix(&mount.real).ok()?.to_str()? {
            "" => mount.at.to_vec(),
            rest => join(&mount.at, rest.as_bytes()),
        })
    }

    fn way(&self, path: &[u8]) -> Option<Lower> {
        let leads_on = |mount: &Mount| *mount.at != *path && is_inside(&mount.at, path);
        let leads_to_link = self.installed.iter().any(|it| it.leads_to_link(path));
        (self.mounts.iter().any(leads_on) || leads_to_link && !self.is_mounted(path))
            .then(|| self.of_first_user(Lower::way(path)))
    }

    /// The real paths that were looked up, whether they exist or not, each with true if it was listed.
    pub(super) fn consulted(&self, since: u32) -> Vec<(PathBuf, bool)> {
        let known = self.known();
        let consulted = known.consulted(since).into_iter();
        consulted
            .filter_map(|(path, found)| Some((self.real_path(path)?, is_listed(found))))
            .chain(self.unmounted.consulted().into_iter().map(|real| (real, false)))
            .collect()
    }

    /// Begins a new period of lookups, and returns its number.
    pub(super) fn begin_period(&self) -> u32 {
        let mut known = self.known();
        known.period += 1;
        known.period
    }

    /// The names in a folder that are mounts, or lead to one. Visible folders are left out, since their paths
    /// differ between computers.
    pub(super) fn mounted_in<'a>(&'a self, folder: &'a [u8]) -> impl Iterator<Item = &'a [u8]> {
        let mounts = self.mounts.iter().filter(|it| it.is_writable && is_inside(&it.at, folder));
        let mounts = mounts.filter(|it| self.aliases.iter().all(|(_, at)| *at != it.at));
        mounts.filter_map(|it| {
            it.at[folder.len()..].split(|byte| *byte == b'/').find(|name| !name.is_empty())
        })
    }

    /// The entries of a real folder.
    pub(super) fn entries<'a>(&self, folder: &'a Lower) -> &'a [Entry] {
        let Body::RealFolder(real, entries) = &folder.body else { return &[] };
        entries.get_or_init(|| {
            let entry = |entry: fs::DirEntry| {
                let name = Bytes::from(entry.file_name().to_str()?.as_bytes());
                let path = join(&folder.path, &name);
                let found = self.find(&path).filter(|_| !self.is_mounted_cache(&path))?;
                Some(Entry { name, inode: found.stat.inode, file_type: found.file_type() })
            };
            fs::read_dir(real).into_iter().flatten().flatten().filter_map(entry).collect()
        })
    }
}

/// Describes a real file without the attributes that differ between copies of it. Devices, pipes and
/// sockets stay hidden.
pub(super) fn describe(path: &[u8], real: PathBuf, is_writable: bool) -> Option<Lower> {
    if OF_THE_KERNEL.iter().any(|folder| real.starts_with(folder)) {
        return None;
    }
    let metadata = fs::symlink_metadata(&real).ok()?;
    let body = match metadata.file_type() {
        kind if kind.is_file() => Body::RealFile(real),
        kind if kind.is_dir() => Body::RealFolder(real, OnceLock::new()),
        _ => Body::Link(fs::read_link(real).ok()?.to_str()?.as_bytes().into()),
    };
    let mut lower = Lower { is_writable, ..Lower::new(path, body) };
    let stat = &mut lower.stat;
    if is_writable {
        (stat.attributes.uid, stat.attributes.gid) = OWNER;
    }
    if metadata.is_file() {
        let time = modified(&metadata);
        (stat.attributes.accessed, stat.attributes.modified) = (time, time);
        (stat.changed, stat.created) = (time, time);
        stat.attributes.mode = S_IFREG | mode_of(&metadata) & 0o777;
        (stat.length, stat.blocks) = (metadata.len(), metadata.len().div_ceil(PAGE) * (PAGE / 512));
    }
    Some(lower)
}

/// A real file that is open for reading.
#[derive(Debug)]
pub(super) enum RealFile {
    /// Its content. Interpreters load thousands of small files, and each real call ends a visit of the simulator.
    Small(Vec<u8>),
    Large(File),
}

impl RealFile {
    pub(super) fn open(real: &Path, length: u64) -> Result<RealFile> {
        const SMALL: u64 = 64 << 10;
        let mut file = File::open(real).map_err(errno_of)?;
        if length <= SMALL {
            let mut bytes = vec![0; length as usize + 1];
            if file.read(&mut bytes).is_ok_and(|count| count as u64 == length) {
                bytes.pop();
                return Ok(RealFile::Small(bytes));
            }
        }
        Ok(RealFile::Large(file))
    }

    /// Reads until the buffer is full or the file ends.
    pub(super) fn read(&self, at: u64, into: &mut [u8]) -> Result<usize> {
        match self {
            RealFile::Small(all) => {
                all.get(at as usize..).unwrap_or_default().read(into).map_err(errno_of)
            }
            RealFile::Large(file) => read(file, at, into),
        }
    }
}

/// Does not use the position of the file, since all copies of this process share that.
#[cfg(unix)]
fn read_at(file: &File, into: &mut [u8], at: u64) -> io::Result<usize> {
    std::os::unix::fs::FileExt::read_at(file, into, at)
}

#[cfg(not(unix))]
fn read_at(mut file: &File, into: &mut [u8], at: u64) -> io::Result<usize> {
    io::Seek::seek(&mut file, io::SeekFrom::Start(at)).and_then(|_| file.read(into))
}

fn read(file: &File, at: u64, into: &mut [u8]) -> Result<usize> {
    let mut done = 0;
    while done < into.len() {
        match read_at(file, &mut into[done..], at + done as u64) {
            Ok(0) => break,
            Ok(count) => done += count,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(errno_of(error)),
        }
    }
    Ok(done)
}

/// Reads a whole file.
pub(super) fn load(real: &Path) -> Result<Vec<u8>> {
    fs::read(real).map_err(errno_of)
}

fn errno_of(error: io::Error) -> Errno {
    error.raw_os_error().map_or(Errno::EIO, Errno)
}
