//! The folder with the unpacked images.
//!
//! | path | content |
//! |---|---|
//! | `unpacked/ID` | an image; each user holds a shared lock of its configuration, whose time is that of the last use |
//! | `names.json` | the images that each name has had |
//! | `aliases.json` | the ID of each image by its other ID in an engine |
//! | `downloads` | layers of registries, also incomplete ones |
//! | `work` | the temporary files of the one process that holds `lock` |

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io::{self, Write as _};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};

use crate::Config;
use crate::archive::Packed;
use crate::digest::Digest;
use crate::engine::Engine;
use crate::error::{Error, Result};
use crate::oci::Description;
use crate::progress::{Reporter, Stage};
use crate::streams::document;
use crate::unpack::{Summary, unpack};

const UNPACKED: &str = "unpacked";
const NAMES: &str = "names.json";
const ALIASES: &str = "aliases.json";
const ROOT: &str = "root";
const CONFIG: &str = "config.json";
const SUMMARY: &str = "summary.json";

/// The versions of each name. The last is the current one.
pub(crate) type Names = BTreeMap<String, Vec<Version>>;

/// An image that a name stands for.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Version {
    pub(crate) id: Digest,
    pub(crate) origin: Origin,
    /// Its digest in its registry.
    pub(crate) digest: Option<Digest>,
    /// The engine from which it was copied. Older caches lack it.
    pub(crate) engine: Option<Engine>,
}

impl Version {
    pub(crate) fn new(id: Digest, origin: Origin) -> Version {
        Version { id, origin, digest: None, engine: None }
    }
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Origin {
    Loaded,
    Registry,
    /// Docker or Podman, with the ID that it has there.
    Engine(Digest),
    /// A layout or an archive, with a text that changes whenever it does.
    Path(String),
}

/// An entry of the cache.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Cached {
    /// See [`Image::id`](crate::Image::id).
    pub id: String,
    /// Empty if all its names stand for newer images.
    pub names: Vec<String>,
    /// Size of its files.
    pub bytes: u64,
    /// Time of its last use.
    pub used: SystemTime,
}

/// An image that is in use.
pub(crate) struct Unpacked {
    pub(crate) root: PathBuf,
    pub(crate) config: Config,
    pub(crate) summary: Summary,
    _lock: Locked,
}

/// A file that this process has locked.
struct Locked {
    file: File,
    process: u32,
}

impl From<File> for Locked {
    fn from(file: File) -> Locked {
        Locked { file, process: std::process::id() }
    }
}

impl Drop for Locked {
    fn drop(&mut self) {
        // Forked processes share the lock. So closing does not release it, and they must not.
        if self.process == std::process::id() {
            let _ = self.file.unlock();
        }
    }
}

pub(crate) struct Cache(pub(crate) PathBuf);

impl Cache {
    fn folder_of(&self, id: &Digest) -> PathBuf {
        self.0.join(UNPACKED).join(id.hex())
    }

    pub(crate) fn names(&self) -> Names {
        read(&self.0.join(NAMES)).unwrap_or_default()
    }

    fn aliases(&self) -> BTreeMap<Digest, Digest> {
        read(&self.0.join(ALIASES)).unwrap_or_default()
    }

    /// The ID of the cached image that has this ID in an engine.
    pub(crate) fn id_for(&self, of_engine: &Digest) -> Option<Digest> {
        let id = self.aliases().remove(of_engine).unwrap_or_else(|| of_engine.clone());
        self.open(&id).map(|_| id)
    }

    /// `None` if the image is missing or damaged.
    #[expect(clippy::disallowed_methods, reason = "no run sees the time of the last use")]
    pub(crate) fn open(&self, id: &Digest) -> Option<Unpacked> {
        let folder = self.folder_of(id);
        let file = File::open(folder.join(CONFIG)).ok()?;
        // Both may fail in a read-only cache.
        let _ = (file.lock_shared(), file.set_modified(SystemTime::now()));
        Some(Unpacked {
            config: document(&file)
                .and_then(Description::read)
                .ok()
                .filter(|it| it.id == *id)?
                .config,
            summary: read(&folder.join(SUMMARY))?,
            root: fs::canonicalize(folder.join(ROOT)).ok()?,
            _lock: file.into(),
        })
    }

    pub(crate) fn list(&self) -> Vec<(Digest, Cached)> {
        let names = self.names();
        let describe = |entry: fs::DirEntry| {
            let id = Digest::from_hex(entry.file_name().to_str()?)?;
            let names = names.iter().filter(|(_, all)| all.last().is_some_and(|it| it.id == id));
            let used = fs::metadata(entry.path().join(CONFIG)).and_then(|it| it.modified());
            let cached = Cached {
                id: id.to_string(),
                names: names.map(|(name, _)| name.clone()).collect(),
                bytes: read(&entry.path().join(SUMMARY)).map_or(0, |it: Summary| it.bytes),
                used: used.unwrap_or(SystemTime::UNIX_EPOCH),
            };
            Some((id, cached))
        };
        let entries = fs::read_dir(self.0.join(UNPACKED)).into_iter().flatten().flatten();
        let mut all = Vec::from_iter(entries.filter_map(describe));
        all.sort_by_key(|(id, it)| (it.names.is_empty(), it.names.clone(), id.clone()));
        all
    }

    /// Waits until no other process changes the cache.
    #[expect(clippy::disallowed_methods, reason = "it waits for another process")]
    pub(crate) fn writer<'w>(&'w self, reporter: Reporter<'w>) -> Result<Writer<'w>> {
        let failed = Error::of_cache(&self.0);
        // Images may be private.
        DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(self.0.join(UNPACKED))
            .map_err(failed)?;
        let (lock, mut meter) = (File::create(self.0.join("lock")).map_err(failed)?, None);
        while let Err(error) = lock.try_lock() {
            if let TryLockError::Error(error) = error {
                return Err(failed(error));
            }
            meter.get_or_insert_with(|| reporter.begin(Stage::Waiting, 0)).set(0);
            std::thread::sleep(Duration::from_millis(20));
        }
        let work = self.0.join("work");
        remove(&work).and_then(|()| fs::create_dir(&work)).map_err(failed)?;
        Ok(Writer { cache: self, reporter, work, _lock: lock.into() })
    }
}

/// The right to change the cache.
pub(crate) struct Writer<'w> {
    cache: &'w Cache,
    pub(crate) reporter: Reporter<'w>,
    /// The folder for temporary files.
    pub(crate) work: PathBuf,
    _lock: Locked,
}

impl Writer<'_> {
    pub(crate) fn downloads(&self) -> PathBuf {
        self.cache.0.join("downloads")
    }

    pub(crate) fn has(&self, id: &Digest) -> bool {
        self.cache.open(id).is_some()
    }

    /// Unpacks an image, unless the cache has it. Returns its ID.
    pub(crate) fn add(&self, image: &Packed) -> Result<Digest> {
        let Description { id, bytes, .. } = &image.description;
        if !self.has(id) {
            let (new, place) = (self.work.join(id.hex()), self.cache.folder_of(id));
            let failed = Error::of_cache(&self.cache.0);
            remove(&new).and_then(|()| fs::create_dir(&new)).map_err(failed)?;
            let summary = unpack(image, &new.join(ROOT), self.reporter)?;
            write(&new.join(SUMMARY), &json(&summary)).map_err(failed)?;
            write(&new.join(CONFIG), bytes).map_err(failed)?;
            remove(&place).and_then(|()| fs::rename(new, place)).map_err(failed)?;
        }
        Ok(id.clone())
    }

    /// Lets a name stand for an image.
    pub(crate) fn name(&self, name: &str, version: &Version) -> Result<()> {
        self.change_names(|names| {
            let versions = names.entry(name.to_owned()).or_default();
            versions.retain(|old| old.id != version.id);
            versions.push(version.clone());
        })
    }

    /// Notes the ID that an image has in an engine. Forgets those of pruned images.
    pub(crate) fn alias(&self, of_engine: &Digest, id: &Digest) -> Result<()> {
        let mut aliases = self.cache.aliases();
        aliases.retain(|_, id| self.cache.folder_of(id).exists());
        aliases.insert(of_engine.clone(), id.clone());
        self.replace(ALIASES, &aliases)
    }

    fn change_names(&self, change: impl FnOnce(&mut Names)) -> Result<()> {
        let mut names = self.cache.names();
        change(&mut names);
        self.replace(NAMES, &names)
    }

    fn replace(&self, file: &str, content: &impl Serialize) -> Result<()> {
        let (new, place) = (self.work.join(file), self.cache.0.join(file));
        write(&new, &json(content))
            .and_then(|()| fs::rename(new, &place))
            .map_err(Error::of_cache(&place))
    }

    /// Removes an image with its names. Returns false if it is in use.
    pub(crate) fn remove(&self, id: &Digest) -> Result<bool> {
        let folder = self.cache.folder_of(id);
        let lock = File::open(folder.join(CONFIG));
        if lock.as_ref().is_ok_and(|file| file.try_lock().is_err()) {
            return Ok(false);
        }
        let old = self.work.join(id.hex());
        // This comes first, since a full disk has no room for the new names.
        fs::rename(&folder, &old).and_then(|()| remove(&old)).map_err(Error::of_cache(&folder))?;
        self.change_names(|names| {
            names.retain(|_, versions| versions.last().is_some_and(|it| it.id != *id));
            names.values_mut().for_each(|versions| versions.retain(|it| it.id != *id));
        })?;
        Ok(true)
    }

    pub(crate) fn remove_downloads(&self) -> Result<()> {
        remove(&self.downloads()).map_err(Error::of_cache(&self.cache.0))
    }
}

impl Drop for Writer<'_> {
    fn drop(&mut self) {
        let _ = remove(&self.work);
    }
}

fn read<T: serde::de::DeserializeOwned>(path: &Path) -> Option<T> {
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

fn json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("all keys are strings")
}

fn write(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let mut file = File::create(path)?;
    file.write_all(bytes)?;
    file.sync_all()
}

fn remove(folder: &Path) -> io::Result<()> {
    if folder.exists() { fs::remove_dir_all(folder) } else { Ok(()) }
}
