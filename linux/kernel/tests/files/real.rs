//! The same random operations on the simulated and on the real file system.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt, symlink};

use stormglass_kernel::Errno;
use stormglass_kernel::files::{LockKind, O_ACCMODE, O_RDONLY, O_WRONLY, SEEK_CUR, SEEK_SET};
use stormglass_machine::Rng;

use super::operations::{Answer, FileOperation, Operation, SLOTS};
use super::{at, empty};

/// Number of folders above the working folder. A path goes up four times, and once more in each of
/// forty links, so none leaves the temporary folder.
const DEPTH: usize = 50;

struct Real {
    /// The temporary folder.
    root: String,
    /// The working folder in it.
    folder: String,
    open: [Option<File>; SLOTS],
}

impl Real {
    fn path(&self, path: &str) -> String {
        format!("{}{}/{path}", self.root, self.folder)
    }

    fn run(&mut self, operation: &Operation) -> io::Result<Answer> {
        use Operation::*;
        match operation {
            Open(slot, path, flags) => {
                let access = flags & O_ACCMODE;
                let file = OpenOptions::new()
                    .read(access != O_WRONLY)
                    .write(access != O_RDONLY)
                    .custom_flags(*flags)
                    .open(self.path(path))?;
                self.open[*slot] = Some(file);
            }
            Mkdir(path) => fs::create_dir(self.path(path))?,
            Rmdir(path) => fs::remove_dir(self.path(path))?,
            Unlink(path) => fs::remove_file(self.path(path))?,
            Rename(old, new) => fs::rename(self.path(old), self.path(new))?,
            Link(old, new) => fs::hard_link(self.path(old), self.path(new))?,
            Symlink(target, path) => symlink(target, self.path(path))?,
            Stat(path, follow) => {
                let path = self.path(path);
                let found = if *follow { fs::metadata(path) } else { fs::symlink_metadata(path) }?;
                return Ok(match found.is_dir() {
                    true => Answer::Folder,
                    false => Answer::File { links: found.nlink(), length: found.len() },
                });
            }
            Readlink(path) => {
                let target = fs::read_link(self.path(path))?;
                return Ok(Answer::Bytes(target.into_os_string().into_vec()));
            }
            Realpath(path) => {
                let path = fs::canonicalize(self.path(path))?;
                let inside = path.as_os_str().as_bytes().strip_prefix(self.root.as_bytes());
                return Ok(Answer::Bytes(inside.expect("no path leads out").to_vec()));
            }
            List(path) => {
                let entries = fs::read_dir(self.path(path))?;
                let names = entries.map(|entry| Ok(entry?.file_name().into_vec()));
                let mut names = names.collect::<io::Result<Vec<_>>>()?;
                names.sort();
                return Ok(Answer::Names(names));
            }
            Close(slot) => drop(self.open[*slot].take()),
            OnFile(slot, operation) => {
                let file = self.open[*slot].as_mut();
                return file.map_or(Ok(Answer::Done), |file| run_on(operation, file));
            }
        }
        Ok(Answer::Done)
    }
}

fn run_on(operation: &FileOperation, file: &mut File) -> io::Result<Answer> {
    use FileOperation::*;
    let number = match operation {
        Read(length, offset) => {
            let mut buffer = vec![0; *length];
            let length = match offset {
                Some(offset) => file.read_at(&mut buffer, *offset)?,
                None => file.read(&mut buffer)?,
            };
            return Ok(Answer::Bytes(buffer[..length].to_vec()));
        }
        Write(data) => file.write(&data.bytes())? as u64,
        WriteAt(data, offset) => file.write_at(&data.bytes(), *offset)? as u64,
        // The positions in a folder have no meaning.
        Seek(..) if file.metadata()?.is_dir() => 0,
        Seek(offset, whence) => file.seek(match *whence {
            // Becomes negative again in the call.
            SEEK_SET => SeekFrom::Start(*offset as u64),
            SEEK_CUR => SeekFrom::Current(*offset),
            _ => SeekFrom::End(*offset),
        })?,
        SetLength(length) => file.set_len(*length).map(|()| 0)?,
        Lock(None) => file.unlock().map(|()| 0)?,
        Lock(Some(kind)) => {
            let is_shared = *kind == LockKind::Shared;
            match if is_shared { file.try_lock_shared() } else { file.try_lock() } {
                Err(TryLockError::WouldBlock) => {
                    return Err(io::Error::from_raw_os_error(Errno::EAGAIN.0));
                }
                locked => locked.map(|()| 0)?,
            }
        }
    };
    Ok(Answer::Number(number))
}

/// Carries out a few hundred operations on both.
fn compare(seed: u64) {
    let temporary = tempfile::tempdir().expect("there is a folder for temporary files");
    let root = temporary.path().canonicalize().expect("it exists");
    let root = root.to_str().expect("its path is a text").to_owned();
    let folder = "/n".repeat(DEPTH);
    fs::create_dir_all(format!("{root}{folder}")).expect("it is writable");
    let mut real = Real { root, folder: folder.clone(), open: Default::default() };

    let (mut files, mut open) = (empty(), [None; SLOTS]);
    for end in (2..=folder.len()).step_by(2) {
        files.mkdir(at(&folder[..end]), 0o777).expect("it is new");
    }
    files.chdir(at(&folder)).expect("it exists");

    let mut rng = Rng::new(seed, "files", 0);
    let mut done = Vec::new();
    for _ in 0..300 {
        let operation = Operation::draw(&mut rng);
        let expected = real.run(&operation);
        let expected = expected.map_err(|error| Errno(error.raw_os_error().unwrap_or(-1)));
        let answer = operation.run(&mut files, &mut open);
        done.push(format!("{operation:?}: {:?}", expected.as_ref().map(|_| ())));
        assert!(answer == expected, "seed {seed}: {answer:?}, not {expected:?}\n{done:#?}");
    }
}

#[test]
#[ignore = "slow"]
fn random_operations_have_the_results_of_the_real_file_system() {
    (0..25).for_each(compare);
}
