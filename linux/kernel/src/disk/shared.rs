//! The disk of a volume that several nodes share. It has one page cache, so a sync covers the writes of all.

use super::ages::DiskTime;
use super::order::{CrashModel, Scope};
use super::write_back::{Event, WriteBack};
use crate::Action;
use crate::faults::subjects::Fires;
use crate::files::{Change, Files};

pub(crate) struct SharedDisk {
    write_back: WriteBack,
    durable: Files,
    unflushed: Vec<Change>,
}

impl SharedDisk {
    /// Creates a disk on which all of these files are durable.
    pub(crate) fn new(durable: Files, model: CrashModel) -> SharedDisk {
        let mut write_back = WriteBack::default();
        write_back.is_of_volume = true;
        write_back.set_model(model);
        write_back.written.start_with(&durable);
        SharedDisk { write_back, durable, unflushed: Vec::new() }
    }

    pub(crate) fn set_time(&mut self, time: DiskTime) {
        self.write_back.time = time;
    }

    /// Passes a change through the page cache. Returns the actions to [carry out](SharedDisk::carry_out).
    pub(crate) fn write(
        &mut self,
        change: Change,
        files: &Files,
        fires: &mut Fires<'_>,
    ) -> Vec<Action> {
        let flush = change.as_edit().is_none().then_some(Action::Flush);
        let mut actions = Vec::from_iter([Action::Write(change)].into_iter().chain(flush));
        self.write_back.reorder(&mut actions, files, fires);
        actions
    }

    /// The same for a sync.
    pub(crate) fn sync(&mut self, scope: Scope, files: &Files) -> Vec<Action> {
        let mut actions = vec![Action::Flush];
        self.write_back.events.push((0, Event::Synced(scope, None)));
        self.write_back.reorder(&mut actions, files, &mut |_| None);
        actions
    }

    pub(crate) fn carry_out(&mut self, action: Action) {
        match action {
            Action::Write(change) => self.unflushed.push(change),
            _ => self.unflushed.drain(..).for_each(|change| self.durable.restore(&change)),
        }
    }

    /// The files after a power failure, which takes the page cache and so many of the newest unflushed records. The
    /// last `undone` records were not carried out.
    ///
    /// `None` if it takes nothing: the write-back of an expired change has emptied the page cache.
    pub(crate) fn lose_power(&mut self, records: u32, undone: usize) -> Option<&Files> {
        let (recent, expired) = self.write_back.expired(0, &self.durable);
        let recent = recent.checked_sub(undone).filter(|_| expired.is_empty())?;
        self.unflushed.truncate(self.unflushed.len().saturating_sub(recent.min(records as usize)));
        self.carry_out(Action::Flush);
        Some(&self.durable)
    }
}
