//! The verdict of a run by three rules: `serializable`, `idempotent` and `recovered`.

mod candidates;
mod idempotent;
mod judgement;
mod recorded;
mod recovered;
mod run;
mod serializable;

pub use self::judgement::Judgement;
pub use self::run::{Context, Observation, Run};
