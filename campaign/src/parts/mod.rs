//! Campaigns in parts: any process runs some seeds of a job, and one merges the results.
//!
//! A part has no logs: the process that merges runs the failing seeds again, and so must be the same build.

mod file;
mod merged;
mod reporter;

pub use file::{PartError, PartFile};
pub use merged::{MergeError, Merged};
pub use reporter::{JobResult, Reporter, WORKER_SURVIVES};
