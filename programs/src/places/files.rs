//! The meaning of the changes of files. Only those of an embedded SQLite are understood.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_conversations::sqlite::{Commits, FileChange, database_of};
use stormglass_kernel::Action;
use stormglass_kernel::files::{Change as Record, Edit, Ino};
use stormglass_simulator::internal::steps::{Change, Meaning, Protocol};

/// Follows the files of one node.
#[derive(Default)]
pub(super) struct Databases {
    commits: Commits,
    /// The paths of those that have had a journal or a log.
    known: BTreeSet<Vec<u8>>,
    /// The latest inode of each journal, log and index.
    companions: BTreeMap<Vec<u8>, Ino>,
}

impl Databases {
    /// The path of a change. The kernel has none if the same input removes the file, as SQLite does with its journal after
    /// each commit, and with its log when the last connection closes.
    pub(super) fn path(&mut self, path: Vec<u8>, action: Option<&Action>) -> Vec<u8> {
        let inode = edit_of(action).and_then(|edit| match *edit {
            Edit::Create { inode, .. } => Some(inode),
            _ => edit.inode(),
        });
        let Some(inode) = inode else { return path };
        if path.is_empty() {
            return self
                .companions
                .iter()
                .find(|it| *it.1 == inode)
                .map_or(path, |it| it.0.clone());
        }
        // A new file may reuse the inode.
        self.companions.retain(|_, it| *it != inode);
        self.companions.extend(database_of(&path).map(|_| (path.clone(), inode)));
        path
    }

    /// Takes the next change of a file. A sync has no action.
    pub(super) fn meaning(&mut self, path: &[u8], action: Option<&Action>) -> Meaning {
        let name = |path| [String::from_utf8_lossy(path).into_owned()].into();
        let is_commit =
            edit_of(action).and_then(change_of).is_some_and(|it| self.commits.is_commit(path, it));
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

fn edit_of(action: Option<&Action>) -> Option<&Edit> {
    if let Action::Write(Record::Edit { edit, .. }) = action? { Some(edit) } else { None }
}

fn change_of(edit: &Edit) -> Option<FileChange<'_>> {
    match *edit {
        Edit::Write { at, ref data, .. } => Some(FileChange::Write { offset: at, bytes: data }),
        Edit::SetLength { length, .. } => Some(FileChange::Truncation { length }),
        Edit::Unlink { .. } => Some(FileChange::Removal),
        _ => None,
    }
}
