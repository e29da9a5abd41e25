use std::fmt;
use std::hash::{Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::Config;
use crate::cache::{Origin, Unpacked, Version};
use crate::digest::Digest;
use crate::engine::Engine;
use crate::tree::{Access, resolve_in};

/// An unpacked image. It is not pruned while a copy of this value exists.
#[derive(Clone)]
pub struct Image {
    pub(crate) name: String,
    pub(crate) version: Version,
    pub(crate) unpacked: Arc<Unpacked>,
    /// The engine that has just confirmed it.
    pub(crate) engine: Option<Engine>,
}

/// The source of an image.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Source {
    /// Its name is the path of an OCI layout or an archive.
    Path,
    /// It was [loaded](crate::Store::load).
    Loaded,
    /// Docker has it under this name now.
    Docker,
    /// Podman has it under this name now.
    Podman,
    /// It is an earlier copy from Docker or Podman, which were not asked.
    Cache,
    /// It was pulled from its registry, now or earlier.
    Registry,
}

impl Image {
    /// The name under which it was requested or loaded.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The digest of its configuration, such as `sha256:4f…`. It is the same from each source.
    pub fn id(&self) -> &str {
        self.version.id.as_str()
    }

    /// The digest under which its registry has it, if a store has pulled it.
    pub fn registry_digest(&self) -> Option<&str> {
        self.version.digest.as_ref().map(Digest::as_str)
    }

    /// Its source, which is not part of its ID.
    pub fn source(&self) -> Source {
        match (&self.version.origin, self.engine) {
            (Origin::Path(_), _) => Source::Path,
            (Origin::Loaded, _) => Source::Loaded,
            (Origin::Registry, _) => Source::Registry,
            (Origin::Engine(_), Some(Engine::Docker)) => Source::Docker,
            (Origin::Engine(_), Some(Engine::Podman)) => Source::Podman,
            (Origin::Engine(_), None) => Source::Cache,
        }
    }

    /// The real folder with its files. Its links may point anywhere, so read them by [`real_path`](Image::real_path).
    pub fn root(&self) -> &Path {
        &self.unpacked.root
    }

    /// The defaults of its containers.
    pub fn config(&self) -> &Config {
        &self.unpacked.config
    }

    /// The real path of one of its files or folders, if that exists. Links are resolved within the image.
    pub fn real_path(&self, path: impl AsRef<Path>) -> Option<PathBuf> {
        Some(self.root().join(resolve_in(self.root(), path.as_ref()).ok()?))
            .filter(|it| it.exists())
    }

    /// Absolute paths with their users, groups and permissions. All others belong to root, and have their real
    /// permissions.
    pub fn owners(&self) -> impl Iterator<Item = (&str, u32, u32, u32)> {
        let owners = self.unpacked.summary.owners.iter();
        owners.map(|(path, &Access(user, group, mode))| (&**path, user, group, mode))
    }
}

/// Its ID stands for its content, wherever that has come from.
impl Hash for Image {
    fn hash<H: Hasher>(&self, into: &mut H) {
        let Image { name, version: _, unpacked: _, engine: _ } = self;
        (name, self.id()).hash(into);
    }
}

impl fmt::Debug for Image {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} ({})", self.name, self.id())
    }
}
