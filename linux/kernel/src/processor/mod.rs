//! All that differs between processors. Each has a folder, and all folders have the items that this file imports.
//!
//! Other structures and constants of Linux are the same on both, or come from the crate `libc`. The
//! [table of calls](crate::calls) takes its numbers from the crate `syscalls`.

#[cfg(target_arch = "aarch64")]
mod aarch64;
#[cfg(not(target_arch = "aarch64"))]
mod x86_64;

#[cfg(target_arch = "aarch64")]
use self::aarch64 as this;
#[cfg(system_calls)]
pub use self::this::calls::{ELF_MACHINE, MACHINE, clone_arguments};
#[cfg(system_calls)]
pub(crate) use self::this::calls::{
    EPOLL_WAIT, EpollEvent, PAUSES_BY_POLL, READS_REGISTERS, SHOWS_DIRTY_PAGE, encode_stat,
    modernize,
};
#[cfg(system_calls)]
pub(crate) use self::this::identity::{CLOCK_SOURCE, describe};
#[cfg(system_calls)]
pub use self::this::identity::{SIGNATURE, features};
pub(crate) use self::this::{O_DIRECT, O_DIRECTORY, O_NOFOLLOW};
#[cfg(not(target_arch = "aarch64"))]
use self::x86_64 as this;

/// The name of the model.
#[cfg(system_calls)]
pub const BRAND: &str = "Stormglass simulated processor";

/// The fields of `struct stat`.
#[cfg(system_calls)]
pub(crate) struct StatFields {
    pub(crate) device: u64,
    pub(crate) inode: u64,
    pub(crate) links: u32,
    pub(crate) mode: u32,
    pub(crate) owner: [u32; 2],
    /// The device that a special file stands for.
    pub(crate) special_device: u64,
    pub(crate) length: u64,
    pub(crate) block_size: u32,
    pub(crate) blocks: u64,
    /// The times of the last access, the last write and the last change.
    pub(crate) times: [[u64; 2]; 3],
}
