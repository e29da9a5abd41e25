//! Campaigns on many machines.
//!
//! A [`Coordinator`] offers ranges of seeds on an [`Exchange`], and each [`Worker`] takes one, runs it, and
//! appends its result. [`Folder`] is the exchange for one machine or a shared file system; the crate
//! `stormglass-nats` has one for a network.
//!
//! ```no_run
//! use stormglass_campaign::{Options, Registry};
//! use stormglass_exchange::{ExchangeError, Folder, Worker};
//!
//! let registry = Registry::new(); // with the scenarios of the coordinator
//! let (exchange, options) = (&Folder::new("exchange"), &Options::new(0..1));
//! let worker = Worker { exchange, registry: &registry, options };
//! let seeds = worker.run(&|idle| idle.as_secs() >= 60)?;
//! println!("{seeds} seeds were run");
//! # Ok::<(), ExchangeError>(())
//! ```
//!
//! # Invariants of this crate
//!
//! * Only results count. The coordinator offers each seed that has no result and is not in the queue, so an
//!   exchange that loses or repeats anything costs time, and cannot change the report.
//! * The coordinator's state is a function of the records, so it can be killed at any time.
//! * Workers only take tasks and append records. They need no right to read, offer or delete.
//! * Tasks and records are untrusted input: their size is bounded, they are checked, and none causes a panic.

#![forbid(unsafe_code)]

mod backoff;
mod coordinator;
mod exchange;
mod folder;
mod protocol;
mod results;
mod schedule;
mod searches;
mod status;
mod worker;

pub use coordinator::{Collected, Coordinator};
pub use exchange::{CampaignId, Cursor, Exchange, ExchangeError, LARGEST_MESSAGE, Lease};
pub use folder::Folder;
pub use status::{FailureStatus, JobStatus, Status, WorkerStatus};
pub use worker::Worker;

/// Private parts that the tests need. Unit tests would compile the library a second time.
#[doc(hidden)]
pub mod tested {
    pub use crate::protocol::{Batch, Record, decode, encode};
    pub use crate::results::Results;
    pub use crate::schedule::{Horizon, next_batches};
}
