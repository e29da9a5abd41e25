//! Ranks the faults of programs, so that the story of a run with many can begin with the grave ones.

use std::collections::BTreeMap;

use stormglass_simulator::internal::Gravity;
use stormglass_simulator::internal::strategy::SiteKind;
use stormglass_simulator::{Deviation, Impact};

use super::entries::Trace;
use crate::text::plural::counted;

/// A run of programs with more deviations is crowded. It is probably not shrunk, and most of them do not matter.
pub(crate) const MOST_UNCROWDED: usize = 16;
/// So few small faults are no noise, even in a crowded run.
const FEW: usize = 4;
/// So many preemptions at one place are named by that place.
const CROWD: usize = 8;

/// False for the workload and the configuration of a run.
pub fn is_fault<R>(deviation: &Deviation<R>) -> bool {
    use Deviation::{Beyond, Knob, KnownFailure, Nodes, Request};
    !matches!(deviation, Request { .. } | Nodes { .. } | Knob(_) | KnownFailure(_) | Beyond)
}

/// The gravity of each deviation that is a fault. `of_site` and `read_site` know the faults inside of programs.
pub(super) fn of_plan(
    plan: &[Deviation<()>],
    of_site: fn(&str) -> Gravity,
    read_site: Option<fn(&str) -> Option<SiteKind>>,
) -> Vec<Option<Gravity>> {
    let place_of = |site: &str| match read_site?(site)? {
        SiteKind::Preemption(place) => Some(place),
        _ => None,
    };
    let mut places = BTreeMap::<u64, Vec<&str>>::new();
    for deviation in plan {
        if let Deviation::Site(fault) = deviation
            && let Some(place) = place_of(&fault.site)
        {
            places.entry(place).or_default().push(&fault.site);
        }
    }
    let crowd_of = |site: &str| {
        let first = places.get(&place_of(site)?).filter(|all| all.len() >= CROWD)?[0];
        Some(Gravity::Noise(format!("like \"{}\"", first.replace(['{', '}'], ""))))
    };
    let noise = |name: &str| Gravity::Noise(name.to_owned());
    let gravity = |deviation: &Deviation<()>| match deviation {
        Deviation::Site(fault) => crowd_of(&fault.site).unwrap_or_else(|| of_site(&fault.site)),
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

#[cfg(test)]
mod tests {
    use stormglass_machine::NodeId;
    use stormglass_simulator::SiteFires;

    use super::*;

    #[test]
    fn only_a_crowd_is_named_by_its_place() {
        let hold = |function: &str, nth| {
            let site = format!("held for {{{}}} ms in {function}", nth + 1);
            Deviation::Site(SiteFires { node: NodeId(0), site, nth })
        };
        let plan = Vec::from_iter((0..8).map(|nth| hold("pay", nth)).chain([hold("refund", 0)]));
        let place = |site: &str| Some(SiteKind::Preemption(site.ends_with("pay").into()));
        let gravities = of_plan(&plan, |_| Gravity::Noise("hold".to_owned()), Some(place));
        let kinds = ["like \"held for 1 ms in pay\"", "hold"];
        assert!(gravities[7..] == kinds.map(|it| Some(Gravity::Noise(it.to_owned()))));
    }
}
