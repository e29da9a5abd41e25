//! Finds container images, checks them, and unpacks them into a cache. Needs no root and no container engine.
//!
//! ```no_run
//! let store = stormglass_images::Store::at("cache");
//! let image = store.get("./db.tar", ".".as_ref())?;
//! println!("{} is unpacked in {}", image.id(), image.root().display());
//! # Ok::<(), stormglass_images::Error>(())
//! ```
//!
//! # Invariants of this crate
//!
//! * The ID of an image is the digest of its configuration, which has the digests of its layers. All are checked.
//! * The real kernel follows no link of an image. So no entry reads or writes outside of the image's folder.
//! * An image enters the cache by one rename, after its files are on the disk.
//! * A store starts no program and opens no connection, unless it is [online](Store::online).
//!
//! The crate is empty except on Linux.
#![cfg(target_os = "linux")]
#![forbid(unsafe_code)]

mod archive;
mod cache;
mod computer;
mod config;
mod digest;
mod engine;
mod error;
mod held;
mod image;
mod limits;
mod oci;
mod progress;
mod reference;
#[cfg_attr(not(feature = "registries"), path = "registry/unsupported.rs")]
mod registry;
mod store;
mod streams;
#[doc(hidden)]
pub mod testing;
mod tree;
mod unpack;

pub use cache::Cached;
pub use computer::Computer;
pub use config::{Config, Health};
pub use error::Error;
pub use image::{Image, Source};
#[doc(hidden)]
pub use oci::is_own_architecture;
pub use progress::{Progress, Stage};
pub use reference::is_path;
pub use store::{Prune, Store};
#[doc(hidden)]
pub use tree::resolve;

/// Private parts that the tests need. Unit tests would compile the library a second time.
#[cfg(feature = "registries")]
#[doc(hidden)]
pub mod tested {
    pub use crate::reference::Reference;
    pub use crate::registry::endpoints::{Endpoint, of};
    pub use crate::registry::transport::is_listed;
    pub use crate::registry::urls::{origin, parse};
}
