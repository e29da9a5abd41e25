//! Nodes that come back with another address.
//!
//! Packets name nodes, and no addresses. So each kernel learns the present addresses before a step, and drops its packets for
//! former ones.

use std::net::IpAddr;

use stormglass_machine::NodeId;

use super::streams::Phase;
use crate::descriptors::Object;
use crate::{Errno, Kernel};

impl Kernel {
    /// Sets the number of new addresses that each node has got. Connections to a former address fall silent.
    #[doc(hidden)]
    pub fn set_moves(&mut self, moves: &[u8]) {
        if self.network.moves == moves {
            return;
        }
        self.network.moves = moves.to_vec();
        for id in self.descriptors.ids() {
            let Some(Object::Stream(stream)) = self.descriptors.object_mut(id) else { continue };
            let (route, phase) = (stream.route, stream.phase);
            match phase {
                _ if route.is_none_or(|it| {
                    it.is_internal() || self.holder_of(it.remote.ip()).is_some()
                }) => {}
                Phase::Connecting | Phase::Accepting => {
                    self.break_stream(id, Some(Errno::EHOSTUNREACH))
                }
                Phase::Open => self.stream(id).is_forgotten = true,
                Phase::New | Phase::Broken => {}
            }
        }
    }

    /// True if any node has got a new address.
    pub(crate) fn has_moves(&self) -> bool {
        self.network.moves.iter().any(|moves| *moves > 0)
    }

    #[inline]
    fn moves_of(&self, node: NodeId) -> u8 {
        self.network.moves.get(node.index()).copied().unwrap_or(0)
    }

    /// The present address of a node.
    #[inline]
    pub(crate) fn ip_of(&self, node: NodeId, is_v6: bool) -> IpAddr {
        self.network.zone.ip_after(node, self.moves_of(node), is_v6)
    }

    /// The address of a node in the answer to a lookup. A stale answer has the last but one, except for this node.
    pub(super) fn answered_ip(&self, node: NodeId, is_v6: bool) -> IpAddr {
        let is_stale = self.network.is_stale && node != self.node();
        self.network.zone.ip_after(node, self.moves_of(node).saturating_sub(is_stale.into()), is_v6)
    }

    /// The node that has an address now.
    #[inline]
    pub(super) fn holder_of(&self, ip: IpAddr) -> Option<NodeId> {
        self.node_of(ip).filter(|node| self.ip_of(*node, ip.is_ipv6()) == ip)
    }
}
