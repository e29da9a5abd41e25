//! The work that all systems do, and its measurement.
//!
//! The program of a system passes its [`Way`]s to [`main`], which does the work once and prints one
//! line of JSON.

mod allocations;
mod ping_pong;
mod process;
mod requests;

pub use allocations::live_bytes;
pub use ping_pong::{NODES, Rules, right};
pub use process::{Done, SECONDS_PER_SEED, Way, Work, main};
pub use requests::{CLIENTS, EACH};
