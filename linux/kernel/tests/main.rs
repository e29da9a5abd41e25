//! Tests of the simulated operating system.

mod decoders;
mod files;
mod headers;
mod holds;
mod manual;
mod network;
mod packets;
mod processes;
