//! Tests executables without Rust: reads a file `stormglass.toml` or a Compose file, and turns it into a scenario.
//!
//! The manifest names groups of nodes with their commands, and three kinds of checkers: clients that speak lines of
//! JSON, commands that must succeed, and the assertions of Antithesis' SDKs. The command `stormglass` uses this crate,
//! and so can a test:
//!
//! ```no_run
//! let manifest = stormglass_manifest::Manifest::open("stormglass.toml".as_ref())?;
//! stormglass_campaign::check(&manifest.scenario()?, 0..100);
//! # Ok::<(), stormglass_manifest::Error>(())
//! ```
//!
//! The simulation is no sandbox for hostile code. The crate is empty except on Linux with glibc, for x86-64 or ARM64.
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
#![forbid(unsafe_code)]

mod antithesis;
mod assertions;
mod audit;
mod automatic;
mod calls;
mod change;
mod checkers;
mod compose;
mod confirm;
mod draft;
mod error;
mod example;
mod exec;
mod files;
mod findings;
mod flows;
mod gaps;
mod healed;
mod http;
mod images;
mod json;
mod key;
mod known;
mod last;
mod logs;
mod manifest;
mod mask;
mod operators;
mod options;
mod outside;
mod parent_files;
mod placeholders;
mod platform;
mod properties;
mod protocol;
mod read;
mod requests;
mod scenario;
mod servers;
mod settings;
mod transcript;
mod tree;
mod work;
mod workload;

pub use error::Error;
pub use example::example;
pub use logs::Source;
pub use manifest::Manifest;

/// Items for the other crates of Stormglass. Not a stable API.
#[doc(hidden)]
pub mod internal {
    pub use stormglass_process::internal::{
        CacheEntry, Console, Exec, Key, Sources, computer, observe_activities,
    };

    pub use crate::confirm::{ConfirmError, Confirmation, RealSystem};
    pub use crate::draft::{Draft, draft, try_out};
    pub use crate::findings::Explained;
    pub use crate::flows::view::{FlowView, StepView};
    pub use crate::images::{Pinned, configure_images, image_store};
    pub use crate::placeholders::without_placeholders;
    pub use crate::read::env_file::variables_of;
    pub use crate::read::tables_of;
    pub use crate::transcript::{Concurrency, Transcript};
}

/// Private parts that the tests need. Unit tests would compile the library a second time.
#[doc(hidden)]
pub mod tested {
    pub use crate::assertions::Assertions;
    pub use crate::findings::{Cause, NodeFiles, RequestError, Sources};
    pub use crate::protocol::Session;
    pub use crate::workload::fill_in;
}
