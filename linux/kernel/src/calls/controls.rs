//! Controls descriptors: fcntl(2) and ioctl(2).

use libc::{O_ASYNC, O_NONBLOCK};

use super::operations::{FCNTL, fail_ioctl};
use super::sockets::interfaces;
use super::{Call, Done, terminals};
use crate::Errno;
use crate::descriptors::Object;
use crate::descriptors::lines::Channel;
use crate::descriptors::tables::MOST;
use crate::process::signals::LAST_SIGNAL;
use crate::process::signals::state::Recipient;

const F_SETSIG: i32 = 10;
const F_GETSIG: i32 = 11;
const F_SETOWN_EX: i32 = 15;
const F_GETOWN_EX: i32 = 16;
const F_GET_RW_HINT: i32 = 1035;
const F_SET_RW_HINT: i32 = 1036;
const FIGETBSZ: libc::Ioctl = 2;
const FIOSETOWN: libc::Ioctl = 0x8901;
const SIOCSPGRP: libc::Ioctl = 0x8902;
const FIOGETOWN: libc::Ioctl = 0x8903;
const SIOCGPGRP: libc::Ioctl = 0x8904;

/// The expected lifetime of data is kept like an option of a socket. It only changes the wear of a disk.
const LIFETIME: (i32, i32) = (-1, F_SET_RW_HINT);

/// Size of the kernel's `struct termios`.
const TERMIOS: usize = 36;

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
            let flags = kernel.status_flags(kernel.descriptors.find(descriptor)?)?;
            Ok(flags | if kernel.is_async(descriptor) { O_ASYNC } else { 0 })
        }
        libc::F_SETFL => {
            kernel.set_async(descriptor, number & O_ASYNC != 0)?;
            kernel.set_nonblocking(descriptor, number & O_NONBLOCK != 0)?;
            if let Ok(file) = kernel.file_of(descriptor) {
                kernel.files.set_flags(file, number)?;
            }
            Ok(0)
        }
        libc::F_GETPIPE_SZ => Ok(kernel.resize_pipe(descriptor, None)? as i32),
        libc::F_SETPIPE_SZ => Ok(kernel.resize_pipe(descriptor, Some(value as u32))? as i32),
        libc::F_SETOWN..=F_GETSIG | F_SETOWN_EX | F_GETOWN_EX => {
            control_signals(call, descriptor, command, value)
        }
        libc::F_GETLK..=libc::F_SETLKW | libc::F_OFD_GETLK..=libc::F_OFD_SETLKW => {
            super::locks::control(call, descriptor, command, value).map(|()| 0)
        }
        _ if kernel.descriptors.find(descriptor).is_err() => Err(Errno::EBADF.into()),
        libc::F_GETLEASE => Ok(libc::F_UNLCK),
        F_SET_RW_HINT => match call.memory.get::<u32>(value)? {
            hint @ 0..=5 => Ok(kernel.set_option(descriptor, LIFETIME, hint as i32).map(|()| 0)?),
            _ => Err(Errno::EINVAL.into()),
        },
        F_GET_RW_HINT => {
            call.memory.put(value, kernel.option(descriptor, LIFETIME)?.unwrap_or(0) as u64)?;
            Ok(0)
        }
        _ => call.fail_operation(("fcntl", FCNTL), command as u32, Errno::EINVAL),
    }
}

pub(super) fn ioctl(call: &mut Call<'_>, descriptor: i32, request: u32, at: u64) -> Done<i32> {
    match (request.into(), call.kernel.descriptors.object(descriptor)?) {
        (libc::FIONBIO, _) => {
            call.kernel.set_nonblocking(descriptor, call.memory.get::<i32>(at)? != 0)?
        }
        (libc::FIOASYNC, _) => {
            call.kernel.set_async(descriptor, call.memory.get::<i32>(at)? != 0)?
        }
        (libc::FIOCLEX, _) => call.kernel.set_close_on_exec(descriptor, true)?,
        (libc::FIONCLEX, _) => call.kernel.set_close_on_exec(descriptor, false)?,
        (request, &Object::Terminal(side)) => return terminals::ioctl(call, side, request, at),
        (request, _) => control_object(call, descriptor, request, at)?,
    }
    Ok(0)
}

/// The requests that depend on the kind of an object, unless it is a terminal.
fn control_object(call: &mut Call<'_>, descriptor: i32, request: libc::Ioctl, at: u64) -> Done {
    let object = call.kernel.descriptors.object(descriptor)?;
    let is_reports = matches!(object, Object::Lines(writer) if writer.channel == Channel::Reports);
    match request {
        libc::FIONREAD if !object.is_socket() => {
            let count = match object {
                Object::Pipe(pipe) => call.kernel.unread_in(*pipe),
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
        FIGETBSZ => Ok(call.memory.put(at, 4096_i32)?),
        libc::FIOQSIZE => {
            let file = call.file_or(descriptor, Errno::ENOTTY)?;
            Ok(call.memory.put(at, 512 * call.kernel.files.fstat(file)?.blocks)?)
        }
        FIOSETOWN | SIOCSPGRP if object.is_socket() => {
            let owner = call.memory.get::<u32>(at)?;
            control_signals(call, descriptor, libc::F_SETOWN, owner.into()).map(drop)
        }
        FIOGETOWN | SIOCGPGRP if object.is_socket() => {
            let owner = control_signals(call, descriptor, libc::F_GETOWN, 0)?;
            Ok(call.memory.put(at, owner)?)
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
        // The second byte of a request names its kind of object: here terminals and sockets.
        _ if matches!((request >> 8) as u8, b'T' | 0x89) => Err(Errno::ENOTTY.into()),
        _ => fail_ioctl(call, request),
    }
}

/// Carries out the commands of `fcntl` for the signals of `O_ASYNC`.
fn control_signals(call: &mut Call<'_>, descriptor: i32, command: i32, value: u64) -> Done<i32> {
    let (signals, number) = (call.kernel.io_signals(descriptor)?, value as i32);
    let (kind, id) = match signals.owner {
        None => (0, 0),
        Some(Recipient::Thread(tid)) => (0, tid),
        Some(Recipient::Process(pid)) => (1, pid),
        Some(Recipient::Group(group)) => (2, group),
    };
    let [kind, id] = match command {
        libc::F_GETOWN => return Ok(if kind == 2 { -id } else { id }),
        F_GETOWN_EX => return Ok(call.memory.put(value, [kind, id]).map(|()| 0)?),
        F_GETSIG => return Ok(signals.signal),
        F_SETSIG if (0..=LAST_SIGNAL).contains(&number) => {
            signals.signal = number;
            return Ok(0);
        }
        libc::F_SETOWN => [1 + i32::from(number < 0), number.wrapping_abs()],
        F_SETOWN_EX => call.memory.get(value)?,
        _ => return Err(Errno::EINVAL.into()),
    };
    let owners = [Recipient::Thread(id), Recipient::Process(id), Recipient::Group(id)];
    let owner = *owners.get(kind as usize).ok_or(Errno::EINVAL)?;
    if id != 0 && owners.iter().all(|any| call.kernel.receivers(*any).is_empty()) {
        return Err(Errno::ESRCH.into());
    }
    call.kernel.io_signals(descriptor)?.owner = (id != 0).then_some(owner);
    Ok(0)
}
