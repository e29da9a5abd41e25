//! Makes the run of a [description](stormglass_simulator::internal::execution::RunSpec), in the process where it costs least.
//!
//! The runs of state machines take place in the calling process. Programs have state outside of their world, so each of
//! their runs needs a process that no run has used. The result is the same in each of these:
//!
//! | module | the process |
//! |---|---|
//! | `tree` | is a copy of a snapshot that an earlier run has left in its middle |
//! | `kept` | is a copy of a start that all workers of a command share |
//! | `rewound` | has made other seeds, and was reset |
//! | `fresh` | is new, and starts the system itself |
//!
//! `interface` has the traits; begin there. `processes` chooses among the four, and counts each fallback. `serve` is the life of
//! a snapshot and of its copies, and `protocol` has their messages.

mod fresh;
pub(crate) mod interface;
pub(crate) mod kept;
pub(crate) mod paused;
pub(crate) mod processes;
mod protocol;
mod rewound;
mod serve;
mod traces;
mod tree;
