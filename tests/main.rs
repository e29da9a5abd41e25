//! Tests of the documents, of the architecture, and of all scenarios together.

extern crate self as new_project;

mod api;
mod architecture;
mod clients;
mod determinism;
mod generated;
mod imports;
mod readme;
mod rumours;
mod template;

use template::library::{Gossip, Request};
