//! The traces that the copies of a [kept start](super::kept) have made.
//!
//! The log, the summary and the page of a failure need the trace of one run, each in another process.

use std::fs::File;
use std::io::Write as _;

use crate::dynamic::runs::Traced;

/// No further trace is kept once the file has so many bytes.
const MOST_BYTES: u64 = 32 << 20;

/// A file without a name, which all copies inherit. Each line has a seed, a plan and the trace of their whole run.
pub(super) struct Traces(Option<File>);

impl Traces {
    /// Without a temporary folder, each run is made again.
    pub(super) fn new() -> Traces {
        Traces(tempfile::Builder::new().append(true).tempfile().ok().map(|it| it.into_file()))
    }

    pub(super) fn get(&self, seed: u64, plan: &str) -> Option<Traced> {
        let (text, key) = (String::from_utf8(content(self.0.as_ref()?)?).ok()?, key(seed, plan));
        text.lines().find_map(|line| serde_json::from_str(line.strip_prefix(&key)?).ok())
    }

    pub(super) fn add(&self, seed: u64, plan: &str, traced: &Traced) -> Option<()> {
        let mut file =
            self.0.as_ref().filter(|it| it.metadata().is_ok_and(|it| it.len() < MOST_BYTES))?;
        let line = format!("\n{}{}", key(seed, plan), serde_json::to_string(traced).ok()?);
        file.write_all(line.as_bytes()).ok()
    }
}

fn key(seed: u64, plan: &str) -> String {
    format!("{seed} {plan:?} ")
}

/// Reads a file without its position, which the copies share.
#[cfg(unix)]
fn content(file: &File) -> Option<Vec<u8>> {
    let mut bytes = vec![0; file.metadata().ok()?.len() as usize];
    std::os::unix::fs::FileExt::read_exact_at(file, &mut bytes, 0).ok().map(|()| bytes)
}

#[cfg(not(unix))]
fn content(_: &File) -> Option<Vec<u8>> {
    None
}
