//! The methods as the planted bugs have them: `flawed_NAME` replaces `NAME`. One file for each folder of
//! the correct code.

mod attestation;
mod content;
#[cfg(feature = "first-release")]
mod first_release;
mod membership;
mod node;
mod placement;
mod reconciliation;
mod roles;

pub(crate) use attestation::Unattested;
