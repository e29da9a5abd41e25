//! The identity of the running program. In another build, a seed may be another run.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, OnceLock, PoisonError};

/// On Linux the very file that is running, even if another one has been built in its place since.
pub(crate) fn this_program() -> io::Result<PathBuf> {
    let running = Path::new("/proc/self/exe");
    if running.exists() { Ok(running.to_owned()) } else { std::env::current_exe() }
}

/// The digest of a program that has read its scenarios from files.
static EXTENDED: Mutex<Option<&'static str>> = Mutex::new(None);

/// The length and the checksum of the running program, or `unknown` if it cannot be read. The checksum of the
/// manifests that it has read follows.
pub fn build_digest() -> &'static str {
    EXTENDED.lock().unwrap_or_else(PoisonError::into_inner).unwrap_or_else(program_digest)
}

/// Counts the files that define scenarios to the build, so that checkpoints, parts and workers of other
/// versions of them are not mixed.
pub fn extend_build(content: &[u8]) {
    let digest = format!("{}-{:08x}", program_digest(), crc32fast::hash(content));
    *EXTENDED.lock().unwrap_or_else(PoisonError::into_inner) = Some(digest.leak());
}

/// The advice for results of another digest, if only their manifests differ from those of this process.
pub(crate) fn other_manifests(digest: &str) -> Option<&'static str> {
    let theirs = digest.strip_prefix(program_digest())?;
    let has_own = build_digest() != program_digest();
    Some(match (theirs.starts_with('-'), has_own) {
        (true, false) => "was run with a manifest; name it with --manifest FILE",
        (true, true) => {
            "was run with other manifests, or before a change of one or of a file that it names; give the \
             same --manifest, or run the part again"
        }
        (false, true) if theirs.is_empty() => "was run without a manifest; leave out --manifest",
        (false, _) => return None,
    })
}

fn program_digest() -> &'static str {
    static DIGEST: OnceLock<String> = OnceLock::new();
    DIGEST.get_or_init(|| digest().unwrap_or_else(|_| "unknown".to_owned()))
}

fn digest() -> io::Result<String> {
    let mut program = File::open(this_program()?)?;
    let (mut hasher, mut length) = (crc32fast::Hasher::new(), 0);
    let mut block = vec![0; 1 << 16];
    loop {
        match program.read(&mut block)? {
            0 => return Ok(format!("{length}-{:08x}", hasher.finalize())),
            read => {
                hasher.update(&block[..read]);
                length += read;
            }
        }
    }
}
