//! Texts for people: escaped, shortened and wrapped.

pub(crate) mod abridge;
pub(crate) mod escape;
pub mod github;
pub(crate) mod heading;
pub(crate) mod plural;
pub(crate) mod wrap;
