//! The parts of HTTP/1.1 that the clients, the outside world and the recorder share. Nothing here does I/O.
//!
//! Only the other crates of Stormglass use this crate, and its items may change in any release.
#![forbid(unsafe_code)]

#[doc(hidden)]
pub mod body;
#[doc(hidden)]
pub mod har;
mod response;
#[doc(hidden)]
pub mod url;

#[doc(hidden)]
pub use response::{Response, ResponseReader};

/// Names and values, in their order.
#[doc(hidden)]
pub type Headers = [(String, String)];

/// The first value of a header.
#[doc(hidden)]
pub fn header<'h>(headers: &'h Headers, name: &str) -> Option<&'h str> {
    headers.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
}
