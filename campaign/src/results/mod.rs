//! The results of seeds, as threads, workers, checkpoints and parts hold them. They are sums, histograms and the
//! lowest seeds of each failure, so the order of a merge does not matter.

mod coverage;
mod job;
mod part;
mod seed_set;
mod share;
mod swept;

pub use coverage::Coverage;
pub(crate) use coverage::pair_name;
pub use job::Job;
pub use part::Part;
pub(crate) use part::{End, Searched};
pub use seed_set::SeedSet;
pub use share::with_chain;
pub(crate) use share::{Hit, Share, runs_away};
pub(crate) use swept::SweptPart;
