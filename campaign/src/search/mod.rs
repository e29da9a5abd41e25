//! Runs a campaign. For executables, [`baseline`] first checks the fault-free run, and [`searchers`] share the work with the seeds.
//! A failing seed passes through these files in order:
//!
//! 1. [`seeds`] runs it, and counts it under its signature. The [`journal`] writes the first log at once. The log of a
//!    swept run gets its [`diagnosis`] during the search, too.
//! 2. After the search, [`triage`](mod@triage) records the lowest seed of each failure, and checks that the recording replays.
//! 3. The [`reducer`] shrinks the recording and finds its reasons, in a worker if there is one.
//! 4. The [`journal`] replaces the first log by the shrunk one. Further runs of the failure may show a [`hidden`] one.

mod anew;
mod baseline;
mod bases;
mod changes;
mod checkpoint;
mod completion;
mod context;
mod deadline;
mod diagnosis;
mod hidden;
mod journal;
mod kept;
mod nights;
mod other_cause;
mod progress;
mod ranking;
mod reducer;
mod resweep;
mod searchers;
mod seeds;
mod split;
mod stages;
mod stalls;
mod triage;
mod verdict;
mod whole;

pub(crate) use baseline::after_baseline;
pub use checkpoint::ResumeError;
pub(crate) use context::Campaign;
pub use context::Extras;
pub(crate) use deadline::Deadline;
pub use diagnosis::{Diagnoser, Diagnosis};
pub(crate) use journal::Journal;
pub use ranking::damage_of;
pub(crate) use reducer::{Confirmed, OUT_OF_TIME, Reducer};
pub(crate) use resweep::sweep_again;
pub(crate) use searchers::make_runs;
pub use searchers::{Searchers, SweepSize};
pub use split::{Handover, Split};
pub(crate) use stages::search;
pub(crate) use stalls::{POLL_EVERY, Stalls};
pub(crate) use triage::triage;
pub(crate) use verdict::failure_of;
pub(crate) use whole::search_all;
pub use whole::{campaign, campaign_with_sweep};
