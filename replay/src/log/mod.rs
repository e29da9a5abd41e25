//! The content of a log, and its two forms in files.

pub(crate) mod compact;
pub(crate) mod context;
pub(crate) mod format;
pub(crate) mod hosts;
pub(crate) mod inputs;
pub(crate) mod name;
pub(crate) mod processor;
pub(crate) mod read;
pub(crate) mod requests;
pub(crate) mod reworded;
pub(crate) mod write;
