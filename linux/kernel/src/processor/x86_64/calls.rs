//! The arguments and structures of system calls on x86-64.

use crate::calls::{Sysno, Value};
use crate::processor::StatFields;

/// The name of the processor in `uname` and `AT_PLATFORM`.
pub const MACHINE: &str = "x86_64";
/// Its number in the header of an ELF file.
pub const ELF_MACHINE: u16 = libc::EM_X86_64;

/// The call that the C function `epoll_wait` makes.
pub(crate) const EPOLL_WAIT: Sysno = Sysno::epoll_wait;
/// True if the C function `pause` calls `ppoll`.
pub(crate) const PAUSES_BY_POLL: bool = false;
/// True if `smaps` has a dirty page in each anonymous region.
pub(crate) const SHOWS_DIRTY_PAGE: bool = false;
/// The requests of `ptrace` that read the registers of a thread.
pub(crate) const READS_REGISTERS: &[u32] = &[libc::PTRACE_GETREGS, libc::PTRACE_GETREGSET];

/// `epoll_event`: the flags, padding, and the program's data.
pub(crate) type EpollEvent = (u32, [u8; 0], u64);

/// The bytes of `struct stat`.
pub(crate) fn encode_stat(stat: StatFields) -> impl Value {
    let identity = [stat.device, stat.inode, stat.links.into()];
    let sizes = [stat.special_device, stat.length, stat.block_size.into(), stat.blocks];
    (identity, stat.mode, stat.owner, 0_u32, sizes, stat.times, [0_u64; 3])
}

/// The stack, the addresses of the id for the parent and for the child, and the thread-local storage of a `clone`.
pub fn clone_arguments([_, stack, parent, child, storage, _]: [u64; 6]) -> [u64; 4] {
    [stack, parent, child, storage]
}

/// Replaces an older call that creates, removes or renames a file by the call that all processors have.
pub(crate) fn modernize(name: Sysno, arguments: [u64; 6]) -> (Sysno, [u64; 6]) {
    let ([a, b, c, ..], here) = (arguments, libc::AT_FDCWD as u64);
    let creates = (libc::O_CREAT | libc::O_WRONLY | libc::O_TRUNC) as u64;
    let (name, [a, b, c, d]) = match name {
        Sysno::open => (Sysno::openat, [here, a, b, c]),
        Sysno::creat => (Sysno::openat, [here, a, creates, b]),
        Sysno::mkdir => (Sysno::mkdirat, [here, a, b, 0]),
        Sysno::unlink => (Sysno::unlinkat, [here, a, 0, 0]),
        Sysno::rmdir => (Sysno::unlinkat, [here, a, libc::AT_REMOVEDIR as u64, 0]),
        Sysno::rename => (Sysno::renameat, [here, a, here, b]),
        _ => return (name, arguments),
    };
    (name, [a, b, c, d, 0, 0])
}
