//! Explains a failing run beyond its summary: when it became likely to fail, how far each deviation may move,
//! what else is violated, and the most similar run that passes.
//!
//! All of this comes from runs that differ a little from the failing one. Their number follows from the number
//! of their events, so that the explanation of a log is always the same, and takes seconds.

mod curve;
mod explanation;
mod failing;
mod margins;
mod reasons;
mod sections;
mod symptoms;
mod text;

pub use curve::{Likelihood, Order, TurningPoint};
pub use explanation::Explanation;
pub(crate) use failing::FailingLog;
pub use margins::{Closest, Margin};
pub(crate) use reasons::Reasons;
pub(crate) use sections::{Content, Section};
pub use symptoms::Symptoms;
