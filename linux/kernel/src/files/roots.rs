//! Appends a certificate to each bundle of root certificates that a node reads. The real file stays as it is.
//!
//! Many libraries bring their own bundle, and obey no variable. A bundle is known by its content alone.

use std::fs::{self, File};
use std::io::{Read as _, Seek as _, SeekFrom};
use std::ops::RangeInclusive;
use std::path::Path;

use super::lower::{Body, Lower};

const END: &[u8] = b"-----END CERTIFICATE-----";

/// The chain of a server has fewer certificates than this, and must stay as it is.
const FEWEST_ROOTS: usize = 8;

/// The lengths that a bundle can have.
const LENGTHS: RangeInclusive<u64> = 4 << 10..=4 << 20;

/// Appends a certificate to a real file, if that is a bundle.
pub(super) fn extend(file: &mut Lower, certificate: &str) {
    if let Body::RealFile(real) = &file.body
        && LENGTHS.contains(&file.stat.length)
        && let Some(bundle) = bundle(real)
    {
        let text = [&bundle[..], b"\n", certificate.as_bytes()].concat();
        (file.stat.length, file.body) = (text.len() as u64, Body::Text(text[..].into()));
    }
}

/// The content of a bundle. It ends with a certificate, unlike source code that quotes some. So the end of most files
/// is all that must be read.
fn bundle(real: &Path) -> Option<Vec<u8>> {
    let (mut file, mut tail) = (File::open(real).ok()?, [0; 64]);
    file.seek(SeekFrom::End(-(tail.len() as i64))).ok()?;
    file.read_exact(&mut tail).ok()?;
    tail.trim_ascii_end().ends_with(END).then_some(())?;
    let content = fs::read(real).ok()?;
    let ends = content.split(|byte| *byte == b'\n').filter(|line| line.starts_with(END));
    (ends.count() >= FEWEST_ROOTS).then_some(content)
}
