use stormglass_machine::NodeId;

/// A message in flight, as large as an event of the ping-pong world.
pub struct Ball {
    /// Sender.
    pub from: NodeId,
    /// Receiver.
    pub to: NodeId,
    /// Number of throws so far.
    pub number: u64,
}
