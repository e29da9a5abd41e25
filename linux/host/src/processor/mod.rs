//! All that differs between processors. Each has a folder with the modules that this file imports.
//!
//! The stub has such folders, too.

#[cfg(target_arch = "aarch64")]
mod aarch64;
#[cfg(target_arch = "x86_64")]
mod x86_64;

#[cfg(target_arch = "aarch64")]
use self::aarch64 as this;
pub(crate) use self::this::{
    code, computer, frames, instructions, loops, registers, sites, state, steps, visits,
};
#[cfg(target_arch = "x86_64")]
use self::x86_64 as this;
