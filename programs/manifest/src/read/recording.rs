//! Opens a HAR file with its attachments, or the archive in which Playwright saves both.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Read};
use std::path::{Component, Path};

use flate2::read::DeflateDecoder;
use rawzip::{CompressionMethod, ZipArchive};
use stormglass_decoders::secrets::add_secret;
use stormglass_flows::{Exchanges, Flow, secret_values};
use stormglass_http::har::{self, Entries, LARGEST};

use super::env_file::text_of;
use crate::Error;

const TOO_LARGE: &str =
    "the recording is too large; record a shorter flow, or save it without images";

pub(crate) struct Recording {
    pub(crate) flow: Flow,
    pub(crate) checksum: u32,
    pub(crate) secrets: BTreeSet<String>,
}

/// Reads the recording of a flow. All outputs hide its secrets from now on.
pub(crate) fn flow(name: &str, file: &Path) -> Result<Recording, Error> {
    let (entries, checksum) = open(file)?;
    let exchanges = Exchanges::of(entries);
    let secrets = hide_secrets(&exchanges);
    let flow =
        Flow::recorded(name, exchanges).map_err(|it| Error::new(file, None, it.to_string()))?;
    Ok(Recording { flow, checksum, secrets })
}

/// Reads a recording of outside calls. All outputs hide its secrets from now on.
pub(super) fn calls(file: &Path) -> Result<Entries, Error> {
    let (entries, _) = open(file)?;
    hide_secrets(&Exchanges::of(entries.clone()));
    Ok(entries)
}

fn hide_secrets(exchanges: &Exchanges) -> BTreeSet<String> {
    let secrets = secret_values(exchanges);
    secrets.iter().for_each(|it| add_secret(it));
    secrets
}

/// The entries of a recording, and its checksum.
fn open(file: &Path) -> Result<(Entries, u32), Error> {
    let (wrong, mut room) = (|problem: String| Error::new(file, None, problem), LARGEST);
    let is_archive = file.extension().is_some_and(|it| it.eq_ignore_ascii_case("zip"));
    let packed = is_archive.then(|| unpack(file)).transpose();
    let packed =
        packed.map_err(|it| wrong(format!("the archive cannot be read: {it}; save it again")))?;
    let text = match packed.as_ref().map(|all| all.iter().find(|(name, _)| name.ends_with(".har")))
    {
        Some(Some((_, bytes))) => String::from_utf8_lossy(bytes).into_owned(),
        Some(None) => {
            return Err(wrong("the archive has no HAR file; save one with `recordHar`".to_owned()));
        }
        None => text_of(file, LARGEST, TOO_LARGE)?,
    };
    let mut checksum = crc32fast::Hasher::new();
    checksum.update(text.as_bytes());
    let entries = har::read_with(&text, &mut |name| {
        let bytes = match &packed {
            Some(all) => read_within(&all.get(name).ok_or("the archive lacks it")?[..], &mut room),
            None if Path::new(name).components().all(|it| matches!(it, Component::Normal(_))) => {
                File::open(file.with_file_name(name)).and_then(|it| read_within(it, &mut room))
            }
            None => return Err("it lies outside of the recording's folder".to_owned()),
        };
        bytes.inspect(|it| checksum.update(it)).map_err(|it| it.to_string())
    });
    let entries = entries
        .and_then(|it| if room == 0 { Err(TOO_LARGE.to_owned()) } else { Ok(it) })
        .map_err(wrong)?;
    Ok((entries, checksum.finalize()))
}

/// Reads to the end, and takes the bytes off the room that is left.
fn read_within(source: impl Read, room: &mut usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    *room -= source.take(*room as u64).read_to_end(&mut bytes)?;
    if *room == 0 { Err(io::Error::other(TOO_LARGE)) } else { Ok(bytes) }
}

/// The files of an archive by their names.
fn unpack(file: &Path) -> Result<BTreeMap<String, Vec<u8>>, Box<dyn std::error::Error>> {
    let archive = ZipArchive::from_slice(read_within(File::open(file)?, &mut { LARGEST })?)?;
    let (mut entries, mut files, mut room) = (archive.entries(), BTreeMap::new(), LARGEST);
    while let Some(entry) = entries.next_entry()? {
        let stored = archive.get_entry(entry.wayfinder())?;
        let content: Box<dyn Read> = match entry.compression_method() == CompressionMethod::DEFLATE
        {
            true => Box::new(DeflateDecoder::new(stored.data())),
            false => Box::new(stored.data()),
        };
        let name = String::from_utf8_lossy(entry.file_path().as_ref()).into_owned();
        files.insert(name, read_within(stored.verifying_reader(content), &mut room)?);
    }
    Ok(files)
}
