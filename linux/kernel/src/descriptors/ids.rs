//! The identity of an open object.

/// Place of an object in the list of a node.
pub(crate) type ObjectId = usize;
