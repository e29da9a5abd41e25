//! Follows the bytes of a connection, and gives each message its operation and its meaning. Nothing here does I/O.
//!
//! A connection is read for each packet of each run, so reading only follows the framing and the state of the session.
//! It keeps the statements of a message, and they are parsed when the meaning is first needed.
//!
//! Only the other crates of Stormglass use this crate, and its items may change in any release.
#![forbid(unsafe_code)]

mod alone;
mod calls;
mod conversation;
mod exchanges;
mod framing;
mod head;
mod http;
mod http2;
#[cfg(feature = "kafka")]
mod kafka;
mod message;
mod mongodb;
mod mysql;
mod postgres;
mod reader;
mod redis;
mod request;
mod sql;
#[doc(hidden)]
pub mod sqlite;
mod transactions;
mod victim;
mod words;
mod work;

#[doc(hidden)]
pub use conversation::{Conversation, Undecoded};
#[doc(hidden)]
pub use message::Message;
#[doc(hidden)]
pub use victim::Victim;
