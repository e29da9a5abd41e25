//! How a family is documented, drawn, recorded and offered to the shrinker.

use stormglass_machine::Rng;

use super::{Change, Episodes, Family, Faults};
use crate::decisions::FlushOutcome;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::deviation::Deviation;
use crate::world::disk::RecordOutcome;

/// What a family says of itself, apart from its faults.
pub(crate) struct Entry {
    /// The rows of `docs/reference/machine-faults.md`, each with its switch.
    pub(crate) families: &'static [Family],
    /// How searches draw it.
    pub(crate) drawn: Drawn,
    /// The deviation that gives an event this outcome, if it is of this family.
    pub(crate) recorded: fn(&Change<'_>) -> Option<Deviation>,
    /// Lists the faults that could be added at a place of a run.
    pub(crate) candidates: fn(&mut Listing<'_>, Opportunity<'_>),
}

/// How searches draw the faults of a family.
pub(crate) enum Drawn {
    /// As episodes of the plan, before the run begins.
    Episodes(fn(&mut Episodes<'_>)),
    /// As outcomes of flushes. Those of several families add up.
    Flushes {
        /// Names the stream of random numbers.
        stream: &'static str,
        allowed: fn(&Faults) -> bool,
        /// It destroys durable data.
        destroys: bool,
        draw: fn(&mut Rng) -> FlushOutcome,
    },
    /// As outcomes of records, on nodes that may lose data. The first family that has one decides.
    Records {
        /// Names the stream of random numbers.
        stream: &'static str,
        allowed: fn(&Faults) -> bool,
        draw: fn(&mut Rng) -> RecordOutcome,
    },
    /// By code of its own in the planner or in the search.
    Otherwise,
}
