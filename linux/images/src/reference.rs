//! The names of images, with Docker's defaults.

use std::fmt;

use crate::digest::Digest;
use crate::error::{Error, Result};

/// The registry of names without one.
pub(crate) const HUB: &str = "docker.io";

/// True if the name of an image is the path of an OCI layout or an archive.
pub fn is_path(name: &str) -> bool {
    name.starts_with(['.', '/'])
}

/// The name of an image in a registry.
#[derive(Clone, Debug)]
pub struct Reference {
    pub(crate) registry: String,
    pub(crate) repository: String,
    pub(crate) tag: String,
    /// Takes the place of the tag.
    pub(crate) digest: Option<Digest>,
}

impl Reference {
    #[doc(hidden)]
    pub fn parse(name: &str) -> Result<Reference> {
        Reference::valid(name).ok_or_else(|| {
            Error::new(
                "this is no name of an image; write one in lower case, such as postgres:15, or a path that begins with ./",
            )
        })
    }

    fn valid(name: &str) -> Option<Reference> {
        let (name, digest) = match name.split_once('@') {
            Some((name, digest)) => (name, Some(Digest::parse(digest)?)),
            None => (name, None),
        };
        let is_host = |first: &str| first.contains(['.', ':']) || first == "localhost";
        let (registry, rest) =
            name.split_once('/').filter(|it| is_host(it.0)).unwrap_or((HUB, name));
        let (path, tag) = rest.split_once(':').unwrap_or((rest, "latest"));
        let is_word = |word: &str, signs: &str| {
            (1..=255).contains(&word.len())
                && !word.starts_with(['.', '-'])
                && word.chars().all(|it| it.is_ascii_alphanumeric() || signs.contains(it))
        };
        let is_valid = is_word(registry, ".-:[]")
            && is_word(tag, "._-")
            && path.split('/').all(|part| is_word(part, "._-") && part == part.to_lowercase());
        let registry = usual_name(registry).to_lowercase();
        let folder = if registry == HUB && !path.contains('/') { "library/" } else { "" };
        let repository = format!("{folder}{path}");
        is_valid.then(|| Reference { registry, repository, tag: tag.to_owned(), digest })
    }

    /// The same repository at a digest.
    pub(crate) fn at(&self, digest: Digest) -> Reference {
        Reference { digest: Some(digest), ..self.clone() }
    }
}

/// The one name of a registry that has several.
pub(crate) fn usual_name(registry: &str) -> &str {
    if matches!(registry, "index.docker.io" | "registry-1.docker.io") { HUB } else { registry }
}

/// The short form, as `docker images` prints it.
impl fmt::Display for Reference {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Reference { registry, repository, tag, digest } = self;
        match repository.split_once('/').filter(|_| registry == HUB) {
            Some(("library", name)) if !name.contains('/') => write!(formatter, "{name}"),
            Some((user, _)) if !user.contains('.') && user != "localhost" => {
                write!(formatter, "{repository}")
            }
            _ => write!(formatter, "{registry}/{repository}"),
        }?;
        match digest {
            Some(digest) => write!(formatter, "@{digest}"),
            None => write!(formatter, ":{tag}"),
        }
    }
}
