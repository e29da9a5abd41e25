//! The stages of the first start of a node.

use stormglass_machine::NodeId;

#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    serde::Serialize,
    serde::Deserialize,
)]
pub(crate) enum Progress {
    Waiting,
    Started,
    #[default]
    Ready,
}

/// The nodes for which a node waits.
pub(crate) type Dependencies = Vec<(NodeId, Progress)>;
