//! The order in which changes of files reach the disk.
//!
//! In the fault-free run it is the order of the program, so a sync of one file saves all of them. A
//! deviation keeps a change in the page cache until its own file or folder is synced. Later changes
//! overtake it, unless they depend on it. A power failure loses it, and a crash of the process does not.

use std::mem;

use crate::Action;
use crate::faults::{LATE_NAME, LATE_WRITE, TORN_WRITE};
use crate::files::{Change, Edit, Ino};

/// A disk writes this number of bytes atomically.
const SECTOR: u64 = 512;
/// With more cached changes, all are written without a sync.
const MOST_CACHED: usize = 64;

/// The changes that a sync makes durable.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Scope {
    /// The content and the attributes of a file, but not its name.
    File(Ino),
    /// The attributes of a folder, and the names in all folders, since they share a journal.
    Folder(Ino),
    All,
}

impl Scope {
    fn covers(self, edit: &Edit) -> bool {
        match self {
            Scope::File(file) => edit.inode() == Some(file),
            Scope::Folder(folder) => edit.inode().is_none_or(|inode| inode == folder),
            Scope::All => true,
        }
    }
}

/// The changes that only the page cache has.
#[derive(Default)]
pub(crate) struct WriteBack {
    /// Oldest first. Includes those that the last step has written, since a crash may cut that step.
    cached: Vec<Cached>,
    /// The syncs of this step, each with the number of actions before it.
    pub(crate) syncs: Vec<(usize, Scope)>,
    /// The positions of the writes among the actions of this step that a failed sync has lost.
    pub(crate) lost: Vec<usize>,
    /// Number of writes and packets of the last step.
    count: usize,
}

struct Cached {
    change: Change,
    /// False if it only waits for an earlier change.
    needs_sync: bool,
    /// Number of writes and packets of the last step before the program made the change.
    made: usize,
    /// Number of those before it was written.
    written: Option<usize>,
}

impl WriteBack {
    /// Moves the writes among the actions of a step. `fires` decides each fault.
    pub(crate) fn reorder(
        &mut self,
        actions: &mut Vec<Action>,
        fires: &mut dyn FnMut(&'static str) -> bool,
    ) {
        self.cached.retain(|cached| cached.written.is_none());
        self.cached.iter_mut().for_each(|cached| cached.made = 0);
        let only_sends = actions.iter().all(|action| matches!(action, Action::Send { .. }));
        if only_sends && self.syncs.is_empty() {
            self.count = actions.len();
            return;
        }
        self.count = 0;
        let mut syncs = mem::take(&mut self.syncs).into_iter().peekable();
        let ordered = mem::take(actions).into_iter().map(Some).chain([None]);
        for (position, action) in ordered.enumerate() {
            let before = self.count;
            while let Some((_, scope)) = syncs.next_if(|(at, _)| *at == position) {
                self.write_out(scope, actions);
            }
            if self.count > before && action != Some(Action::Flush) {
                actions.push(Action::Flush);
            }
            match action {
                Some(_) if self.lost.contains(&position) => {}
                Some(Action::Write(change)) => self.write(change, actions, fires),
                Some(other) => self.push(other, actions),
                None => {}
            }
        }
    }

    /// Loses the data of a file that a sync after these actions would have to write.
    pub(crate) fn lose_unsynced(&mut self, file: Ino, actions: &[Action]) {
        let is_unsynced = |change: &Change, next: usize| {
            edit_of(change).is_some_and(|edit| {
                matches!(edit, Edit::Write { inode, .. } if *inode == file)
                    && !self.syncs.iter().any(|(at, scope)| *at >= next && scope.covers(edit))
            })
        };
        self.cached.retain(|cached| !is_unsynced(&cached.change, 0));
        for (position, action) in actions.iter().enumerate() {
            if matches!(action, Action::Write(change) if is_unsynced(change, position + 1)) {
                self.lost.push(position);
            }
        }
    }

    /// The cached changes if the last `undone` writes and packets of the last step have not happened.
    pub(crate) fn left(&self, undone: usize) -> impl Iterator<Item = Change> {
        let done = self.count.saturating_sub(undone);
        let is_left = move |cached: &&Cached| {
            cached.made <= done && cached.written.is_none_or(|written| written >= done)
        };
        self.cached.iter().filter(is_left).map(|cached| cached.change.clone())
    }

    fn push(&mut self, action: Action, actions: &mut Vec<Action>) {
        self.count += usize::from(action != Action::Flush);
        actions.push(action);
    }

    fn write(
        &mut self,
        change: Change,
        actions: &mut Vec<Action>,
        fires: &mut dyn FnMut(&'static str) -> bool,
    ) {
        let waiting = self.cached.iter().filter(|cached| cached.written.is_none());
        if edit_of(&change).is_none() || waiting.count() >= MOST_CACHED {
            self.write_out(Scope::All, actions);
        }
        let Change::Edit { time, ref edit } = change else {
            return self.push(Action::Write(change), actions);
        };
        let is_late =
            fires(if edit.inode().is_some() { LATE_WRITE.name() } else { LATE_NAME.name() });
        if let Edit::Write { inode, at, ref data } = *edit
            && let Some(border) = sector_border(at, data.len())
            && fires(TORN_WRITE.name())
        {
            let (first, second) = data.split_at((border - at) as usize);
            for (at, data, is_late) in [(at, first, is_late), (border, second, true)] {
                let edit = Edit::Write { inode, at, data: data.into() };
                self.add(Change::Edit { time, edit }, is_late, actions);
            }
        } else {
            self.add(change, is_late, actions);
        }
    }

    fn add(&mut self, change: Change, needs_sync: bool, actions: &mut Vec<Action>) {
        if needs_sync || waits_for(&change, &self.cached) {
            self.cached.push(Cached { change, needs_sync, made: self.count, written: None });
        } else {
            self.push(Action::Write(change), actions);
        }
    }

    /// Writes the changes that a sync covers, and those that have waited for them.
    fn write_out(&mut self, scope: Scope, actions: &mut Vec<Action>) {
        for position in 0..self.cached.len() {
            let (earlier, rest) = self.cached.split_at_mut(position);
            let Cached { change, needs_sync, written, .. } = &mut rest[0];
            *needs_sync &= !edit_of(change).is_some_and(|edit| scope.covers(edit));
            if written.is_none() && !*needs_sync && !waits_for(change, earlier) {
                *written = Some(self.count);
                let write = Action::Write(change.clone());
                self.push(write, actions);
            }
        }
    }
}

fn edit_of(change: &Change) -> Option<&Edit> {
    match change {
        Change::Edit { edit, .. } => Some(edit),
        Change::Checkpoint(_) => None,
    }
}

/// A border of two sectors near the middle of a write, if it crosses one.
fn sector_border(at: u64, length: usize) -> Option<u64> {
    let (first, last) = (at / SECTOR, (at + length as u64).saturating_sub(1) / SECTOR);
    (first < last).then(|| (first + last).div_ceil(2) * SECTOR)
}

/// True if a change cannot overtake all earlier ones that are not written yet.
fn waits_for(change: &Change, earlier: &[Cached]) -> bool {
    let waiting = earlier.iter().filter(|cached| cached.written.is_none());
    let mut pairs = waiting.filter_map(|cached| edit_of(change).zip(edit_of(&cached.change)));
    pairs.any(|(edit, earlier)| depends_on(edit, earlier))
}

fn depends_on(edit: &Edit, earlier: &Edit) -> bool {
    match (edit, earlier) {
        (Edit::Write { inode, at, data }, Edit::Write { inode: other, at: from, data: old }) => {
            // The page cache has one version of a sector, which contains the earlier write.
            let sectors =
                |at: u64, length: usize| at / SECTOR..(at + length as u64).div_ceil(SECTOR);
            let (new, old) = (sectors(*at, data.len()), sectors(*from, old.len()));
            inode == other && new.start < old.end && old.start < new.end
        }
        (_, Edit::Create { inode, .. }) if edit.inode() == Some(*inode) => true,
        // Changes of names have no inode, and so they stay in order.
        _ => edit.inode() == earlier.inode(),
    }
}
