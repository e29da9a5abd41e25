//! The real process: Linux, the C library and the loaded objects.

#[cfg(target_arch = "x86_64")]
pub(crate) mod caller;
pub(crate) mod coverage;
pub(crate) mod forked;
#[cfg(target_arch = "x86_64")]
pub(crate) mod glibc;
#[cfg(target_arch = "x86_64")]
pub(crate) mod linux;
#[cfg(target_arch = "x86_64")]
pub(crate) mod objects;
pub(crate) mod paths;
#[cfg(target_arch = "x86_64")]
pub(crate) mod random;
pub(crate) mod real;
#[cfg(target_arch = "x86_64")]
pub(crate) mod saved;
#[cfg(target_arch = "x86_64")]
pub(crate) mod switches;
pub(crate) mod temporary;
#[cfg(target_arch = "x86_64")]
pub(crate) mod vdso;
