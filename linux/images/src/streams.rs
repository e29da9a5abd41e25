//! Readers that count, bound and decompress bytes.

use std::cell::Cell;
use std::io::{self, BufRead, BufReader, Read};

use flate2::bufread::MultiGzDecoder;
use lzma_rust2::XzReader;
use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};

use crate::error::{Error, Result};
use crate::limits;
use crate::progress::Meter;

/// Passes the length of each read to a function, which may fail it.
struct Counted<R, F>(R, F);

impl<R: Read, F: FnMut(u64) -> Result<()>> Read for Counted<R, F> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.0.read(buffer)?;
        self.1(count as u64).map(|()| count).map_err(io::Error::other)
    }
}

impl<R: io::Seek, F> io::Seek for Counted<R, F> {
    fn seek(&mut self, position: io::SeekFrom) -> io::Result<u64> {
        self.0.seek(position)
    }
}

pub(crate) fn metered(reader: impl Read, meter: &Meter) -> impl Read {
    Counted(reader, |count| {
        meter.set(meter.done() + count);
        Ok(())
    })
}

/// A number of bytes that may still be read.
pub(crate) struct Budget(Cell<u64>, fn() -> Error);

impl Budget {
    pub(crate) fn of_image() -> Budget {
        Budget(limits::BYTES.into(), Error::too_many_bytes)
    }

    /// The budget of data that is held in memory.
    pub(crate) fn of_document() -> Budget {
        let error = || {
            Error::too_large(format_args!(
                "{} MiB for a document or a header",
                limits::DOCUMENT >> 20
            ))
        };
        Budget(limits::DOCUMENT.into(), error)
    }

    pub(crate) fn set(&self, bytes: u64) {
        self.0.set(bytes);
    }

    pub(crate) fn spend(&self, bytes: u64) -> Result<()> {
        self.0.get().checked_sub(bytes).map(|left| self.set(left)).ok_or_else(self.1)
    }

    pub(crate) fn bound(&self, reader: impl Read) -> impl Read {
        Counted(reader, |count| self.spend(count))
    }

    pub(crate) fn bound_file(&self, file: impl Read + io::Seek) -> impl Read + io::Seek {
        Counted(file, |count| self.spend(count))
    }
}

/// Reads all of a small file.
pub(crate) fn document(reader: impl Read) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    Budget::of_document().bound(reader).read_to_end(&mut bytes)?;
    Ok(bytes)
}

enum Compression {
    Bzip2,
    Gzip,
    Xz,
    Zstd,
}

impl Compression {
    /// Detects it by the first bytes, since archives of `docker save` do not declare it.
    fn of(start: &[u8]) -> Option<Compression> {
        match start {
            [b'B', b'Z', b'h', b'1'..=b'9', b'1', b'A', b'Y', ..] => Some(Compression::Bzip2),
            [0x1f, 0x8b, ..] => Some(Compression::Gzip),
            [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => Some(Compression::Xz),
            // The second is a skippable frame.
            [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => {
                Some(Compression::Zstd)
            }
            _ => None,
        }
    }
}

pub(crate) fn is_compressed(start: &[u8]) -> bool {
    Compression::of(start).is_some()
}

pub(crate) fn decompressed<'r>(mut reader: impl Read + 'r) -> Result<Box<dyn Read + 'r>> {
    // One read of a pipe may return fewer bytes.
    let mut start = Vec::new();
    reader.by_ref().take(8).read_to_end(&mut start)?;
    let compression = Compression::of(&start);
    let reader = BufReader::with_capacity(1 << 16, io::Cursor::new(start).chain(reader));
    Ok(match compression {
        Some(Compression::Bzip2) => {
            return Err(Error::new("bzip2 is not supported; use gzip, xz, zstd or no compression"));
        }
        Some(Compression::Gzip) => Box::new(MultiGzDecoder::new(reader)),
        Some(Compression::Xz) => Box::new(XzReader::new_mem_limit(reader, true, limits::XZ_KIB)),
        Some(Compression::Zstd) => Box::new(Zstd(reader, FrameDecoder::new())),
        None => Box::new(reader),
    })
}

/// Decodes a series of frames. Podman writes one for each file, and its index in skippable ones.
struct Zstd<R>(R, FrameDecoder);

impl<R: BufRead> Read for Zstd<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Zstd(source, frame) = self;
        while frame.can_collect() == 0 {
            let step = match frame.is_finished() {
                false => frame
                    .decode_blocks(&mut *source, BlockDecodingStrategy::UptoBlocks(1))
                    .map(drop),
                true if source.fill_buf()?.is_empty() => return Ok(0),
                true => frame.reset(&mut *source),
            };
            match step {
                Err(FrameDecoderError::ReadFrameHeaderError(ReadFrameHeaderError::SkipFrame {
                    length,
                    ..
                })) => {
                    io::copy(&mut source.take(length.into()), &mut io::sink())?;
                }
                Err(_) if source.fill_buf()?.is_empty() => {
                    return Err(io::ErrorKind::UnexpectedEof.into());
                }
                step => step.map_err(io::Error::other)?,
            }
        }
        frame.read(buffer)
    }
}
