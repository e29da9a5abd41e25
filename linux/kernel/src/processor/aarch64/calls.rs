//! The arguments and structures of system calls on ARM64.

use crate::calls::{Sysno, Value};
use crate::processor::StatFields;

/// The name of the processor in `uname` and `AT_PLATFORM`.
pub const MACHINE: &str = "aarch64";
/// Its number in the header of an ELF file.
pub const ELF_MACHINE: u16 = libc::EM_AARCH64;

/// The call that the C function `epoll_wait` makes.
pub(crate) const EPOLL_WAIT: Sysno = Sysno::epoll_pwait;
/// True if the C function `pause` calls `ppoll`.
pub(crate) const PAUSES_BY_POLL: bool = true;
/// True if `smaps` has a dirty page in each anonymous region. Redis and Valkey look for one to rule out a
/// bug of Linux on ARM64, and exit if they find none.
pub(crate) const SHOWS_DIRTY_PAGE: bool = true;
/// The requests of `ptrace` that read the registers of a thread.
pub(crate) const READS_REGISTERS: &[u32] = &[libc::PTRACE_GETREGSET];

/// `epoll_event`: the flags, padding, and the program's data.
pub(crate) type EpollEvent = (u32, [u8; 4], u64);

/// The bytes of `struct stat`.
pub(crate) fn encode_stat(stat: StatFields) -> impl Value {
    let sizes = [stat.special_device, 0, stat.length, stat.block_size.into(), stat.blocks];
    ([stat.device, stat.inode], [stat.mode, stat.links], stat.owner, sizes, stat.times, 0_u64)
}

/// The stack, the addresses of the id for the parent and for the child, and the thread-local storage of a `clone`.
pub fn clone_arguments([_, stack, parent, storage, child, _]: [u64; 6]) -> [u64; 4] {
    [stack, parent, child, storage]
}

/// ARM64 has no older calls to replace.
pub(crate) fn modernize(name: Sysno, arguments: [u64; 6]) -> (Sysno, [u64; 6]) {
    (name, arguments)
}
