//! Tests of real servers as nodes. Each module has scenarios for one server, which must be installed.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

mod etcd;
#[cfg(feature = "crates")]
mod functions;
mod nats;
mod numbers;
mod postgres;
mod redis;
mod register;
mod support;
mod tickets;
