//! The memory of a node, which is that of the real process.

use libc::{c_int, c_void};
use stormglass_kernel::calls::{Map, Memory, Source, Sysno};
use stormglass_kernel::{Errno, Result};

use std::os::fd::AsRawFd;

use crate::real;

/// Addresses below this one are never mapped.
const LOWEST: u64 = 4096;
/// The end of the addresses of programs.
const HIGHEST: u64 = 1 << 47;

/// The address space of the real process. Only calls of a program use it, with that program's addresses.
pub(crate) struct Own;

fn check(address: u64, length: usize) -> Result<()> {
    let is_valid = (LOWEST..HIGHEST).contains(&address);
    if is_valid || length == 0 { Ok(()) } else { Err(Errno::EFAULT) }
}

/// # Safety
///
/// As for the call.
unsafe fn on_linux(call: Sysno, arguments: [u64; 6]) -> Result<u64> {
    // SAFETY: the caller's.
    match unsafe { real::syscall(call.id() as usize, arguments.map(|value| value as usize)) } {
        -1 => Err(Errno(std::io::Error::last_os_error().raw_os_error().unwrap_or_default())),
        value => Ok(value as u64),
    }
}

impl Memory for Own {
    fn read(&mut self, address: u64, into: &mut [u8]) -> Result<()> {
        check(address, into.len())?;
        if !into.is_empty() {
            // SAFETY: the program has passed this memory to a system call.
            unsafe { into.as_mut_ptr().copy_from(address as *const u8, into.len()) };
        }
        Ok(())
    }

    fn write(&mut self, address: u64, bytes: &[u8]) -> Result<()> {
        check(address, bytes.len())?;
        if !bytes.is_empty() {
            // SAFETY: the program has passed this memory to a system call.
            unsafe { bytes.as_ptr().copy_to(address as *mut u8, bytes.len()) };
        }
        Ok(())
    }

    fn map(&mut self, map: &Map<'_>) -> Result<u64> {
        let from = |descriptor: c_int| {
            let (access, flags) = (map.protection as u64, map.flags as u64);
            let arguments = [map.address, map.length, access, flags, descriptor as u64, map.offset];
            // SAFETY: the program has asked for this mapping.
            unsafe { on_linux(Sysno::mmap, arguments) }
        };
        match map.source {
            Source::Shared(file) => from(file.as_raw_fd()),
            Source::Real(path) => {
                let (path, flags) = (path.as_ptr().cast::<c_void>() as u64, libc::O_CLOEXEC as u64);
                // SAFETY: the path ends with a zero byte, and nothing else has the new descriptor.
                unsafe {
                    let file = on_linux(Sysno::open, [path, flags, 0, 0, 0, 0])?;
                    let mapped = from(file as c_int);
                    on_linux(Sysno::close, [file, 0, 0, 0, 0, 0]).and(mapped)
                }
            }
            _ => from(-1),
        }
    }

    fn change(&mut self, call: Sysno, arguments: [u64; 6]) -> Result<u64> {
        // SAFETY: the program has made this call.
        unsafe { on_linux(call, arguments) }
    }
}
