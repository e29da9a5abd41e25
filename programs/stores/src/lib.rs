//! Reads all data of a database, so that a checker can compare it with the data of a fault-free run.
//!
//! The crate does no I/O and uses no clock or random number: equal input gives equal output. A `Reader` speaks the
//! protocol of a server over a connection that the caller owns. Only the other crates of Stormglass use this crate,
//! and its items may change in any release.
#![forbid(unsafe_code)]

mod address;
mod bytes;
mod contents;
mod error;
mod guess;
mod postgres;
mod reader;
mod scram;

#[doc(hidden)]
pub use crate::{
    address::{Address, Kind},
    contents::{Cell, Contents, MAX_BYTES, MAX_ROWS, Table},
    error::Error,
    reader::{Read, Reader},
};

/// Reads the committed state of an SQLite database.
#[doc(hidden)]
pub fn read_sqlite(_: &[u8], _: Option<&[u8]>, _: Option<&[u8]>) -> Result<Contents, Error> {
    Err(Error::Unsupported("SQLite".into()))
}

/// True if a file that begins with these bytes is an SQLite database. It needs 16 bytes.
#[doc(hidden)]
pub fn is_sqlite(first_bytes: &[u8]) -> bool {
    first_bytes.starts_with(b"SQLite format 3\0")
}
