//! The working folder, the root and the limits of each process.

use std::mem;

use super::ids::ROOT;
use super::lower::{Handle, is_inside};
use super::path::Follow;
use super::state::Process;
use super::{Files, PathAt};
use crate::Result;

impl Files {
    /// Gives a new process the working folder and the umask of the running one.
    pub(crate) fn fork(&mut self, child: i32) {
        self.others.push(Process { pid: child, ..self.process.clone() });
    }

    /// Lets further calls be those of another process.
    pub(crate) fn switch_to(&mut self, pid: i32) {
        if let Some(next) = self.others.iter_mut().find(|process| process.pid == pid) {
            mem::swap(next, &mut self.process);
        }
        self.others.retain(|process| !process.has_ended);
    }

    /// Forgets a process. Closing its descriptors has released its locks.
    pub(crate) fn exit(&mut self, pid: i32) {
        let ended = self.others.iter_mut().chain([&mut self.process]).find(|it| it.pid == pid);
        if let Some(process) = ended {
            process.has_ended = true;
            let left = mem::replace(&mut process.working_folder, Handle::Own(ROOT));
            self.remove_unused(left.inode());
        }
    }

    pub(super) fn working_folder_of(&self, pid: i32) -> Option<&Handle> {
        self.processes().find(|process| process.pid == pid).map(|process| &process.working_folder)
    }

    pub(super) fn processes(&self) -> impl Iterator<Item = &Process> {
        self.others.iter().chain([&self.process])
    }

    /// Changes the working folder.
    pub fn chdir(&mut self, path: PathAt<'_>) -> Result<()> {
        self.work_in(self.resolve(path, Follow::Always)?)
    }

    pub(crate) fn work_in(&mut self, folder: Handle) -> Result<()> {
        self.check_entry(&folder)?;
        let left = mem::replace(&mut self.process.working_folder, folder);
        self.remove_unused(left.inode());
        Ok(())
    }

    /// The absolute path of the working folder.
    pub fn getcwd(&self) -> Result<Vec<u8>> {
        let (path, root) =
            (self.path_of(&self.process.working_folder)?, self.path_of(&self.root())?);
        Ok(match is_inside(&path, &root) {
            true if root == b"/" => path,
            true if root == path => b"/".to_vec(),
            true => path[root.len()..].to_vec(),
            false => [b"(unreachable)", &path[..]].concat(),
        })
    }

    /// The folder in which absolute paths begin.
    pub(super) fn root(&self) -> Handle {
        self.process.root.clone().unwrap_or(Handle::Own(ROOT))
    }

    pub(crate) fn change_root(&mut self, folder: Handle) {
        self.process.root = Some(folder);
    }

    pub(crate) fn limit_size(&mut self, bytes: u64) {
        self.process.size_limit = bytes;
    }

    /// Sets the permissions that new files do not get. Returns the previous ones.
    pub fn umask(&mut self, mask: u32) -> u32 {
        mem::replace(&mut self.process.umask, mask & 0o777)
    }
}
