//! Tests of conversations, with traffic of real servers and drivers, and with written statements.

mod captures;
mod commands;
mod http;
mod limits;
mod rows;
mod sessions;
mod sqlite;
mod statements;
mod support;
mod victims;
mod words;
