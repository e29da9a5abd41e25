//! Opens the file of a manifest, and checks its size and its encoding.

use std::fs::{self, File};
use std::io::Read;
use std::path::Path;

use crate::images::Images;
use crate::{Error, Manifest, compose};

/// Largest manifest, in bytes.
const LARGEST: usize = 64 * 1024;

impl Manifest {
    /// Reads a manifest, or a Compose file if the name ends with `.yaml` or `.yml`. Its paths are relative to its folder.
    ///
    /// # Errors
    ///
    /// If the file cannot be read, or is no valid manifest.
    pub fn open(file: &Path) -> Result<Manifest, Error> {
        Manifest::open_with(file, Images::default())
    }

    pub(crate) fn open_with(file: &Path, images: Images) -> Result<Manifest, Error> {
        let unreadable = |error| {
            let remedy = "check the path; `stormglass new NAME --executables` writes an example";
            Error::new(file, None, format!("{error}; {remedy}"))
        };
        // Opening a named pipe would wait for ever.
        if !fs::metadata(file).map_err(unreadable)?.is_file() {
            return Err(Error::new(file, None, "is no regular file; name a stormglass.toml"));
        }
        let mut bytes = Vec::new();
        let opened = File::open(file).map_err(unreadable)?;
        opened.take(compose::LARGEST as u64 + 1).read_to_end(&mut bytes).map_err(unreadable)?;
        let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty());
        Manifest::parse_with(file, None, &bytes, folder.unwrap_or(Path::new(".")), images)
    }

    /// Reads a manifest whose paths are relative to `folder`. `file` is its name in errors and logs.
    ///
    /// # Errors
    ///
    /// If it is no valid manifest.
    pub fn parse(file: &Path, bytes: &[u8], folder: &Path) -> Result<Manifest, Error> {
        Manifest::parse_with(file, None, bytes, folder, Images::default())
    }

    /// `name` is that of the file in its folder, if `file` does not end with it.
    pub(crate) fn parse_with(
        file: &Path,
        name: Option<&str>,
        bytes: &[u8],
        folder: &Path,
        images: Images,
    ) -> Result<Manifest, Error> {
        let name = &*name
            .map_or_else(|| file.file_name().unwrap_or_default().to_string_lossy(), Into::into);
        let (largest, problem) = match compose::is_compose(name.as_ref()) {
            true => (compose::LARGEST, compose::TOO_LARGE),
            false => (LARGEST, "a manifest has at most 64 KiB; move long texts to files"),
        };
        if bytes.len() > largest {
            return Err(Error::new(file, None, problem));
        }
        let text = stormglass_replay::internal::unicode(bytes.to_vec()).map_err(|before| {
            let line = before.matches('\n').count() + 1;
            Error::new(file, Some(line), "the text is not UTF-8; save the file in that encoding")
        })?;
        let folder = fs::canonicalize(folder).map_err(|error| {
            Error::new(file, None, format!("its folder cannot be read: {error}; check the path"))
        })?;
        super::manifest(
            file,
            name,
            &text.trim_start_matches('\u{feff}').replace("\r\n", "\n"),
            folder,
            images,
        )
    }
}
