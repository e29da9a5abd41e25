//! Scenarios by name and without their types, with the operations of the command.

mod answers;
mod entries;
mod incident;
mod runnable;

pub use answers::{Repair, Replay, Run, Shrink};
pub use entries::{Entry, Registry, UnknownName, serve};
pub use incident::{Incident, IncidentReplay, OtherPath, RecordedNode, Recordings};
pub use runnable::Runnable;
