//! Creates, duplicates, controls and closes descriptors.

use libc::{O_CLOEXEC, O_NONBLOCK};

use super::sockets::interfaces;
use super::{Call, Done, refuse};
use crate::descriptors::Object;
use crate::descriptors::counters::Counter;
use crate::descriptors::lines::Channel;
use crate::descriptors::pipes::Pipe;
use crate::descriptors::tables::MOST;
use crate::{Errno, Result};

const F_SET_RW_HINT: i32 = 1036;
/// Size of the kernel's `struct termios`.
const TERMIOS: usize = 36;

impl Call<'_> {
    /// Applies `O_NONBLOCK` and `O_CLOEXEC` to a new descriptor. All calls have these values for their flags.
    pub(super) fn created(&mut self, descriptor: i32, flags: i32) -> Done<i32> {
        self.kernel.set_nonblocking(descriptor, flags & O_NONBLOCK != 0)?;
        self.kernel.set_close_on_exec(descriptor, flags & O_CLOEXEC != 0)?;
        Ok(descriptor)
    }
}

/// Fails with `EINVAL` if there are other flags than the known ones.
pub(super) fn check_flags(flags: i32, known: i32) -> Result<()> {
    if flags & !known == 0 { Ok(()) } else { Err(Errno::EINVAL) }
}

pub(super) fn close(call: &mut Call<'_>, descriptor: i32) -> Done {
    Ok(call.kernel.close(descriptor)?)
}

pub(super) fn close_range(call: &mut Call<'_>, first: u32, last: u32, flags: u32) -> Done {
    let range = first..=last;
    if range.is_empty() || flags & !(libc::CLOSE_RANGE_CLOEXEC | libc::CLOSE_RANGE_UNSHARE) != 0 {
        return Err(Errno::EINVAL.into());
    }
    let is_meant = |descriptor: i32| range.contains(&(descriptor as u32));
    if flags & libc::CLOSE_RANGE_CLOEXEC == 0 {
        call.kernel.close_where(|descriptor, _| is_meant(descriptor));
        return Ok(());
    }
    let table = call.kernel.descriptors.table.clone();
    for (descriptor, _) in table.entries().filter(|(descriptor, _)| is_meant(*descriptor)) {
        call.kernel.set_close_on_exec(descriptor, true)?;
    }
    Ok(())
}

pub(super) fn dup(call: &mut Call<'_>, descriptor: i32) -> Done<i32> {
    Ok(call.kernel.duplicate(descriptor)?)
}

pub(super) fn dup2(call: &mut Call<'_>, descriptor: i32, number: i32) -> Done<i32> {
    if descriptor == number {
        return Ok(call.kernel.descriptors.find(descriptor).map(|_| number)?);
    }
    dup3(call, descriptor, number, 0)
}

pub(super) fn dup3(call: &mut Call<'_>, descriptor: i32, number: i32, flags: i32) -> Done<i32> {
    check_flags(flags, O_CLOEXEC)?;
    if descriptor == number {
        return Err(Errno::EINVAL.into());
    }
    call.kernel.duplicate_to(descriptor, number)?;
    call.kernel.set_close_on_exec(number, flags != 0)?;
    Ok(number)
}

pub(super) fn pipe(call: &mut Call<'_>, to: u64) -> Done {
    pipe2(call, to, 0)
}

pub(super) fn pipe2(call: &mut Call<'_>, to: u64, flags: i32) -> Done {
    if flags & libc::O_DIRECT != 0 {
        return refuse("pipe2(O_DIRECT)");
    }
    check_flags(flags, O_CLOEXEC | O_NONBLOCK)?;
    let (reader, writer) = call.kernel.pipe()?;
    let ends = [call.created(reader, flags)?, call.created(writer, flags)?];
    Ok(call.memory.put(to, ends)?)
}

pub(super) fn eventfd(call: &mut Call<'_>, value: u32) -> Done<i32> {
    eventfd2(call, value, 0)
}

pub(super) fn eventfd2(call: &mut Call<'_>, value: u32, flags: i32) -> Done<i32> {
    check_flags(flags, O_CLOEXEC | O_NONBLOCK | libc::EFD_SEMAPHORE)?;
    let counter = Counter { value: value.into(), is_semaphore: flags & libc::EFD_SEMAPHORE != 0 };
    let descriptor = call.kernel.open(Object::Counter(counter))?;
    call.created(descriptor, flags)
}

pub(super) fn fcntl(call: &mut Call<'_>, descriptor: i32, command: i32, value: u64) -> Done<i32> {
    let (kernel, number) = (&mut *call.kernel, value as i32);
    match command {
        libc::F_DUPFD | libc::F_DUPFD_CLOEXEC if (0..MOST).contains(&number) => {
            let copy = kernel.duplicate_from(descriptor, number)?;
            kernel.set_close_on_exec(copy, command == libc::F_DUPFD_CLOEXEC)?;
            Ok(copy)
        }
        libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => Err(Errno::EINVAL.into()),
        // Rust checks that a descriptor is open before it closes it.
        libc::F_GETFD if kernel.descriptors.table.is_foreign(descriptor) => Ok(libc::FD_CLOEXEC),
        libc::F_GETFD => Ok(kernel.descriptors.table.get(descriptor)?.closes_on_exec.into()),
        libc::F_SETFD => {
            kernel.set_close_on_exec(descriptor, number & libc::FD_CLOEXEC != 0)?;
            Ok(0)
        }
        libc::F_GETFL => {
            let flags = match kernel.descriptors.object(descriptor)? {
                Object::File(file) => kernel.files.flags(*file)? & !(O_NONBLOCK | O_CLOEXEC),
                Object::Pipe(pipe) => pipe.access,
                Object::Console | Object::Lines(_) => libc::O_WRONLY,
                _ => libc::O_RDWR,
            };
            Ok(flags | if kernel.is_nonblocking(descriptor)? { O_NONBLOCK } else { 0 })
        }
        libc::F_SETFL => {
            if number & libc::O_ASYNC != 0 {
                return refuse("fcntl(O_ASYNC)");
            }
            kernel.set_nonblocking(descriptor, number & O_NONBLOCK != 0)?;
            if let Ok(file) = kernel.file_of(descriptor) {
                kernel.files.set_flags(file, number)?;
            }
            Ok(0)
        }
        // Linux, too, may choose a larger size than the program asks for.
        libc::F_GETPIPE_SZ | libc::F_SETPIPE_SZ => match kernel.descriptors.object(descriptor)? {
            Object::Pipe(_) if command == libc::F_SETPIPE_SZ && value > Pipe::SIZE as u64 => {
                Err(Errno::EPERM.into())
            }
            Object::Pipe(_) => Ok(Pipe::SIZE as i32),
            _ => Err(Errno::EBADF.into()),
        },
        libc::F_GETLK..=libc::F_SETLKW | libc::F_OFD_GETLK..=libc::F_OFD_SETLKW => {
            super::locks::control(call, descriptor, command, value).map(|()| 0)
        }
        // The expected lifetime of data only changes the wear of a disk.
        F_SET_RW_HINT => Ok(kernel.descriptors.find(descriptor).map(|_| 0)?),
        _ => refuse(format!("fcntl({command})")),
    }
}

pub(super) fn ioctl(call: &mut Call<'_>, descriptor: i32, request: u32, at: u64) -> Done {
    let object = call.kernel.descriptors.object(descriptor)?;
    let is_reports = matches!(object, Object::Lines(writer) if writer.channel == Channel::Reports);
    match request as libc::Ioctl {
        libc::FIONBIO => {
            Ok(call.kernel.set_nonblocking(descriptor, call.memory.get::<i32>(at)? != 0)?)
        }
        request @ (libc::FIOCLEX | libc::FIONCLEX) => {
            Ok(call.kernel.set_close_on_exec(descriptor, request == libc::FIOCLEX)?)
        }
        libc::FIONREAD if !object.is_socket() => {
            let count = match object {
                Object::Pipe(pipe) => call.kernel.unread_in(pipe),
                Object::Inotify(inotify) => inotify.unread(),
                Object::File(file) => call.kernel.files.unread(*file)?,
                _ => return Err(Errno::ENOTTY.into()),
            };
            Ok(call.memory.put(at, count as i32)?)
        }
        // C libraries flush each line to a terminal, and would otherwise keep the last assertions.
        libc::TCGETS if is_reports => Ok(call.memory.write(at, &[0; TERMIOS])?),
        libc::TCGETS2 if is_reports => {
            Ok(call.memory.write(at, &[0; size_of::<libc::termios2>()])?)
        }
        libc::TIOCGWINSZ if is_reports => {
            Ok(call.memory.write(at, &[0; size_of::<libc::winsize>()])?)
        }
        // A node has no other terminal.
        libc::TCGETS | libc::TCGETS2 | libc::TIOCGWINSZ | libc::TIOCGPGRP | libc::TIOCSPGRP => {
            Err(Errno::ENOTTY.into())
        }
        // As on ext4, files share no blocks. `cp` asks for that first.
        libc::FICLONE | libc::FICLONERANGE if matches!(object, Object::File(_)) => {
            Err(Errno(libc::EOPNOTSUPP).into())
        }
        // The number of an inode is not used again, so it has one generation.
        libc::FS_IOC_GETVERSION if matches!(object, Object::File(_)) => {
            Ok(call.memory.put(at, 0_i32)?)
        }
        request if object.is_socket() => interfaces::ioctl(call, descriptor, request, at),
        _ => refuse(format!("ioctl({request:#x})")),
    }
}
