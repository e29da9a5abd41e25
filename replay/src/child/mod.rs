//! Child processes that make runs.

pub(crate) mod events;
