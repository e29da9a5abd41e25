//! A node's clocks are wrong for the whole run.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use super::{
    Drawn, Entry, Episode, Episodes, Family, Fault, Faults, Fields, Nonsense, Onset, Setting, Size,
    Words,
};
use crate::Deviation;
use crate::decisions::candidates::{Listing, Opportunity};
use crate::decisions::simpler::{shorter, smaller};
use crate::decisions::span::LONGEST;
use crate::internal::Names;
use crate::world::clock::MAX_DRIFT_PPM;

pub(super) const ENTRY: Entry = Entry {
    families: &[
        Family {
            name: "clock offset",
            what: "A wall clock is ahead or behind for the whole run.",
            parameters: "node, nanoseconds",
            dull: "0 ns",
            only_finds: "a comparison of timestamps from two nodes",
            switch: |faults, on| {
                faults.clock_offset = if on { Faults::ALL.clock_offset } else { Duration::ZERO }
            },
        },
        Family {
            name: "clock drift",
            what: "Both clocks of a node run fast or slow for the whole run.",
            parameters: "node, parts per million",
            dull: "0",
            only_finds: "a lease without a margin for drift",
            switch: |faults, on| {
                faults.clock_drift_ppm = if on { Faults::ALL.clock_drift_ppm } else { 0 }
            },
        },
    ],
    drawn: Drawn::Otherwise,
    recorded: |_| None,
    candidates,
};

/// A node's clocks are wrong for the whole run.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WrongClock {
    /// The node.
    pub node: NodeId,
    /// How far the wall clock is ahead at the start, in nanoseconds.
    pub ahead_ns: i64,
    /// How much too fast both clocks run, in parts per million.
    pub drift_ppm: i32,
}

impl Fault for WrongClock {
    fn onset(&self) -> Onset<'_> {
        Onset::Start(Setting::Clock(self))
    }

    fn fields(&mut self) -> Fields<'_> {
        Fields { node: Some(&mut self.node), ..Fields::default() }
    }

    fn check(&self) -> Result<(), Nonsense> {
        let fits = self.drift_ppm.unsigned_abs() <= MAX_DRIFT_PPM.unsigned_abs();
        Nonsense::unless(
            fits,
            format_args!("a clock drifts by at most {MAX_DRIFT_PPM} parts per million"),
        )?;
        let fits = Duration::from_nanos(self.ahead_ns.unsigned_abs()) <= LONGEST;
        Nonsense::unless(fits, "a clock is ahead or behind by at most a year")
    }

    fn simpler(&self) -> Vec<Self> {
        let WrongClock { ahead_ns, drift_ppm, .. } = *self;
        let slower = smaller(drift_ppm.unsigned_abs().into());
        let mut simpler: Vec<_> = slower
            .map(|less| WrongClock { drift_ppm: less as i32 * drift_ppm.signum(), ..*self })
            .collect();
        let nearer = shorter(Duration::from_nanos(ahead_ns.unsigned_abs()));
        simpler.extend(nearer.map(|less| WrongClock {
            ahead_ns: less.as_nanos() as i64 * ahead_ns.signum(),
            ..*self
        }));
        simpler.retain(|clock| (clock.ahead_ns, clock.drift_ppm) != (0, 0));
        simpler
    }

    fn measure(&self, size: &mut Size) {
        size.time(Duration::from_nanos(self.ahead_ns.unsigned_abs()));
        size.number(self.drift_ppm.unsigned_abs());
    }

    fn words(&self, names: &Names) -> Words {
        let WrongClock { node, ahead_ns, drift_ppm } = self;
        let node = names.node(*node);
        let by = Duration::from_nanos(ahead_ns.unsigned_abs());
        let drift = drift_ppm.unsigned_abs();
        let wrong = [
            (*ahead_ns > 0).then(|| format!("the wall clock is {by:?} ahead")),
            (*ahead_ns < 0).then(|| format!("the wall clock is {by:?} behind")),
            (*drift_ppm > 0).then(|| format!("both clocks run {drift} ppm fast")),
            (*drift_ppm < 0).then(|| format!("both clocks run {drift} ppm slow")),
        ];
        let wrong: Vec<_> = wrong.into_iter().flatten().collect();
        if wrong.is_empty() {
            return Words::Change(format!("the clocks of {node} are right"));
        }
        let begins = format!("on {node} {}", wrong.join(" and "));
        Words::Episode { begins, ends: None }
    }
}

/// Beyond the tolerance of a scenario, clocks are wrong by up to this multiple of its bounds.
const BEYOND: u32 = 10;

impl Faults {
    /// True if the deviation leaves clocks within these bounds.
    pub fn allow_clock<R>(&self, deviation: &Deviation<R>) -> bool {
        let within = |ns: i64, bound: Duration| u128::from(ns.unsigned_abs()) <= bound.as_nanos();
        match deviation.onset() {
            Some(Onset::Start(Setting::Clock(clock))) => {
                within(clock.ahead_ns, self.clock_offset)
                    && clock.drift_ppm.unsigned_abs() <= self.clock_drift_ppm
            }
            Some(Onset::At(_, Episode::ClockStep { ahead_ns, .. })) => {
                within(ahead_ns, self.clock_step)
            }
            _ => true,
        }
    }

    /// Widens the bounds of clocks. A bound of zero stays zero.
    pub(crate) fn let_clocks_go_beyond(&mut self) {
        for bound in [&mut self.clock_offset, &mut self.clock_step] {
            *bound = bound.saturating_mul(BEYOND).min(LONGEST).max(*bound);
        }
        let drift = self.clock_drift_ppm.saturating_mul(BEYOND);
        self.clock_drift_ppm = drift.min(MAX_DRIFT_PPM.unsigned_abs());
    }
}

impl Episodes<'_> {
    pub(super) fn clocks(&mut self) {
        let offset = self.settings.faults.clock_offset.as_nanos() as u64;
        let drift = u64::from(self.settings.faults.clock_drift_ppm);
        if offset == 0 && drift == 0 {
            return;
        }
        for node in (0..self.count).map(NodeId) {
            let ahead_ns = self.rng.within(0..=2 * offset) as i64 - offset as i64;
            let drift_ppm = self.rng.within(0..=2 * drift) as i32 - drift as i32;
            self.plan.push(Deviation::Clock(WrongClock { node, ahead_ns, drift_ppm }));
        }
    }
}

/// The largest offsets and drifts.
fn candidates(list: &mut Listing<'_>, place: Opportunity<'_>) {
    let Opportunity::Clocks(node) = place else { return };
    let offset = list.settings.faults.clock_offset.as_nanos() as i64;
    let drift = list.settings.faults.clock_drift_ppm as i32;
    let wrong = [(offset, 0), (-offset, 0), (0, drift), (0, -drift)];
    for (ahead_ns, drift_ppm) in wrong.into_iter().filter(|wrong| *wrong != (0, 0)) {
        list.add(Deviation::Clock(WrongClock { node, ahead_ns, drift_ppm }));
    }
}
