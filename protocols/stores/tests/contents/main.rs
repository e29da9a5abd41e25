//! Tests of the readers, most of them against real databases.
#![cfg(target_os = "linux")]

mod address;
mod identity;
mod mongodb;
mod mysql;
mod postgres;
mod redis;
mod sqlite;
mod support;
