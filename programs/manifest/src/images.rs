//! The images of nodes, and their digests in logs.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::OnceLock;

use stormglass_images::{Image, Store};
use stormglass_process::internal::Owners;
use stormglass_process::{Executable, Volume};
use stormglass_replay::RawLog;

use crate::Manifest;
use crate::error::excerpt;

/// These words and the name of an image are the names of two inputs of a log.
const ID: &str = "image";
const DIGEST: &str = "registry digest of";

static STORE: OnceLock<Store> = OnceLock::new();

/// The images of this process. Only the cache and paths have any, unless [`configure_images`] has changed that.
pub fn image_store() -> &'static Store {
    configure_images(|store| store)
}

/// Has an effect only before the first use of the store.
pub fn configure_images(change: impl FnOnce(Store) -> Store) -> &'static Store {
    STORE.get_or_init(|| {
        let cache = stormglass_process::internal::cache_folder();
        change(Store::at(cache.unwrap_or_else(|| ".stormglass-cache".into()).join("images")))
    })
}

/// The images that a replay takes from its log, and not by today's meaning of their names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pinned {
    /// No image.
    None,
    /// Those of registries that are still available. The others are the project's, whose current code is tested.
    Dependencies,
    /// Each image.
    All,
}

/// Finds the images of a manifest, which may be that of a log.
#[derive(Clone, Copy, Default)]
pub(crate) struct Images<'i>(pub(crate) Option<(&'i RawLog, Pinned)>);

impl Images<'_> {
    pub(crate) fn get(self, name: &str, folder: &Path, pulls: bool) -> Result<Image, String> {
        let store = image_store();
        if let Some((log, pinned)) = self.0
            && let [Some(id), digest] =
                [ID, DIGEST].map(|it| log.input(&format!("{it} {name}")).ok().flatten())
            && (pinned == Pinned::All
                || pinned == Pinned::Dependencies && pulls && digest.is_some())
        {
            let (digest, other) = (digest.as_deref().filter(|_| pulls), log.other_processor());
            let earlier = match other {
                Some(_) => digest.and_then(|digest| store.at_digest(name, folder, digest)),
                None => store.earlier(name, folder, &id, digest),
            };
            let image = earlier.map_or_else(|| Images(None).get(name, folder, pulls), Ok)?;
            return match (pinned == Pinned::All && image.id() != id, other) {
                (false, _) => Ok(image),
                (true, Some(other)) => Err(format!(
                    "{name}: the image of the log is for the processor {}; remove --images",
                    excerpt(&other, 40)
                )),
                (true, None) => Err(format!(
                    "{name}: the log needs {}; add it with `stormglass images load FILE`, or remove --images",
                    excerpt(&id, 71)
                )),
            };
        }
        let image = if pulls { store.get(name, folder) } else { store.get_local(name, folder) };
        image.map_err(|error| error.to_string())
    }
}

/// Gives a node the files and the defaults of an image, except for its variables.
pub(crate) fn apply(executable: Executable, image: &Image) -> Executable {
    let (config, mut owners) = (image.config(), Owners::default());
    for (path, user, group, mode) in image.owners() {
        owners.insert(path.as_bytes(), (user, group), mode);
    }
    let user = config.user.as_deref().unwrap_or("0");
    let executable = executable.root(image.root()).owners(owners.into()).user(user);
    let signal = config.stop_signal.as_deref().and_then(stormglass_process::internal::signal_named);
    let executable = signal.into_iter().fold(executable, Executable::stop_signal);
    let is_generated =
        |path: &Path| ["/dev", "/proc", "/sys"].iter().any(|it| path.starts_with(it));
    let volumes =
        config.volumes.iter().map(|it| Path::new("/").join(it)).filter(|it| !is_generated(it));
    volumes.fold(executable, |it, path| it.volume(path, Volume::implied()))
}

impl Manifest {
    /// The images of its nodes, in the order of their names.
    #[doc(hidden)]
    pub fn images(&self) -> impl Iterator<Item = &Image> {
        let all = self.nodes().flat_map(|(_, node)| node.old.as_deref().into_iter().chain([node]));
        let all = all.flat_map(|node| &node.image);
        BTreeMap::from_iter(all.map(|image| (image.name(), image))).into_values()
    }

    pub(crate) fn image_ids(&self) -> impl Iterator<Item = (String, String)> {
        self.images().map(|it| (format!("{ID} {}", it.name()), it.id().to_owned()))
    }

    pub(crate) fn registry_digests(&self) -> impl Iterator<Item = (String, String)> {
        self.images().filter_map(|it| {
            Some((format!("{DIGEST} {}", it.name()), it.registry_digest()?.to_owned()))
        })
    }

    /// Replaces the folders of the cache in a message by the names of their images.
    pub(crate) fn with_image_names(&self, text: &str) -> String {
        self.images().fold(text.to_owned(), |text, image| {
            text.replace(&*image.root().to_string_lossy(), &format!("the image {}", image.name()))
        })
    }
}
