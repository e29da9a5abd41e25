//! Clusters with releases that differ in one way each.

mod data_files;
mod documented;
mod example;
mod planted;
mod releases;
mod skipping;

/// What the example uses of the whole library, which takes long to compile.
mod stormglass {
    pub use stormglass_campaign::check;
    pub use stormglass_machine::NodeId;
    pub use stormglass_simulator::{Plain, ensure};
    pub use stormglass_upgrades as upgrades;
}

/// The first release, by the name that it has in the example.
mod register_1 {
    pub type Register = crate::releases::Register<crate::releases::First>;
}

/// A compatible release.
mod register {
    pub type Register = crate::releases::Register<crate::releases::FieldMore>;
}
