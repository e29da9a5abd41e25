//! Shrinks a failing run in this process. [`passes`] shrinks one run, [`smallest`] also tries other runs of the same
//! failure, and [`proof`] tries all smaller lists.

mod candidates;
mod cuts;
mod exhaust;
mod forecast;
mod helper;
mod interim;
mod item;
mod measure;
mod observer;
mod passes;
mod patience;
mod plain;
mod proof;
mod rank;
mod removal;
mod runs;
mod shrunk;
mod smallest;
mod stalls;
mod stored;
mod thin;

pub(crate) use exhaust::exhaust;
pub(crate) use forecast::{Forecast, LAST_RUNS};
pub(crate) use interim::Interim;
pub(crate) use item::DeviationItem;
pub use measure::Measured;
pub(crate) use measure::measure;
pub(crate) use observer::Observer;
pub use passes::{Shrunk, shrink};
pub(crate) use proof::prove_plan;
pub use proof::{Proof, Proving, prove};
pub use rank::{Rank, rank};
pub(crate) use runs::{Effort, Runs};
pub(crate) use shrunk::ShrunkLog;
pub use shrunk::{ShrunkSize, Size};
pub(crate) use smallest::{FailingRun, Method, smallest_run};
pub(crate) use stored::shrink_stored;
