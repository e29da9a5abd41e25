//! Describes the calls on a node's own files, for stories. A search notes none.

mod state;

use stormglass_decoders::secrets::piece_without_secrets;
use stormglass_decoders::shown::{briefly, shown};

pub use self::state::DescribedFileCall;
pub(crate) use self::state::FileCall;
use self::state::{Amount, Verb};
use super::{Call, Done, Stop, Sysno};
use crate::descriptors::Object;
use crate::files::Handle;
use crate::processor::modernize;
use crate::{Action, Errno, Kernel};

/// Longest data that is shown in place of its size.
const SHOWN: usize = 40;

impl Kernel {
    /// Notes the calls on files from now on.
    #[doc(hidden)]
    pub fn note_file_calls(&mut self) {
        self.file_calls.get_or_insert_default();
    }

    /// No longer notes the calls on files, nor the [dated files](Kernel::note_dated_files).
    #[doc(hidden)]
    pub fn stop_noting(&mut self) {
        (self.file_calls, self.dated_files) = (None, None);
    }

    /// Takes the calls on files.
    #[doc(hidden)]
    pub fn take_file_calls(&mut self) -> Vec<DescribedFileCall> {
        let calls = self.file_calls.iter_mut().flat_map(std::mem::take);
        let sends = (0..self.actions.len()).filter(|at| is_send(&self.actions[*at]));
        let sends = Vec::from_iter(sends);
        calls
            .map(|call| DescribedFileCall {
                sends: sends.partition_point(|at| *at < call.position),
                progress: call.progress,
                texts: [shown, briefly].map(|form| call.describe(form)),
                is_read: call.verb == Verb::Read,
                error: call.error,
            })
            .collect()
    }

    /// After the write-back, the number of the step's actions that follow a point of its progress.
    #[doc(hidden)]
    pub fn actions_after(&self, progress: usize) -> usize {
        self.actions.len().saturating_sub(self.write_back.actions_until(progress))
    }
}

fn is_send(action: &Action) -> bool {
    matches!(action, Action::Send { .. })
}

impl Call<'_> {
    /// Notes a call that has succeeded, or that the disk has failed.
    #[cold]
    pub(super) fn note_file_call(&mut self, name: Sysno, arguments: [u64; 6], done: &Done<i64>) {
        let (value, error) = match done {
            Ok(value) => (*value, None),
            Err(Stop::Error(error @ (Errno::ENOSPC | Errno::EIO))) => (0, Some(*error)),
            Err(_) => return,
        };
        let (name, arguments) = modernize(name, arguments);
        let Some((verb, subject)) = self.describe_file_call(name, arguments, value) else { return };
        let amount = matches!(verb, Verb::Read | Verb::Write)
            .then(|| self.amount(name, arguments[1], value));
        let position = self.kernel.actions.len();
        let progress = self.kernel.write_back.progress(position);
        let calls = self.kernel.file_calls.get_or_insert_default();
        let last = calls
            .last_mut()
            .filter(|last| (last.verb, &last.subject, last.error) == (verb, &subject, error))
            .filter(|last| !self.kernel.actions.iter().skip(last.position).any(is_send));
        match last {
            // The read that finds the end of the file tells nothing new.
            Some(FileCall { amount: Some(_), .. }) if value == 0 => {}
            Some(FileCall {
                amount: Some(Amount::Bytes(bytes)),
                position: last,
                progress: [_, end],
                ..
            }) => {
                (*bytes, *last, *end) = (*bytes + value, position, progress);
            }
            _ => calls.push(FileCall {
                position,
                progress: [progress; 2],
                verb,
                subject,
                amount,
                error,
            }),
        }
    }

    /// The data of a read or write of so many bytes, if it is short and in one piece.
    fn amount(&mut self, name: Sysno, buffer: u64, bytes: i64) -> Amount {
        let mut data = vec![0; (bytes as usize).min(SHOWN + 1)];
        let is_plain =
            matches!(name, Sysno::read | Sysno::write | Sysno::pread64 | Sysno::pwrite64);
        match is_plain && data.len() <= SHOWN && self.memory.read(buffer, &mut data).is_ok() {
            true => Amount::Data(piece_without_secrets(&data)),
            false => Amount::Bytes(bytes),
        }
    }

    fn describe_file_call(
        &mut self,
        name: Sysno,
        arguments: [u64; 6],
        value: i64,
    ) -> Option<(Verb, String)> {
        use Sysno::*;
        let [a, _, _, d, ..] = arguments;
        Some(match name {
            read | readv | pread64 | preadv | preadv2 => (Verb::Read, self.own_file(a)?),
            write | writev | pwritev2 => (Verb::Write, self.own_file(a)?),
            pwrite64 | pwritev => (Verb::Write, format!("{} at {d}", self.own_file(a)?)),
            _ => {
                let (words, subject) = self.describe_other_call(name, arguments, value)?;
                (Verb::Other(words), subject)
            }
        })
    }

    fn describe_other_call(
        &mut self,
        name: Sysno,
        arguments: [u64; 6],
        value: i64,
    ) -> Option<(&'static str, String)> {
        use Sysno::*;
        let [a, b, c, d, e, _] = arguments;
        Some(match name {
            sync_file_range => ("calls sync_file_range on", self.own_file(a)?),
            fallocate => ("allocates space for", self.own_file(a)?),
            fsync | fdatasync => ("syncs", self.own_file(a)?),
            sync | syncfs => ("syncs", "all files".to_owned()),
            mmap if d as i32 & libc::MAP_SHARED != 0 => ("maps", self.own_file(e)?),
            msync => ("syncs", "a mapped file".to_owned()),
            ftruncate => ("resizes", format!("{} to {b} bytes", self.own_file(a)?)),
            openat if value > 0 && c as i32 & libc::O_TRUNC != 0 => {
                ("creates or empties", self.own_file(value as u64)?)
            }
            mkdirat => ("creates the folder", self.passed(b)?),
            unlinkat => ("removes", self.passed(b)?),
            renameat | renameat2 => {
                ("renames", format!("{} to {}", self.passed(b)?, self.passed(d)?))
            }
            _ => return None,
        })
    }

    /// The path of a descriptor, unless it is a real or generated file, or no file.
    fn own_file(&self, descriptor: u64) -> Option<String> {
        let Ok(Object::File(file)) = self.kernel.descriptors.object(descriptor as i32) else {
            return None;
        };
        let handle =
            self.kernel.files.handle(*file).ok().filter(|it| matches!(it, Handle::Own(_)))?;
        let path = self.kernel.files.path_of(handle).unwrap_or_else(|_| b"a removed file".to_vec());
        Some(String::from_utf8_lossy(&path).into_owned())
    }

    fn passed(&mut self, address: u64) -> Option<String> {
        Some(String::from_utf8_lossy(&self.memory.path(address).ok()?).into_owned())
    }
}
