//! Tests of conversations, with traffic of real servers and drivers, and with written statements.

mod captures;
mod commands;
mod http;
mod http2;
#[cfg(feature = "kafka")]
mod kafka;
mod limits;
mod rows;
mod sessions;
mod sqlite;
mod statements;
mod support;
mod victims;
mod words;
