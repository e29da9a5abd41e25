//! Executables on Linux and as nodes.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod cpython;
mod ends;
mod like_linux;
mod loading;
mod node;
mod parts;
mod real_processes;
mod repeatable;
mod users;
mod visits;
