//! The data of failed syncs. As on ext4, its pages stay in the page cache and count as clean.

use std::collections::BTreeMap;

use stormglass_machine::Time;

use crate::PAGE;
use crate::files::{Bytes, Change, Edit, Ino};

/// A part of a write within one page.
struct Piece {
    time: Time,
    inode: Ino,
    at: u64,
    data: Bytes,
}

impl Piece {
    fn into_change(self) -> Change {
        let Piece { time, inode, at, data } = self;
        Change::Edit { time, edit: Edit::Write { inode, at, data } }
    }
}

/// The writes that programs can read, and that no sync writes. Oldest first.
#[derive(Default)]
pub(super) struct Unwritten(Vec<Piece>);

impl Unwritten {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn add(&mut self, change: &Change) {
        let Change::Edit { time, edit: Edit::Write { inode, at, ref data } } = *change else {
            unreachable!("a failed sync loses only writes");
        };
        let (mut at, mut rest) = (at, &data[..]);
        while !rest.is_empty() {
            let (data, after) = rest.split_at(rest.len().min((PAGE - at % PAGE) as usize));
            self.0.push(Piece { time, inode, at, data: data.into() });
            (at, rest) = (at + data.len() as u64, after);
        }
    }

    pub(super) fn take_all(&mut self) -> Vec<Change> {
        self.0.drain(..).map(Piece::into_change).collect()
    }

    /// Removes the writes in the pages that a change touches. Returns those that it does not replace: they
    /// reach the disk with it. So do those before them in their page, since the page never lacked them.
    pub(super) fn take_touched(&mut self, edit: &Edit) -> Vec<Change> {
        let (file, start, end) = match *edit {
            _ if self.0.is_empty() => return Vec::new(),
            Edit::Write { inode, at, ref data } => (inode, at, at + data.len() as u64),
            Edit::Punch { inode, at, end } => (inode, at, end),
            Edit::SetLength { inode, length } => (inode, length, u64::MAX),
            _ => return Vec::new(),
        };
        let pages = start / PAGE..end.div_ceil(PAGE);
        let is_touched =
            |piece: &mut Piece| piece.inode == file && pages.contains(&(piece.at / PAGE));
        let remains = |piece: &Piece| piece.at < start || piece.at + piece.data.len() as u64 > end;
        let touched = Vec::from_iter(self.0.extract_if(.., is_touched).enumerate());
        let remaining = touched.iter().filter(|(_, piece)| remains(piece));
        let last = BTreeMap::from_iter(remaining.map(|(nth, piece)| (piece.at / PAGE, *nth)));
        let needed = touched.into_iter().filter(|(nth, it)| last.get(&(it.at / PAGE)) >= Some(nth));
        needed.map(|(_, piece)| piece.into_change()).collect()
    }
}
