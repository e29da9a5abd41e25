//! Replays the recordings of real nodes in the simulator.
//!
//! The driver of a machine can [record](stormglass_machine::driver::ring) the life of its node. This
//! crate reads the recordings of several nodes, and
//!
//! 1. replays each machine alone, and compares the effects of each step with the recorded ones;
//! 2. joins the steps of all nodes in an order in which no message arrives before it was sent;
//! 3. repeats them in a simulated cluster, and checks the properties of a scenario;
//! 4. searches for a similar run that fails in the simulator alone, shrinks it, and writes its log.
//!
//! The command `stormglass incident` does that for the scenarios that were registered with a
//! [`reader`].
//!
//! # Invariants of this crate
//!
//! * Recordings are untrusted input. Their entries have checksums, every error names the file, and
//!   no recording causes a panic.
//! * The replay is exact or ends at the first step that differs.

#![forbid(unsafe_code)]

mod check;
mod incident;
mod join;
mod recording;
mod search;
mod segments;
mod translate;

use stormglass_campaign::Recordings;
use stormglass_simulator::Scenario;

pub use recording::Recorded;

/// Reads recordings for a scenario, for [`Registry::with_recordings`]. `build` gets the name of the
/// bug to plant, if there is one.
///
/// [`Registry::with_recordings`]: stormglass_campaign::Registry::with_recordings
pub fn reader<S: Scenario<Machine: Recorded> + 'static>(
    build: impl Fn(Option<&'static str>) -> S + Send + Sync + 'static,
) -> impl Recordings + 'static {
    incident::Reader(build)
}

/// Private parts that the tests need. Unit tests would compile the library a second time.
#[doc(hidden)]
pub mod tested {
    pub use crate::translate::shorten;
}
