//! Lists the TCP connections of a node, so that a story can name those that only one side still has.

use stormglass_machine::NodeId;

use super::address::Route;
use super::streams::{Phase, Stream};
use crate::Kernel;
use crate::descriptors::Object;
use crate::internal::Reason;

/// One side of a TCP connection that is not broken.
pub struct ListedConnection {
    /// The node of the other side.
    pub peer: NodeId,
    /// Both sides have the same number.
    pub number: u32,
    /// The port of the service.
    pub port: u16,
    /// This side has accepted the connection.
    pub is_service: bool,
    /// The network no longer passes its packets.
    pub is_forgotten: bool,
    /// The other side writes no more.
    pub is_ended: bool,
    /// It is open, and a thread waits for it.
    pub is_awaited: bool,
    /// Its send buffer takes no more data.
    pub is_full: bool,
    /// Number of the bytes that have arrived, and that the program has not read.
    pub unread: usize,
}

impl Kernel {
    /// The connections to other nodes.
    #[doc(hidden)]
    pub fn list_connections(&self) -> Vec<ListedConnection> {
        let listed = self.descriptors.iter().filter_map(|(id, open)| {
            let Object::Stream(stream) = &open.object else { return None };
            let route = stream.route.filter(|_| stream.phase != Phase::Broken)?;
            let is_watched = open.is_polled
                || !open.watchers.is_empty()
                || self.threads.waiting_for(Reason::Object(id)).next().is_some();
            Some(ListedConnection {
                peer: self.node_of(route.remote.ip()).filter(|peer| *peer != self.node())?,
                number: stream.connection,
                port: if stream.is_service { route.local } else { route.remote }.port(),
                is_service: stream.is_service,
                is_forgotten: stream.is_forgotten,
                is_full: stream.is_connected() && !stream.output.is_ended && stream.room() == 0,
                unread: stream.unread(),
                is_ended: stream.input.is_ended,
                is_awaited: is_watched && stream.phase == Phase::Open && !stream.input.is_ended,
            })
        });
        listed.collect()
    }
}

impl Stream {
    /// Names the connection by its other side and the port of its service.
    pub(crate) fn describe(&self, kernel: &crate::Kernel) -> String {
        let Some(Route { remote, local }) = self.route else {
            return "a socket without a connection".to_owned();
        };
        let peer = match kernel.node_of(remote.ip()) {
            Some(node) => kernel.name_of_node(node),
            None => remote.ip().to_string(),
        };
        let state = match self.phase {
            Phase::Connecting => " (not accepted yet)",
            Phase::Broken => " (broken)",
            _ if self.is_forgotten => " (forgotten by the network)",
            _ if self.input.is_ended => " (closed by the other side)",
            _ => "",
        };
        match self.is_service {
            true => format!("the connection from {peer} on port {}{state}", local.port()),
            false => format!("the connection to {peer} port {}{state}", remote.port()),
        }
    }
}
