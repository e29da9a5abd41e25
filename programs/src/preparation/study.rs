//! Experiments with the nodes of a rehearsal, once they are ready. Not a stable API.
//!
//! A checker that compares runs with a fault-free one gets its knowledge here. So no run pays for it, and a replay has
//! the same knowledge as the search.

use std::cell::RefCell;
use std::time::Duration;

use stormglass_kernel::Kernel;
use stormglass_machine::{NodeId, RequestId, Time};

use super::rehearsal::Rehearsal;
use super::{Unprepared, Versions, state_of};
use crate::NoRequest;
use crate::agent::{Agent, Peers};
use crate::driver::Duty;

/// A longer warm-up is meant to age the system, and not to start it.
const LONGEST_WARM_UP: Duration = Duration::from_secs(600);

/// Experiments without faults, whose result is cached with the preparation.
pub trait Study {
    /// The node without a process from which it acts.
    fn node(&self) -> NodeId;

    /// Text that differs if its result may, apart from the nodes and their files.
    fn inputs(&self) -> String;

    /// Makes the experiments, and returns their result.
    ///
    /// # Errors
    ///
    /// The reason why no run can be made.
    fn run(&self, laboratory: &mut Laboratory<'_>) -> Result<String, String>;
}

/// The running nodes of a [`Study`].
pub struct Laboratory<'l> {
    rehearsal: &'l mut Rehearsal,
    all: &'l [Versions],
    node: NodeId,
}

impl Laboratory<'_> {
    pub(super) fn run(
        study: &dyn Study,
        rehearsal: &mut Rehearsal,
        all: &[Versions],
        warm_up: Duration,
    ) -> Result<String, Unprepared> {
        let (now, mut laboratory) =
            (rehearsal.now, Laboratory { rehearsal, all, node: study.node() });
        let begins = now.max(Time::ZERO + warm_up.min(LONGEST_WARM_UP));
        // At least once, since the clock of the node is that of its last step.
        laboratory.wait(begins)?;
        while laboratory.rehearsal.now < begins {
            laboratory.wait(begins)?;
        }
        Ok(study.run(&mut laboratory)?)
    }

    /// The kernel of the study's node.
    pub fn kernel(&mut self) -> &mut Kernel {
        self.rehearsal.actor(self.node).kernel()
    }

    /// All nodes.
    pub fn peers(&self) -> &dyn Peers {
        self.rehearsal
    }

    /// Runs the nodes until a packet arrives at the study's node, or until a time.
    ///
    /// # Errors
    ///
    /// If a node fails.
    pub fn wait(&mut self, latest: Time) -> Result<(), String> {
        self.rehearsal.wake(self.node, latest).map_err(|(node, message)| {
            let name = self.all[node.index()].0.name();
            format!("{name} has failed without any fault: {message}{}", self.state_of(node))
        })
    }

    /// The last output of a server and the state of its threads, on further lines of an error.
    pub fn state_of(&mut self, node: NodeId) -> String {
        state_of(self.rehearsal.actor(node))
    }
}

/// Keeps the network of a study's node going.
pub(super) fn duty() -> Duty<NoRequest, ()> {
    struct Idle;

    impl Agent<NoRequest, ()> for Idle {
        fn take(&mut self, _: RequestId, request: NoRequest, _: &mut Kernel) -> bool {
            match request {}
        }

        fn advance(&mut self, _: &mut Kernel, _: &mut Vec<(RequestId, ())>) -> Result<(), String> {
            Ok(())
        }
    }

    Duty::Agent(Box::new(RefCell::new(Idle)))
}
