//! Splits a campaign of flows whose study has deferred its scripts.
//!
//! The first half makes the runs of the first two passes that have no script and are not postponed. It ends with a report of
//! its own. The command then builds the scenario with the whole study, since the snapshots of the first one lack the scripts.
//! The second half continues like a resumed campaign. If the time ends before that, the first report stands.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use stormglass_simulator::Signature;

use super::bases::Bases;
use super::journal::State;
use crate::limit::Limit;
use crate::results::Hit;

/// The part of a campaign that one scenario makes.
#[derive(Clone, Copy, Default)]
pub enum Split<'s> {
    /// All of it.
    #[default]
    Whole,
    /// The half whose scenario lacks the scripts.
    First(&'s Handover),
    /// The half whose scenario has them.
    Second(&'s Handover),
}

impl Split<'_> {
    pub(super) fn lacks_scripts(self) -> bool {
        matches!(self, Split::First(_))
    }
}

/// The state that the first half of a campaign leaves for the second one.
#[derive(Default)]
pub struct Handover {
    limit: OnceLock<Limit>,
    sweep: Mutex<(Bases, BTreeSet<String>)>,
    journal: Mutex<State>,
    without_faults: Mutex<WithoutFaults>,
}

/// The failures of the fault-free run, and the known failures with which the further runs pass them.
type WithoutFaults = (BTreeMap<Signature, Hit>, Vec<Signature>);

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Handover {
    /// The limit of the whole campaign. `None` if the first half has ended the campaign, as at a failure with `--fail-fast`.
    pub fn limit(&self) -> Option<Limit> {
        self.limit.get().copied()
    }

    /// Notes that the sweep waits for the scripts. It began with the work that runs the `changed_files`.
    pub(super) fn leave_sweep(&self, limit: Limit, bases: Bases, changed_files: BTreeSet<String>) {
        self.limit.get_or_init(|| limit);
        *lock(&self.sweep) = (bases, changed_files);
    }

    pub(super) fn take_sweep(&self) -> (Bases, BTreeSet<String>) {
        take(&mut lock(&self.sweep))
    }

    pub(super) fn leave_findings(&self, journal: State, without_faults: WithoutFaults) {
        *lock(&self.journal) = journal;
        *lock(&self.without_faults) = without_faults;
    }

    pub(super) fn take_without_faults(&self) -> WithoutFaults {
        take(&mut lock(&self.without_faults))
    }

    pub(super) fn take_journal(&self) -> State {
        take(&mut lock(&self.journal))
    }
}
