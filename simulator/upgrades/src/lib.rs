//! Clusters whose nodes run different versions of a machine, such as during a rolling upgrade.
//!
//! [`versions!`] makes one machine of several versions. Messages and records pass between them in the
//! format of the production [driver](stormglass_machine::driver), so that a version that cannot read
//! those of another violates the property [`compatible`]. A scenario with these
//! [versions](stormglass_simulator::Scenario::versions) upgrades and downgrades its nodes during the
//! other faults.

#![forbid(unsafe_code)]

mod encoded;
mod incompatible;
mod version;
mod versions;

pub use encoded::Encoded;
pub use incompatible::{COMPATIBLE, Incompatible, Versioned, compatible};
#[doc(hidden)]
pub use stormglass_machine as machine;
pub use version::{Timer, Version};
