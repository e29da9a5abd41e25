//! Results that processes share through files. Without a folder that can be written, each computes its own.
//!
//! An [`Entry`] has a result, the [`Key`] of its inputs, and its [`Sources`]: the real files that its computation has read.
//! The result is valid while both are unchanged.

mod key;
mod sources;
mod stamps;

use std::env;
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_simulator::internal::{cancel, is_disk_full, profile_of_test};

pub use self::key::Key;
pub use self::sources::{Moment, Sources};
pub(crate) use self::stamps::{hash_of_content, key_of_link, stamp};

/// Version of the stored data. All builds of a test share their cache.
const FORMAT: u32 = 6;

/// The pause between two tries to take a lock.
const LOCK_PAUSE: Duration = Duration::from_millis(10);

/// The place of one result. The default has no file, and so keeps nothing.
#[derive(Default)]
pub struct Entry(Option<(PathBuf, Key)>);

impl Entry {
    /// The entry that only these inputs have.
    pub fn of(kind: &str, inputs: Key) -> Entry {
        Entry::of_owner(kind, inputs, inputs)
    }

    /// The only entry of its kind that an owner has, such as a scenario. A result for other inputs replaces it.
    pub(crate) fn of_owner(kind: &str, owner: Key, inputs: Key) -> Entry {
        // Another build of the simulator may have other results. Tests are built too often to count each build.
        let build = folder_of_test().is_none().then(hash_of_build).flatten();
        Entry::of_any_build(kind, Key::of((env!("CARGO_PKG_VERSION"), build, owner)), inputs)
    }

    fn of_any_build(kind: &str, owner: Key, inputs: Key) -> Entry {
        let name = format!("{kind}-{:.32}", Key::of((FORMAT, owner)));
        let folder = folder().filter(|folder| {
            let created = DirBuilder::new().recursive(true).mode(0o700).create(folder);
            created.inspect_err(|error| mention_if_full(folder, error)).is_ok()
        });
        Entry(folder.map(|folder| (folder.join(name), inputs)))
    }

    /// Reads the result, or else computes and writes it. Other processes wait for that computation.
    ///
    /// # Errors
    ///
    /// Those of the computation, which are not kept.
    pub fn read_or_compute<T: Serialize + DeserializeOwned, E>(
        &self,
        compute: impl FnOnce() -> Result<(T, Sources), E>,
    ) -> Result<(T, Sources), E> {
        self.read_or_replace(|_| true, compute)
    }

    /// Like [`read_or_compute`](Self::read_or_compute), but also replaces a result unless it `is_enough`.
    pub(crate) fn read_or_replace<T: Serialize + DeserializeOwned, E>(
        &self,
        is_enough: impl Fn(&T) -> bool,
        compute: impl FnOnce() -> Result<(T, Sources), E>,
    ) -> Result<(T, Sources), E> {
        let read = || self.read().filter(|(result, _)| is_enough(result));
        if let Some(found) = read() {
            return Ok(found);
        }
        let _lock = self.lock();
        match read() {
            Some(found) => Ok(found),
            None => compute().inspect(|(result, sources)| self.write(result, sources)),
        }
    }

    /// The result, unless it is missing or damaged, has other inputs, or one of its sources has changed.
    pub fn read<T: DeserializeOwned>(&self) -> Option<(T, Sources)> {
        let (bytes, sources) = self.read_bytes()?;
        Some((decode(&bytes)?.0, sources))
    }

    /// The sources of the stored result, even if that is no longer valid.
    pub(crate) fn latest_sources(&self) -> Option<Sources> {
        let ((_, sources), _) = decode::<(Key, Sources)>(&self.undamaged()?)?;
        Some(sources)
    }

    fn undamaged(&self) -> Option<Vec<u8>> {
        let mut bytes = fs::read(&self.0.as_ref()?.0).ok()?;
        let checksum = bytes.split_off(bytes.len().checked_sub(size_of::<u32>())?);
        (checksum == crc32fast::hash(&bytes).to_le_bytes()).then_some(bytes)
    }

    fn read_bytes(&self) -> Option<(Vec<u8>, Sources)> {
        let (_, inputs) = self.0.as_ref()?;
        let mut bytes = self.undamaged().filter(|it| it.starts_with(inputs.as_bytes()))?;
        let ((_, mut sources), length) = decode::<(Key, Sources)>(&bytes)?;
        bytes.drain(..length);
        if sources.renew()? {
            self.write_bytes(&bytes, &sources);
        }
        Some((bytes, sources))
    }

    /// Replaces the result atomically.
    pub fn write(&self, result: &impl Serialize, sources: &Sources) {
        if self.0.is_some() {
            self.write_bytes(&encode(result), sources);
        }
    }

    fn write_bytes(&self, result: &[u8], sources: &Sources) {
        let Some((path, inputs)) = &self.0 else { return };
        let partial = path.with_extension(format!("{}.partial", std::process::id()));
        // The files of a cached job may have the secrets of its variables.
        let file =
            File::options().write(true).create(true).truncate(true).mode(0o600).open(&partial);
        let written = file.and_then(|mut file| {
            let mut checksum = crc32fast::Hasher::new();
            for part in [&encode(&(inputs, sources))[..], result] {
                checksum.update(part);
                file.write_all(part)?;
            }
            file.write_all(&checksum.finalize().to_le_bytes())?;
            fs::rename(&partial, path)
        });
        if let Err(error) = written {
            mention_if_full(path.parent().unwrap_or(path), &error);
            let _ = fs::remove_file(partial);
        }
    }

    /// Waits until no other process computes the result for the same inputs.
    fn lock(&self) -> Option<Lock> {
        let (path, inputs) = self.0.as_ref()?;
        let path = path.with_extension(format!("{inputs:.16}.lock"));
        let file = File::create(&path).ok()?;
        while let Err(TryLockError::WouldBlock) = file.try_lock() {
            cancel::check();
            std::thread::park_timeout(LOCK_PAUSE);
        }
        Some(Lock { file, path })
    }
}

/// Tells the user once that the cache has no room. No verdict depends on it, but each command repeats its work.
fn mention_if_full(folder: &Path, error: &io::Error) {
    static IS_MENTIONED: AtomicBool = AtomicBool::new(false);
    if is_disk_full(error) && !IS_MENTIONED.swap(true, Ordering::Relaxed) {
        // The reader may be gone.
        let _ = writeln!(
            io::stderr(),
            "the cache in {folder:?} is full, so the next command repeats the preparation; free some space, or name \
             another folder in STORMGLASS_CACHE"
        );
    }
}

/// Keeps other processes from computing the same result. It only saves work, since each write is atomic.
struct Lock {
    file: File,
    path: PathBuf,
}

impl Drop for Lock {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.path);
        // Closing is not enough: a process that another thread has forked has the file, too.
        let _ = self.file.unlock();
    }
}

/// The folder of the cache. That of a test lies in Cargo's target folder.
pub fn folder() -> Option<PathBuf> {
    let variable = |name| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let of_user = || variable("XDG_CACHE_HOME").or_else(|| Some(variable("HOME")?.join(".cache")));
    variable("STORMGLASS_CACHE")
        .or_else(folder_of_test)
        .or_else(|| Some(of_user()?.join("stormglass")))
}

fn folder_of_test() -> Option<PathBuf> {
    let program = env::current_exe().ok()?;
    Some(profile_of_test(&program)?.join("stormglass-cache"))
}

/// The hash of the running program. A CI job installs the same program anew each time.
pub(crate) fn hash_of_build() -> Option<String> {
    hash_of_file(&env::current_exe().ok()?).ok()
}

/// Computes [`hash_of_content`] once for each state of a file.
pub(crate) fn hash_of_file(path: &Path) -> io::Result<String> {
    let entry = Entry::of_any_build("hash", Key::of(path.as_os_str()), stamp(path, false));
    let compute = || hash_of_content(path).map(|hash| (hash, Sources::default()));
    Ok(entry.read_or_compute(compute)?.0)
}

pub(crate) fn encode(value: &impl Serialize) -> Vec<u8> {
    bincode::serde::encode_to_vec(value, bincode::config::standard())
        .expect("plain data can be encoded")
}

/// Also returns the number of the bytes that it has read.
pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<(T, usize)> {
    bincode::serde::decode_from_slice(bytes, bincode::config::standard()).ok()
}
