//! Chooses the source of an image.

mod engines;

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::archive::{self, Packed};
use crate::cache::{Cache, Origin, Version, Writer};
use crate::computer::OFFLINE;
use crate::digest::Digest;
use crate::error::{Error, Result};
use crate::held::Answers;
use crate::progress::{Observer, Reporter};
use crate::reference::{Reference, is_path};
use crate::streams::{Budget, decompressed, is_compressed, metered};
use crate::{Cached, Computer, Image, Progress, Stage, registry};

/// A cache of images, and their sources.
pub struct Store {
    cache: Cache,
    computer: Option<Computer>,
    observer: Box<Observer>,
    /// The answers of engines by name, so that all nodes of a manifest get the same image.
    of_engines: Mutex<BTreeMap<String, Answers>>,
}

/// The images that [`Store::prune`] removes.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Prune<'p> {
    /// Those without a name, and those that were not used for this time. Also all downloaded layers.
    Unused(Duration),
    /// Those with these names, or with IDs that begin with these digits.
    Named(&'p [String]),
}

impl Store {
    /// A store with its cache in this folder. It finds only cached images and paths.
    pub fn at(folder: impl Into<PathBuf>) -> Store {
        Store {
            cache: Cache(folder.into()),
            computer: None,
            observer: Box::new(|_| ()),
            of_engines: Mutex::default(),
        }
    }

    /// Lets it ask Docker, Podman and registries, unless the computer has `STORMGLASS_OFFLINE=1`.
    #[must_use]
    pub fn online(self, computer: Computer) -> Store {
        Store { computer: Some(computer), ..self }
    }

    /// Reports its progress to a function, which gets `None` at the end of each stage.
    #[must_use]
    pub fn observed(self, observer: impl Fn(Option<Progress>) + Send + Sync + 'static) -> Store {
        Store { observer: Box::new(observer), ..self }
    }

    /// The folder of its cache.
    pub fn folder(&self) -> &Path {
        &self.cache.0
    }

    /// The image at a [path](is_path) from `folder`. For another name, the first of these: the image that was
    /// [loaded](Store::load) under it, that of Docker or Podman, the cached one, and that of its registry.
    ///
    /// # Errors
    ///
    /// If no source has it, or it is invalid. Also if it may not be the latest build: two of the first three sources
    /// differ, or the engine from which it was copied does not answer.
    pub fn get(&self, name: &str, folder: &Path) -> Result<Image> {
        self.find(name, folder, true).map_err(|error| error.about(name))
    }

    /// Like [`get`](Store::get), but asks no registry.
    ///
    /// # Errors
    ///
    /// The same.
    pub fn get_local(&self, name: &str, folder: &Path) -> Result<Image> {
        self.find(name, folder, false).map_err(|error| error.about(name))
    }

    /// The image with this [ID](Image::id), if the cache has had it under this name, or if the name's repository has it
    /// at this [digest](Image::registry_digest). So an untrusted ID cannot select an unrelated image.
    pub fn earlier(
        &self,
        name: &str,
        folder: &Path,
        id: &str,
        digest: Option<&str>,
    ) -> Option<Image> {
        let versions = self.cache.names().remove(&key(name, folder).ok()?).unwrap_or_default();
        let cached = versions
            .into_iter()
            .find(|it| it.id.as_str() == id)
            .and_then(|it| self.open(name, it).ok());
        cached.or_else(|| self.at_digest(name, folder, digest?).filter(|it| it.id() == id))
    }

    /// The image for this processor that the name's repository has at this [digest](Image::registry_digest).
    #[doc(hidden)]
    pub fn at_digest(&self, name: &str, folder: &Path, digest: &str) -> Option<Image> {
        let pinned = Reference::parse(name).ok()?.at(Digest::parse(digest)?);
        let image = self.get(&pinned.to_string(), folder).ok()?;
        Some(Image { name: name.to_owned(), ..image })
    }

    /// Renews a name from Docker or Podman, or else from its registry.
    ///
    /// # Errors
    ///
    /// If none of them has the image, or it is invalid.
    pub fn pull(&self, name: &str) -> Result<Image> {
        let pull = || {
            let reference = Reference::parse(name)?;
            self.of_engines().clear();
            let answers = self.answers(&reference);
            match self.of_engine(&reference, &answers, true)? {
                Some(version) => self.adopt(name, &reference, version),
                None => self.open(name, self.of_registry(&reference, &answers.failures)?),
            }
        };
        pull().map_err(|error| error.about(name))
    }

    /// Adds the images of an OCI layout or an archive under their own names, or its only image under this one.
    ///
    /// # Errors
    ///
    /// If an image is invalid, or has no name.
    pub fn load(&self, path: &Path, name: Option<&str>) -> Result<Vec<Image>> {
        let shown = path.display().to_string();
        let load = || {
            let writer = self.writer(&shown)?;
            let (mut all, mut loaded) = (read(path, &writer)?, Vec::new());
            // An archive cannot prove that it has the image of a digest.
            all.iter_mut().for_each(|image| image.names.retain(|name| !name.contains('@')));
            if let Some(name) = name {
                all = vec![Packed { names: vec![name.to_owned()], ..single(all)? }];
            }
            for (image, name) in
                all.iter().flat_map(|it| it.names.iter().map(move |name| (it, name)))
            {
                let name = Reference::parse(name).map_err(|error| error.about(name))?.to_string();
                let version = Version::new(writer.add(image)?, Origin::Loaded);
                writer.name(&name, &version)?;
                loaded.push(self.open(&name, version)?);
            }
            match loaded.is_empty() {
                true => Err(Error::new("its image has no name; give it one with --name")),
                false => Ok(loaded),
            }
        };
        load().map_err(|error| error.about(&shown))
    }

    /// The cached images, in the order of their names.
    pub fn list(&self) -> Vec<Cached> {
        self.cache.list().into_iter().map(|(_, image)| image).collect()
    }

    /// Removes images. Returns the removed ones, and those that stay because a process uses them.
    ///
    /// # Errors
    ///
    /// If a name is unknown, or the cache cannot be changed.
    pub fn prune(&self, choice: Prune) -> Result<(Vec<Cached>, Vec<Cached>)> {
        let writer = self.writer("images")?;
        let mut chosen = self.cache.list();
        match choice {
            Prune::Unused(time) => {
                writer.remove_downloads()?;
                chosen.retain(|(_, it)| {
                    it.names.is_empty() || it.used.elapsed().unwrap_or_default() >= time
                });
            }
            Prune::Named(names) => {
                let fits = |name: &String, (id, image): &(Digest, Cached)| {
                    let digits = name.trim_start_matches("sha256:");
                    digits.len() >= 12 && id.hex().starts_with(digits)
                        || key(name, ".".as_ref()).is_ok_and(|key| image.names.contains(&key))
                };
                if let Some(name) =
                    names.iter().find(|name| !chosen.iter().any(|it| fits(name, it)))
                {
                    return Err(Error::missing(
                        "the cache lacks it; `stormglass images` lists all names",
                    )
                    .about(name));
                }
                chosen.retain(|it| names.iter().any(|name| fits(name, it)));
            }
        }
        let (mut removed, mut used) = (Vec::new(), Vec::new());
        for (id, image) in chosen {
            if writer.remove(&id)? { removed.push(image) } else { used.push(image) }
        }
        Ok((removed, used))
    }

    fn find(&self, name: &str, folder: &Path, pulls: bool) -> Result<Image> {
        let key = key(name, folder)?;
        if is_path(name) {
            return self.open(name, self.of_path(name, &key, &folder.join(name))?);
        }
        let reference = Reference::parse(name)?;
        let refusals = match self.local(name, &reference, pulls)? {
            Ok(image) => return Ok(image),
            Err(refusals) => refusals,
        };
        let is_archive = [".tar", ".tgz", ".gz", ".xz", ".zst"].iter().any(|it| name.ends_with(it));
        match pulls {
            _ if is_archive && folder.join(name).is_file() => {
                Err(Error::missing("begin the path of an archive with ./"))
            }
            true => self.open(name, self.of_registry(&reference, &refusals)?),
            false => Err(self.missing(&refusals)),
        }
    }

    fn of_path(&self, name: &str, key: &str, path: &Path) -> Result<Version> {
        // Opening a named pipe would wait for ever.
        if fs::metadata(path).is_ok_and(|it| !it.is_file() && !it.is_dir()) {
            return Err(archive::no_archive());
        }
        let origin = Origin::Path(stamp(path));
        if let Some(same) = self.current(key).filter(|it| it.origin == origin) {
            return Ok(same);
        }
        let writer = self.writer(name)?;
        let version = Version::new(writer.add(&single(read(path, &writer)?)?)?, origin);
        writer.name(key, &version).map(|()| version)
    }

    fn of_registry(&self, reference: &Reference, refusals: &[String]) -> Result<Version> {
        let computer = self.reachable().ok_or_else(|| self.missing(refusals))?;
        let key = reference.to_string();
        let writer = self.writer(&key)?;
        let version = registry::pull(computer, reference, &writer)
            .map_err(|error| error.with_remarks(refusals))?;
        writer.name(&key, &version).map(|()| version)
    }

    fn missing(&self, refusals: &[String]) -> Error {
        let remedy = match (&self.computer, self.reachable()) {
            (None, _) => {
                "run `stormglass images pull NAME` with the same STORMGLASS_CACHE".to_owned()
            }
            (_, None) => format!("unset {OFFLINE}"),
            _ => "build it with `docker build -t NAME FOLDER`".to_owned(),
        };
        Error::missing(format!(
            "the cache lacks this image; {remedy}, or add it with `stormglass images load FILE`"
        ))
        .with_remarks(refusals)
    }

    fn reachable(&self) -> Option<&Computer> {
        self.computer.as_ref().filter(|it| it.is_online())
    }

    fn of_engines(&self) -> MutexGuard<'_, BTreeMap<String, Answers>> {
        self.of_engines.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn writer<'w>(&'w self, image: &'w str) -> Result<Writer<'w>> {
        self.cache.writer(Reporter { image, observer: &*self.observer })
    }

    fn current(&self, key: &str) -> Option<Version> {
        self.cache.names().remove(key)?.pop().filter(|it| self.cache.open(&it.id).is_some())
    }

    fn open(&self, name: &str, version: Version) -> Result<Image> {
        let unpacked = self
            .cache
            .open(&version.id)
            .ok_or_else(|| Error::new("it was just pruned; try again"))?;
        Ok(Image { name: name.to_owned(), version, unpacked: unpacked.into(), engine: None })
    }
}

/// The one spelling of a name.
fn key(name: &str, folder: &Path) -> Result<String> {
    match is_path(name) {
        true => {
            Ok(std::path::absolute(folder.join(name))?.components().as_path().display().to_string())
        }
        false => Ok(Reference::parse(name)?.to_string()),
    }
}

/// A text that changes whenever an archive does, or the index of a layout.
fn stamp(path: &Path) -> String {
    let file = fs::metadata(path).map(|it| (it.ino(), it.len(), it.ctime(), it.ctime_nsec()));
    let indexes =
        archive::INDEXES.map(|name| path.join(name)).into_iter().filter(|it| it.is_file());
    let indexes = indexes.flat_map(File::open).flat_map(crate::streams::document);
    format!("{:?} {}", file.ok(), Digest::of(&Vec::from_iter(indexes).concat()))
}

/// The images of a layout, of an archive, or of a pipe.
fn read(path: &Path, writer: &Writer) -> Result<Vec<Packed>> {
    let file =
        File::open(path).map_err(|error| Error::missing(format!("{error}; check the path")))?;
    let (metadata, mut file) = (file.metadata()?, BufReader::new(file));
    if metadata.is_dir() || metadata.is_file() && !is_compressed(file.fill_buf()?) {
        return archive::images(path);
    }
    let (plain, meter) =
        (writer.work.join("plain.tar"), writer.reporter.begin(Stage::Fetching, metadata.len()));
    io::copy(
        &mut Budget::of_image().bound(decompressed(metered(file, &meter))?),
        &mut File::create(&plain)?,
    )
    .map_err(|error| match error.kind() {
        io::ErrorKind::UnexpectedEof => archive::truncated(),
        _ => error.into(),
    })?;
    archive::images(&plain)
}

fn single(images: Vec<Packed>) -> Result<Packed> {
    <[_; 1]>::try_from(images).map(|[image]| image).map_err(|all| {
        let count = all.len();
        Error::new(format!("it has {count} images; add them with `stormglass images load FILE`, and use their own names"))
    })
}
