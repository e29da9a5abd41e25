use alloc::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::hex;
use crate::member::MemberId;

/// The BLAKE3 hash that names a blob. In JSON a list of 32 numbers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ContentHash(pub [u8; 32]);

impl ContentHash {
    /// The hash of these bytes.
    pub fn of(bytes: &[u8]) -> ContentHash {
        ContentHash(*blake3::hash(bytes).as_bytes())
    }
}

hex::impl_fmt!(ContentHash);

/// The type of a blob, as a hint before it is fetched.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum ContentKind {
    /// The specification of a pod.
    PodSpec,
    /// The data of a config map.
    ConfigMapData,
    /// A chart of Helm.
    HelmChart,
    /// A layer of an image.
    OciLayer,
    /// Anything else.
    #[default]
    Other,
}

/// An advertisement: a member has a blob.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct ContentAdvertisement {
    /// The blob.
    pub hash: ContentHash,
    /// The member.
    pub holder: MemberId,
    /// The type of the blob.
    #[serde(default)]
    pub hint: ContentKind,
}

/// All known holders of a blob.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct ContentLocations {
    /// The blob.
    pub hash: ContentHash,
    /// The members that have it.
    pub holders: BTreeSet<MemberId>,
}
