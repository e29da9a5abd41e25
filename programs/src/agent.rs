//! Code of the test that acts on a node without a process of its own. Not a stable API.

use std::any::Any;
use std::time::Duration;

use stormglass_history::History;
use stormglass_kernel::Kernel;
use stormglass_kernel::files::Files;
use stormglass_machine::{NodeId, RequestId, Time};

use crate::Executable;
use crate::executable::Code;

/// Answers the requests of a node. It can use the node's kernel, and run the node's command any number of times.
pub trait Agent<Q, A> {
    /// Takes the result of the scenario's [`Study`](crate::internal::Study), before its first step.
    fn learn(&mut self, _studied: &str) {}

    /// Sees the other nodes, before each input of its node.
    fn look_around(&mut self, _peers: &dyn Peers) {}

    /// The notes that checkers and other agents may read.
    fn notes(&self) -> Option<&dyn Any> {
        None
    }

    /// The [route](stormglass_simulator::internal::steps::Meaning::route) of the request that it has begun last.
    fn route(&self) -> Option<String> {
        None
    }

    /// Sees the calls of all clients, before each input of its node.
    fn read_history(&mut self, _history: &History<Q, A>, _is_request: bool) {}

    /// Takes a request. Returns false if it is of the wrong kind.
    fn take(&mut self, id: RequestId, request: Q, kernel: &mut Kernel) -> bool;

    /// Continues its work, in each step of its node.
    ///
    /// # Errors
    ///
    /// The problem of a result that is no valid answer.
    fn advance(
        &mut self,
        kernel: &mut Kernel,
        answers: &mut Vec<(RequestId, A)>,
    ) -> Result<(), String>;

    /// The time at which it continues without any other event.
    fn deadline(&self) -> Option<Time> {
        None
    }

    /// True from the time at which the command shall start until it has ended.
    fn runs_command(&self) -> bool {
        false
    }

    /// True if it takes the command's standard output, which stories then lack.
    fn reads_output(&self) -> bool {
        false
    }

    /// Takes that output after an exit with status 0, or the description of any other end.
    fn command_ended(&mut self, _result: Result<String, String>) {}
}

/// The nodes of a run or of a rehearsal, for code that looks at them without a trace.
pub trait Peers {
    /// The time of the run, as stories have it. The clock of a kernel has another origin.
    fn time(&self) -> Time;

    /// The rest of the warm-up.
    fn until_faults(&self) -> Duration;

    /// True if all nodes have met their conditions of readiness.
    fn are_ready(&self) -> bool;

    /// The files of a node that is up.
    fn files(&self, node: NodeId) -> Option<Files>;

    /// The times until the threads and the timers of a node continue by themselves.
    fn timers(&self, _node: NodeId) -> Vec<Duration> {
        Vec::new()
    }

    /// The tables that this run does not compare, since they are wrong without faults.
    fn wrong_tables(&self) -> Vec<String> {
        Vec::new()
    }

    /// Passes the [notes](Agent::notes) of a node's agent, or its [`Service`](crate::internal::Service).
    fn read_notes(&self, node: NodeId, read: &mut dyn FnMut(&dyn Any));
}

impl Executable {
    /// The program of a node that has only an [`Agent`].
    #[doc(hidden)]
    pub fn none() -> Self {
        Executable::of(Code::None)
    }
}
