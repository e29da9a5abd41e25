//! Experiments with the nodes of a rehearsal, once they are ready. Not a stable API.
//!
//! A checker that compares runs with a fault-free one gets its knowledge here. So no run pays for it, and a replay has
//! the same knowledge as the search.

use std::cell::RefCell;
use std::time::Duration;

use stormglass_kernel::Kernel;
use stormglass_kernel::files::Files;
use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_simulator::internal::execution::Variation;

use super::Unprepared;
use super::actor::state_of;
use super::branches::Branch;
use super::rehearsal::Rehearsal;
use crate::NoRequest;
use crate::agent::{Agent, Peers};
use crate::cache::Key;
use crate::duty::Duty;
use crate::groups::Versions;
use crate::output::without_colours;

/// A longer warm-up is meant to age the system, and not to start it.
const LONGEST_WARM_UP: Duration = Duration::from_secs(600);

/// Experiments without faults, whose result is cached with the preparation.
pub trait Study {
    /// The node without a process from which it acts.
    fn node(&self) -> NodeId;

    /// A key that differs if its result may, apart from the nodes and their files.
    fn key(&self) -> Key;

    /// False if a cached result lacks experiments that an earlier command has not needed.
    fn is_enough(&self, studied: &str) -> bool;

    /// The part of a result of the experiments that the sweep needs.
    fn for_sweep(&self, studied: &str) -> SweepFacts;

    /// Makes the experiments, and returns their result.
    ///
    /// # Errors
    ///
    /// The reason why no run can be made.
    fn run(&self, laboratory: &mut Laboratory<'_>) -> Result<String, String>;
}

/// The results of a [`Study`] that the sweep needs.
#[derive(Default)]
pub struct SweepFacts {
    /// The variations of requests whose right outcomes the study knows.
    pub variations: Vec<Variation>,
    /// The patterns of the keys that expire.
    pub expiring_keys: Vec<String>,
}

/// The signs of transactions that have ended during a wait.
#[derive(Default)]
pub struct Commits {
    /// A node has synced a file, as a database server does for each commit.
    pub has_sync: bool,
    /// The files of a node after each transaction of an embedded database.
    pub embedded: Vec<(NodeId, Files)>,
}

/// The running nodes of a [`Study`].
pub struct Laboratory<'l> {
    rehearsal: &'l mut Rehearsal,
    all: &'l [Versions],
    node: NodeId,
    show: &'l mut dyn FnMut(String),
}

impl Laboratory<'_> {
    pub(super) fn run(
        study: &dyn Study,
        rehearsal: &mut Rehearsal,
        all: &[Versions],
        warm_up: Duration,
        show: &mut dyn FnMut(String),
    ) -> Result<String, Unprepared> {
        let (now, mut laboratory) =
            (rehearsal.now, Laboratory { rehearsal, all, node: study.node(), show });
        let begins = now.max(Time::ZERO + warm_up.min(LONGEST_WARM_UP));
        // At least once, since the clock of the node is that of its last step.
        laboratory.wait(begins)?;
        while laboratory.rehearsal.now < begins {
            laboratory.wait(begins)?;
        }
        Ok(study.run(&mut laboratory)?)
    }

    /// Copies the nodes in their present state. It returns twice: first in the copy, and after its end here.
    /// The nodes of the original are a snapshot from then on, and must never run again.
    ///
    /// # Errors
    ///
    /// If the computer cannot copy the nodes, or if the copy dies.
    pub fn branch(&mut self) -> Result<Branch, String> {
        self.rehearsal.branch()
    }

    /// Tells the user what the study is doing, in words such as `replays the flows`. Details may follow a colon.
    pub fn show(&mut self, activity: String) {
        (self.show)(activity);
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
        self.wake(latest, &mut |_, _| false)
    }

    /// Like [`wait`](Self::wait), but also ends when a node may have committed a transaction.
    ///
    /// # Errors
    ///
    /// If a node fails.
    pub fn wait_for_commit(&mut self, latest: Time) -> Result<Commits, String> {
        let (flushes, mut commits) = (self.rehearsal.flushes, Commits::default());
        self.wake(latest, &mut |rehearsal, node| {
            let running = rehearsal.actor(node).running.as_mut();
            let files = running.map(|it| it.kernel().take_commits(true)).unwrap_or_default();
            commits.embedded.extend(files.into_iter().map(|it| (node, it)));
            commits.has_sync = rehearsal.flushes > flushes;
            commits.has_sync || !commits.embedded.is_empty()
        })?;
        Ok(commits)
    }

    /// Lets these nodes keep the commits of their embedded databases from now on, or no longer.
    pub fn keep_commits(&mut self, nodes: &[NodeId], keeps: bool) {
        for node in nodes {
            let running = self.rehearsal.actor(*node).running.as_mut();
            running.map(|it| it.kernel().take_commits(keeps));
        }
    }

    /// Lets the other nodes get no packets from each other, so that their databases stay as they are.
    pub fn hold_packets(&mut self) {
        self.rehearsal.hold_packets(self.node);
    }

    /// Ends that. Returns true if packets were held.
    pub fn release_packets(&mut self) -> bool {
        self.rehearsal.release_packets()
    }

    /// True if a node has answered a request of another node.
    pub fn serves(&self, node: NodeId) -> bool {
        self.rehearsal.serving.contains(&node)
    }

    /// Delays the requests of these nodes, and of no others.
    pub fn delay_requests(&mut self, nodes: &[NodeId], delay: Duration) {
        self.rehearsal.delays = nodes.iter().map(|it| (*it, delay)).collect();
    }

    fn wake(
        &mut self,
        latest: Time,
        is_enough: &mut dyn FnMut(&mut Rehearsal, NodeId) -> bool,
    ) -> Result<(), String> {
        self.rehearsal.wake(self.node, latest, is_enough).map_err(|failed| {
            let name = self.all[failed.node.index()].0.name();
            format!("{name} has failed without any fault: {}", failed.with_state(self.rehearsal))
        })
    }

    /// The latest output of a server.
    pub fn output_of(&mut self, node: NodeId) -> String {
        without_colours(self.rehearsal.actor(node).output.latest()).to_string()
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
