//! Results that processes share through files. Without a folder that can be written, each computes its own.

use std::collections::BTreeSet;
use std::env;
use std::fs::{self, DirBuilder, File};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use stormglass_kernel::internal::UNLISTED;

/// Number of the hexadecimal digits in the hash of a file.
const DIGITS: usize = 16;

/// The place of one result.
pub struct Entry(Option<PathBuf>);

/// Keeps other processes from computing the same result.
pub(crate) struct Lock(File);

impl Drop for Lock {
    fn drop(&mut self) {
        // Closing is not enough: a process that another thread has forked has the file, too.
        let _ = self.0.unlock();
    }
}

impl Entry {
    /// The entry for a description of all that the result depends on.
    pub fn of(kind: &str, description: &str) -> Entry {
        // Another build of the simulator may have other results. Tests are built too often to count each build.
        let build = folder_of_test().is_none().then(hash_of_build).flatten().unwrap_or_default();
        Entry::of_any_build(kind, &format!("{} {build} {description}", env!("CARGO_PKG_VERSION")))
    }

    fn of_any_build(kind: &str, description: &str) -> Entry {
        let name = format!("{kind}-{}", &blake3::hash(description.as_bytes()).to_hex()[..32]);
        let folder = folder()
            .filter(|folder| DirBuilder::new().recursive(true).mode(0o700).create(folder).is_ok());
        Entry(folder.map(|folder| folder.join(name)))
    }

    /// Waits until no other process computes the result.
    pub(crate) fn lock(&self) -> Option<Lock> {
        let file = File::create(self.0.as_ref()?.with_extension("lock")).ok()?;
        file.lock().ok().map(|()| Lock(file))
    }

    /// The result, unless it is missing or damaged.
    pub fn read(&self) -> Option<Vec<u8>> {
        let mut bytes = fs::read(self.0.as_ref()?).ok()?;
        let checksum = bytes.split_off(bytes.len().checked_sub(size_of::<u32>())?);
        (checksum == crc32fast::hash(&bytes).to_le_bytes()).then_some(bytes)
    }

    /// Replaces the result atomically.
    pub fn write(&self, bytes: &[u8]) {
        let Some(path) = &self.0 else { return };
        let partial = path.with_extension(format!("{}.partial", std::process::id()));
        // The files of a cached job may have the secrets of its variables.
        let file =
            File::options().write(true).create(true).truncate(true).mode(0o600).open(&partial);
        let written = file.and_then(|mut file| {
            file.write_all(bytes)?;
            file.write_all(&crc32fast::hash(bytes).to_le_bytes())?;
            fs::rename(&partial, path)
        });
        if written.is_err() {
            let _ = fs::remove_file(partial);
        }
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
    let deps = program.parent().filter(|folder| folder.ends_with("deps"))?;
    Some(deps.with_file_name("stormglass-cache"))
}

/// A text that changes whenever a real file does. The entries of a folder count only if it `is_listed`.
pub(crate) fn stamp(path: &Path, is_listed: bool) -> String {
    match fs::symlink_metadata(path) {
        Err(_) => "missing".to_owned(),
        Ok(folder) if folder.is_dir() && !is_listed => "folder".to_owned(),
        Ok(folder) if folder.is_dir() => hash_of_entries(path),
        Ok(file) => {
            format!("{} {} {}.{:09}", file.ino(), file.len(), file.ctime(), file.ctime_nsec())
        }
    }
}

/// The time of a folder would not do: it changes whenever an editor replaces a file.
fn hash_of_entries(folder: &Path) -> String {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let shown = entries.filter(|it| UNLISTED.iter().all(|name| it.file_name() != *name));
    let describe = |entry: fs::DirEntry| {
        let kind = entry.file_type().ok();
        let target = kind.filter(|it| it.is_symlink()).and_then(|_| entry.path().read_link().ok());
        (entry.file_name(), kind.map(|it| it.is_dir()), target)
    };
    blake3::hash(format!("{:?}", BTreeSet::from_iter(shown.map(describe))).as_bytes()).to_string()
}

/// The hash of the running program. A CI job installs the same program anew each time.
pub(crate) fn hash_of_build() -> Option<String> {
    hash_of_file(&env::current_exe().ok()?).ok()
}

/// Computes [`hash_of_content`] once for each state of a file.
pub(crate) fn hash_of_file(path: &Path) -> io::Result<String> {
    let entry = Entry::of_any_build("hash", &format!("{path:?} {}", stamp(path, false)));
    if let Some(hash) = entry.read().and_then(|bytes| String::from_utf8(bytes).ok()) {
        return Ok(hash);
    }
    hash_of_content(path).inspect(|hash| entry.write(hash.as_bytes()))
}

/// The beginning of the BLAKE3 hash of a file.
pub(crate) fn hash_of_content(path: &Path) -> io::Result<String> {
    let (mut file, mut hasher, mut buffer) =
        (File::open(path)?, blake3::Hasher::new(), vec![0; 1 << 16]);
    while let count @ 1.. = file.read(&mut buffer)? {
        hasher.update(&buffer[..count]);
    }
    Ok(hasher.finalize().to_hex()[..DIGITS].to_owned())
}
