//! The requests of clients and checks, and their answers. The checkers define them.

pub(crate) use stormglass_checkers::internal::{Answer, Request, Text};
use stormglass_process::Program;

/// The machine of each node.
pub(crate) type Node = Program<Request, Answer>;
