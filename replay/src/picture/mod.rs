//! Space-time diagrams of runs, as SVG or on an interactive page.
//!
//! Each is a single file that needs no network. The same log always gives the same bytes. Text from
//! a log is escaped and never becomes markup or code.

mod arrows;
pub(crate) mod drawing;
mod layout;
pub(crate) mod page;
mod passing;
mod steps;
pub(crate) mod stored;
mod summary;
mod svg;
