//! Generated files, and generated sections of documents. Tests compare them with the code, or rewrite
//! them if they are run by `tools/regenerate`.

use std::path::Path;
use std::{env, fs};

/// Advice for a test that has found an outdated file.
const ADVICE: &str = "if the change is intended, run tools/regenerate and review the diff";

/// Compares a generated file with its content, or rewrites it.
///
/// # Panics
///
/// If the file is outdated, or cannot be read or written.
#[track_caller]
pub fn check(path: impl AsRef<Path>, content: &str) {
    check_file(path.as_ref(), content, env::var_os("STORMGLASS_REGENERATE").is_some());
}

/// Compares a generated section of a document with its content, or rewrites it. The section stands
/// between the lines `<!-- NAME: begin -->` and `<!-- NAME: end -->`.
///
/// # Panics
///
/// If the section is missing or outdated, or the document cannot be read or written.
#[track_caller]
pub fn check_section(path: impl AsRef<Path>, name: &str, content: &str) {
    let path = path.as_ref();
    check(path, &with_section(path, &read(path), name, content));
}

#[doc(hidden)]
#[track_caller]
pub fn check_file(path: &Path, content: &str, rewrite: bool) {
    let shown = path.display();
    if rewrite {
        return fs::write(path, content).unwrap_or_else(|error| panic!("{shown}: {error}"));
    }
    let old = if path.exists() { read(path) } else { String::new() };
    if old != content {
        let equal = old.lines().zip(content.lines()).take_while(|(old, new)| old == new).count();
        let line = |text: &str| text.lines().nth(equal).unwrap_or("(the end)").to_owned();
        panic!(
            "{shown}:{}: is outdated; {ADVICE}\n  file: {}\n  code: {}",
            equal + 1,
            line(&old),
            line(content)
        );
    }
}

#[track_caller]
fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The document with another content of a section.
#[doc(hidden)]
#[track_caller]
pub fn with_section(path: &Path, document: &str, name: &str, content: &str) -> String {
    let (begin, end) = (format!("<!-- {name}: begin -->\n"), format!("<!-- {name}: end -->\n"));
    let section = document.split_once(&begin).and_then(|(before, rest)| {
        let (_, after) = rest.split_once(&end)?;
        Some([before, &begin, content, &end, after].concat())
    });
    section.unwrap_or_else(|| panic!("{}: has no section {name:?}", path.display()))
}
