//! Learns from Cargo and Go how they would start their test programs.
//!
//! Both can start each program through another one, here a script that only takes notes. So they read their own flags and
//! configuration, and choose the programs, arguments, working folders and variables as they always do.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use super::super::native::no_temporary;
use crate::problem::Problem;

/// The start of one test program.
pub(super) struct Record {
    pub(super) working_folder: PathBuf,
    pub(super) words: Vec<String>,
    /// The variables that differ from those of this process.
    pub(super) variables: BTreeMap<String, String>,
    /// The copy of a program of Go.
    pub(super) copy: PathBuf,
}

/// Writes the script. Returns the command that starts it.
pub(super) fn install(scratch: &Path) -> Result<String, Problem> {
    let script = scratch.join("record.sh");
    fs::write(&script, include_str!("record.sh")).map_err(|error| no_temporary(&error))?;
    // The runners split this command at spaces.
    match script.to_str().filter(|path| !path.contains(char::is_whitespace)) {
        Some(path) => Ok(format!("/bin/sh {path}")),
        None => Err(no_temporary(&io::Error::other("its path is no single word"))),
    }
}

/// The notes of the script, sorted by their folders and programs.
pub(super) fn records(scratch: &Path) -> Result<Vec<Record>, Problem> {
    let read_all = || {
        let mut all = Vec::new();
        for entry in fs::read_dir(scratch)? {
            let entry = entry?;
            if entry.file_name().as_encoded_bytes().starts_with(b"record-") {
                all.push(read(&entry.path())?);
            }
        }
        Ok(all)
    };
    let mut all = read_all().map_err(|error| no_temporary(&error))?;
    all.sort_by_key(|record| (record.working_folder.clone(), record.words.clone()));
    Ok(all)
}

fn read(folder: &Path) -> io::Result<Record> {
    let texts = |name| {
        let bytes = fs::read(folder.join(name))?;
        let text = String::from_utf8_lossy(&bytes);
        io::Result::Ok(Vec::from_iter(text.split_terminator('\0').map(str::to_owned)))
    };
    let added = |variable: &String| {
        let (name, value) = variable.split_once('=')?;
        let is_own = std::env::var_os(name).is_some_and(|own| own.to_string_lossy() == value);
        (!is_own).then(|| (name.to_owned(), value.to_owned()))
    };
    Ok(Record {
        working_folder: fs::read_link(folder.join("folder"))?,
        words: texts("words")?,
        variables: texts("variables")?.iter().filter_map(added).collect(),
        copy: folder.join("program"),
    })
}
