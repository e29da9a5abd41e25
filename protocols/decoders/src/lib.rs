//! Decodes the bytes that programs send, store and print, so that logs can name them and stories can show them.
//!
//! Nothing here changes what a program sees. Only the other crates of Stormglass use this crate, and its items may
//! change in any release.
#![forbid(unsafe_code)]

#[doc(hidden)]
pub mod bson;
#[doc(hidden)]
pub mod protocols;
#[doc(hidden)]
pub mod rust_names;
#[doc(hidden)]
pub mod sanitizers;
#[doc(hidden)]
pub mod secrets;
#[doc(hidden)]
pub mod shown;
#[doc(hidden)]
pub mod stacks;
