//! The real descriptors and the working folder of a process at its start.

use std::fs::{File, read_dir};
use std::io;
use std::os::fd::{AsRawFd as _, BorrowedFd, OwnedFd, RawFd};

use stormglass_kernel::Result;
use stormglass_kernel::calls::Sysno;

use crate::system::linux::on_linux;

pub(crate) struct Descriptors {
    folder: File,
    /// Each descriptor with its flags for `dup3`, and a duplicate that no run knows.
    duplicates: Vec<(RawFd, i32, OwnedFd)>,
    /// The first and the last number of each range without open descriptors.
    gaps: Vec<[u64; 2]>,
}

/// The open descriptors in ascending order, each with its flags.
fn open() -> io::Result<Vec<(RawFd, i32)>> {
    let names = read_dir("/proc/self/fd")?.filter_map(|entry| Some(entry.ok()?.file_name()));
    let mut numbers = Vec::from_iter(names.filter_map(|name| name.to_str()?.parse().ok()));
    numbers.sort_unstable();
    // SAFETY: the call only reads flags. It fails for the descriptor that has listed the others.
    let with_flags = |number| (number, unsafe { libc::fcntl(number, libc::F_GETFD) });
    Ok(numbers.into_iter().map(with_flags).filter(|(_, flags)| *flags >= 0).collect())
}

impl Descriptors {
    pub(crate) fn new() -> io::Result<Descriptors> {
        let mut duplicates = Vec::new();
        for (number, flags) in open()? {
            // SAFETY: it is open, and the process has no other thread.
            let duplicate = unsafe { BorrowedFd::borrow_raw(number) }.try_clone_to_owned()?;
            let flags = if flags & libc::FD_CLOEXEC == 0 { 0 } else { libc::O_CLOEXEC };
            duplicates.push((number, flags, duplicate));
        }
        let (folder, mut gaps, mut first) = (File::open(".")?, Vec::new(), 0);
        for number in open()?.into_iter().map(|(number, _)| number as u32).chain([u32::MAX]) {
            gaps.extend((first < u64::from(number)).then(|| [first, u64::from(number) - 1]));
            first = u64::from(number) + 1;
        }
        Ok(Descriptors { folder, duplicates, gaps })
    }

    /// Closes the descriptors of a run, and opens those again that it has closed.
    ///
    /// # Safety
    ///
    /// No code of the run continues.
    pub(crate) unsafe fn restore(&self) -> Result<()> {
        // SAFETY: the caller's.
        unsafe {
            for gap in &self.gaps {
                on_linux(Sysno::close_range, *gap)?;
            }
            for (number, flags, duplicate) in &self.duplicates {
                on_linux(
                    Sysno::dup3,
                    [duplicate.as_raw_fd(), *number, *flags].map(|it| it as u64),
                )?;
            }
            on_linux(Sysno::fchdir, [self.folder.as_raw_fd() as u64]).map(drop)
        }
    }
}
