//! Lists the operations on files that a step has made, so that a search can aim faults at them.

use std::collections::BTreeMap;

use super::order::Scope;
use super::write_back::Event;
use crate::descriptors::Object;
use crate::files::{Edit, FileId, Handle, Ino};
use crate::internal::{Family, Reason};
use crate::{Action, DiskCall, Kernel};

/// A kind of operation on a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum FileOperation {
    /// A write that makes the file longer.
    Append,
    /// A write over the first bytes, which are often a header.
    HeaderWrite,
    /// A write over other bytes.
    Overwrite,
    /// A greater length, without data.
    Extension,
    /// A smaller length, or a hole.
    Truncation,
    /// A new name.
    Creation,
    /// A move to this name.
    Rename,
    /// The removal of a name.
    Removal,
    /// A successful sync of a file or a folder.
    Sync,
}

#[doc(hidden)]
impl Kernel {
    /// The actions of this step so far.
    pub fn pending_actions(&self) -> &[Action] {
        &self.actions
    }

    /// The progress of this step just after one of those actions, as [`actions_after`](Kernel::actions_after) takes it.
    pub fn progress_after(&self, position: usize) -> usize {
        position + 1 + self.write_back.events.partition_point(|(before, _)| *before <= position)
    }

    /// Visits the operations of this step before its [write-back](Kernel::write_back), each with the position of its
    /// action and its path. That is empty for a file without a name.
    pub fn visit_file_operations(&self, visit: &mut dyn FnMut(usize, FileOperation, &[u8])) {
        use FileOperation::*;
        let mut files = BTreeMap::new();
        for (position, action) in self.actions.iter().enumerate() {
            let Action::Write(change) = action else { continue };
            let Some(edit) = change.as_edit() else { continue };
            let Some(inode) = edit.inode() else {
                let (operation, folder, name) = match edit {
                    Edit::Create { folder, name, .. } | Edit::Link { folder, name, .. } => {
                        (Creation, folder, name)
                    }
                    Edit::Unlink { folder, name } => (Removal, folder, name),
                    Edit::Rename { new_folder, new_name, .. } => (Rename, new_folder, new_name),
                    _ => continue,
                };
                let folder = self.path_of_inode(*folder);
                let folder = folder.strip_suffix(b"/").unwrap_or(&folder);
                visit(position, operation, &[folder, name].join(&b'/'));
                continue;
            };
            let (path, length) = files.entry(inode).or_insert_with(|| {
                (self.path_of_inode(inode), self.write_back.written.length_of(inode))
            });
            let operation;
            (operation, *length) = match *edit {
                Edit::Write { at, ref data, .. } => match at + data.len() as u64 {
                    end if end > *length => (Append, end),
                    _ => (if at == 0 { HeaderWrite } else { Overwrite }, *length),
                },
                Edit::SetLength { length: new, .. } if new < *length => (Truncation, new),
                Edit::SetLength { length: new, .. } | Edit::Allocate { length: new, .. }
                    if new > *length =>
                {
                    (Extension, new)
                }
                Edit::Punch { .. } => (Truncation, *length),
                _ => continue,
            };
            visit(position, operation, path);
        }
        for &(position, event) in &self.write_back.events {
            if let Event::Synced(Scope::File(inode) | Scope::Folder(inode), _) = event {
                visit(position, Sync, &self.path_of_inode(inode));
            }
        }
    }

    fn path_of_inode(&self, inode: Ino) -> Vec<u8> {
        self.files.path_of(&Handle::Own(inode)).unwrap_or_default()
    }

    /// The path of the file whose write or sync is the next to be [decided](Kernel::decide_call).
    pub fn undecided_file(&self) -> Option<Vec<u8>> {
        self.files.path_of(self.files.handle(self.undecided_handle()?).ok()?).ok()
    }

    pub(super) fn undecided_handle(&self) -> Option<FileId> {
        let mut queued = [DiskCall::Write, DiskCall::Sync].into_iter().flat_map(|call| {
            let on = Reason::Disk(call);
            self.threads
                .waiting_for(on)
                .filter(move |id| self.threads[*id].waits == Some((on, None)))
        });
        let thread = self.asking.map(|(thread, _)| thread).or_else(|| queued.next())?;
        let (_, object) = self.threads[thread].progress?.held?;
        if let Object::File(file) = self.descriptors.get(object).object { Some(file) } else { None }
    }

    /// Aims a fault of the page cache at the action at a position of the step.
    pub fn aim_write_back(&mut self, position: usize, family: Family) {
        self.write_back.aimed = Some((position, family));
    }

    /// After the write-back, the position of the first action that writes a change which a fault has kept in the
    /// page cache.
    pub fn first_late_action(&self) -> Option<usize> {
        let mut counted = self.actions.iter().enumerate().filter(|(_, it)| **it != Action::Flush);
        counted.nth(self.write_back.cache.first_written()?).map(|(position, _)| position)
    }
}
