//! Replaces a hold by an earlier crash, or [simplifies](crate::shrink::stalls) it.
//!
//! A crash has a fixed time. Many holds only delay the work that it interrupts, and the run passes without them because that
//! work has ended before the crash.

use std::iter::empty;
use std::time::Duration;

use stormglass_simulator::Deviation;

use super::guesses::{Item, List};
use super::{Removal, plan_of, without};
use crate::shrink::stalls::simplify_holds;

/// The list whose last crash is earlier by some time. That crash must stay behind the warm-up, and behind the faults that
/// have ended before it, since the scenario may not tolerate them together.
fn with_earlier_crash(mut list: List, by: Duration, warm_up: Duration) -> Option<List> {
    let crashes = list.iter().filter(|it| matches!(it.1.deviation, Deviation::Crash(_)));
    let (old, crash) = crashes.filter_map(|it| Some((it.1.deviation.at()?, *it.0))).max()?;
    let others = list.iter().filter(|it| *it.0 != crash && !it.1.is_request());
    let ends = others.filter_map(|it| Some(*it.1.span()?.end())).filter(|end| *end <= old);
    let earliest = ends.fold(warm_up, Duration::max);
    *list.get_mut(&crash)?.deviation.at_mut()? = old.checked_sub(by).filter(|it| *it > earliest)?;
    Some(list)
}

impl Removal<'_> {
    /// Tries the list without each hold, and with a crash that is earlier by its length. Returns true if a hold was needless.
    pub(super) fn replace_holds(&mut self) -> bool {
        let (scenario, all) = (self.failing.world.scenario(), self.positions(|_| true));
        let replace = |position: usize| {
            let hold = scenario
                .hooks()
                .strategy()?
                .length_of_hold(&self.best.get(&position)?.deviation)?;
            let list =
                with_earlier_crash(without(&self.best, &[position]), hold, scenario.warm_up())?;
            self.adopt(list, &mut empty()).then_some(())
        };
        all.into_iter().rev().filter_map(replace).count() > 0
    }

    /// Returns true if the list has changed. It must have no anchors.
    pub(super) fn simplify_holds(&mut self) -> bool {
        let (failing, best) = (self.failing, (plan_of(&self.best), self.outcome.events));
        let item = |deviation: &Deviation| Item::new(failing.world, deviation.clone(), None);
        self.budget.allows(self.attempts)
            && simplify_holds(failing, best, &mut |plan| {
                self.adopt(plan.iter().map(item).enumerate().collect(), &mut empty())
            })
    }
}

#[cfg(test)]
mod tests {
    use stormglass_machine::NodeId;
    use stormglass_simulator::Crash;

    use super::*;
    use crate::needs::Severity;

    /// The times of crashes of 100 ms each, after a warm-up of a second. All are in milliseconds.
    fn moved(crashes: &[u64], by: u64) -> Option<Vec<u128>> {
        let millis = Duration::from_millis;
        let crash = |at: &u64| {
            let crash = Crash {
                nodes: vec![NodeId(0)],
                at: millis(*at),
                after_effects: None,
                down: millis(100),
                lose: 0,
            };
            Item {
                deviation: Deviation::Crash(crash),
                severity: Severity::Crash,
                anchor: None,
                role: None,
            }
        };
        let list = crashes.iter().map(crash).enumerate().collect();
        let list = with_earlier_crash(list, millis(by), millis(1_000))?;
        list.values().map(|it| Some(it.deviation.at()?.as_millis())).collect()
    }

    #[test]
    fn only_the_last_crash_moves() {
        assert_eq!(moved(&[5_000, 2_000], 790), Some(vec![4_210, 2_000]));
        assert_eq!(moved(&[], 790), None);
    }

    #[test]
    fn a_crash_moves_neither_into_the_warm_up_nor_into_an_outage() {
        assert_eq!(moved(&[1_500], 790), None);
        assert_eq!(moved(&[2_000, 2_850], 790), None);
        assert_eq!(moved(&[2_000, 2_900], 790), Some(vec![2_000, 2_110]));
    }
}
