use std::fmt;
use std::path::{Path, PathBuf};

/// A manifest that cannot be used. Its text names the file, the line and the remedy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    file: PathBuf,
    line: Option<usize>,
    pub(crate) problem: String,
}

impl Error {
    pub(crate) fn new(file: &Path, line: Option<usize>, problem: impl Into<String>) -> Error {
        Error { file: file.to_owned(), line, problem: problem.into() }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.file.display())?;
        if let Some(line) = self.line {
            write!(formatter, ":{line}")?;
        }
        write!(formatter, ": {}", self.problem)
    }
}

impl std::error::Error for Error {}

/// Longer names are not compared with others, which would take long.
const LONGEST_COMPARED: usize = 100;

/// The remedy for a name that is none of `all`: the nearest one, or the whole list.
pub(crate) fn remedy(name: &str, all: &[&str]) -> String {
    match nearest(name, all).first() {
        Some(nearest) => format!("did you mean `{nearest}`?"),
        None => format!("use one of: {}", all.join(", ")),
    }
}

/// The names that resemble one, the nearest first.
pub(crate) fn nearest<'a>(name: &str, all: &[&'a str]) -> Vec<&'a str> {
    let comparable = all.iter().filter(|_| name.len() <= LONGEST_COMPARED);
    let rated =
        comparable.map(|known| (strsim::normalized_damerau_levenshtein(name, known), *known));
    let mut near = Vec::from_iter(rated.filter(|(similarity, _)| *similarity >= 0.5));
    near.sort_by(|(one, _), (other, _)| one.total_cmp(other));
    near.into_iter().rev().map(|(_, known)| known).collect()
}

/// The beginning of a user's text, for a message.
pub(crate) fn excerpt(text: &str, letters: usize) -> String {
    match text.char_indices().nth(letters) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// Shortens a text whose end matters most, such as a traceback.
pub(crate) fn without_middle(text: &str, letters: usize) -> String {
    let end = text.char_indices().rev().nth(letters * 3 / 4).map_or(0, |(at, _)| at);
    excerpt(&text[..end], letters / 4) + &text[end..]
}
