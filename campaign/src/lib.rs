//! Runs many seeds of a scenario on all cores, shrinks the failures, writes their logs and reports.
//!
//! [`campaign`] does that for programs, [`check()`] for a `cargo test`. A [`Registry`] lists scenarios by
//! name, for the command.
//!
//! ```
//! use stormglass_campaign::check;
//! use stormglass_machine::{Env, Input, Machine};
//! use stormglass_simulator::{Plain, ensure};
//!
//! /// Remembers the largest number, also after a crash.
//! struct Largest(u64);
//!
//! impl Machine for Largest {
//!     type Message = ();
//!     type Request = u64;
//!     type Response = ();
//!     type Timer = ();
//!     type Record = u64;
//!     fn restore(&mut self, record: u64) {
//!         self.0 = record;
//!     }
//!     fn state(&self) -> &'static str {
//!         "Remembering"
//!     }
//!     fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
//!         if let Input::Request { request, .. } = input {
//!             self.0 = self.0.max(request);
//!             env.persist(self.0);
//!         }
//!     }
//! }
//!
//! let largest = Plain::new("largest", 1, |_| Largest(0))
//!     .ask(5, |rng| rng.below(100))
//!     .always("numbers are below 100", |world, node| {
//!         let number = world.machine(node).0;
//!         ensure(number < 100, || format!("{number}"))
//!     });
//! check(&largest, 0..100);
//! ```
//!
//! # Invariants of this crate
//!
//! * The failures that a campaign finds depend on its seeds only, never on the number of threads: of each
//!   distinct failure the lowest seeds count.
//! * The one exception: a search in which too many seeds do not end is ended early.
//! * Threads share nothing that is written per event. Per run, a thread writes the seed that it runs.
//! * A step that never returns ends a worker process, not the campaign of a command.
//! * A distinct failure has a log on disk as soon as it is found, before anything is shrunk. A campaign
//!   replaces only files that it has written itself.
//! * A shrunk log does not depend on the number of threads or on the speed of the computer, unless the report
//!   says that a time limit has ended shrinking.
//! * Time limits and Ctrl-C also end runs that are under way. A failure that was found stays in the report.
//! * A failure is recorded, and its recording replayed, before it is reported. If they differ, that is a
//!   failure of its own: the machine is not deterministic.

// No module uses one of a later group.
#[cfg(target_os = "linux")]
mod abort;
mod build;
mod clock;
mod debugger;
mod limit;
mod needs;
mod options;
mod progress;
mod tested;
mod words;

mod results;
mod shrink;

mod explain;
mod walk;

mod report;
mod worker;

mod search;

mod check;

mod registry;

mod exhaustive;
mod parts;

mod fresh;

pub use build::build_digest;
pub use check::check;
pub use clock::Stopwatch;
pub use exhaustive::{Certificate, Counterexample, ExhaustError, SmallWorld};
pub use explain::{Closest, Explanation, Likelihood, Margin, Order, Symptoms, TurningPoint};
pub use options::{Options, SHRINK_ATTEMPTS, SeedsError, parse_seeds};
pub use parts::{JobResult, MergeError, Merged, PartError, PartFile, Reporter, WORKER_SURVIVES};
pub use registry::{
    Entry, Incident, IncidentReplay, OtherPath, RecordedNode, Recordings, Registry, Repair, Replay,
    Run, Runnable, Shrink, UnknownName, serve,
};
pub use report::{
    Between, BugRow, Change, Changes, Compared, Earlier, EarlierFailure, EarlierReports, Found,
    Gap, Novelty, Omission, Recovery, Report, Scope, SweptShare, Trend, compare,
    explains as chance_explains, rarest_failure, replace_columns,
};
pub use results::{Coverage, Job, Part, SeedSet, with_chain};
pub use search::{ResumeError, campaign, campaign_with_sweep};
pub use shrink::{Measured, Proof, Proving, Rank, Shrunk, ShrunkSize, Size, prove, rank, shrink};
pub use stormglass_replay::{Catalogue, Planted};
pub use stormglass_simulator::{GapKind, NOT_DETERMINISTIC, STEP_RETURNS, Signature};
pub use worker::{is_worker, step_limit};

// Hidden items that 0.1.1 has at these paths.
#[doc(hidden)]
pub use {
    progress::{Countdown, say},
    tested::Tested,
    words::{counted, quoted, title},
};

/// Items that only the other crates of Stormglass use. They may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use stormglass_searchers::{Run, Tried};
    pub use stormglass_simulator::internal::cancel;
    pub use stormglass_simulator::internal::strategy::SeedPlan;
    pub use stormglass_simulator::internal::{Excuse, unlisted};

    pub use crate::build::extend_build;
    pub use crate::check::{delegates_runs, test_of};
    pub use crate::fresh::FreshSeeds;
    pub use crate::limit::Limit;
    pub use crate::needs::{strip_need, with_need_of};
    pub use crate::progress::phase;
    pub use crate::report::{OPEN_SEEDS, junit};
    pub use crate::search::{
        Diagnoser, Diagnosis, Extras, Handover, Searchers, Split, SweepSize, damage_of,
    };
    pub use crate::walk::Walker;
    pub use crate::words::{LogCommands, cut, path_argument};
    pub use crate::worker::debug_log;
    pub use stormglass_simulator::internal::execution::{Job, Spec};
}
