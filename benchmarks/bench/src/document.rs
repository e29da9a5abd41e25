//! Writes figures into a document, between two marker lines; the other text stays.

use std::path::{Path, PathBuf};

/// The marker lines before and after the figures.
const MARKERS: [&str; 2] = [
    "<!-- written by stormglass-bench: begin -->\n",
    "<!-- written by stormglass-bench: end -->\n",
];

/// A document with the markers.
pub struct Document {
    path: PathBuf,
    /// Text up to the first marker, and with it.
    before: String,
    /// Text from the second marker on.
    after: String,
}

impl Document {
    /// Reads a document. This is done before measuring, so that a wrong path does not cost hours.
    pub fn open(path: &Path) -> Result<Self, String> {
        let text = std::fs::read_to_string(path)
            .map_err(|error| format!("{}: {error}", path.display()))?;
        let (before, _, after) = split(&text).ok_or_else(|| {
            let [begin, end] = MARKERS;
            format!(
                "{}: add the two lines between which the figures go:\n{begin}{end}",
                path.display()
            )
        })?;
        Ok(Document { path: path.to_owned(), before: before.to_owned(), after: after.to_owned() })
    }

    /// Writes the document with these figures.
    pub fn write(&self, figures: &str) -> Result<(), String> {
        stormglass_replay::write_whole(&self.path, self.with(figures).as_bytes())
            .map_err(|error| error.to_string())
    }

    fn with(&self, figures: &str) -> String {
        format!("{}\n{figures}\n{}", self.before, self.after)
    }
}

/// The text up to the figures, the figures, and the text after them. The markers belong to the
/// text.
fn split(text: &str) -> Option<(&str, &str, &str)> {
    let [begin, end] = MARKERS;
    let start = text.find(begin)? + begin.len();
    let stop = start + text[start..].find(end)?;
    Some((&text[..start], &text[start..stop], &text[stop..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_text_between_the_markers_is_replaced() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("page.md");
        let [begin, end] = MARKERS;
        let page = |figures: &str| format!("# Title\n\n{begin}{figures}{end}\nMore text\n");
        std::fs::write(&path, page("old\n")).expect("the folder is writable");
        for _ in 0..2 {
            let document = Document::open(&path).expect("it has markers");
            document.write("new\n").expect("the folder is writable");
            let written = std::fs::read_to_string(&path).expect("it was written");
            assert_eq!(written, page("\nnew\n\n"));
        }
        std::fs::write(&path, "no markers").expect("the folder is writable");
        let error = Document::open(&path).err().expect("it has no markers");
        assert!(error.contains(begin), "{error}");
    }

    #[test]
    fn the_readme_has_every_row() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/README.md");
        let text = std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{path}: {error}"));
        let (_, figures, _) = split(&text).expect("it has markers");
        for name in crate::report::names() {
            assert!(
                figures.contains(&name),
                "benchmarks/bench/README.md lacks {name}; update it with\n    \
                 cargo run --release -p stormglass-bench -- --write benchmarks/bench/README.md"
            );
        }
    }
}
