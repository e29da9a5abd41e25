use core::fmt;

/// Identifies a node of a cluster. In a simulated cluster of `n` nodes the ids are `0..n`.
///
/// ```
/// # use stormglass_machine::NodeId;
/// let (own, votes) = (NodeId(1), [true, false, true]);
/// let peers = (0..3).map(NodeId).filter(|node| *node != own);
/// assert_eq!(peers.filter(|peer| votes[peer.index()]).count(), 2);
/// ```
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
pub struct NodeId(pub u32);

impl NodeId {
    /// The id as an index into a list with one element for each node.
    #[inline]
    pub const fn index(self) -> usize {
        self.0 as usize
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// Identifies a request, to match its response.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
pub struct RequestId(pub u64);
