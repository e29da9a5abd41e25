//! The interpreters behind venvs and scripts.

use std::env;
use std::fs::{self, File};
use std::io::{BufRead as _, BufReader, Read as _};
use std::path::{Path, PathBuf};

/// Longest first line of a script, as in Linux.
const LONGEST_LINE: u64 = 256;

/// The folder of the interpreter from which a venv was made, as in PEP 405. `None` for other folders.
pub(super) fn base_of_venv(folder: &Path) -> Option<PathBuf> {
    let text = fs::read_to_string(folder.join("pyvenv.cfg")).ok()?;
    let mut keys = text.lines().filter_map(|line| line.split_once('='));
    keys.find(|(key, _)| key.trim() == "home").map(|(_, value)| value.trim().into())
}

/// True for the folder that `uvx` puts before the user's `PATH`. It has this command, and a Python without packages.
pub(super) fn is_of_uvx(bin: &Path) -> bool {
    let active = env::var_os("VIRTUAL_ENV").and_then(|it| fs::canonicalize(it).ok());
    env::var_os("UV").is_some()
        && env::current_exe().is_ok_and(|command| command.parent() == Some(bin))
        && bin
            .parent()
            .is_some_and(|it| base_of_venv(it).is_some() && active.as_deref() != Some(it))
}

/// The program in the first line of a script.
pub(super) fn interpreter(script: &Path) -> Option<PathBuf> {
    let file = script.is_file().then(|| File::open(script))?.ok()?;
    let line = BufReader::new(file.take(LONGEST_LINE)).lines().next()?.ok()?;
    line.strip_prefix("#!")?
        .split_whitespace()
        .next()
        .filter(|it| it.starts_with('/'))
        .map(Into::into)
}
