//! Ranks the faults of programs, so that the story of a run with many can begin with the grave ones.

use std::collections::BTreeMap;

use stormglass_simulator::internal::Gravity;
use stormglass_simulator::{Deviation, Impact};

use super::entries::Trace;
use crate::text::plural::counted;

/// A run of programs with more deviations is crowded. It is probably not shrunk, and most of them do not matter.
pub(crate) const MOST_UNCROWDED: usize = 16;
/// So few small faults are no noise, even in a crowded run.
const FEW: usize = 4;

/// False for the workload and the configuration of a run.
pub fn is_fault<R>(deviation: &Deviation<R>) -> bool {
    use Deviation::{Beyond, Knob, KnownFailure, Nodes, Request};
    !matches!(deviation, Request { .. } | Nodes { .. } | Knob(_) | KnownFailure(_) | Beyond)
}

/// The gravity of each deviation that is a fault. `of_site` knows the faults inside of programs.
pub(super) fn of_plan(
    plan: &[Deviation<()>],
    of_site: fn(&str) -> Gravity,
) -> Vec<Option<Gravity>> {
    let noise = |name: &str| Gravity::Noise(name.to_owned());
    let gravity = |deviation: &Deviation<()>| match deviation {
        Deviation::Site(fault) => of_site(&fault.site),
        Deviation::Message(_) => noise("late or lost packet"),
        Deviation::Timer(_) => noise("late timer"),
        Deviation::Flush(_) | Deviation::SlowDisk(_) => noise("slow disk"),
        Deviation::Clock(_) => noise("wrong clock"),
        Deviation::SlowLink(_) => noise("slow link"),
        Deviation::Crash(_) => Gravity::Outage,
        _ if matches!(deviation.impact(), Some(Impact::LinksCut | Impact::EmptyDisk(_))) => {
            Gravity::Outage
        }
        _ => Gravity::Error,
    };
    plan.iter().map(|it| is_fault(it).then(|| gravity(it))).collect()
}

impl Trace {
    /// True for a run of programs with so many deviations that its story must choose among them.
    pub(crate) fn is_crowded(&self) -> bool {
        self.gravities.len() > MOST_UNCROWDED
    }

    /// True if the small faults of the run are only counted.
    pub(crate) fn is_noisy(&self) -> bool {
        let mut small = self.gravities.iter().filter(|it| matches!(it, Some(Gravity::Noise(_))));
        self.is_crowded() && small.nth(FEW).is_some()
    }

    /// Marks the latest entry as a fault of this gravity, if the nodes run programs.
    pub(super) fn rank_latest(&mut self, gravity: &Gravity) {
        let of_programs = self.of_programs;
        if let Some(entry) = self.get_mut(self.numbers().end - 1).filter(|_| of_programs) {
            entry.is_outage = *gravity == Gravity::Outage;
            entry.is_small_fault = matches!(gravity, Gravity::Noise(_));
        }
    }

    /// True for the entry of a fault that is only counted.
    pub(crate) fn is_noise(&self, number: usize) -> bool {
        self.entry(number).is_small_fault && self.is_noisy()
    }

    /// The number of faults that are not small.
    pub(crate) fn grave_faults(&self) -> usize {
        self.gravities.iter().flatten().filter(|it| **it <= Gravity::Error).count()
    }

    /// The small faults of a noisy run in one line, the most frequent kind first.
    pub(crate) fn noise(&self) -> Option<String> {
        let mut counts = BTreeMap::<&str, usize>::new();
        for gravity in self.gravities.iter().filter(|_| self.is_noisy()) {
            if let Some(Gravity::Noise(kind)) = gravity {
                *counts.entry(kind).or_default() += 1;
            }
        }
        let all = counted(counts.values().sum(), "small fault");
        let mut counts = Vec::from_iter(counts);
        counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        let kinds = Vec::from_iter(counts.iter().map(|(kind, count)| format!("{count} × {kind}")));
        (!kinds.is_empty()).then(|| format!("{all}: {}", kinds.join(", ")))
    }
}
