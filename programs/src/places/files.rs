//! The meaning of the changes of files. Only those of an embedded SQLite are understood.

use std::collections::BTreeSet;

use stormglass_conversations::sqlite::{Commits, FileChange, database_of};
use stormglass_kernel::Action;
use stormglass_kernel::files::{Change as Record, Edit};
use stormglass_simulator::internal::steps::{Change, Meaning, Protocol};

/// Follows the files of one node.
#[derive(Default)]
pub(super) struct Databases {
    commits: Commits,
    /// The paths of those that have had a journal or a log.
    known: BTreeSet<Vec<u8>>,
}

impl Databases {
    /// Takes the next change of a file. A sync has no action.
    pub(super) fn meaning(&mut self, path: &[u8], action: Option<&Action>) -> Meaning {
        let name = |path| [String::from_utf8_lossy(path).into_owned()].into();
        let is_commit =
            action.and_then(change_of).is_some_and(|it| self.commits.is_commit(path, it));
        let database = database_of(path).inspect(|it| _ = self.known.insert(it.to_vec()));
        let Some(database) = database.or(self.known.contains(path).then_some(path)) else {
            return Meaning { writes: name(path), ..Meaning::default() };
        };
        Meaning {
            protocol: Protocol::Sqlite,
            change: if is_commit { Change::Durable } else { Change::Pending },
            writes: name(database),
            ..Meaning::default()
        }
    }
}

fn change_of(action: &Action) -> Option<FileChange<'_>> {
    let Action::Write(Record::Edit { edit, .. }) = action else { return None };
    match *edit {
        Edit::Write { at, ref data, .. } => Some(FileChange::Write { offset: at, bytes: data }),
        // The writes to a journal have no path if the same input removes it.
        Edit::Create { .. } => Some(FileChange::Write { offset: 0, bytes: &[] }),
        Edit::SetLength { length, .. } => Some(FileChange::Truncation { length }),
        Edit::Unlink { .. } => Some(FileChange::Removal),
        _ => None,
    }
}
