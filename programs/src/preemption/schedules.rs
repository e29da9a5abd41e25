//! The runs of the sweep of schedules: the survey of places, and the preemptions at single places.

use std::collections::BTreeSet;

use stormglass_kernel::internal::preemption::{Plan, PreemptionPoint, Switch};
use stormglass_kernel::{Kernel, ThreadId};
use stormglass_machine::Sites;
use stormglass_machine::internal::{Passed, Touch, hash_of};
use stormglass_simulator::internal::execution::{Holds, Preemptions};
use stormglass_simulator::internal::strategy::places::Aiming;
use stormglass_symbols::internal::OWN_EXECUTABLE;

use super::Preemptor;

/// Most places that a survey lists. Further ones count only if they touch shared data.
const MOST_PLACES: usize = 20_000;

impl Preemptor {
    /// The plan of the node in a run of the sweep of schedules. `None` in any other run.
    pub(super) fn swept(&self, sites: &mut Sites) -> Option<Plan> {
        let aims = sites.aims()?;
        let own = aims.holds.iter().filter(|(node, _)| *node == self.node).map(|(_, it)| *it);
        let (seed, own) = (aims.seed, Vec::from_iter(own));
        let mut plan = Plan { holds_in_code: self.limits.holds[1], ..Plan::default() };
        for holds in own {
            match holds {
                Holds::Surveyed => plan.surveys = true,
                Holds::AtPlace(it) => plan.switches.extend(self.switch(it, seed, sites)),
                Holds::ByPriorities => plan.priorities = self.draw_priorities(seed, sites),
                _ => return None,
            }
        }
        let places =
            BTreeSet::from_iter(plan.switches.keys().filter(|it| it.call().is_none()).copied());
        let tables = self.tables.clone();
        if plan.surveys && self.allowed_at(PreemptionPoint::PAUSE, sites).contains(&true) {
            plan.breakpoints = Some(Box::new(move |path| tables.surveyed(path)));
        } else if !places.is_empty() {
            plan.breakpoints = Some(Box::new(move |path| tables.at(path, &places)));
        }
        (!plan.is_empty()).then_some(plan)
    }

    /// The switch for preemptions, if the scenario allows them.
    fn switch(
        &self,
        wanted: Preemptions,
        seed: u64,
        sites: &Sites,
    ) -> Option<(PreemptionPoint, Switch)> {
        let Preemptions { place, thread, one_in, times, milliseconds } = wanted;
        let (place, hold) =
            (PreemptionPoint::of_key(place), (milliseconds > 0).then_some(milliseconds.into()));
        let [gives_way, holds] = self.allowed_at(place, sites);
        let (thread, hold) = (thread.map(ThreadId), hold.filter(|_| holds));
        let switch = Switch { thread, seed, one_in, times, hold, gives_way };
        (gives_way || hold.is_some()).then_some((place, switch))
    }

    /// Adds the news of the kernel's survey to the results of the run.
    pub(super) fn list_places(&self, kernel: &mut Kernel, sites: &mut Sites) {
        for mut passed in kernel.take_passed() {
            let place = PreemptionPoint::of_key(passed.place);
            let [gives_way, holds] = self.allowed_at(place, sites);
            passed.threads.retain(|_| gives_way);
            passed.may_hold &= holds;
            let Some(all) = sites.aims().map(|aims| &mut aims.passed) else { return };
            let has_room = all.len() < MOST_PLACES || passed.touch <= Touch::Shared;
            if has_room && (passed.may_hold || !passed.threads.is_empty()) {
                all.insert((self.node, passed.place), self.with_class(passed));
            }
        }
    }

    /// Adds what the file of an instruction says about it.
    fn with_class(&self, passed: Passed) -> Passed {
        let place = PreemptionPoint::of_key(passed.place);
        let class =
            self.tables.with(place).and_then(|(path, it)| Some((path, it.class_of(place)?)));
        let Some((path, class)) = class else { return passed };
        // The survey of a function has only places that synchronize, and all its libraries lie in one file.
        let (touch, part) = if path.as_os_str() == OWN_EXECUTABLE {
            (Touch::Shared, class.module.into())
        } else {
            let touch = if class.is_atomic { Touch::Atomic } else { passed.touch };
            (touch.min(passed.touch), hash_of(path.file_name()) as u32 >> 1)
        };
        Passed { touch, part: part | u32::from(class.is_in_runtime) << 31, ..passed }
    }
}
