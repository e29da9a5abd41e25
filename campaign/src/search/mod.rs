//! Runs a campaign. For executables, [`baseline`] first judges the fault-free run, and the [`sweep`] precedes the seeds.
//! A failing seed passes through these files in order:
//!
//! 1. [`seeds`] runs it, and counts it under its signature. The [`journal`] writes the first log at once.
//! 2. After the search, [`triage`](mod@triage) records the lowest seed of each failure, and checks that the recording replays.
//! 3. The [`reducer`] shrinks the recording and finds its reasons, in a worker if there is one.
//! 4. The [`journal`] replaces the first log by the shrunk one.

mod anew;
mod baseline;
mod checkpoint;
mod context;
mod deadline;
mod journal;
mod nights;
mod progress;
mod ranking;
mod reducer;
mod seeds;
mod stalls;
mod sweep;
mod triage;
mod turns;
mod whole;

pub(crate) use baseline::after_baseline;
pub use checkpoint::ResumeError;
pub(crate) use context::Campaign;
pub use context::Extras;
pub(crate) use deadline::{Deadline, USUAL_LIMIT};
pub(crate) use journal::Journal;
pub(crate) use reducer::{Confirmed, OUT_OF_TIME, Reducer};
pub(crate) use seeds::judge;
pub(crate) use stalls::{POLL_EVERY, Stalls};
pub use sweep::usual_swept_runs;
pub(crate) use triage::triage;
pub(crate) use turns::search;
pub use whole::campaign;
pub(crate) use whole::search_all;
