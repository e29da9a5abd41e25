//! Shows the steps of an input to a [witness](stormglass_simulator::internal::Witness), with their contents and their stacks.

use stormglass_decoders::stacks::Caller;
use stormglass_kernel::Packet;
use stormglass_machine::NodeId;
use stormglass_simulator::internal::steps::{Meaning, Operation};

/// A message that a node sends, or its change of a file.
#[derive(Default)]
pub struct NotedStep {
    /// Its position among the actions of its input.
    pub position: usize,
    /// Number of the input's later sends, writes and flushes. A crash that prevents more of them prevents it, too.
    pub later: usize,
    /// The receiver and the packet of a message.
    pub message: Option<(NodeId, Packet)>,
    /// The words of a change of a file are its verb and its path.
    pub operation: Operation,
    /// See [`Message::name`](stormglass_conversations::Message::name).
    pub name: Option<String>,
    /// See [`Message::calls`](stormglass_conversations::Message::calls).
    pub calls: Vec<u32>,
    /// Its work.
    pub meaning: Meaning,
    /// See [`Step::request`](stormglass_simulator::internal::steps::Step::request).
    pub request: Option<u32>,
    /// The stacks from which it may come, the likeliest first, if the witness has asked for them.
    pub stacks: Vec<Vec<Caller>>,
}
