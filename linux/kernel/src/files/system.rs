//! The files as the processes of a kernel see them: with descriptors, devices and generated files.

use std::path::PathBuf;

use super::dated::{CERTIFICATE, Dated, DatedFile, LONGEST};
use super::lower::{Body, Device, Handle, Lower, is_inside, split};
use super::open::{Opening, effective};
use super::path::Follow;
use super::*;
use crate::descriptors::lines::{Channel, LineWriter};
use crate::descriptors::terminals::TerminalFile;
use crate::descriptors::{Object, ObjectId};
use crate::internal::{Family, Reason};
use crate::{Errno, Kernel, Result};

pub(super) const RANDOM_UUID: &str = "/proc/sys/kernel/random/uuid";

/// An executable file.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Image {
    /// Its absolute path in the node, without symbolic links.
    pub path: Vec<u8>,
    /// Its content.
    pub content: ImageContent,
}

/// The place of the bytes of an [`Image`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum ImageContent {
    /// A file of the real disk.
    Real(PathBuf),
    /// A copy of a file of the node.
    Bytes(Vec<u8>),
}

/// A file system. The value is its device number.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mounted {
    Disk = 1,
    Memory,
    Real,
    Proc,
    Sys,
    /// The objects without a name.
    Objects,
}

/// The attributes of a file of any kind.
pub(crate) struct Status {
    pub(crate) stat: Stat,
    pub(crate) mounted: Mounted,
    /// The minor device number of its file system.
    pub(crate) minor: u32,
    /// The major and the minor number of a device.
    pub(crate) device: [u32; 2],
}

impl Kernel {
    /// Prepares the files for the first process. Called whenever they or its launch are replaced.
    pub(crate) fn enter_files(&mut self) {
        // The program's random numbers stay as they are.
        self.files.salt = self.rng.clone().next_u64();
        self.enter_working_folder();
    }

    /// Lets the running process work in the directory of its launch, as the node's first user.
    pub(crate) fn enter_working_folder(&mut self) {
        (self.files.process.credentials, self.files.process.root) = (None, None);
        let folder = self.launch().working_folder.clone();
        if let Ok(folder) = self.find_file((&folder).into(), true) {
            self.files.work_in(folder).ok();
        }
        self.log_in();
    }

    #[cfg(not(system_calls))]
    fn generated(&self, _: &[u8]) -> Option<Body> {
        None
    }

    /// The file to which a path leads. `follow` says whether a symbolic link stands for its target.
    pub(crate) fn find_file(&self, path: PathAt<'_>, follow: bool) -> Result<Handle> {
        self.files.find(path, Follow::at_end(follow), Some(&|path| self.generated(path)))
    }

    /// The file behind a descriptor of any kind.
    pub(crate) fn handle_of(&self, descriptor: i32) -> Result<Handle> {
        self.handle_of_object(self.descriptors.find(descriptor)?)
    }

    pub(crate) fn handle_of_object(&self, id: ObjectId) -> Result<Handle> {
        let device = |path: &str, device| Lower::new(path.as_bytes(), Body::Device(device)).into();
        let anonymous = |kind| (0, id, Some(kind));
        let (file_type, number, kind) = match &self.descriptors.get(id).object {
            Object::File(file) => return self.files.handle(*file).cloned(),
            Object::Null => return Ok(device("/dev/null", Device::Null)),
            Object::Zeros => return Ok(device("/dev/zero", Device::Zero)),
            Object::Full => return Ok(device("/dev/full", Device::Full)),
            Object::Random => return Ok(device("/dev/urandom", Device::Urandom)),
            Object::Pipe(end) => match self.pipes[end.pipe].inode {
                Some(inode) => return Ok(Handle::Own(inode)),
                None => (S_IFIFO, self.pipes[end.pipe].first_end().unwrap_or(id), None),
            },
            Object::Terminal(side) => {
                let (path, file) = match side.is_master {
                    true => ("/dev/ptmx".to_owned(), TerminalFile::NewMaster),
                    false => {
                        (format!("/dev/pts/{}", side.number), TerminalFile::Slave(side.number))
                    }
                };
                return Ok(Lower::new(path.as_bytes(), Body::Terminal(file)).into());
            }
            Object::Lines(writer) if writer.channel == Channel::Reports => {
                return Ok(device("/dev/sdk.jsonl", Device::Reports));
            }
            Object::Console | Object::Lines(_) => (S_IFIFO, id, None),
            Object::Counter(_) => anonymous("[eventfd]"),
            Object::Epoll(_) => anonymous("[eventpoll]"),
            Object::Process(_) => anonymous("[pidfd]"),
            Object::Signals(_) => anonymous("[signalfd]"),
            Object::Timer => anonymous("[timerfd]"),
            Object::Inotify(_) => anonymous("inotify"),
            _ => (S_IFSOCK, id, None),
        };
        let inode = number as u64 + 1;
        let (name, mode) = match kind {
            Some(kind) => (format!("anon_inode:{kind}"), 0o600),
            None if file_type == S_IFIFO => (format!("pipe:[{inode}]"), 0o600),
            None => (format!("socket:[{inode}]"), 0o777),
        };
        let mut lower = Lower::new(name.as_bytes(), Body::Object(id));
        let attributes = &mut lower.stat.attributes;
        (attributes.mode, (attributes.uid, attributes.gid)) = (file_type | mode, self.user());
        Ok(lower.into())
    }

    pub(crate) fn status(&self, file: &Handle) -> Result<Status> {
        let (mut stat, mut device) = (self.files.stat_handle(file)?, [0; 2]);
        let mounted = match file {
            Handle::Own(inode) if inode.is_volatile() => Mounted::Memory,
            Handle::Own(_) => Mounted::Disk,
            Handle::Lower(lower) => match lower.body {
                Body::Device(minor) => {
                    device = [1, minor as u32];
                    Mounted::Memory
                }
                Body::Terminal(file) => {
                    if let TerminalFile::Slave(_) = file {
                        (stat.attributes.uid, stat.attributes.gid) = self.user();
                    }
                    device = file.device();
                    Mounted::Memory
                }
                Body::Object(_) => Mounted::Objects,
                _ if is_inside(&lower.path, b"/proc") => {
                    (stat.attributes.uid, stat.attributes.gid) =
                        self.owner_in_proc(&lower.path).unwrap_or_default();
                    Mounted::Proc
                }
                _ if is_inside(&lower.path, b"/sys") => Mounted::Sys,
                Body::Text(ref text) => {
                    stat.length = text.len() as u64;
                    // Resolvers keep this file until its time changes.
                    if self.has_moves() && *lower.path == *b"/etc/hosts" {
                        stat.attributes.modified = self.wall;
                    }
                    Mounted::Real
                }
                _ => Mounted::Real,
            },
        };
        // A copy stays on the device of its real file.
        let is_overlaid = mounted == Mounted::Real && self.files.has_users();
        stat.attributes = self.credentials().view(stat.attributes);
        stat.inode = self.files.shown_inode(file);
        let mounted = if is_overlaid { Mounted::Disk } else { mounted };
        let minor = self.files.volume_of(file).map_or(mounted as u32, |volume| volume.minor());
        Ok(Status { stat, mounted, minor, device })
    }

    /// The user and the group of the process to which a file of `/proc` belongs, if the node has users.
    fn owner_in_proc(&self, path: &[u8]) -> Option<(u32, u32)> {
        let pid = str::from_utf8(path).ok()?.split('/').nth(2)?.parse().ok()?;
        let credentials = &self.processes[self.processes.find(pid)?].inherited.credentials;
        self.files.has_users().then_some((credentials.user.effective, credentials.group.effective))
    }

    /// The size and the free space of a file system, in pages.
    pub(crate) fn space(&self, mounted: Mounted, file: Ino) -> [u64; 2] {
        let inode = match mounted {
            Mounted::Disk | Mounted::Real => ROOT,
            Mounted::Memory if file.is_volatile() => file,
            Mounted::Memory => ids::SHM,
            Mounted::Proc | Mounted::Sys | Mounted::Objects => return [0; 2],
        };
        [self.files.total_pages(inode), self.files.free_pages(inode)]
    }

    /// Fails unless a file can be changed.
    pub(crate) fn check_writable(&self, file: &Handle) -> Result<()> {
        if file.is_special() || file.setting().is_some() {
            Ok(())
        } else {
            self.files.check_writable(file)
        }
    }

    /// Opens a file.
    pub fn open_file(&mut self, path: PathAt<'_>, flags: i32, mode: u32) -> Result<i32> {
        let flags = effective(flags);
        if flags & O_CREAT != 0 {
            self.files(|files| files.leave_package(path))?;
        }
        self.descriptors.table.free(0)?;
        let opening = self.files.opening(path, flags, Some(&|path| self.generated(path)))?;
        if let Opening::Existing(file) = &opening
            && flags & O_DIRECTORY == 0
        {
            match file.body() {
                Some(Body::Device(Device::Null)) => return self.open(Object::Null),
                Some(Body::Device(Device::Zero)) => return self.open(Object::Zeros),
                Some(Body::Device(Device::Full)) => return self.open(Object::Full),
                Some(Body::Device(Device::Reports)) => {
                    return self.open(LineWriter::object(Channel::Reports));
                }
                Some(Body::Device(_)) => return self.open(Object::Random),
                Some(Body::Object(id)) if self.files.file_type(file)? == S_IFIFO => {
                    return self.descriptors.refer(*id);
                }
                Some(Body::Object(_)) => return Err(Errno::ENXIO),
                Some(&Body::Terminal(file)) if flags & O_PATH == 0 => {
                    return self.open_terminal(file, flags);
                }
                None if flags & O_PATH == 0 && self.files.file_type(file)? == S_IFIFO => {
                    self.files.check_opening(file, flags)?;
                    return self.open_named_pipe(file.inode(), flags);
                }
                // Its text has the next random number, so the next reader needs another.
                _ if matches!(file, Handle::Lower(it) if *it.path == *RANDOM_UUID.as_bytes()) => {
                    self.rng.next_u64();
                }
                _ => {}
            }
        }
        let file = self.files(|files| files.finish_opening(opening, flags, mode))?;
        #[cfg(system_calls)]
        self.note_if_maps(file);
        self.open(Object::File(file))
    }

    /// Finds the file that `execve` runs. Fails with `EACCES` unless it is a regular file that may be
    /// executed.
    pub fn open_executable(&self, path: &[u8]) -> Result<Image> {
        self.image_of(&self.find_file(path.into(), true)?, path)
    }

    pub(super) fn image_of(&self, file: &Handle, path: &[u8]) -> Result<Image> {
        let mode = self.files.stat_handle(file)?.attributes.mode;
        if mode & S_IFMT != S_IFREG || mode & 0o111 == 0 {
            return Err(Errno::EACCES);
        }
        self.files.check_access(file, EXECUTE)?;
        let content = match file.body() {
            Some(Body::RealFile(real)) => ImageContent::Real(real.clone()),
            _ => ImageContent::Bytes(self.files.load_handle(file)?),
        };
        Ok(Image { path: self.files.path_of(file).unwrap_or_else(|_| path.to_vec()), content })
    }

    /// The path by which `execveat` runs a file. Also returns true if the new program cannot open that path.
    #[doc(hidden)]
    pub fn executable_at(
        &self,
        folder: i32,
        mut path: Vec<u8>,
        flags: i32,
    ) -> Result<(Vec<u8>, bool)> {
        if flags & !(libc::AT_EMPTY_PATH | libc::AT_SYMLINK_NOFOLLOW) != 0 {
            return Err(Errno::EINVAL);
        }
        let (is_empty, mut is_lost) = (path.is_empty(), false);
        if is_empty && flags & libc::AT_EMPTY_PATH == 0 {
            return Err(Errno::ENOENT);
        }
        if folder != libc::AT_FDCWD && !path.starts_with(b"/") {
            is_lost = self.descriptors.table.get(folder)?.closes_on_exec;
            path.splice(
                ..0,
                format!("/dev/fd/{folder}{}", if is_empty { "" } else { "/" }).into_bytes(),
            );
        }
        if flags & libc::AT_SYMLINK_NOFOLLOW != 0
            && !is_empty
            && self.files.file_type(&self.find_file((&path).into(), false)?)? == S_IFLNK
        {
            return Err(Errno::ELOOP);
        }
        Ok((path, is_lost))
    }

    /// Passes the next entries of an open folder to `takes`, each with the position after it, until it
    /// returns false. Returns true if it has refused one.
    pub(crate) fn read_folder(
        &mut self,
        folder: FileId,
        mut takes: impl FnMut(&Entry, u64) -> bool,
    ) -> Result<bool> {
        let open = self.files.file(folder)?;
        if open.position == 0 || open.entries.is_none() {
            let entries = self.files.list_unsorted(folder, Some(&|path| self.generated(path)))?;
            self.files.file_mut(folder)?.entries = Some(entries);
        }
        let open = self.files.file_mut(folder)?;
        for entry in open.entries.iter().flatten().skip(open.position as usize) {
            if !takes(entry, open.position + 1) {
                return Ok(true);
            }
            open.position += 1;
        }
        Ok(false)
    }

    /// Changes a lock on a file, which may let others have theirs.
    pub fn lock_file(
        &mut self,
        descriptor: i32,
        call: impl FnOnce(&mut Files, FileId) -> Result<()>,
    ) -> Result<()> {
        self.file(descriptor, |files, file| {
            files.pin(&files.handle(file)?.clone());
            call(files, file)
        })?;
        self.wake_for(Reason::FileLock, usize::MAX);
        Ok(())
    }
}

impl Handle {
    /// Its path, if it is one of the files of `/proc` that programs can write.
    pub(super) fn setting(&self) -> Option<&Bytes> {
        let Handle::Lower(lower) = self else { return None };
        let is_setting = is_inside(&lower.path, b"/proc")
            && matches!(split(&lower.path).1, b"comm" | b"oom_score_adj");
        is_setting.then_some(&lower.path)
    }

    /// True for devices and for objects without a name.
    pub(crate) fn is_special(&self) -> bool {
        matches!(self.body(), Some(Body::Device(_) | Body::Terminal(_) | Body::Object(_)))
    }
}

#[doc(hidden)]
impl Kernel {
    /// Notes these files from now on.
    pub fn note_dated_files(&mut self) {
        self.dated_files.get_or_insert_default();
    }

    /// Takes those that programs have opened since the last call.
    pub fn take_dated_files(&mut self) -> Vec<DatedFile> {
        self.dated_files.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Notes a file that a program has just opened. No program can observe that.
    #[inline]
    pub(crate) fn note_if_dated(&mut self, descriptor: i32) {
        if self.dated_files.is_some()
            && let Some(file) = self.dated_file(descriptor)
        {
            self.dated_files.get_or_insert_default().push(file);
        }
    }

    #[cold]
    fn dated_file(&self, descriptor: i32) -> Option<DatedFile> {
        let Ok(&Object::File(file)) = self.descriptors.object(descriptor) else { return None };
        let length = Some(self.files.fstat(file).ok()?.length).filter(|it| *it <= LONGEST)?;
        let mut bytes = vec![0; length as usize];
        self.files.pread(file, &mut bytes, 0).ok()?;
        let content = match bytes.starts_with(b"TZif") {
            true => self.allows(Family::CALENDAR).then_some(Dated::Zone(bytes))?,
            false => Dated::Certificates(
                String::from_utf8(bytes).ok().filter(|text| text.contains(CERTIFICATE))?,
            ),
        };
        let path = self.files.path_of(self.files.handle(file).ok()?).ok()?;
        Some(DatedFile { path: String::from_utf8_lossy(&path).into_owned(), content })
    }
}
