//! The driver with real sockets and files on this host.

mod cluster;
mod corruption;
mod data_file;
mod echo;
mod engine;
mod futures;
mod network;
mod recording;
mod tls;
mod types;
