//! Tests of the readers, most of them against real databases.
#![cfg(target_os = "linux")]

mod postgres;
mod support;
