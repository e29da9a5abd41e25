//! Random operations on files.

use stormglass_kernel::files::LockKind::{self, Exclusive, Shared};
use stormglass_kernel::files::{
    FileId, Files, O_APPEND, O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_RDONLY, O_RDWR, O_TRUNC,
    O_WRONLY, S_IFDIR, S_IFMT, SEEK_CUR, SEEK_END, SEEK_SET,
};
use stormglass_kernel::{Errno, Result};
use stormglass_machine::Rng;

use super::at;

/// Number of files that are open at a time.
pub const SLOTS: usize = 4;

/// A random operation. Numbers of files are slots.
#[derive(Clone, Debug)]
pub enum Operation {
    Open(usize, String, i32),
    Close(usize),
    Read(usize, usize),
    ReadAt(usize, usize, u64),
    Write(usize, Data),
    WriteAt(usize, Data, u64),
    Seek(usize, i64, i32),
    SetLength(usize, u64),
    Lock(usize, Option<LockKind>),
    Mkdir(String),
    Rmdir(String),
    Unlink(String),
    Rename(String, String),
    Link(String, String),
    Symlink(&'static str, String),
    Stat(String, bool),
    Readlink(String),
    Realpath(String),
    List(String),
}

/// A byte, and how often it is written.
#[derive(Clone, Copy, Debug)]
pub struct Data(u8, usize);

impl Data {
    pub fn bytes(self) -> Vec<u8> {
        vec![self.0; self.1]
    }
}

/// The result of an operation.
#[derive(Debug, PartialEq, Eq)]
pub enum Answer {
    Done,
    Number(u64),
    Bytes(Vec<u8>),
    Folder,
    File { links: u64, length: u64 },
    Names(Vec<Vec<u8>>),
}

/// Draws a path that goes up four times at most.
fn path(rng: &mut Rng) -> String {
    let parts = ["a", "b", "c", "a", "b", "c", ".", ".."];
    let parts: Vec<_> =
        (0..rng.within(1..=4).min(rng.within(1..=4))).map(|_| *rng.pick(&parts)).collect();
    parts.join("/") + if rng.below(8) == 0 { "/" } else { "" }
}

fn data(rng: &mut Rng) -> Data {
    Data(rng.within(1..=255) as u8, *rng.pick(&[0, 1, 100, 5_000]))
}

impl Operation {
    pub fn draw(rng: &mut Rng) -> Operation {
        use Operation::*;
        let slot = rng.below(SLOTS as u64) as usize;
        let offset = *rng.pick(&[0, 1, 50, 4_096, 10_000]);
        match rng.below(26) {
            0..=4 => {
                let mut flags = *rng.pick(&[O_RDONLY, O_WRONLY, O_RDWR, O_RDWR]);
                for flag in [O_CREAT, O_CREAT, O_EXCL, O_TRUNC, O_APPEND, O_NOFOLLOW, O_DIRECTORY] {
                    flags |= if rng.below(4) == 0 { flag } else { 0 };
                }
                Open(slot, path(rng), flags)
            }
            5 => Close(slot),
            6 => Read(slot, offset as usize),
            7 => ReadAt(slot, 6_000, offset),
            8..=9 => Write(slot, data(rng)),
            10 => WriteAt(slot, data(rng), offset),
            11 => Seek(slot, offset as i64 - 50, *rng.pick(&[SEEK_SET, SEEK_CUR, SEEK_END])),
            12 => SetLength(slot, offset),
            13 => Lock(slot, *rng.pick(&[None, Some(Shared), Some(Exclusive)])),
            14..=15 => Mkdir(path(rng)),
            16 => Rmdir(path(rng)),
            17 => Unlink(path(rng)),
            18..=19 => Rename(path(rng), path(rng)),
            20 => Link(path(rng), path(rng)),
            // Each goes up once at most.
            21 => {
                let targets = ["a", "b", "c/a", "..", "../b", "a/..", "c/", "."];
                Symlink(rng.pick::<&str>(&targets), path(rng))
            }
            22 => Stat(path(rng), rng.below(2) == 0),
            23 => Readlink(path(rng)),
            24 => Realpath(path(rng)),
            _ => List(path(rng)),
        }
    }

    /// Carries it out in the simulated file system.
    pub fn run(&self, files: &mut Files, open: &mut [Option<FileId>; SLOTS]) -> Result<Answer> {
        use Operation::*;
        match self {
            Open(slot, path, flags) => {
                let file = files.open(at(path), *flags, 0o666)?;
                if let Some(old) = open[*slot].replace(file) {
                    files.close(old)?;
                }
            }
            Mkdir(path) => files.mkdir(at(path), 0o777)?,
            Rmdir(path) => files.rmdir(at(path))?,
            Unlink(path) => files.unlink(at(path))?,
            Rename(old, new) => files.rename(at(old), at(new), 0)?,
            Link(old, new) => files.link(at(old), at(new), false)?,
            Symlink(target, path) => files.symlink(target.as_bytes(), at(path))?,
            Stat(path, follow) => {
                let stat = files.stat(at(path), *follow)?;
                return Ok(match stat.attributes.mode & S_IFMT {
                    S_IFDIR => Answer::Folder,
                    _ => Answer::File { links: stat.links.into(), length: stat.length },
                });
            }
            Readlink(path) => return Ok(Answer::Bytes(files.readlink(at(path))?.to_vec())),
            Realpath(path) => return Ok(Answer::Bytes(files.realpath(at(path))?)),
            List(path) => {
                let folder = files.open(at(path), O_RDONLY | O_DIRECTORY, 0)?;
                let entries = files.list(folder)?;
                files.close(folder)?;
                let names = entries[2..].iter().map(|entry| entry.name.to_vec());
                return Ok(Answer::Names(names.collect()));
            }
            Close(slot) => {
                open[*slot].take().map_or(Ok(()), |file| files.close(file))?;
            }
            Read(slot, _)
            | ReadAt(slot, ..)
            | Write(slot, _)
            | WriteAt(slot, ..)
            | Seek(slot, ..)
            | SetLength(slot, _)
            | Lock(slot, _) => {
                return open[*slot].map_or(Ok(Answer::Done), |file| self.run_on(files, file));
            }
        }
        Ok(Answer::Done)
    }

    fn run_on(&self, files: &mut Files, file: FileId) -> Result<Answer> {
        use Operation::*;
        let mut buffer = Vec::new();
        let mut read = |length: usize, read: &mut dyn FnMut(&mut [u8]) -> Result<usize>| {
            buffer.resize(length, 0);
            let length = read(&mut buffer)?;
            buffer.truncate(length);
            Ok(Answer::Bytes(std::mem::take(&mut buffer)))
        };
        let number = match self {
            Read(_, length) => return read(*length, &mut |into| files.read(file, into)),
            ReadAt(_, length, offset) => {
                return read(*length, &mut |into| files.pread(file, into, *offset as i64));
            }
            Write(_, data) => files.write(file, &data.bytes())? as u64,
            WriteAt(_, data, offset) => files.pwrite(file, &data.bytes(), *offset as i64)? as u64,
            Seek(..) if files.list(file).is_ok() => 0,
            Seek(_, offset, whence) => files.lseek(file, *offset, *whence)?,
            SetLength(_, length) => files.ftruncate(file, *length as i64).map(|()| 0)?,
            Lock(_, kind) => files.flock(file, *kind).map(|()| 0)?,
            _ => return Err(Errno::EBADF),
        };
        Ok(Answer::Number(number))
    }
}
