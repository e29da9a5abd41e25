use std::io;
use std::path::PathBuf;

use stormglass_simulator::internal::is_disk_full;

use crate::files::limits::{LARGEST, MOST_DEVIATIONS};
use crate::text::escape::shown;

/// An error in reading, writing or using a log. Its message names the file, the place and what to
/// do.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LogError {
    /// The file system returned an error.
    #[error("{path}: {source}{}", if is_disk_full(source) { "; free some space" } else { "" })]
    File {
        /// Its path.
        path: PathBuf,
        /// The error of the file system.
        source: io::Error,
    },
    /// The path leads to a folder, a pipe or a device.
    #[error("{path}: is not a regular file")]
    NoFile {
        /// Its path.
        path: PathBuf,
    },
    /// The path is a dangling link.
    #[error("{path}: is a link that leads nowhere")]
    LostLink {
        /// Its path.
        path: PathBuf,
    },
    /// The file is empty.
    #[error("{path}: the file is empty; a log begins with '{{' or with the bytes STORMGLS")]
    Empty {
        /// Its path.
        path: PathBuf,
    },
    /// The log exceeds the maximum size.
    #[error(
        "{path}: the log is too large: the limits are {bytes} bytes and {deviations} deviations", bytes = LARGEST, deviations = MOST_DEVIATIONS
    )]
    TooLarge {
        /// Its path.
        path: PathBuf,
    },
    /// The file is too long for its kind.
    #[error("{path}: longer than {most} bytes, which is too long for {wanted}")]
    TooLong {
        /// Its path.
        path: PathBuf,
        /// The expected kind of file.
        wanted: &'static str,
        /// The limit.
        most: u64,
    },
    /// The file is of another kind.
    #[error("{path}: this is {found}, not {wanted}")]
    Foreign {
        /// Its path.
        path: PathBuf,
        /// The kind of the file.
        found: &'static str,
        /// The expected kind of file.
        wanted: &'static str,
    },
    /// A newer program wrote the log.
    #[error("{path}: format {format}, and this program reads up to {known}; use a newer one")]
    Newer {
        /// Its path.
        path: PathBuf,
        /// Its format.
        format: u32,
        /// The newest format that this program reads.
        known: u32,
    },
    /// The content is invalid.
    #[error("{path}: {place}: {problem}")]
    Malformed {
        /// Its path.
        path: PathBuf,
        /// The place in the file.
        place: String,
        /// The error at this place.
        problem: String,
    },
    /// The name of the file selects no known form.
    #[error("{path}: name it .json (for people) or .bin (compact)")]
    UnknownForm {
        /// Its path.
        path: PathBuf,
    },
    /// The log is compact, and only its own scenario can read its requests.
    #[error(
        "{path}: a compact log with requests, which only the program of its scenario can read; use that \
         program, or let it convert the log to .json"
    )]
    NeedsScenario {
        /// Its path.
        path: PathBuf,
    },
    /// The last step of the log's run never returns, so that it cannot be replayed in this process.
    #[error(
        "{path}: its last step never returns; replay it by the command or by its test, which do that \
         in another process"
    )]
    NeverReturns {
        /// Its path.
        path: PathBuf,
    },
    /// With today's code, the log's run comes to a step that never returns.
    #[error(
        "{path}: its replay did not finish, so its violation may still be there; fix this first: {detail}", detail = shown(detail)
    )]
    Unfinished {
        /// Its path.
        path: PathBuf,
        /// The node, its input and the symptom.
        detail: String,
    },
}
