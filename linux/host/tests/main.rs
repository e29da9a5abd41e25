//! Executables on Linux and as nodes.
#![cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]

mod aarch64;
mod callers;
mod cpython;
mod ends;
mod interpreters;
mod libraries;
mod like_linux;
mod loading;
mod node;
mod parts;
mod real_processes;
mod repeatable;
mod users;
mod visits;
