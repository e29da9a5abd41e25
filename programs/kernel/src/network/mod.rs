//! Sockets, and the packets between nodes.

pub(crate) mod address;
pub(crate) mod connections;
pub(crate) mod datagrams;
pub(crate) mod http2;
pub(crate) mod kinds;
pub(crate) mod packet;
mod sockets;
pub(crate) mod streams;
