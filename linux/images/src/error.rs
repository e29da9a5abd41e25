use std::path::Path;
use std::{fmt, io};

pub(crate) type Result<T, E = Error> = std::result::Result<T, E>;

/// An image that cannot be used. Its text names the image and the remedy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    problem: String,
    kind: Kind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Missing,
    /// The text has no remedy yet, since that depends on the source.
    Damaged,
    Other,
}

/// The remedy for a damaged file of the user.
const REBUILD: &str = "build or save the image again";

impl Error {
    pub(crate) fn new(problem: impl Into<String>) -> Error {
        Error { problem: problem.into(), kind: Kind::Other }
    }

    pub(crate) fn missing(problem: impl Into<String>) -> Error {
        Error { problem: problem.into(), kind: Kind::Missing }
    }

    pub(crate) fn damaged(problem: impl fmt::Display) -> Error {
        Error { problem: excerpt(&problem.to_string()), kind: Kind::Damaged }
    }

    /// Gives the error of a damaged image this remedy. Other errors have their own.
    pub(crate) fn if_damaged(self, remedy: &str) -> Error {
        match self.kind {
            Kind::Damaged => Error::new(format!("{}; {remedy}", self.problem)),
            _ => self,
        }
    }

    pub(crate) fn too_large(limit: impl fmt::Display) -> Error {
        Error::new(format!("it exceeds the limit of {limit}; use a smaller image"))
    }

    pub(crate) fn too_many_bytes() -> Error {
        Error::too_large(format_args!("{} GiB", crate::limits::BYTES >> 30))
    }

    /// Converts an error of a file or folder of the cache.
    pub(crate) fn of_cache(path: &Path) -> impl Fn(io::Error) -> Error + Copy {
        move |error| Error::unwritable(&error).about(path.display())
    }

    fn unwritable(error: &io::Error) -> Error {
        Error::new(format!(
            "{error}; make room with `stormglass images prune`, or set STORMGLASS_CACHE to another folder"
        ))
    }

    /// Puts its subject before the text.
    pub(crate) fn about(self, subject: impl fmt::Display) -> Error {
        Error { problem: format!("{}: {}", excerpt(&subject.to_string()), self.problem), ..self }
    }

    /// Adds the failures of other sources.
    pub(crate) fn with_remarks(self, remarks: &[String]) -> Error {
        let mut error = self.if_damaged(REBUILD);
        error.problem.extend(remarks.iter().map(|remark| format!(" ({remark})")));
        error
    }

    /// True if no source has the image.
    pub fn is_missing(&self) -> bool {
        self.kind == Kind::Missing
    }
}

/// Converts an error while an image is read or unpacked.
impl From<io::Error> for Error {
    fn from(error: io::Error) -> Error {
        use io::ErrorKind::{QuotaExceeded, StorageFull};
        match error.downcast() {
            Ok(own) => own,
            Err(error) if matches!(error.kind(), StorageFull | QuotaExceeded) => {
                Error::unwritable(&error)
            }
            Err(error) => Error::damaged(error),
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.clone().if_damaged(REBUILD).problem)
    }
}

impl std::error::Error for Error {}

/// The beginning of an untrusted text, without control characters.
pub(crate) fn excerpt(text: &str) -> String {
    let mut letters = text.trim().chars().map(|it| if it.is_control() { ' ' } else { it });
    let start = String::from_iter(letters.by_ref().take(300));
    if letters.next().is_some() { start + "…" } else { start }
}
