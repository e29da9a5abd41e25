//! Mapped files. Their pages in memory are the page cache, and the tree has the content that was written.
//!
//! A change of the tree also changes the pages. Stores of programs go the other way when they are collected:
//! each page that differs from the tree becomes a write.

use std::ops::Range;
use std::sync::Arc;

use super::page::{Pages, WHOLE};
use super::state::Mapped;
use super::{Edit, Files, Ino, Tree};
use crate::PAGE;

/// Most bytes that are compared or copied at a time, and that become one write.
const CHUNK: u64 = 64 * PAGE;

impl Files {
    /// Copies a file to its pages, and keeps both alike until [`unmap`](Files::unmap).
    pub(crate) fn map(&mut self, inode: Ino, pages: Arc<dyn Pages>) {
        let content = self.tree.content(inode).expect("a mapped file is regular");
        let (mut bytes, mut at) = (vec![0; content.length().min(CHUNK) as usize], 0);
        let zeros = bytes.clone();
        while let Some(start) = content.next_data(at) {
            let length = content.read(start, &mut bytes);
            if bytes[..length] != zeros[..length] {
                pages.write(start, &bytes[..length]);
            }
            at = start + length as u64;
        }
        self.hold(inode);
        self.mapped.insert(inode, Mapped { pages, takes_stores: false });
    }

    pub(crate) fn unmap(&mut self, inode: Ino) {
        // This may remove the file, so that nothing is left to collect.
        self.let_go(inode);
        self.collect(inode, WHOLE);
        self.mapped.remove(&inode);
    }

    /// Notes that a file has a shared and writable mapping.
    pub(crate) fn expect_stores(&mut self, inode: Ino) {
        self.mapped.get_mut(&inode).expect("the file is mapped").takes_stores = true;
    }

    /// The pages of a file, if they may differ from the tree.
    pub(super) fn stored_pages(&self, inode: Ino) -> Option<&dyn Pages> {
        self.mapped.get(&inode).filter(|mapped| mapped.takes_stores).map(|mapped| &*mapped.pages)
    }

    /// True if a process has mapped a file.
    #[inline]
    pub(crate) fn has_mapped(&self) -> bool {
        !self.mapped.is_empty()
    }

    /// The files on the disk whose pages may differ from the tree.
    pub(crate) fn stored_files(&self) -> impl Iterator<Item = Ino> {
        let stored = self.mapped.iter().filter(|(_, mapped)| mapped.takes_stores);
        stored
            .map(|(inode, _)| *inode)
            .filter(|inode| !inode.is_volatile() && self.is_named(*inode))
    }

    /// The changed parts of the pages that hold a range of a file, with their positions.
    fn changed_pages(&self, inode: Ino, range: Range<u64>) -> Vec<(u64, Vec<u8>)> {
        let mut changed: Vec<(u64, Vec<u8>)> = Vec::new();
        let (Some(pages), Ok(content)) = (self.stored_pages(inode), self.tree.content(inode))
        else {
            return changed;
        };
        let end = range.end.min(content.length()).next_multiple_of(PAGE).min(content.length());
        let (mut at, mut new, mut old) =
            (range.start / PAGE * PAGE, Vec::new(), [0; PAGE as usize]);
        while let Some(start) = pages.next_used(at).filter(|start| *start < end) {
            new.resize((end - start).min(CHUNK) as usize, 0);
            pages.read(start, &mut new);
            for (page, new) in (start..).step_by(PAGE as usize).zip(new.chunks(PAGE as usize)) {
                let length = content.read(page, &mut old);
                if *new != old[..length] {
                    changed.push((page, new.to_vec()));
                }
            }
            at = (start + new.len() as u64).next_multiple_of(PAGE);
        }
        changed
    }

    /// Like [`reopened`](Files::reopened), with the changed pages of mapped files.
    pub(crate) fn with_stores(&self) -> Files {
        let mut copy = self.reopened();
        for inode in self.stored_files() {
            for (at, data) in self.changed_pages(inode, WHOLE) {
                copy.tree.apply(&Edit::Write { inode, at, data: data[..].into() }, self.now);
            }
        }
        copy
    }

    /// Turns the changed pages in a range of a file into writes.
    pub(crate) fn collect(&mut self, inode: Ino, range: Range<u64>) {
        let changed = self.changed_pages(inode, range);
        // The used pages depend on the computer, so only the positions decide where a write ends.
        for run in changed.chunk_by(|(at, _), (next, _)| at + PAGE == *next && next % CHUNK != 0) {
            let data = run.iter().map(|(_, page)| &page[..]).collect::<Vec<_>>().concat();
            self.record(Edit::Write { inode, at: run[0].0, data: data[..].into() });
        }
    }

    /// Turns the changed pages of all files on the disk into writes.
    pub(crate) fn collect_all(&mut self) {
        for inode in self.stored_files().collect::<Vec<_>>() {
            self.collect(inode, WHOLE);
        }
    }

    /// The same for shared volumes. Returns true if programs may have stored to them and have changed them.
    pub(super) fn collect_shared(&mut self) -> bool {
        let stored = self.mapped.iter().filter(|(inode, it)| it.takes_stores && inode.is_shared());
        let stored = Vec::from_iter(stored.map(|(inode, _)| *inode));
        stored.iter().for_each(|inode| self.collect(*inode, WHOLE));
        self.sharing.iter().any(|it| !stored.is_empty() && it.has_operations())
    }

    /// Writes the changes of other nodes to the pages, which equal the files in an earlier tree.
    pub(super) fn update_shared_pages(&self, earlier: &Tree) {
        for (inode, Mapped { pages, .. }) in self.mapped.iter().filter(|(it, _)| it.is_shared()) {
            let (Ok(old), Ok(new)) = (earlier.content(*inode), self.tree.content(*inode)) else {
                continue;
            };
            let mut at = 0;
            while !std::ptr::eq(old, new)
                && let Some(start) = [old, new].iter().filter_map(|it| it.next_data(at)).min()
            {
                let [old, new] = [old, new].map(|content| {
                    let mut page = [0; PAGE as usize];
                    content.read(start, &mut page);
                    page
                });
                if old != new {
                    pages.write(start, &new);
                }
                at = start + PAGE;
            }
        }
    }

    /// Turns one changed page into a write: the nth from the end, counted in a circle.
    pub(crate) fn collect_one(&mut self, nth: u64) {
        let of_file =
            |inode| self.changed_pages(inode, WHOLE).into_iter().map(move |page| (inode, page));
        let changed: Vec<_> = self.stored_files().flat_map(of_file).collect();
        if let Some((inode, (at, data))) = changed.iter().rev().cycle().nth(nth as usize) {
            self.record(Edit::Write { inode: *inode, at: *at, data: data[..].into() });
        }
    }

    /// Replaces a range of a mapped file by a hole.
    pub(crate) fn punch_inode(&mut self, inode: Ino, Range { start, end }: Range<u64>) {
        self.edit(Edit::Punch { inode, at: start, end });
    }

    /// Makes a change in the pages of its file, before the tree gets it.
    pub(super) fn write_through(&mut self, edit: &Edit) {
        let Some(inode) = edit.inode() else { return };
        let Some(pages) = self.mapped.get(&inode).map(|mapped| mapped.pages.clone()) else {
            return;
        };
        let length = self.length_of(inode).expect("a mapped file is regular");
        // Stores behind the end of the file are not part of it.
        let clear_behind = |old: u64, new: u64| pages.clear(old.min(new)..old.max(new));
        match *edit {
            Edit::Write { at, ref data, .. } => {
                // The disk gets whole sectors, with the earlier stores to them.
                self.collect(inode, at..at + data.len() as u64);
                clear_behind(length, at.max(length));
                pages.write(at, data);
            }
            Edit::SetLength { length: new, .. } => clear_behind(length, new),
            Edit::Allocate { length: new, .. } => clear_behind(length, new.max(length)),
            Edit::Punch { at, end, .. } => pages.clear(at..end),
            _ => {}
        }
    }
}
