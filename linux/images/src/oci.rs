//! The documents of the OCI image format. Those of Docker's schema 2 have the same keys.

use std::collections::BTreeMap;
use std::fmt;

use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::digest::Digest;
use crate::error::{Error, Result, excerpt};
use crate::{Config, limits};

/// Most indexes above a manifest.
const DEEPEST: usize = 4;

/// The name that images have for this processor.
pub(crate) const ARCHITECTURE: &str = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };

/// True for both names of this processor, such as `amd64` and `x86_64`.
pub fn is_own_architecture(name: &str) -> bool {
    [ARCHITECTURE, std::env::consts::ARCH].contains(&name)
}

pub(crate) fn parse<T: DeserializeOwned>(bytes: &[u8], kind: &str) -> Result<T> {
    serde_json::from_slice(bytes)
        .map_err(|error| Error::damaged(format!("its {kind} is invalid: {error}")))
}

/// A reference to a document or a layer.
#[derive(Clone, Deserialize)]
pub(crate) struct Descriptor {
    pub(crate) digest: Digest,
    #[cfg(feature = "registries")]
    pub(crate) size: u64,
    platform: Option<Platform>,
    annotations: Option<BTreeMap<String, String>>,
}

impl Descriptor {
    /// The name of its image. A tag alone is none.
    pub(crate) fn name(&self) -> Option<&String> {
        let keys = ["io.containerd.image.name", "org.opencontainers.image.ref.name"];
        keys.iter()
            .find_map(|key| self.annotations.as_ref()?.get(*key))
            .filter(|it| it.contains([':', '/']))
    }
}

#[derive(Clone, Deserialize)]
struct Platform {
    os: String,
    architecture: String,
    variant: Option<String>,
}

impl Platform {
    fn fits(&self) -> bool {
        self.os == "linux" && is_own_architecture(&self.architecture)
    }
}

impl fmt::Display for Platform {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.os, self.architecture)
    }
}

fn other_platforms<'p>(all: impl IntoIterator<Item = &'p Platform>) -> Error {
    // Attestations have the system `unknown`.
    let all =
        Vec::from_iter(all.into_iter().filter(|it| it.os != "unknown").map(Platform::to_string));
    match all.is_empty() {
        true => Error::damaged("it lists no image"),
        false => Error::new(format!(
            "it is only for {}, and this computer needs linux/{ARCHITECTURE}; use an image for that, or build it with --platform linux/{ARCHITECTURE}",
            excerpt(&all.join(", "))
        )),
    }
}

/// An index or a manifest.
#[derive(Deserialize)]
pub(crate) struct Document {
    #[serde(rename = "schemaVersion")]
    schema: Option<u32>,
    manifests: Option<Vec<Descriptor>>,
    config: Option<Descriptor>,
    layers: Option<Vec<Descriptor>>,
}

impl Document {
    /// The entries of an index that may be for this computer, from the one that needs the fewest instructions.
    pub(crate) fn fitting(&self) -> Result<Vec<&Descriptor>> {
        let all = self.manifests.iter().flatten();
        let mut fitting =
            Vec::from_iter(all.clone().filter(|it| it.platform.iter().all(Platform::fits)));
        fitting
            .sort_by_key(|it| (it.platform.is_none(), it.platform.as_ref().map(|it| &it.variant)));
        match fitting.is_empty() {
            true => Err(other_platforms(all.flat_map(|it| &it.platform))),
            false => Ok(fitting),
        }
    }
}

/// Follows indexes to the manifest for this computer. Returns the digest of its configuration, and its layers.
pub(crate) fn follow(
    mut bytes: Vec<u8>,
    mut read: impl FnMut(&Digest) -> Result<Vec<u8>>,
) -> Result<(Digest, Vec<Descriptor>)> {
    for _ in 0..=DEEPEST {
        match parse(&bytes, "manifest")? {
            Document { schema: Some(1), .. } => {
                return Err(Error::new(
                    "its manifest has the obsolete schema 1; use a newer tag, or convert it with `skopeo copy --format oci`",
                ));
            }
            Document { config: Some(config), layers, .. } => {
                return Ok((config.digest, layers.unwrap_or_default()));
            }
            index => bytes = read(&index.fitting()?[0].digest)?,
        }
    }
    Err(Error::damaged("its indexes are nested too deeply"))
}

/// The checked configuration of an image.
pub(crate) struct Description {
    pub(crate) id: Digest,
    pub(crate) bytes: Vec<u8>,
    pub(crate) config: Config,
    /// The digests of the layers after their decompression.
    pub(crate) layers: Vec<Digest>,
}

impl Description {
    pub(crate) fn read(bytes: Vec<u8>) -> Result<Description> {
        #[derive(Deserialize)]
        struct Written {
            config: Option<Config>,
            rootfs: Layers,
        }
        #[derive(Deserialize)]
        struct Layers {
            diff_ids: Option<Vec<Digest>>,
        }
        let platform: Platform = parse(&bytes, "configuration")?;
        if !platform.fits() {
            return Err(other_platforms([&platform]));
        }
        let Written { config, rootfs } = parse(&bytes, "configuration")?;
        let layers = rootfs.diff_ids.unwrap_or_default();
        if layers.len() > limits::LAYERS {
            return Err(Error::too_large(format_args!("{} layers", limits::LAYERS)));
        }
        Ok(Description {
            id: Digest::of(&bytes),
            bytes,
            config: config.unwrap_or_default(),
            layers,
        })
    }

    /// Fails unless its manifest has as many layers.
    pub(crate) fn with_layers(self, count: usize) -> Result<Description> {
        match self.layers.len() == count {
            true => Ok(self),
            false => Err(Error::damaged(
                "its manifest and its configuration have different numbers of layers",
            )),
        }
    }
}
