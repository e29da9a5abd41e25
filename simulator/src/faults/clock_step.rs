//! A wall clock is set.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{
    Drawn, Entry, Episode, Episodes, Family, Fault, Faults, Fields, Nonsense, Onset, Size, Words,
};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::simpler::shorter;
use crate::decisions::span;
use crate::internal::Names;

pub(super) const ENTRY: Entry = Entry {
    families: &[Family {
        name: "clock step",
        what: "A wall clock jumps forward or back. The monotonic clock is not affected.",
        parameters: "node, at, new offset in nanoseconds",
        dull: "0 ns",
        only_finds: "code that assumes that the wall clock never goes back",
        switch: |faults, on| {
            faults.clock_step = if on { Faults::ALL.clock_step } else { Duration::ZERO }
        },
    }],
    drawn: Drawn::Episodes(|episodes| {
        let allowed = !episodes.settings.faults.clock_step.is_zero();
        episodes.several("swarm-clock-step", allowed, Episodes::clock_step);
    }),
    recorded: |_| None,
    candidates,
};

/// A node's wall clock is set, forward or back. Its monotonic clock is not affected.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClockStep {
    /// The node.
    pub node: NodeId,
    /// Time since the start.
    #[serde(with = "span")]
    pub at: Duration,
    /// The new offset in nanoseconds, ahead of a clock that was never set. It replaces the offset
    /// of earlier steps, so that each step means the same without them.
    pub ahead_ns: i64,
}

impl ClockStep {
    /// The largest offset: 50 years. From the usual start date, it reaches neither 1970 nor the end of 64 bits of nanoseconds.
    #[doc(hidden)]
    pub const LARGEST: Duration = Duration::from_secs(50 * 31_557_600);
}

impl Fault for ClockStep {
    fn onset(&self) -> Onset<'_> {
        let ClockStep { node, at, ahead_ns } = *self;
        Onset::At(at, Episode::ClockStep { node, ahead_ns })
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields { at: Some(&mut self.at), node: Some(&mut self.node), ..Fields::default() }
    }

    fn check(&self) -> Result<(), Nonsense> {
        let fits = Duration::from_nanos(self.ahead_ns.unsigned_abs()) <= ClockStep::LARGEST;
        Nonsense::unless(fits, "a clock is set forward or back by at most 50 years")
    }

    fn simpler(&self) -> Vec<Self> {
        let nearer = shorter(Duration::from_nanos(self.ahead_ns.unsigned_abs()));
        let nearer = nearer.map(|less| less.as_nanos() as i64 * self.ahead_ns.signum());
        let nearer = nearer.map(|ahead_ns| ClockStep { ahead_ns, ..*self });
        nearer.chain(shorter(self.at).map(|at| ClockStep { at, ..*self })).collect()
    }

    fn measure(&self, size: &mut Size) {
        size.time(Duration::from_nanos(self.ahead_ns.unsigned_abs()));
    }

    fn words(&self, names: &Names) -> Words {
        let (node, by) =
            (names.node(self.node), Duration::from_nanos(self.ahead_ns.unsigned_abs()));
        let by = match by.as_secs() {
            ..3_600 => format!("{by:?}"),
            seconds => humantime::format_duration(Duration::from_secs(seconds)).to_string(),
        };
        let begins = match self.ahead_ns {
            0 => format!("the wall clock of {node} is set right"),
            1.. => format!("the wall clock of {node} is set to {by} ahead"),
            _ => format!("the wall clock of {node} is set to {by} behind"),
        };
        Words::Episode { begins, ends: None }
    }
}

impl Episodes<'_> {
    fn clock_step(&mut self) {
        let most = self.settings.faults.clock_step.as_nanos() as u64;
        let (node, at) = (self.node(), self.at());
        let ahead_ns = self.rng.within(0..=2 * most) as i64 - most as i64;
        self.plan.push(Deviation::ClockStep(ClockStep { node, at, ahead_ns }));
    }
}

/// The largest steps, before each step of the node.
fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Clocks(node) = place else { return };
    let step = list.settings.faults.clock_step.as_nanos() as i64;
    if step == 0 {
        return;
    }
    for at in list.times_at(node) {
        for ahead_ns in [step, -step] {
            list.add(Deviation::ClockStep(ClockStep { node, at, ahead_ns }));
        }
    }
}
