//! Reports changes of files to the programs that watch them: inotify(7).

mod state;

use std::sync::Arc;

use stormglass_machine::NodeId;

use self::state::{
    Event, IN_ALL_EVENTS, IN_ATTRIB, IN_CREATE, IN_DELETE, IN_DELETE_SELF, IN_EXCL_UNLINK,
    IN_IGNORED, IN_ISDIR, IN_MASK_ADD, IN_MASK_CREATE, IN_MODIFY, IN_MOVE_SELF, IN_MOVED_FROM,
    IN_MOVED_TO, IN_ONESHOT,
};
pub(crate) use self::state::{
    IN_ACCESS, IN_CLOSE_NOWRITE, IN_CLOSE_WRITE, IN_OPEN, Inotify, MOST_EVENTS, Notice, Watch,
    Watches,
};
use super::encoding::Renaming;
use super::sharing::Claims;
use super::{Bytes, Edit, Files, Ino, NewNode, S_IFCHR};
use crate::descriptors::{Object, ObjectId};
use crate::{Errno, Kernel, Result};

impl Watches {
    /// Reports an event of an inode or, with a name, of an entry of this folder.
    fn report(&mut self, inode: Ino, mask: u32, cookie: u32, name: Option<&[u8]>) {
        self.report_where(|watch| watch.inode == inode, mask, cookie, name);
    }

    fn report_where(
        &mut self,
        is_meant: impl Fn(&Watch) -> bool,
        mask: u32,
        cookie: u32,
        name: Option<&[u8]>,
    ) {
        let wants = |watch: &Watch| is_meant(watch) && watch.mask & mask & IN_ALL_EVENTS != 0;
        for watch in self.all.iter().filter(|watch| wants(watch)) {
            let event = Event { watch: watch.number, mask, cookie, name: name.map(Bytes::from) };
            self.pending.push(Notice(watch.object, event));
        }
        self.remove(|watch| wants(watch) && watch.mask & IN_ONESHOT != 0);
    }

    /// Removes watches, and reports that. Returns their number.
    fn remove(&mut self, is_meant: impl Fn(&Watch) -> bool) -> usize {
        let before = self.pending.len();
        for Watch { object, number, .. } in self.all.extract_if(.., |watch| is_meant(watch)) {
            let event = Event { watch: number, mask: IN_IGNORED, cookie: 0, name: None };
            self.pending.push(Notice(object, event));
        }
        self.pending.len() - before
    }

    /// Removes the watches of an object that is closed.
    pub(crate) fn close(&mut self, object: ObjectId) {
        self.all.retain(|watch| watch.object != (object, None));
        self.pending.retain(|notice| notice.0 != (object, None));
    }

    /// The watches of this node on shared volumes, as other nodes see them.
    pub(super) fn lend(&self, node: NodeId) -> Vec<Watch> {
        let own =
            self.all.iter().filter(|watch| watch.object.1.is_none() && watch.inode.is_shared());
        own.map(|watch| Watch { object: (watch.object.0, Some(node)), ..*watch }).collect()
    }

    /// Replaces the watches of other nodes.
    pub(super) fn borrow(&mut self, neighbours: &[Arc<Claims>]) {
        self.all.retain(|watch| watch.object.1.is_none());
        self.all.extend(neighbours.iter().flat_map(|neighbour| &neighbour.watches).cloned());
    }

    /// Takes an event from another node, unless an earlier one has removed its watch.
    pub(super) fn receive(&mut self, Notice((object, _), event): Notice) {
        let is_meant = |it: &Watch| (it.object, it.number) == ((object, None), event.watch);
        if event.mask == IN_IGNORED {
            self.remove(is_meant);
        } else if self.all.iter().any(is_meant) {
            self.pending.push(Notice((object, None), event));
        }
    }

    /// Lets the watches of a real file follow its copy.
    pub(super) fn follow(&mut self, old: Ino, new: Ino) {
        self.all.iter_mut().filter(|watch| watch.inode == old).for_each(|watch| watch.inode = new);
    }
}

impl Files {
    /// [`IN_ISDIR`] for a folder.
    fn kind_of(&self, inode: Ino) -> u32 {
        if self.tree.folder(inode).is_ok() { IN_ISDIR } else { 0 }
    }

    fn entry(&self, folder: Ino, name: &[u8]) -> Option<Ino> {
        self.tree.folder(folder).ok()?.entries.get(name).copied()
    }

    /// Reports an event to the watches of a file and of its folder.
    pub(super) fn notice(&mut self, inode: Ino, event: u32) {
        if self.watches.all.is_empty() {
            return;
        }
        let mask = event | self.kind_of(inode);
        if let Ok(file) = self.tree.inode(inode)
            && file.place.0 != inode
        {
            let (folder, name) = &file.place;
            let is_meant = |watch: &Watch| {
                watch.inode == *folder && (file.names > 0 || watch.mask & IN_EXCL_UNLINK == 0)
            };
            self.watches.report_where(is_meant, mask, 0, Some(name));
        }
        self.watches.report(inode, mask, 0, None);
    }

    /// Reports a change that is about to be applied.
    pub(super) fn notice_edit(&mut self, edit: &Edit) {
        if self.watches.all.is_empty() {
            return;
        }
        match edit {
            Edit::Create { folder, name, node, mode, .. } => {
                let kind = if node.decode().0 == NewNode::Folder { IN_ISDIR } else { 0 };
                let event = if *mode == S_IFCHR { IN_DELETE } else { IN_CREATE };
                self.watches.report(*folder, event | kind, 0, Some(name));
            }
            Edit::Link { folder, name, inode } => {
                self.watches.report(*inode, IN_ATTRIB, 0, None);
                self.watches.report(*folder, IN_CREATE, 0, Some(name));
            }
            Edit::Unlink { folder, name } => {
                let Some(inode) = self.entry(*folder, name) else { return };
                let kind = self.kind_of(inode);
                self.watches.report(inode, if kind == 0 { IN_ATTRIB } else { 0 }, 0, None);
                self.watches.report(*folder, IN_DELETE | kind, 0, Some(name));
            }
            Edit::Rename { .. } => {
                let Some(Renaming { old, new, is_exchange }) = edit.renaming() else { return };
                self.notice_move(old, new);
                if is_exchange {
                    self.notice_move(new, old);
                } else if let Some(replaced) = self.entry(new.0, new.1) {
                    self.watches.report(replaced, IN_ATTRIB | self.kind_of(replaced), 0, None);
                }
            }
            Edit::SetAttributes { inode, .. } => self.notice(*inode, IN_ATTRIB),
            Edit::Write { inode, .. }
            | Edit::SetLength { inode, .. }
            | Edit::Allocate { inode, .. }
            | Edit::Punch { inode, .. } => self.notice(*inode, IN_MODIFY),
        }
    }

    fn notice_move(&mut self, old: (Ino, &[u8]), new: (Ino, &[u8])) {
        let Some(inode) = self.entry(old.0, old.1) else { return };
        self.watches.renames = self.watches.renames.wrapping_add(1);
        let (kind, cookie) = (self.kind_of(inode), self.watches.renames);
        self.watches.report(old.0, IN_MOVED_FROM | kind, cookie, Some(old.1));
        self.watches.report(new.0, IN_MOVED_TO | kind, cookie, Some(new.1));
        self.watches.report(inode, IN_MOVE_SELF, 0, None);
    }

    pub(super) fn notice_removal(&mut self, inode: Ino) {
        self.watches.report(inode, IN_DELETE_SELF, 0, None);
        self.watches.remove(|watch| watch.inode == inode);
    }
}

impl Kernel {
    fn inotify(&mut self, id: ObjectId) -> Result<&mut Inotify> {
        match self.descriptors.object_mut(id) {
            Some(Object::Inotify(inotify)) => Ok(inotify),
            _ => Err(Errno::EINVAL),
        }
    }

    /// Watches an inode, or changes its watch. Returns the number of the watch.
    pub(crate) fn add_watch(&mut self, object: ObjectId, inode: Ino, mask: u32) -> Result<i32> {
        let number = self.inotify(object)?.last + 1;
        let watches = &mut self.files.watches.all;
        match watches
            .iter_mut()
            .find(|watch| (watch.object, watch.inode) == ((object, None), inode))
        {
            Some(_) if mask & IN_MASK_CREATE != 0 => Err(Errno::EEXIST),
            Some(watch) => {
                watch.mask = if mask & IN_MASK_ADD == 0 { mask } else { watch.mask | mask };
                Ok(watch.number)
            }
            None => {
                watches.push(Watch { object: (object, None), number, inode, mask });
                self.inotify(object)?.last = number;
                Ok(number)
            }
        }
    }

    pub(crate) fn remove_watch(&mut self, object: ObjectId, number: i32) -> Result<()> {
        let is_meant = |watch: &Watch| (watch.object, watch.number) == ((object, None), number);
        let removed = self.files.watches.remove(is_meant);
        self.deliver_notices();
        if removed == 0 { Err(Errno::EINVAL) } else { Ok(()) }
    }

    /// Passes the new events of files to the objects that watch them.
    pub(crate) fn deliver_notices(&mut self) {
        for notice in std::mem::take(&mut self.files.watches.pending) {
            let (object, node) = notice.0;
            if let (Some(_), Some(sharing)) = (node, &mut self.files.sharing) {
                sharing.notices.push(notice);
            } else if let Ok(inotify) = self.inotify(object) {
                inotify.push(notice.1);
                self.changed(object);
            }
        }
    }
}
