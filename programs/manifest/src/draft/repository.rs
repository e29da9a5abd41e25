//! The files of a repository that may belong to its application.

use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, File};
use std::io::Read;
use std::path::Path;

use super::process::has_word;
use crate::read::env_file;

/// Most folders that are searched.
const FOLDERS: usize = 5_000;

/// Words in the names of files and folders that belong to other applications.
const FOREIGN: [&str; 3] = ["example", "examples", "vendor"];
const TESTS_AND_DOCS: [&str; 4] = ["test", "tests", "conftest", "docs"];

pub(super) struct Repository<'r> {
    pub(super) folder: &'r Path,
    /// Relative paths, which need no quotes in a shell. Those nearer to the top come first.
    pub(super) files: Vec<String>,
}

impl Repository<'_> {
    pub(super) fn at(folder: &Path) -> Repository<'_> {
        Repository::of(folder, |name| is_own(name) && !has_word(name, &TESTS_AND_DOCS))
    }

    /// Also has tests and documents, and recordings of any name, which may need quotes.
    pub(super) fn with_tests(folder: &Path) -> Repository<'_> {
        Repository::of(folder, |name| is_own(name) || name.ends_with(".har"))
    }

    fn of(folder: &Path, is_wanted: fn(&str) -> bool) -> Repository<'_> {
        let (mut files, mut folders) = (Vec::new(), VecDeque::from([String::new()]));
        for _ in 0..FOLDERS {
            let Some(parent) = folders.pop_front() else { break };
            let entries = fs::read_dir(folder.join(&parent)).into_iter().flatten().flatten();
            let mut entries = Vec::from_iter(entries.filter_map(|it| {
                Some((it.file_name().into_string().ok()?, it.file_type().ok()?.is_dir()))
            }));
            let is_installed = |name: &str| {
                ["pyvenv.cfg", "conda-meta"].contains(&name) || name.ends_with(".dist-info")
            };
            if !parent.is_empty() && entries.iter().any(|(name, _)| is_installed(name)) {
                continue;
            }
            entries.sort();
            for (name, is_folder) in entries.into_iter().filter(|(name, _)| is_wanted(name)) {
                match is_folder {
                    true => folders.push_back(format!("{parent}{name}/")),
                    false => files.push(format!("{parent}{name}")),
                }
            }
        }
        Repository { folder, files }
    }

    pub(super) fn has(&self, file: &str) -> bool {
        self.folder.join(file).is_file()
    }

    /// The text of a file, which is empty if it cannot be read.
    pub(super) fn read(&self, file: &str) -> String {
        self.read_start(file, usize::MAX)
    }

    /// Like `read`, but only up to so many bytes.
    pub(super) fn read_start(&self, file: &str, most: usize) -> String {
        let mut bytes = Vec::new();
        if let Some(Ok(file)) = self.has(file).then(|| File::open(self.folder.join(file))) {
            file.take(most as u64).read_to_end(&mut bytes).ok();
        }
        String::from_utf8_lossy(&bytes).trim_start_matches('\u{feff}').to_owned()
    }

    /// The variables in the `.env` of a folder, up to its first error.
    pub(super) fn variables(&self, folder: &str) -> BTreeMap<String, String> {
        let (file, mut all) = (format!("{folder}.env"), Vec::new());
        if self.has(&file) {
            env_file::read(&self.folder.join(file), &mut all).ok();
        }
        all.into_iter().collect()
    }

    /// The folders with a file of this name. Each is empty, or ends with a slash.
    pub(super) fn folders_with(&self, name: &str) -> impl Iterator<Item = &str> {
        let folders = self.files.iter().filter_map(move |file| file.strip_suffix(name));
        folders.filter(|folder| folder.is_empty() || folder.ends_with('/'))
    }
}

fn is_own(name: &str) -> bool {
    name.chars().all(|letter| letter.is_alphanumeric() || "_-.".contains(letter))
        && !name.starts_with(['.', '-'])
        && !["node_modules", "__pycache__", "build", "dist", "target"].contains(&name)
        && !has_word(name, &FOREIGN)
}
