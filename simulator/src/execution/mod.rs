//! A run as a value: a [`RunSpec`] describes it, a world carries it out, and [`Observed`] is its result.
//!
//! A run that has begun is [`Underway`]. It can pause, and then continue as any other run with the same beginning. So a copy
//! of a paused world serves many runs. The seeds of state machines need none of this, and take the path of
//! [`World::search`](crate::World::search).
//!
//! | module | job |
//! |---|---|
//! | `spec`, `observed` | the description and the result; begin here |
//! | `underway` | begins a run, advances it, and finishes it |
//! | `start` | the warm-up that runs share |
//! | `listed`, `drawn` | the pauses of runs whose deviations come from a list, or from a seed and from faults at steps |
//! | `schedule` | the requests that a searcher has chosen |
//! | `further` | lets another seed draw the rest of a run |
//! | `branch` | lets a user look around in a paused run |

mod branch;
mod drawn;
mod further;
pub(crate) mod listed;
mod observed;
mod schedule;
mod spec;
pub(crate) mod start;
pub(crate) mod underway;

pub use self::branch::Branch;
pub use self::observed::{Fallback, Observed};
pub use self::schedule::{
    Ask, Episode, Example, FaultAfterHold, Holds, Job, Occasion, PlannedHold, Preemptions,
    Schedule, Stage, Variation,
};
pub use self::spec::{End, Further, Plan, RunSpec, Spec};
pub use self::start::Start;
pub use self::underway::Underway;
