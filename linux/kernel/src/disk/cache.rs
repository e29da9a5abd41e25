//! The changes that only the page cache has.

use super::order::{CrashModel, Earlier, Scope, created, names};
use crate::files::tree::{Hold, Pending, Serial};
use crate::files::{Change, Edit, Ino};

impl Pending {
    pub(super) fn edit(&self) -> &Edit {
        self.change.as_edit().expect("a checkpoint is never cached")
    }

    /// The creation of a file in two changes: its inode, and then its name.
    fn split_creation(&self) -> [Pending; 2] {
        let Change::Edit { time, edit: Edit::Create { folder, name, inode, node, mode } } =
            self.change.clone()
        else {
            unreachable!("the change creates a file");
        };
        let unnamed = Edit::Create { folder: Ino::NONE, name: name.clone(), inode, node, mode };
        [unnamed, Edit::Link { folder, name, inode }]
            .map(|edit| Pending { change: Change::Edit { time, edit }, ..*self })
    }

    /// The change as a later one sees it. `is_in_place` says that this overwrites blocks of the disk.
    fn as_earlier(&self, is_in_place: bool) -> Earlier<'_> {
        let is_overtaken = self.hold == Hold::Overtaken;
        Earlier { edit: self.edit(), is_overtaken, adds_no_blocks: self.shortens || is_in_place }
    }
}

struct Cached {
    pending: Pending,
    /// Number of writes and packets of the last step before the program made the change.
    made: usize,
    /// Number of those before it was written.
    written: Option<usize>,
}

#[derive(Default)]
pub(super) struct Cache {
    pub(super) model: CrashModel,
    /// Oldest first. Includes those that the last step has written, since a crash may cut that step.
    entries: Vec<Cached>,
}

impl Cache {
    pub(super) fn begin_step(&mut self) {
        self.entries.retain(|cached| cached.written.is_none());
        self.entries.iter_mut().for_each(|cached| cached.made = 0);
    }

    /// The changes that are not written yet.
    pub(super) fn waiting(&self) -> impl Iterator<Item = &Pending> {
        self.waiting_before(self.entries.len())
    }

    fn waiting_before(&self, end: usize) -> impl Iterator<Item = &Pending> {
        let waiting = self.entries[..end].iter().filter(|cached| cached.written.is_none());
        waiting.map(|cached| &cached.pending)
    }

    /// The changes that are cached after so many writes and packets of the last step.
    pub(super) fn after(&self, done: usize) -> impl Iterator<Item = &Pending> {
        let is_left = move |cached: &&Cached| {
            cached.made <= done && cached.written.is_none_or(|written| written >= done)
        };
        self.entries.iter().filter(is_left).map(|cached| &cached.pending)
    }

    /// Number of writes and packets of the last step before the first cached change that it has written.
    pub(super) fn first_written(&self) -> Option<usize> {
        self.entries.iter().filter_map(|cached| cached.written).min()
    }

    pub(super) fn add(&mut self, pending: Pending, made: usize) {
        let is_in_order =
            |last: &Cached| last.pending.serial <= pending.serial && last.made <= made;
        assert!(self.entries.last().is_none_or(is_in_order), "changes keep the program's order");
        self.entries.push(Cached { pending, made, written: None });
    }

    /// Removes and returns the waiting changes for which a condition holds.
    pub(super) fn remove(&mut self, is_meant: impl Fn(&Pending) -> bool) -> Vec<Pending> {
        let is_meant = |cached: &mut Cached| cached.written.is_none() && is_meant(&cached.pending);
        self.entries.extract_if(.., is_meant).map(|cached| cached.pending).collect()
    }

    /// True if a new change cannot overtake all waiting ones.
    pub(super) fn blocks(
        &self,
        edit: &Edit,
        is_in_place: bool,
        exists: &dyn Fn(Ino) -> bool,
    ) -> bool {
        self.waiting().any(|other| self.model.depends(edit, other.as_earlier(is_in_place), exists))
    }

    fn blocks_at(&self, place: usize, edit: &Edit, exists: &dyn Fn(Ino) -> bool) -> bool {
        self.waiting_before(place)
            .any(|other| self.model.depends(edit, other.as_earlier(false), exists))
    }

    /// The places of the synced changes of the file that a change creates. No power failure may leave its name
    /// without them.
    fn synced_changes(&self, edit: &Edit) -> Vec<usize> {
        let Some(inode) = created(edit) else { return Vec::new() };
        let is_meant = |it: &Pending| it.is_synced && it.edit().inode() == Some(inode);
        (0..self.entries.len()).filter(|place| is_meant(&self.entries[*place].pending)).collect()
    }

    /// Returns the changes that a sync writes: those before `end` that it covers, and those that have waited
    /// for them. `count` writes and packets of the step come before them.
    pub(super) fn sync(
        &mut self,
        (scope, end): (Scope, Serial),
        count: usize,
        exists: &dyn Fn(Ino) -> bool,
    ) -> Vec<Pending> {
        // The changes of names that the sync covers, and all changes that it needs for them.
        let mut needed: Vec<Pending> = Vec::new();
        for Cached { pending, .. } in self.entries.iter_mut().rev() {
            let is_name = pending.edit().inode().is_none();
            let needs = |later: &Pending| {
                self.model.depends(later.edit(), pending.as_earlier(false), exists)
                    && !is_only_inside(later.edit(), pending.edit())
            };
            let is_covered = pending.serial < end && self.model.covers(scope, pending.edit());
            if is_covered || needed.iter().any(needs) {
                pending.hold = Hold::None;
                pending.is_synced |= is_covered && matches!(scope, Scope::File(_));
                needed.extend((is_name || !is_covered).then(|| pending.clone()));
            }
        }
        let mut written = Vec::new();
        for place in 0..self.entries.len() {
            let Cached { pending, written: None, .. } = &self.entries[place] else { continue };
            if pending.hold == Hold::None && !self.blocks_at(place, pending.edit(), exists) {
                let synced = self.synced_changes(pending.edit());
                if synced.is_empty() {
                    written.push(pending.clone());
                } else {
                    let [inode, name] = pending.split_creation();
                    let content = synced.iter().map(|place| self.entries[*place].pending.clone());
                    written.extend([inode].into_iter().chain(content).chain([name]));
                }
                for place in synced.into_iter().chain([place]) {
                    self.entries[place].written = Some(count + written.len() - 1);
                }
            }
        }
        let is_covered = |it: &&Pending| it.serial < end && self.model.covers(scope, it.edit());
        assert!(
            self.waiting().filter(is_covered).all(|pending| pending.hold == Hold::None),
            "no fault holds a synced change"
        );
        written
    }
}

/// True if a change concerns only the folder that an earlier one creates. A sync does not give it its name.
fn is_only_inside(edit: &Edit, earlier: &Edit) -> bool {
    edit.inode().is_none() && names(edit).all(|(folder, _)| created(earlier) == Some(folder))
}
