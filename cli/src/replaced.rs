//! Checks of output files that the user names, which may exist already.

use std::io::Read;
use std::path::Path;

use stormglass_replay::RawLog;

use crate::problem::Problem;
use crate::session::Session;

/// The name that stands for standard output.
pub(crate) const STDOUT: &str = "-";

/// Kind of an output file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Log,
    /// HTML or SVG.
    Page,
    /// Table of planted bugs.
    Table,
    JUnit,
    Sarif,
    /// A HAR file.
    #[cfg(feature = "manifests")]
    Recording,
}

/// First line of the table of planted bugs.
pub(crate) const TABLE: &str = "# Planted bugs\n";
/// First characters of a JUnit report.
const XML: &str = "<?xml";

/// Checks that a file can be written, following links, before any work is done. An existing file of
/// another kind is refused: it was probably named by mistake. `option` is the option that named it.
pub(crate) fn check(path: &Path, kind: Kind, option: &str) -> Result<(), Problem> {
    let shown = path.display();
    if path == Path::new(STDOUT) {
        return Err(Problem::new(format!(
            "{option} {shown}: this option cannot write to standard output; name a file"
        )));
    }
    Session::probe_file(path, option)?;
    match is_of(path, kind) {
        true => Ok(()),
        false => {
            let kind = match kind {
                Kind::Log => "replay log",
                Kind::Page => "HTML or SVG file",
                Kind::Table => "table of planted bugs",
                Kind::JUnit => "JUnit report",
                Kind::Sarif => "SARIF file",
                #[cfg(feature = "manifests")]
                Kind::Recording => "recording",
            };
            Err(Problem::new(format!(
                "{shown}: this file exists and is no {kind}; name another file with {option}, or remove \
                 this one"
            )))
        }
    }
}

/// True if the file does not exist, is empty, or is of this kind.
fn is_of(path: &Path, kind: Kind) -> bool {
    let mut start = Vec::new();
    let read = std::fs::File::open(path)
        .and_then(|file| file.take(TABLE.len() as u64).read_to_end(&mut start));
    match kind {
        _ if read.is_err() || start.is_empty() => true,
        Kind::Log => RawLog::open(path).is_ok(),
        Kind::Page => start.trim_ascii_start().starts_with(b"<"),
        Kind::Table => start == TABLE.as_bytes(),
        Kind::JUnit => start.starts_with(XML.as_bytes()),
        Kind::Sarif => {
            path.extension().is_some_and(|it| it == "sarif")
                || start.starts_with(b"{\n  \"$schema\"")
        }
        #[cfg(feature = "manifests")]
        Kind::Recording => start.windows(5).any(|key| key == b"\"log\""),
    }
}
