//! The console of a command, and its state in a node.

use std::collections::BTreeSet;

use stormglass_kernel::ProcessId;
use stormglass_machine::NodeId;
use stormglass_simulator::Scenario;
use stormglass_simulator::internal::execution::Branch;

/// The user's side of a command.
pub trait Console {
    /// Shows further bytes of its standard output and error.
    fn print(&mut self, output: &[u8], errors: &[u8]);

    /// The next input, or no bytes at its end. Virtual time stands still meanwhile.
    fn read(&mut self) -> Vec<u8>;

    /// Shows a remark of the simulation.
    fn note(&mut self, text: &str);
}

/// The state of a node in a branch. It acts on it in its steps, since only those may touch its files.
#[derive(Default)]
pub(crate) struct Visit {
    /// The words and the input of the command that it shall start.
    pub(super) wanted: Option<(Vec<String>, Option<Vec<u8>>)>,
    /// It has had no processes when it tried that, so it needs a further step.
    pub(super) was_early: bool,
    pub(super) started: Option<Result<ProcessId, String>>,
    /// Its first process has ended, and no driver may start it again.
    pub(super) is_retired: bool,
}

pub(super) struct Session<'c, 's, S: Scenario> {
    pub(super) branch: Branch<'s, S>,
    pub(super) node: NodeId,
    pub(super) console: &'c mut dyn Console,
    /// The failures that the user knows.
    pub(super) noted: BTreeSet<String>,
}
