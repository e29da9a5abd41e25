//! System calls without a C library.
#![allow(dead_code, unused_imports, unused_macros, reason = "each program uses a part")]

#[cfg_attr(target_arch = "aarch64", path = "aarch64/system.rs")]
#[cfg_attr(target_arch = "x86_64", path = "x86_64/system.rs")]
mod processor;

pub(crate) use self::processor::*;
