//! ARM64.

#[cfg(system_calls)]
pub(super) mod calls;
#[cfg(system_calls)]
pub(super) mod identity;

pub(crate) const O_DIRECT: i32 = 0o200_000;
pub(crate) const O_DIRECTORY: i32 = 0o40_000;
pub(crate) const O_NOFOLLOW: i32 = 0o100_000;
