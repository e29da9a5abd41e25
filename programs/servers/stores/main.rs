//! Tests of embedded stores. They are a program of their own, since they link C libraries.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#![allow(unsafe_code, reason = "the stores are C libraries")]

mod lmdb;
mod numbers;
mod python;
mod rocksdb;
mod sqlite;
#[path = "../support.rs"]
#[allow(dead_code, reason = "the tests of servers use the rest")]
mod support;
