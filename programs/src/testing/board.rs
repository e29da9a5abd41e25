//! The state that the body of a test shares with the simulator during one run.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use stormglass_kernel::Kernel;
use stormglass_machine::NodeId;
use stormglass_simulator::internal::Act;
use stormglass_symbols::internal::{last_published, uninterrupted};

use crate::Executable;

/// The name of the body's host.
pub(crate) const BODY: &str = "test";

/// The function of a host.
pub(super) type Main = Arc<dyn Fn() + Send + Sync>;

/// The nodes that a scenario has for the hosts of its body.
pub(super) struct Cast {
    pub(super) known: BTreeMap<String, NodeId>,
    /// Number of the further nodes.
    pub(super) spares: u32,
    pub(super) has_fault_phase: bool,
}

/// Each node of a test publishes it.
#[derive(Clone, Default)]
pub(crate) struct Board(Arc<Mutex<Notes>>);

/// The content of a [`Board`].
#[derive(Default)]
pub(super) struct Notes {
    /// The true time of the current step.
    pub(super) now: Duration,
    pub(super) acts: VecDeque<Act>,
    /// The hosts that the body has named, each with its function if it has one.
    pub(super) mains: BTreeMap<NodeId, Option<Main>>,
    pub(super) ready: BTreeSet<NodeId>,
    /// The hosts whose process the test has killed, and not started again.
    pub(super) killed: BTreeSet<NodeId>,
    /// The body has asked for faults that the scenario has not planned.
    pub(super) lacks_faults: bool,
    /// The hosts that have taken a spare node.
    pub(super) added: Vec<(String, NodeId)>,
    /// The host for which the scenario has no node, with its description if it has one.
    pub(super) missing: Option<(String, Option<Executable>)>,
    /// The time at which the body has asked for faults, and their duration.
    pub(super) fault_phase: Option<(Duration, Duration)>,
    /// The true time at which the fault phase of this run ends.
    pub(super) heals: Duration,
    pub(super) has_threads: bool,
    /// The nodes with a further thread that has looked up no name. Tokio starts a thread for such a lookup, and a sweep of
    /// its places would only test tokio.
    pub(super) swept: BTreeSet<NodeId>,
    /// The time at which the body has ended.
    pub(super) end: Option<Duration>,
}

impl Board {
    /// The board of the calling node.
    ///
    /// # Panics
    ///
    /// If the caller, which is described as `what`, is no part of a test.
    #[track_caller]
    pub(super) fn of_caller(what: &str) -> Board {
        let Some(board) = last_published() else {
            panic!("{what} works only within a test that has `#[stormglass::test]`")
        };
        board
    }

    /// Gives the notes to a function. No thread is preempted meanwhile, so the lock is always free.
    pub(super) fn with<T>(&self, work: impl FnOnce(&mut Notes) -> T) -> T {
        uninterrupted(|| work(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner)))
    }

    pub(super) fn main_of(&self, node: NodeId) -> Main {
        let main = self.with(|notes| notes.mains.get(&node).cloned().flatten());
        main.expect("a host has the same kind of program in each run")
    }

    pub(crate) fn next_act(&self) -> Option<Act> {
        self.with(|notes| notes.acts.pop_front())
    }

    /// True if the body has asked for faults, and this run has had none of them.
    pub(crate) fn has_missed_faults(&self, begin: Duration) -> bool {
        self.with(|notes| {
            let is_late = |(asked, _): (Duration, _)| asked >= notes.heals;
            let ends_early = notes.end.is_some_and(|end| end <= begin);
            notes.lacks_faults || notes.fault_phase.is_some_and(|it| is_late(it) || ends_early)
        })
    }

    /// Lets a kernel resolve the hosts that have taken a spare node. It has `known` of them.
    pub(crate) fn add_names(&self, kernel: &mut Kernel, known: &mut usize) {
        self.with(|notes| {
            notes.added[*known..].iter().for_each(|(name, node)| kernel.add_name(name, *node));
            *known = notes.added.len();
        });
    }
}
