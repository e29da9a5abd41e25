//! The report of a campaign: as [`data`], as [`text`], and compared with an earlier one.

mod baseline;
mod bug_table;
mod causes;
mod chance;
mod compare;
mod data;
mod effort;
mod gaps;
mod instruments;
pub mod junit;
mod last_words;
mod novelty;
mod recovery;
mod reduction;
mod scope;
mod sweep;
mod text;

pub(crate) use baseline::FAILS_WITHOUT_FAULT;
pub use bug_table::{BugRow, replace_columns};
pub use chance::{explains, rarest_failure};
pub use compare::{Change, Changes, Earlier, EarlierFailure, EarlierReports, Trend, compare};
pub use data::{Found, Report};
pub use gaps::{Gap, OPEN_SEEDS};
pub use novelty::Novelty;
pub use recovery::{Between, Recovery};
pub use scope::{Compared, Omission, Scope, SweptShare};
