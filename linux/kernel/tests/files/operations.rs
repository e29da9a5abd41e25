//! Random operations on files.

use stormglass_kernel::Result;
use stormglass_kernel::files::LockKind::{self, Exclusive, Shared};
use stormglass_kernel::files::{
    FileId, Files, O_APPEND, O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_RDONLY, O_RDWR, O_TRUNC,
    O_WRONLY, S_IFDIR, S_IFMT, SEEK_CUR, SEEK_END, SEEK_SET,
};
use stormglass_machine::Rng;

use super::at;

/// Number of files that are open at a time.
pub const SLOTS: usize = 4;

/// A random operation. Numbers of files are slots.
#[derive(Clone, Debug)]
pub enum Operation {
    Open(usize, String, i32),
    Close(usize),
    OnFile(usize, FileOperation),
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

/// An operation on an open file.
#[derive(Clone, Debug)]
pub enum FileOperation {
    /// Reads so many bytes, at an offset or at the position.
    Read(usize, Option<u64>),
    Write(Data),
    WriteAt(Data, u64),
    Seek(i64, i32),
    SetLength(u64),
    Lock(Option<LockKind>),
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
        use {FileOperation::*, Operation::*};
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
            6 => OnFile(slot, Read(offset as usize, None)),
            7 => OnFile(slot, Read(6_000, Some(offset))),
            8..=9 => OnFile(slot, Write(data(rng))),
            10 => OnFile(slot, WriteAt(data(rng), offset)),
            11 => {
                OnFile(slot, Seek(offset as i64 - 50, *rng.pick(&[SEEK_SET, SEEK_CUR, SEEK_END])))
            }
            12 => OnFile(slot, SetLength(offset)),
            13 => OnFile(slot, Lock(*rng.pick(&[None, Some(Shared), Some(Exclusive)]))),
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
            OnFile(slot, operation) => {
                return open[*slot].map_or(Ok(Answer::Done), |file| operation.run(files, file));
            }
        }
        Ok(Answer::Done)
    }
}

impl FileOperation {
    fn run(&self, files: &mut Files, file: FileId) -> Result<Answer> {
        use FileOperation::*;
        let number = match self {
            Read(length, offset) => {
                let mut buffer = vec![0; *length];
                let length = match offset {
                    Some(offset) => files.pread(file, &mut buffer, *offset as i64)?,
                    None => files.read(file, &mut buffer)?,
                };
                return Ok(Answer::Bytes(buffer[..length].to_vec()));
            }
            Write(data) => files.write(file, &data.bytes())? as u64,
            WriteAt(data, offset) => files.pwrite(file, &data.bytes(), *offset as i64)? as u64,
            Seek(..) if files.list(file).is_ok() => 0,
            Seek(offset, whence) => files.lseek(file, *offset, *whence)?,
            SetLength(length) => files.ftruncate(file, *length as i64).map(|()| 0)?,
            Lock(kind) => files.flock(file, *kind).map(|()| 0)?,
        };
        Ok(Answer::Number(number))
    }
}
