//! OCI layouts and the archives of `docker save`, each as a folder or as a tar file.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read, Seek as _, SeekFrom};
use std::ops::Range;
use std::path::{Path, PathBuf};

use serde::Deserialize;

use crate::digest::Digest;
use crate::error::{Error, Result};
use crate::limits;
use crate::oci::{self, Description, Document};
use crate::streams::{Budget, document};
use crate::tree::resolve;

const OCI_INDEX: &str = "index.json";
const DOCKER_INDEX: &str = "manifest.json";
pub(crate) const INDEXES: [&str; 2] = [DOCKER_INDEX, OCI_INDEX];

/// The unit of tar files, in bytes.
const BLOCK: u64 = 512;

/// A part of a real file.
pub(crate) struct Blob {
    pub(crate) file: PathBuf,
    pub(crate) range: Range<u64>,
}

impl Blob {
    pub(crate) fn length(&self) -> u64 {
        self.range.end - self.range.start
    }

    pub(crate) fn open(&self) -> io::Result<impl Read + use<>> {
        let mut file = File::open(&self.file)?;
        file.seek(SeekFrom::Start(self.range.start))?;
        Ok(file.take(self.length()))
    }
}

/// An image whose layers are on this computer.
pub(crate) struct Packed {
    pub(crate) names: Vec<String>,
    pub(crate) description: Description,
    pub(crate) layers: Vec<Blob>,
}

/// The images of a folder, or of a tar file without compression. There is at least one.
pub(crate) fn images(path: &Path) -> Result<Vec<Packed>> {
    let archive =
        Archive { path, members: (!path.is_dir()).then(|| Members::of(path)).transpose()? };
    let listed = match INDEXES.map(|index| archive.find(index).is_ok()) {
        // Docker's own list has only the platform of the computer that has saved it.
        [true, true] => archive.of_docker().or_else(|error| archive.of_layout().or(Err(error))),
        [true, false] => archive.of_docker(),
        [false, true] => archive.of_layout(),
        [false, false] => Err(no_archive()),
    };
    // Some tools omit the blocks that end an archive, so their lack only explains another error.
    let is_open_ended = archive.members.as_ref().is_some_and(|it| it.is_open_ended);
    let listed = listed.map_err(|error| if is_open_ended { truncated() } else { error })?;
    let mut images = Vec::<Packed>::new();
    for image in listed {
        match images.iter_mut().find(|it| it.description.id == image.description.id) {
            Some(same) => same.names.extend(image.names),
            None => images.push(image),
        }
    }
    Ok(images)
}

pub(crate) fn no_archive() -> Error {
    Error::new(
        "this is no OCI layout and no archive of images; write one with `docker save IMAGE -o FILE`",
    )
}

pub(crate) fn truncated() -> Error {
    Error::damaged("the archive ends early, so its copy or download was interrupted")
}

struct Archive<'a> {
    path: &'a Path,
    /// `None` for a folder.
    members: Option<Members>,
}

/// The content of a tar file.
#[derive(Default)]
struct Members {
    files: BTreeMap<PathBuf, Range<u64>>,
    /// Docker writes a link for a layer that occurs twice.
    links: BTreeMap<PathBuf, PathBuf>,
    /// No block of zeros follows the last member.
    is_open_ended: bool,
}

impl Members {
    fn of(path: &Path) -> Result<Members> {
        let (mut members, header) = (Members::default(), Budget::of_document());
        let mut archive = tar::Archive::new(header.bound_file(File::open(path)?));
        let length = fs::metadata(path)?.len();
        for (number, entry) in archive.entries_with_seek()?.enumerate() {
            let entry = entry.map_err(|error| match number {
                0 => no_archive(),
                _ if !length.is_multiple_of(BLOCK) => truncated(),
                _ => error.into(),
            })?;
            if number == limits::MEMBERS {
                return Err(Error::too_large(format_args!("{number} files in an archive")));
            }
            header.set(limits::DOCUMENT);
            let (name, start) = (resolve(&entry.path()?, |_| None)?, entry.raw_file_position());
            let rest =
                length.checked_sub(start.saturating_add(entry.size())).ok_or_else(truncated)?;
            members.is_open_ended = rest < BLOCK;
            if let Some(target) = entry.link_name()? {
                let folder = name.parent().filter(|_| entry.header().entry_type().is_symlink());
                let target = resolve(&folder.unwrap_or("".as_ref()).join(target), |_| None)?;
                members.links.insert(name, Path::new("/").join(target));
            } else {
                members.files.insert(name, start..start.saturating_add(entry.size()));
            }
        }
        Ok(members)
    }
}

impl Archive<'_> {
    fn find(&self, name: &str) -> Result<Blob> {
        let (file, range) = match &self.members {
            Some(Members { files, links, .. }) => {
                let name = resolve(name.as_ref(), |path| links.get(path).cloned())?;
                (self.path.to_owned(), files.get(&name).cloned())
            }
            // Build tools link blobs into a layout. Their digests are checked in any case.
            None => {
                let file = self.path.join(resolve(name.as_ref(), |_| None)?);
                let range =
                    fs::metadata(&file).ok().filter(|it| it.is_file()).map(|it| 0..it.len());
                (file, range)
            }
        };
        Ok(Blob { file, range: range.ok_or_else(|| Error::damaged(format!("it lacks {name}")))? })
    }

    fn read(&self, name: &str) -> Result<Vec<u8>> {
        document(self.find(name)?.open()?)
    }

    fn of_layout(&self) -> Result<Vec<Packed>> {
        let name = |digest: &Digest| format!("blobs/sha256/{}", digest.hex());
        let read = |digest: &Digest| {
            let bytes = self.read(&name(digest))?;
            digest.check(&Digest::of(&bytes)).map(|()| bytes)
        };
        let index: Document = oci::parse(&self.read(OCI_INDEX)?, OCI_INDEX)?;
        each(index.fitting()?, |entry| {
            let (config, layers) = oci::follow(read(&entry.digest)?, read)?;
            Ok(Packed {
                names: Vec::from_iter(entry.name().cloned()),
                description: Description::read(read(&config)?)?.with_layers(layers.len())?,
                layers: layers
                    .iter()
                    .map(|it| self.find(&name(&it.digest)))
                    .collect::<Result<_>>()?,
            })
        })
    }

    fn of_docker(&self) -> Result<Vec<Packed>> {
        #[derive(Deserialize)]
        #[serde(rename_all = "PascalCase")]
        struct Saved {
            config: String,
            repo_tags: Option<Vec<String>>,
            layers: Option<Vec<String>>,
        }
        each(oci::parse(&self.read(DOCKER_INDEX)?, DOCKER_INDEX)?, |saved: Saved| {
            let layers = saved.layers.unwrap_or_default();
            let description =
                Description::read(self.read(&saved.config)?)?.with_layers(layers.len())?;
            if let Some(digest) = saved.config.split(['/', '.', ':']).find_map(Digest::from_hex) {
                digest.check(&description.id)?;
            }
            let layers = layers.iter().map(|name| self.find(name)).collect::<Result<_>>()?;
            Ok(Packed { names: saved.repo_tags.unwrap_or_default(), description, layers })
        })
    }
}

fn each<T>(entries: Vec<T>, read: impl Fn(T) -> Result<Packed>) -> Result<Vec<Packed>> {
    match entries.len() {
        0 => Err(Error::damaged("it lists no image")),
        1..=limits::IMAGES => entries.into_iter().map(read).collect(),
        _ => Err(Error::too_large(format_args!("{} images in an archive", limits::IMAGES))),
    }
}
