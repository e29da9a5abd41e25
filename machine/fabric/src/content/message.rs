use alloc::collections::BTreeSet;
use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Kind, NodeId};

use super::hash::ContentHash;

/// A message of the content plane.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum ContentMessage {
    /// Advertises all blobs of the sender.
    Have {
        /// The sender's life.
        life: u64,
        /// Number of the advertisement in this life.
        sequence: u64,
        /// The blobs.
        hashes: BTreeSet<ContentHash>,
    },
    /// Asks for a blob.
    Want(ContentHash),
    /// Sends a blob.
    Blob {
        /// The requested hash.
        hash: ContentHash,
        /// The content.
        bytes: Arc<[u8]>,
    },
    /// The sender does not have the blob.
    Missing(ContentHash),
}

impl Kind for ContentMessage {
    #[inline]
    fn kind(&self) -> &'static str {
        match self {
            ContentMessage::Have { .. } => "Have",
            ContentMessage::Want(_) => "Want",
            ContentMessage::Blob { .. } => "Blob",
            ContentMessage::Missing(_) => "Missing",
        }
    }

    fn plane(&self) -> &'static str {
        "gossip"
    }
}

/// A request to a node.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize, Kind)]
pub enum ContentRequest {
    /// Stores a blob.
    Put(Arc<[u8]>),
    /// Reads a blob.
    Get(ContentHash),
    /// Sets the references of the committed shape.
    Refer(BTreeSet<ContentHash>),
    /// Reads the errors since the last such request.
    Errors,
}

/// The response to a request.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum ContentResponse {
    /// The blob is durable under this hash.
    Stored(ContentHash),
    /// The content of the blob.
    Found(Arc<[u8]>),
    /// The blob is not here.
    NotHere(ContentHash),
    /// The references are set.
    Referred,
    /// The errors, each once, oldest first.
    Errors(Vec<ContentError>),
    /// The request was refused.
    Refused(ContentError),
}

/// An error of the content plane.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize, thiserror::Error)]
pub enum ContentError {
    /// A peer has sent another blob than the requested one.
    #[error("node {peer} sent for {hash} something else")]
    HashMismatch {
        /// The peer.
        peer: NodeId,
        /// The requested hash.
        hash: ContentHash,
    },
    /// No known node has the blob.
    #[error("nobody has {hash}")]
    NoHolder {
        /// The requested hash.
        hash: ContentHash,
    },
    /// A peer has not answered in time.
    #[error("node {peer} did not send {hash} in time")]
    Timeout {
        /// The peer.
        peer: NodeId,
        /// The requested hash.
        hash: ContentHash,
    },
    /// The blob is too large.
    #[error("a blob has at most {limit} bytes, and this one has {bytes}")]
    TooLarge {
        /// Its size.
        bytes: u64,
        /// The maximal size.
        limit: u64,
    },
}

/// The timers of the content plane.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, Kind,
)]
pub enum ContentTimer {
    /// Starts a round of advertising and fetching.
    Sync,
    /// Starts garbage collection.
    Collect,
}

/// A durable record.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum ContentRecord {
    /// The start of a life.
    Life(u64),
    /// A new blob.
    Stored(Arc<[u8]>),
    /// A collected blob.
    Deleted(ContentHash),
}
