//! The order in which changes of files reach the disk.
//!
//! In the fault-free run it is the order of the program, so a sync of one file saves all of them. A
//! deviation keeps a change in the page cache until its own file or folder is synced, or until it
//! [expires](super::expiry). Later changes overtake it, unless they depend on it. A power failure loses it,
//! and a crash of the process does not.

use std::collections::BTreeMap;
use std::mem;
use std::ops::Range;
use std::time::Duration;

use stormglass_machine::FaultFamily;

use super::ages::{Ages, DiskTime};
use super::cache::Cache;
use super::order::{CrashModel, Scope, created};
use super::parts;
use super::unwritten::Unwritten;
use super::written::Written;
use crate::faults::subjects::Fires;
use crate::faults::{
    EARLY_LENGTH, LATE_NAME, LATE_WRITE, OVERTAKEN_NAME, OVERTAKEN_WRITE, SCATTERED_WRITE,
    TORN_WRITE, UNWRITTEN_PAGES,
};
use crate::files::tree::{Hold, Left, Pending, Serial};
use crate::files::{Change, Edit, Files, Hints, Ino};
use crate::internal::Family;
use crate::{Action, ThreadId};

/// With more cached changes, all are written without a sync.
const MOST_CACHED: usize = 64;

/// A call that decides which changes are durable.
#[derive(Clone, Copy)]
pub(super) enum Event {
    /// A thread begins a slow sync of a file or folder. That does not cover later changes.
    SyncBegins(ThreadId, Ino),
    /// A sync succeeds. A slow one has its thread.
    Synced(Scope, Option<ThreadId>),
    SyncFails(Ino),
    /// The journal of ext4 is written, with all changes of names.
    Commit,
    /// The program has ended, and a checkpoint follows.
    Restart,
}

#[derive(Default)]
pub(crate) struct WriteBack {
    /// The events of this step, each with the number of actions before it.
    pub(super) events: Vec<(usize, Event)>,
    /// This step writes a change that a power failure may keep, even if it is the newest.
    pub(super) writes_early: bool,
    /// A file on the disk has had a shared and writable mapping.
    pub(crate) has_stores: bool,
    /// The fault that the search aims at the action at a position of this step.
    pub(super) aimed: Option<(usize, Family)>,
    /// It is that of a shared volume. That of a node passes the changes of such volumes through.
    pub(super) is_of_volume: bool,
    pub(crate) time: DiskTime,
    pub(super) ages: Ages,
    pub(super) cache: Cache,
    unwritten: Unwritten,
    pub(super) written: Written,
    /// The number of the last change.
    serial: Serial,
    /// By file, and for all files: the last change that a failed sync cannot lose. It was synced, or a later
    /// change has removed some of its data.
    synced: BTreeMap<Option<Ino>, Serial>,
    /// The slow syncs that have begun, each with the last change before it.
    running: Vec<(ThreadId, Ino, Serial)>,
    /// Number of writes and packets of the last step.
    count: usize,
    /// For each action and event of this step in the program's order: the number of actions up to it in the new order.
    /// Empty if the step has not used the disk.
    moved: Vec<usize>,
}

impl WriteBack {
    /// The progress of a step that has made so many actions: the number of its actions and events.
    pub(crate) fn progress(&self, actions: usize) -> usize {
        actions + self.events.len()
    }

    /// Number of the actions in their new order up to a point of the step's [progress](WriteBack::progress).
    pub(crate) fn actions_until(&self, progress: usize) -> usize {
        progress.checked_sub(1).and_then(|last| self.moved.get(last)).copied().unwrap_or(progress)
    }

    /// Number of the actions of this step up to the first one after its last event. That may be a restart's checkpoint.
    pub(crate) fn settled_actions(&self) -> usize {
        self.events.last().map_or(0, |(before, _)| before + 1)
    }

    pub(super) fn set_model(&mut self, model: CrashModel) {
        self.cache.model = model;
    }

    /// Takes over the page cache of a killed process.
    pub(super) fn inherit(&mut self, left: &Left, files: &mut Files) {
        assert_eq!(self.serial, 0, "inherited changes precede those of the process");
        for pending in &left.0 {
            files.restore(&pending.change);
            self.written.made(pending.edit());
            self.cache.add(Pending { serial: 0, ..pending.clone() }, 0);
        }
    }

    /// The cached changes if the last `undone` writes and packets of the last step have not happened.
    pub(super) fn left(&self, undone: usize) -> impl Iterator<Item = &Pending> {
        self.cache.after(self.count.saturating_sub(undone))
    }

    pub(crate) fn end_step(&mut self) {
        self.events.clear();
        (self.writes_early, self.aimed) = (false, None);
    }

    /// Moves the writes among the actions of a step.
    #[inline]
    pub(super) fn reorder(
        &mut self,
        actions: &mut Vec<Action>,
        files: &Files,
        fires: &mut Fires<'_>,
    ) {
        self.cache.begin_step();
        self.moved.clear();
        let only_sends = actions.iter().all(|action| matches!(action, Action::Send { .. }));
        if only_sends && self.events.is_empty() {
            self.count = actions.len();
        } else {
            self.reorder_changes(actions, files, fires);
        }
    }

    fn reorder_changes(&mut self, actions: &mut Vec<Action>, files: &Files, fires: &mut Fires<'_>) {
        self.count = 0;
        let (events, made) = (mem::take(&mut self.events), mem::take(actions));
        let exists = &|inode| files.is_named(inode);
        let sends =
            |all: &[Action]| all.iter().filter(|it| matches!(it, Action::Send { .. })).count();
        let sent = sends(&made);
        self.ages.forget_expired(self.time.now);
        let (hints, doomed) = (&files.hints, Vec::new());
        Step { state: self, actions, fires, exists, hints, doomed, position: 0, is_direct: false }
            .run(made, &events);
        if self.time.is_warming_up {
            self.ages = Ages::default();
            self.synced = [(None, self.serial)].into();
        }
        assert_eq!(sends(actions), sent, "the page cache leaves packets alone");
        let counted = actions.iter().filter(|action| **action != Action::Flush);
        assert_eq!(counted.count(), self.count, "a kill finds its place by this number");
    }
}

/// The write-back at the end of one step.
struct Step<'a, 'f> {
    state: &'a mut WriteBack,
    /// The actions in their new order.
    actions: &'a mut Vec<Action>,
    fires: &'a mut Fires<'f>,
    exists: &'a dyn Fn(Ino) -> bool,
    hints: &'a Hints,
    /// The writes that a failed sync later in the step loses.
    doomed: Vec<(Serial, Change)>,
    /// Position of the current action in the order of the program.
    position: usize,
    /// The current action is a write with `O_DIRECT`.
    is_direct: bool,
}

impl Step<'_, '_> {
    fn run(&mut self, made: Vec<Action>, mut events: &[(usize, Event)]) {
        let has_failure = events.iter().any(|(_, event)| matches!(event, Event::SyncFails(_)));
        for (position, action) in made.into_iter().map(Some).chain([None]).enumerate() {
            self.position = position;
            let (before, mut keeps_cache) = (self.state.count, false);
            while let [(at, event), rest @ ..] = events
                && *at == position
            {
                match *event {
                    Event::SyncBegins(thread, inode) => {
                        self.state.running.push((thread, inode, self.state.serial));
                    }
                    Event::Synced(scope, thread) => self.sync(scope, thread),
                    Event::SyncFails(inode) => self.fail(inode),
                    Event::Commit => self.commit(Serial::MAX),
                    Event::Restart => keeps_cache = self.restart(),
                }
                events = rest;
                // Its writes need the flush that follows.
                self.state.moved.push(self.actions.len() + usize::from(self.state.count > before));
            }
            if self.state.count > before && action != Some(Action::Flush) {
                self.actions.push(Action::Flush);
            }
            match action {
                Some(Action::Write(Change::Checkpoint(_))) if keeps_cache => {}
                Some(Action::Write(change)) if has_failure && is_doomed(&change, events) => {
                    self.state.serial += 1;
                    self.state.written.made(change.as_edit().expect("it is a write"));
                    self.doomed.push((self.state.serial, change));
                }
                Some(Action::Write(change)) => self.write(change),
                Some(other) => self.push(other),
                None => {}
            }
            self.state.moved.push(self.actions.len());
        }
        assert!(events.is_empty(), "the events of a step are in the order of its actions");
        assert!(self.doomed.is_empty(), "only a failed sync takes a write out of a step");
        self.pad();
    }

    fn ask<const N: usize>(&mut self, family: &FaultFamily<N>) -> Option<[u64; 4]> {
        let is_aimed = self.state.aimed.is_some_and(|(position, aimed)| {
            position == self.position && aimed.row().point.shares_family(family.point())
        });
        (self.fires)(&family.point().aimed_if(is_aimed))
    }

    fn push(&mut self, action: Action) {
        self.push_made_at(self.state.time.now, action);
    }

    fn push_made_at(&mut self, made: Duration, action: Action) {
        if let Action::Write(change) = &action {
            self.state.ages.add(change, made, self.state.cache.model);
        }
        self.state.count += usize::from(action != Action::Flush);
        self.actions.push(action);
    }

    /// Gives a change to the disk.
    fn emit(&mut self, serial: Serial, made: Duration, change: Change) {
        self.state.written.add(serial, &change);
        self.push_made_at(made, Action::Write(change));
    }

    /// A power failure takes at least the newest record. So an empty one follows the changes that overtake.
    fn pad(&mut self) {
        let overtakes = self.state.writes_early
            || self.state.cache.waiting().any(|pending| pending.hold == Hold::Overtaken);
        let last = self.actions.iter().rfind(|action| !matches!(action, Action::Send { .. }));
        if overtakes && matches!(last, Some(Action::Write(Change::Edit { .. }))) {
            self.push(Action::Write(Change::empty()));
        }
    }

    fn write(&mut self, change: Change) {
        if change.is_shared() && !self.state.is_of_volume {
            change.as_edit().and_then(|edit| self.state.written.made(edit));
            return self.push(Action::Write(change));
        }
        if change == Change::empty() {
            return self.push(Action::Write(change));
        }
        if change.as_edit().is_none() || self.state.cache.waiting().count() >= MOST_CACHED {
            self.write_out(Scope::All, Serial::MAX);
            assert!(self.state.cache.waiting().next().is_none(), "no change waits for ever");
        }
        self.state.serial += 1;
        let Change::Edit { time, ref edit } = change else {
            self.state.unwritten = Unwritten::default();
            self.state.synced = [(None, self.state.serial)].into();
            return self.emit(self.state.serial, self.state.time.now, change);
        };
        let hints = self.hints;
        self.is_direct = hints.is_direct(edit);
        if self.is_direct {
            // Linux returns from the earlier one only when the disk has it.
            self.write_out_on_ext4(|pending| pending.is_direct);
        } else if edit.renaming().is_some() {
            // This is `auto_da_alloc`.
            self.write_out_on_ext4(|it| {
                it.edit().inode().is_some_and(|it| hints.is_replacement(it))
            });
        }
        let length = self.state.written.made(edit).unwrap_or(0);
        let mut hold = self.hold_of(edit);
        for touched in self.state.unwritten.take_touched(edit) {
            self.add(touched, hold, false);
        }
        let Edit::Write { inode, at, ref data } = *edit else {
            let shortens = matches!(*edit, Edit::SetLength { length: new, .. } if new < length);
            if shortens || matches!(edit, Edit::Punch { .. }) {
                self.state.synced.insert(edit.inode(), self.state.serial);
            }
            return self.add(change, hold, shortens);
        };
        let end = at + data.len() as u64;
        if end > length && self.ask(&EARLY_LENGTH).is_some() {
            let edit = Edit::SetLength { inode, length: end };
            self.add(Change::Edit { time, edit }, Hold::None, false);
            hold = Hold::Overtaken;
        }
        let Some(parts) = self.tear(at..end) else { return self.add(change, hold, false) };
        let covered = parts.iter().try_fold(at, |next, (part, _)| {
            (part.start == next && !part.is_empty()).then_some(part.end)
        });
        assert_eq!(covered, Some(end), "the parts make up the write");
        for (Range { start, end }, own) in parts {
            let data = data[(start - at) as usize..(end - at) as usize].into();
            let edit = Edit::Write { inode, at: start, data };
            self.add(Change::Edit { time, edit }, hold.max(own), false);
        }
    }

    /// Decides whether a whole change stays in the page cache.
    fn hold_of(&mut self, edit: &Edit) -> Hold {
        let families = if edit.inode().is_some() {
            [LATE_WRITE, OVERTAKEN_WRITE]
        } else {
            [LATE_NAME, OVERTAKEN_NAME]
        };
        // Each is asked each time, so that their numbers do not depend on each other.
        let [is_late, is_overtaken] = families.map(|family| self.ask(&family).is_some());
        let misses_sync = self.state.running.iter().any(|sync| edit.inode() == Some(sync.1));
        match (is_overtaken || misses_sync, is_late) {
            (true, _) => Hold::Overtaken,
            (false, true) => Hold::Late,
            (false, false) => Hold::None,
        }
    }

    /// Decides whether a write reaches the disk in parts.
    fn tear(&mut self, bytes: Range<u64>) -> Option<Vec<(Range<u64>, Hold)>> {
        let sector = self.state.cache.model.sector();
        let middle = parts::middle(&bytes, sector)?;
        let is_torn = self.ask(&TORN_WRITE).is_some();
        if let Some([mask, ..]) = self.ask(&SCATTERED_WRITE) {
            let hold = |(part, stays)| (part, if stays { Hold::Overtaken } else { Hold::None });
            return Some(parts::scattered(&bytes, sector, mask).into_iter().map(hold).collect());
        }
        is_torn.then(|| vec![(bytes.start..middle, Hold::None), (middle..bytes.end, Hold::Late)])
    }

    fn add(&mut self, change: Change, hold: Hold, shortens: bool) {
        let (serial, made, is_direct) = (self.state.serial, self.state.time.now, self.is_direct);
        let pending = Pending { change, serial, made, hold, is_direct, shortens, is_synced: false };
        let is_in_place = self.state.written.is_in_place(pending.edit());
        if hold != Hold::None || self.state.cache.blocks(pending.edit(), is_in_place, self.exists) {
            self.state.cache.add(pending, self.state.count);
        } else {
            self.emit(pending.serial, pending.made, pending.change);
        }
    }

    fn write_out(&mut self, scope: Scope, end: Serial) {
        for pending in self.state.cache.sync((scope, end), self.state.count, self.exists) {
            self.emit(pending.serial, pending.made, pending.change);
        }
    }

    /// Writes some cached changes of files, each with the earlier ones of its file.
    fn write_out_on_ext4(&mut self, is_meant: impl Fn(&Pending) -> bool) {
        if self.state.cache.model == CrashModel::Ext4 {
            let meant = self.state.cache.waiting().filter(|pending| is_meant(pending));
            let ends = meant.filter_map(|it| Some((it.edit().inode()?, it.serial + 1)));
            for (file, end) in BTreeMap::from_iter(ends) {
                self.write_out(Scope::File(file), end);
            }
        }
    }

    fn sync(&mut self, scope: Scope, thread: Option<ThreadId>) {
        let began = self.state.running.extract_if(.., |sync| Some(sync.0) == thread).last();
        let last = began.map_or(self.state.serial, |sync| sync.2);
        // Any sync empties the cache of the disk itself.
        self.write_out_on_ext4(|pending| pending.is_direct && pending.serial <= last);
        self.write_out(scope, last + 1);
        let file = match scope {
            Scope::File(file) => {
                self.commit_creation(file);
                Some(file)
            }
            Scope::All => None,
            Scope::Folder(_) | Scope::Names => return,
        };
        let synced = self.state.synced.entry(file).or_default();
        *synced = last.max(*synced);
    }

    /// Writes the journal of ext4, with the changes of names before `end`.
    fn commit(&mut self, end: Serial) {
        if self.state.cache.model == CrashModel::Ext4 {
            self.write_out(Scope::Names, end);
        }
    }

    /// `ext4_sync_file` commits the transaction that has created the file. Without a journal, it syncs the new directories
    /// above the file.
    fn commit_creation(&mut self, file: Ino) {
        let creation = self.state.cache.waiting().find(|it| created(it.edit()) == Some(file));
        if let Some(end) = creation.map(|it| it.serial + 1) {
            self.commit(end);
        }
    }

    /// Loses the writes to a file since its last sync.
    fn fail(&mut self, file: Ino) {
        let synced = [Some(file), None].map(|file| self.state.synced.get(&file).copied());
        let synced = synced.into_iter().flatten().max().unwrap_or(0);
        let is_lost =
            |serial: Serial, change: &Change| serial > synced && written_file(change) == Some(file);
        let cached = self.state.cache.remove(|pending| is_lost(pending.serial, &pending.change));
        let (mut lost, checkpoint) = self.state.written.take_back(is_lost).unzip();
        let lost = lost.get_or_insert_default();
        lost.extend(cached.into_iter().map(|pending| (pending.serial, pending.change)));
        let doomed = self.doomed.extract_if(.., |(_, change)| written_file(change) == Some(file));
        lost.extend(doomed.filter(|(serial, _)| *serial > synced));
        lost.sort_by_key(|(serial, _)| *serial);
        lost.iter().for_each(|(_, change)| self.state.unwritten.add(change));
        if let Some(checkpoint) = checkpoint {
            self.push(Action::Write(checkpoint));
        }
    }

    /// Returns true if the page cache keeps changes over a restart, in place of a checkpoint.
    fn restart(&mut self) -> bool {
        self.state.running.clear();
        if !self.state.unwritten.is_empty() && self.ask(&UNWRITTEN_PAGES).is_some() {
            return true;
        }
        if self.state.cache.waiting().next().is_none() {
            return false;
        }
        for change in self.state.unwritten.take_all() {
            self.add(change, Hold::None, false);
        }
        true
    }
}

fn written_file(change: &Change) -> Option<Ino> {
    if let Edit::Write { inode, .. } = change.as_edit()? { Some(*inode) } else { None }
}

/// True if a change is a write, and the next sync of its file among these events fails.
fn is_doomed(change: &Change, events: &[(usize, Event)]) -> bool {
    let Some(file) = written_file(change) else { return false };
    let fails = |(_, event): &(usize, Event)| match *event {
        Event::SyncFails(inode) if inode == file => Some(true),
        Event::Synced(Scope::File(inode), _) if inode == file => Some(false),
        Event::Synced(Scope::All, _) => Some(false),
        _ => None,
    };
    events.iter().find_map(fails) == Some(true)
}
