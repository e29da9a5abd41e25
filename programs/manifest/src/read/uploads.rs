//! The files that written flows send.

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use stormglass_http::har::LARGEST;

use crate::error::excerpt;

#[derive(Default)]
pub(super) struct Uploads {
    /// Each with its checksum.
    pub(super) files: Vec<(PathBuf, u32)>,
    /// The number of their bytes.
    size: usize,
}

impl Uploads {
    /// Reads a file from the folder of its flow. The error is the problem with its remedy.
    pub(super) fn read(&mut self, folder: &Path, name: &str) -> Result<Vec<u8>, String> {
        let (path, name) = (folder.join(name), excerpt(name, 200));
        // Reading a pipe might never end.
        if !path.is_file() {
            return Err(format!(
                "there is no file `{name}`; write its path from the folder of this file, or give its content as `value`"
            ));
        }
        let (room, mut bytes) = (LARGEST - self.size, Vec::new());
        File::open(&path)
            .and_then(|file| file.take(room as u64 + 1).read_to_end(&mut bytes))
            .map_err(|error| format!("`{name}`: {error}; check the file"))?;
        if bytes.len() > room {
            let most = LARGEST >> 20;
            return Err(format!(
                "with `{name}`, the flows send over {most} MiB of files; use smaller ones"
            ));
        }
        self.size += bytes.len();
        self.files.push((path, crc32fast::hash(&bytes)));
        Ok(bytes)
    }
}
