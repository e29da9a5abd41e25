//! Finds the commits of an embedded SQLite among the changes of its files.

use std::collections::BTreeMap;

const WAL: &[u8] = b"-wal";
const JOURNAL: &[u8] = b"-journal";

/// Length of the header of a frame in the write-ahead log.
const FRAME_HEADER: usize = 24;
/// Length of the header of a rollback journal.
const JOURNAL_HEADER: usize = 28;
/// Most databases whose unfinished transactions are followed.
const MOST_DATABASES: usize = 1024;

/// The path of the database to which a write-ahead log, its index or a rollback journal belongs.
pub fn database_of(path: &[u8]) -> Option<&[u8]> {
    [WAL, b"-shm", JOURNAL].iter().find_map(|suffix| path.strip_suffix(*suffix))
}

/// The change that one system call makes to a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileChange<'c> {
    /// A write.
    Write {
        /// The position in the file.
        offset: u64,
        /// The written data.
        bytes: &'c [u8],
    },
    /// A smaller length.
    Truncation {
        /// The new length.
        length: u64,
    },
    /// The removal of the file's name.
    Removal,
}

/// Follows the files of one node.
#[derive(Clone, Debug, Default)]
pub struct Commits {
    /// The unfinished transactions, by the paths of their databases.
    unfinished: BTreeMap<Vec<u8>, Progress>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Progress {
    /// The journal has been written. Its end would be a rollback.
    Journal,
    /// The database has been written, too. The end of the journal commits.
    Database,
    /// The write at this offset of the log commits.
    Log(u64),
}

impl Commits {
    /// Takes the next change of any file, and returns true if it commits a transaction.
    ///
    /// With a write-ahead log, that is the write that makes the commit frame valid. With a rollback journal, it is the
    /// removal, the truncation or the zeroed header of the journal, if the database itself has been written.
    pub fn is_commit(&mut self, path: &[u8], change: FileChange<'_>) -> bool {
        if let Some(database) = path.strip_suffix(WAL) {
            return self.change_log(database, change);
        }
        if let Some(database) = path.strip_suffix(JOURNAL) {
            return self.change_journal(database, change);
        }
        if let Some(progress @ Progress::Journal) = self.unfinished.get_mut(path) {
            *progress = Progress::Database;
        }
        false
    }

    fn change_log(&mut self, database: &[u8], change: FileChange<'_>) -> bool {
        let FileChange::Write { offset, bytes } = change else {
            self.unfinished.remove(database);
            return false;
        };
        // Only the header of a commit frame has the size of the database.
        let is_commit_header = bytes.len() == FRAME_HEADER && bytes[4..8] != [0; 4];
        if self.unfinished.get(database) == Some(&Progress::Log(offset)) {
            self.unfinished.remove(database);
            return is_commit_header || bytes.len() != FRAME_HEADER;
        }
        if is_commit_header {
            // A transaction that has overwritten its own frames writes their salts and checksums after the last page.
            let has_checksum = bytes[8..] != [0; 16];
            let page = offset.saturating_add(FRAME_HEADER as u64);
            self.begin(database, Progress::Log(if has_checksum { page } else { offset }));
        }
        false
    }

    fn change_journal(&mut self, database: &[u8], change: FileChange<'_>) -> bool {
        match change {
            FileChange::Removal | FileChange::Truncation { length: 0 } => {}
            FileChange::Write { offset: 0, bytes } if bytes == [0; JOURNAL_HEADER] => {}
            FileChange::Write { .. } if !self.unfinished.contains_key(database) => {
                self.begin(database, Progress::Journal);
                return false;
            }
            _ => return false,
        }
        self.unfinished.remove(database) == Some(Progress::Database)
    }

    fn begin(&mut self, database: &[u8], progress: Progress) {
        if self.unfinished.len() == MOST_DATABASES {
            self.unfinished.pop_first();
        }
        self.unfinished.insert(database.to_vec(), progress);
    }
}
