//! The errors of the driver.

use alloc::string::String;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::path::PathBuf;

use rand::rngs::SysError;

use crate::{FlushError, NodeId};

/// The reason why a node cannot start or had to end.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum DriverError {
    /// The node cannot listen at its address.
    #[error("cannot listen at {address}: {source}; choose an address of this host and a free port")]
    Listen {
        /// The address.
        address: SocketAddr,
        /// The error of the operating system.
        source: io::Error,
    },
    /// A basic network operation failed.
    #[error("cannot use the network: {0}")]
    Network(#[source] io::Error),
    /// The operating system provides no random numbers.
    #[error("the operating system provides no random numbers: {0}")]
    Entropy(#[source] SysError),
    /// The operating system cannot start another thread.
    #[error("cannot start a thread: {0}; raise the limit on threads or memory")]
    Thread(#[source] io::Error),
    /// The directory of the data file does not exist.
    #[error("the directory of the data file {} does not exist; create it first", path.display())]
    NoDirectory {
        /// The data file.
        path: PathBuf,
    },
    /// Another node is using the data file.
    #[error(
        "the data file {} is in use by a node that is still running; stop that node, or give this \
         one a file of its own",
        path.display()
    )]
    Locked {
        /// The data file.
        path: PathBuf,
    },
    /// The operating system refused to read or write a file.
    #[error("cannot {action} {}: {source}; check the path, its permissions and the space on the disk", path.display())]
    File {
        /// The attempted operation.
        action: &'static str,
        /// The data file, one next to it, or a file for TLS.
        path: PathBuf,
        /// The error of the operating system.
        source: io::Error,
    },
    /// The file is not a data file, or its header is damaged.
    #[error(
        "{} has no valid data file header; check the path, or restore the file from a backup",
        path.display()
    )]
    NotData {
        /// The data file.
        path: PathBuf,
    },
    /// The file was written by another version of this crate.
    #[error(
        "the data file {} has format version {found}, and this program reads version {supported}; \
         run the program that wrote it",
        path.display()
    )]
    Version {
        /// The data file.
        path: PathBuf,
        /// The version of the file.
        found: u32,
        /// The version that this crate reads.
        supported: u32,
    },
    /// The file belongs to another node.
    #[error(
        "the data file {} belongs to node {found}, not to node {expected}; give each node a file \
         of its own",
        path.display()
    )]
    OtherNode {
        /// The data file.
        path: PathBuf,
        /// The node that the file belongs to.
        found: NodeId,
        /// The node that was started.
        expected: NodeId,
    },
    /// A durable record is damaged, and the machine refuses to start without it.
    #[error(
        "the data file {} is damaged at byte {offset}, among records that were durable; restore \
         it from a backup, or remove it and let the node join as a new one if its protocol allows \
         that",
        path.display()
    )]
    Corrupt {
        /// The data file.
        path: PathBuf,
        /// Offset of the damaged record in bytes.
        offset: u64,
    },
    /// A crash has torn the last record, and the machine refuses to start without it.
    #[error(
        "the data file {} ends in a torn record at byte {offset}, and the machine does not start \
         without it; restore the file from a backup, or remove it and let the node join as a new \
         one if its protocol allows that",
        path.display()
    )]
    Torn {
        /// The data file.
        path: PathBuf,
        /// Offset of the torn record in bytes.
        offset: u64,
    },
    /// A record is intact, but has not the type of this machine's records.
    #[error(
        "the record at byte {offset} of the data file {} is intact but not of this machine's type \
         ({reason}); run the version of the program that wrote it",
        path.display()
    )]
    Foreign {
        /// The data file.
        path: PathBuf,
        /// Offset of the record in bytes.
        offset: u64,
        /// The reason why it cannot be decoded.
        reason: String,
    },
    /// A message or a record cannot be encoded.
    #[error("a {what} of the machine has no encoding ({reason}); correct its `Serialize`")]
    Encode {
        /// `"message"` or `"record"`.
        what: &'static str,
        /// The reason.
        reason: String,
    },
    /// A record exceeds the maximum length.
    #[error(
        "the machine wrote a record of {length} bytes, and {} is the most; let it write smaller \
         records",
        u32::MAX
    )]
    RecordTooLong {
        /// Length of the record in bytes.
        length: usize,
    },
    /// A certificate or a key cannot be used.
    #[error(
        "cannot use {} for TLS: {reason}; create it as the documentation of `Driver::tls` shows",
        path.display()
    )]
    #[non_exhaustive]
    Tls {
        /// The PEM file.
        path: PathBuf,
        /// The reason.
        reason: String,
    },
}

impl DriverError {
    /// Converts the error of a flush for [`Machine::flush_failed`](crate::Machine::flush_failed).
    pub(super) fn as_flush_error(&self) -> FlushError {
        match self {
            DriverError::File { source, .. } => match source.kind() {
                ErrorKind::StorageFull | ErrorKind::QuotaExceeded => FlushError::Full,
                _ => FlushError::Io,
            },
            _ => FlushError::Io,
        }
    }
}

/// The machine has stopped.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("the machine has stopped; `Running::stop` returns the reason")]
pub struct Stopped;

/// The reason why a request gets no response. The request may have taken effect.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RequestError {
    /// The machine has stopped.
    #[error("{}", Stopped)]
    Stopped,
    /// The driver has forgotten the request, since 65,536 later ones are open.
    #[error(
        "the machine has not responded, and too many later requests are open; send fewer requests \
         at a time"
    )]
    Evicted,
}

impl From<Stopped> for RequestError {
    fn from(Stopped: Stopped) -> RequestError {
        RequestError::Stopped
    }
}
