//! Recognizes the runtimes of sanitizers, and reads their reports.

use std::borrow::Cow;

/// The beginnings of the names of shared runtimes.
const LIBRARIES: [&str; 5] =
    ["libasan.so", "libtsan.so", "liblsan.so", "libubsan.so", "libclang_rt."];
/// Number of bytes after which a report is cut off.
const MOST_BYTES: usize = 16 << 10;
/// Number of bytes of a write in which a report can begin.
const LONGEST_HEADLINE: usize = 1024;

/// A finding of a sanitizer.
pub struct Report {
    /// The kind of the bug, such as `heap-buffer-overflow` or `data race`.
    pub kind: String,
    /// The path of the executable.
    pub program: String,
    /// Its lines.
    pub text: String,
    /// The beginning of its last write. Empty if it has only one.
    end: &'static str,
}

impl Report {
    /// An empty report, if this write of a program begins one.
    pub fn begun_by(write: &[u8], program: &[u8]) -> Option<Report> {
        let beginning = text_of(write, LONGEST_HEADLINE);
        let (kind, end) = headline(&beginning)?;
        let program = String::from_utf8_lossy(program).into_owned();
        Some(Report { kind: kind.to_owned(), program, text: String::new(), end })
    }

    /// Adds a write. Returns true if that completes the report.
    pub fn add(&mut self, write: &[u8]) -> bool {
        self.text += &text_of(write, MOST_BYTES);
        write.starts_with(self.end.as_bytes()) || self.text.len() > MOST_BYTES
    }
}

fn text_of(write: &[u8], most: usize) -> Cow<'_, str> {
    String::from_utf8_lossy(&write[..write.len().min(most)])
}

/// The kind of the report that a write begins, and the beginning of its last write.
fn headline(text: &str) -> Option<(&str, &'static str)> {
    let line = text.lines().next()?;
    if line == "WARNING: DATA RACE" {
        return Some(("data race", "=========="));
    }
    if let Some((place, _)) = line.split_once(": runtime error: ") {
        // The column tells it from a panic that a Go program logs with its line or its time.
        let [column, line, file] = Vec::from_iter(place.rsplitn(3, ':'))[..] else { return None };
        let is_place = [line, column].iter().all(|number| number.parse::<u32>().is_ok())
            && !file.ends_with(char::is_numeric)
            && !file.contains(':');
        return is_place.then_some(("undefined behavior", ""));
    }
    let line = line.strip_prefix("==").and_then(|rest| rest.rsplit("==").next()).unwrap_or(line);
    let (tool, finding) = line
        .strip_prefix("ERROR: ")
        .or(line.strip_prefix("WARNING: "))?
        .split_once("Sanitizer: ")?;
    let kind = finding.split(['(', ':']).next()?.split(" on ").next()?.split(" 0x").next()?;
    (!tool.contains(' ')).then_some((kind.trim().trim_start_matches("detected "), "SUMMARY: "))
}

/// True for the path of a sanitizer's shared library.
pub fn is_runtime(path: &[u8]) -> bool {
    let name = path.rsplit(|byte| *byte == b'/').next().unwrap_or_default();
    LIBRARIES.iter().any(|library| name.starts_with(library.as_bytes()))
}
