//! A known failure does not end the run.
//!
//! A run ends with its first violation, so a failure of half of the seeds hides half of a search. The
//! exception is a deviation, although it is no fault: so the log of a later failure replays by itself, and the
//! shrinker finds out whether that failure needs the known one.

use serde::{Deserialize, Serialize};
use stormglass_machine::Machine;

use super::{Drawn, Entry, Fault, Fields, Onset, Setting, Size, Words};
use crate::checks::property::covers;
use crate::internal::Names;
use crate::{Cluster, Counters, Deviation, Signature, bounds_events};

pub(super) const ENTRY: Entry =
    Entry { families: &[], drawn: Drawn::Otherwise, recorded: |_| None, candidates: |_, _| {} };

/// Stands in the place of a property for all defects that a test lists. Logs contain it, so it is final.
const LISTED: &str = "a listed defect";
/// Stands in the place of a property for the data that the cause names. Logs contain it, so it is final.
const WRONG_DATA: &str = "wrong data without faults";

/// A failure that does not end the run. Once it has happened, the run ignores its property.
///
/// Panics and the bounds of events end a run all the same.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct KnownFailure(pub Signature);

impl KnownFailure {
    /// Name of the counter of the runs that continued after this failure.
    pub fn counter(signature: &Signature) -> String {
        format!("runs that continued after {signature}")
    }

    /// The known failure of a table whose data are wrong without faults. The checkers of its run leave that table out.
    #[doc(hidden)]
    pub fn of_table(table: &str) -> Signature {
        Signature { property: WRONG_DATA.to_owned(), cause: table.to_owned() }
    }

    /// The table of [such a failure](KnownFailure::of_table).
    #[doc(hidden)]
    pub fn table_of(signature: &Signature) -> Option<&str> {
        (signature.property == WRONG_DATA).then_some(&signature.cause)
    }

    /// The deviation that lets a run continue after the defects that its test lists.
    pub(crate) fn of_listed() -> Deviation {
        let signature = Signature { property: LISTED.to_owned(), cause: String::new() };
        Deviation::KnownFailure(KnownFailure(signature))
    }

    /// The position of that deviation in a plan.
    pub(crate) fn position_of_listed(plan: &[Deviation]) -> Option<usize> {
        Self::position(plan, LISTED, "")
    }

    /// The known failures that have happened in a run.
    pub(crate) fn met<'p>(
        plan: &'p [Deviation],
        applied: &[bool],
    ) -> impl Iterator<Item = &'p Signature> {
        plan.iter().zip(applied).filter_map(|deviation| match deviation {
            (Deviation::KnownFailure(known), true) => Some(&known.0),
            _ => None,
        })
    }

    /// The position in a plan of the deviation that lets a run continue after this failure.
    pub(crate) fn position(plan: &[Deviation], property: &str, cause: &str) -> Option<usize> {
        if bounds_events(property) {
            return None;
        }
        plan.iter().position(|deviation| {
            matches!(deviation, Deviation::KnownFailure(KnownFailure(known))
                if known.property == property && covers(&known.cause, cause))
        })
    }

    /// Counts the known failures of a run.
    pub(crate) fn count(plan: &[Deviation], applied: &[bool], counters: &mut Counters) {
        Self::met(plan, applied).for_each(|known| counters.add(&Self::counter(known), 1));
    }
}

impl<M: Machine> Cluster<M> {
    /// The [tables](KnownFailure::of_table) that the checkers of this run leave out.
    #[doc(hidden)]
    pub fn wrong_tables(&self) -> impl Iterator<Item = &str> {
        self.plan.iter().filter_map(|deviation| match deviation {
            Deviation::KnownFailure(KnownFailure(it)) => KnownFailure::table_of(it),
            _ => None,
        })
    }
}

impl Fault for KnownFailure {
    fn onset(&self) -> Onset<'_> {
        Onset::Start(Setting::KnownFailure)
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields::default()
    }

    fn simpler(&self) -> Vec<Self> {
        Vec::new()
    }

    fn measure(&self, _: &mut Size) {}

    fn words(&self, _: &Names) -> Words {
        let begins = format!("the run continues after this failure: {}", self.0);
        Words::Episode { begins, ends: None }
    }
}
