//! A folder as an exchange.
//!
//! | path | content |
//! |---|---|
//! | `queues/BUILD/lease` | the duration of leases in milliseconds |
//! | `queues/BUILD/waiting/JOBS.NAME` | a task |
//! | `queues/BUILD/leased/JOBS.NAME.RANDOM` | a leased task, last modified by its latest heartbeat |
//! | `results/BUILD.JOBS/RANDOM.2` | the [`records`] of one process |
//!
//! It needs only what network file systems have, too: one of several renames of a file succeeds, each log file has
//! one writer, and all times come from the clock of the file system. A lost result is computed again.

mod records;
mod sharing;

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::hash::{BuildHasher, RandomState};
use std::io::{self, ErrorKind, Read, Seek, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, SystemTime};

use self::sharing::{Access, share};
use crate::{CampaignId, Cursor, Exchange, ExchangeError, LARGEST_MESSAGE, Lease};

const WAITING: &str = "waiting";
const LEASED: &str = "leased";
const LEASE: &str = "lease";
const RESULTS: &str = "results";

/// An exchange in a folder, which several machines may share.
#[derive(Debug)]
pub struct Folder {
    root: PathBuf,
    /// The file to which this process appends the records of each campaign.
    logs: Mutex<BTreeMap<CampaignId, PathBuf>>,
}

impl Folder {
    /// The exchange in this folder. The first campaign creates it.
    pub fn new(root: impl Into<PathBuf>) -> Folder {
        Folder { root: root.into(), logs: Mutex::default() }
    }

    fn queue(&self, build: &str) -> PathBuf {
        self.root.join("queues").join(build)
    }

    fn results(&self, campaign: &CampaignId) -> PathBuf {
        self.root.join(RESULTS).join(campaign.to_string())
    }

    /// The names and files of a campaign's tasks. The waiting ones come first, so that a task that is leased
    /// meanwhile is not missed.
    fn tasks(&self, campaign: &CampaignId) -> io::Result<Vec<(String, PathBuf)>> {
        let mut tasks = Vec::new();
        for state in [WAITING, LEASED] {
            for (file, path) in list(&self.queue(campaign.build()).join(state))? {
                let mut words = file.split('.');
                if words.next() == Some(campaign.jobs()) {
                    tasks.extend(words.next().map(|name| (name.to_owned(), path)));
                }
            }
        }
        Ok(tasks)
    }

    /// Creates a folder of the exchange, with those above it.
    fn create(&self, folder: &Path) -> io::Result<()> {
        let parent = folder.parent().filter(|_| folder != self.root && !folder.is_dir());
        let Some(parent) = parent else { return fs::create_dir_all(folder) };
        self.create(parent)?;
        // No other user must see it before it has its permissions.
        let temporary = parent.join(format!(".{}", random_name()));
        fs::create_dir(&temporary)?;
        if let Ok(created) = File::open(&temporary) {
            share(&self.root, &created, Access::Folder);
        }
        fs::rename(&temporary, folder).or_else(|error| {
            let _ = fs::remove_dir(&temporary);
            // Another process may have been faster.
            if folder.is_dir() { Ok(()) } else { Err(error) }
        })
    }

    /// Writes a file of a queue, so that no reader sees a part of it.
    fn publish(&self, queue: &Path, file: &str, content: &[u8]) -> io::Result<()> {
        let temporary = queue.join(format!(".{}", random_name()));
        let created = File::create_new(&temporary)?;
        share(&self.root, &created, Access::ReadAndWrite);
        write_and_sync(created, content)
            .and_then(|()| fs::rename(&temporary, queue.join(file)))
            .inspect_err(|_| drop(fs::remove_file(&temporary)))
    }

    /// Does an operation, and names this folder in its error.
    fn attempt<T>(&self, operation: impl FnOnce() -> io::Result<T>) -> Result<T, ExchangeError> {
        operation().map_err(|error| {
            let text = format!("{}: {error}", self.root.display());
            match error.kind() {
                ErrorKind::NotFound | ErrorKind::StaleNetworkFileHandle | ErrorKind::TimedOut => {
                    ExchangeError::Transient(format!("{text}; check that the folder is mounted"))
                }
                _ => ExchangeError::Permanent(format!(
                    "{text}; name a writable folder with free space as the exchange"
                )),
            }
        })
    }
}

impl Exchange for Folder {
    fn prepare(&self, campaign: &CampaignId, lease: Duration) -> Result<(), ExchangeError> {
        let queue = self.queue(campaign.build());
        self.attempt(|| {
            for folder in [queue.join(WAITING), queue.join(LEASED), self.results(campaign)] {
                self.create(&folder)?;
            }
            self.publish(&queue, LEASE, lease.as_millis().to_string().as_bytes())
        })
    }

    fn offer(&self, campaign: &CampaignId, name: &str, task: &[u8]) -> Result<(), ExchangeError> {
        let file = format!("{WAITING}/{}.{name}", campaign.jobs());
        self.attempt(|| self.publish(&self.queue(campaign.build()), &file, task))
    }

    fn queued(&self, campaign: &CampaignId) -> Result<Vec<String>, ExchangeError> {
        self.attempt(|| Ok(self.tasks(campaign)?.into_iter().map(|(name, _)| name).collect()))
    }

    fn withdraw(&self, campaign: &CampaignId) -> Result<(), ExchangeError> {
        self.attempt(|| self.tasks(campaign)?.iter().try_for_each(|(_, path)| remove(path)))
    }

    fn take(&self, build: &str) -> Result<Option<Lease>, ExchangeError> {
        let queue = self.queue(build);
        self.attempt(|| {
            for (file, path, redelivered) in available(&queue)? {
                let name: Vec<_> = file.split('.').take(2).collect();
                let receipt = format!("{build}/{LEASED}/{}.{}", name.join("."), random_name());
                if let Some(task) = unless_gone(claim(&path, &self.queue(&receipt)))? {
                    return Ok(Some(Lease { task, redelivered, receipt }));
                }
            }
            Ok(None)
        })
    }

    fn renew(&self, lease: &Lease) -> Result<(), ExchangeError> {
        self.attempt(|| unless_gone(touch(&self.queue(&lease.receipt))).map(drop))
    }

    fn finish(&self, lease: &Lease) -> Result<(), ExchangeError> {
        self.attempt(|| remove(&self.queue(&lease.receipt)))
    }

    fn append(&self, campaign: &CampaignId, record: &[u8]) -> Result<(), ExchangeError> {
        let mut logs = self.logs.lock().unwrap_or_else(PoisonError::into_inner);
        // After an error the file may end with half a record, so the next one begins a new file.
        let new = || self.results(campaign).join(random_name()).with_extension(records::FORMAT);
        let path = logs.remove(campaign).unwrap_or_else(new);
        self.attempt(|| {
            self.create(&self.results(campaign))?;
            let file = match unless_gone(File::options().append(true).open(&path))? {
                Some(file) => file,
                None => {
                    File::create_new(&path).inspect(|new| share(&self.root, new, Access::Read))?
                }
            };
            write_and_sync(file, &records::frame(record))
        })?;
        logs.insert(campaign.clone(), path);
        Ok(())
    }

    fn read(
        &self,
        campaign: &CampaignId,
        cursor: &mut Cursor,
        each: &mut dyn FnMut(&[u8]),
    ) -> Result<(), ExchangeError> {
        self.attempt(|| {
            for (name, path) in list(&self.results(campaign))? {
                let Some(file) = unless_gone(path.metadata())? else { continue };
                let position = cursor.entry(name).or_default();
                if file.len() < *position {
                    // The file was removed, and its writer has created it again.
                    *position = 0;
                }
                if file.is_file() && file.len() > *position {
                    records::read(&path, position, each)?;
                }
            }
            Ok(())
        })
    }

    fn campaigns(&self) -> Result<Vec<CampaignId>, ExchangeError> {
        let folders = self.attempt(|| list(&self.root.join(RESULTS)))?;
        Ok(folders.into_keys().filter_map(|name| name.try_into().ok()).collect())
    }
}

fn random_name() -> String {
    format!("{:016x}", RandomState::new().hash_one(()))
}

/// Returns nothing if another process has removed or renamed the file.
fn unless_gone<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

fn remove(path: &Path) -> io::Result<()> {
    unless_gone(fs::remove_file(path)).map(drop)
}

/// The names and paths in a folder, sorted, without hidden files.
fn list(folder: &Path) -> io::Result<BTreeMap<String, PathBuf>> {
    let mut files = BTreeMap::new();
    for entry in unless_gone(fs::read_dir(folder))?.into_iter().flatten() {
        let entry = entry?;
        let name = entry.file_name().into_string().ok().filter(|name| !name.starts_with('.'));
        files.extend(name.map(|name| (name, entry.path())));
    }
    Ok(files)
}

/// Writes to a file, and waits for the result. NFS reports a full disk only then or at `close`, whose result
/// the standard library drops.
fn write_and_sync(mut file: File, content: &[u8]) -> io::Result<()> {
    file.write_all(content)?;
    file.sync_data()
}

/// The tasks that can be taken, oldest first: name, path, and true if a lease of it has expired.
fn available(queue: &Path) -> io::Result<Vec<(String, PathBuf, bool)>> {
    let Some(lease) = unless_gone(fs::read_to_string(queue.join(LEASE)))? else {
        return Ok(Vec::new());
    };
    let lease = lease.parse().map_or(Duration::MAX, Duration::from_millis);
    let now = tempfile::tempfile_in(queue)?.metadata()?.modified()?;
    let mut tasks: Vec<(SystemTime, _)> = Vec::new();
    for (state, is_leased) in [(LEASED, true), (WAITING, false)] {
        for (name, path) in list(&queue.join(state))? {
            let Some(file) = unless_gone(path.symlink_metadata())? else { continue };
            let modified = file.modified()?;
            let is_free = !is_leased || now.duration_since(modified).is_ok_and(|age| age > lease);
            if file.is_file() && is_free {
                tasks.push((modified, (name, path, is_leased)));
            }
        }
    }
    tasks.sort();
    Ok(tasks.into_iter().map(|(_, task)| task).collect())
}

/// Moves a task to the file of a new lease, and returns it.
fn claim(task: &Path, lease: &Path) -> io::Result<Vec<u8>> {
    // First, or the new lease would be as old as the task.
    let content = touch(task)?;
    fs::rename(task, lease).map(|()| content)
}

/// Writes a task again, so that the file system sets its time. Returns the task.
fn touch(path: &Path) -> io::Result<Vec<u8>> {
    let mut file = File::options().read(true).write(true).open(path)?;
    let mut task = Vec::new();
    (&file).take(LARGEST_MESSAGE as u64).read_to_end(&mut task)?;
    file.rewind()?;
    file.write_all(&task).map(|()| task)
}
