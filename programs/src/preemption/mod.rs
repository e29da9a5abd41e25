//! Connects the preemption of a node's threads with the seed or the list of a run.

pub(crate) mod names;
pub(crate) mod notes;
mod planned;
pub(crate) mod priorities;
mod schedules;
mod tables;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use stormglass_kernel::Kernel;
use stormglass_kernel::faults::{
    GIVE_WAY_AT_CALL, GIVE_WAY_IN_CODE, HOLD_AT_CALL, HOLD_IN_CODE, SLOW_SYNC, THREAD_ORDER,
};
use stormglass_kernel::internal::preemption::{
    Breakpoints, Odds, Plan, PreemptionPoint, Priorities, Rule,
};
use stormglass_machine::internal::Point;
use stormglass_machine::{NodeId, Rng, Sites, Time};
use stormglass_simulator::internal::Anchor;
use stormglass_simulator::internal::execution::Holds;
use stormglass_simulator::internal::steps::Way;
use stormglass_simulator::internal::strategy::places::Aiming;
use stormglass_simulator::internal::strategy::{LONGEST_EXTENSION, PlacePlan};

use self::priorities::{Account, PRIORITY};
pub(crate) use self::tables::Tables;
use crate::places::{calls_on_files, tracker};

/// The families at calls and at instructions. Of each pair, the first gives way and the second holds.
const FAMILIES: [[&Point; 2]; 2] = [
    [GIVE_WAY_AT_CALL.point(), HOLD_AT_CALL.point()],
    [GIVE_WAY_IN_CODE.point(), HOLD_IN_CODE.point()],
];

/// The holds that last to the end of the fault phase end so much earlier on each further node.
const STAGGER: Duration = Duration::from_micros(1_100);
/// The longest hold after a user's long pause.
const LATE_HOLD: Duration = Duration::from_secs(1);

/// The key of the place that a name in a log has. `None` if it names no preemption.
pub(crate) fn place_of(name: &str) -> Option<u64> {
    Some(names::parse(name)?.0.key())
}

/// The limits of a scenario for the preemption of a node.
#[derive(Clone, Copy)]
pub(crate) struct Limits {
    /// Seeds may hold its threads at calls, and at instructions.
    pub(crate) holds: [bool; 2],
    /// The longest hold that a search may choose. [`Duration::MAX`] if the scenario has no bound.
    pub(crate) longest_hold: Duration,
    /// The true time at which the fault phase ends.
    pub(crate) until: Duration,
    /// Number of its threads that belong to the simulation.
    pub(crate) helpers: usize,
    /// The lines of its Python code are places.
    pub(crate) has_lines: bool,
    /// It is one of the [jobs](stormglass_simulator::internal::strategy::Workload::jobs).
    pub(crate) is_job: bool,
    /// It is a function of a test that has the attribute.
    pub(crate) favours_synchronization: bool,
}

impl Limits {
    /// True if a search may hold threads at calls (0) or at instructions (1).
    fn may_hold(&self, kind: usize) -> bool {
        self.holds[kind] && self.longest_hold.as_millis() > 0
    }
}

/// A place with the number of its earlier passes, and the milliseconds of a hold there.
type Hold = ((PreemptionPoint, u32), Option<u64>);

/// A planned hold that can still occur.
#[derive(Clone, Copy, PartialEq)]
struct NextHold {
    /// Its position among the holds of the schedule.
    position: usize,
    /// Its time has begun.
    is_armed: bool,
}

/// Preempts the threads of a node from one of its starts on.
pub(crate) struct Preemptor {
    node: NodeId,
    limits: Limits,
    tables: Arc<Tables>,
    /// The seed of the plan, unless it is listed, and the plan, unless it is empty.
    planned: Option<(Option<u64>, Option<Arc<Plan>>)>,
    /// See [`Anchor::changes`].
    changes: u32,
    /// The [hold at a step](Preemptor::hold_at_step) that the plan has.
    named: Option<Hold>,
    /// The first planned hold of its schedule that can still occur.
    next_hold: Option<NextHold>,
    /// The true time of the current step.
    elapsed: Duration,
    /// The kernel has the counts of passes.
    is_active: bool,
}

impl Preemptor {
    pub(crate) fn new(node: NodeId, limits: Limits, tables: Arc<Tables>) -> Self {
        let (planned, changes, named, next_hold, elapsed, is_active) = Default::default();
        Preemptor { node, limits, tables, planned, changes, named, next_hold, elapsed, is_active }
    }

    /// Lets the kernel preempt threads until the [end](Preemptor::end). `elapsed` is the true time of `now`. Holds may
    /// last for an `extension` beyond the usual fault phase.
    pub(crate) fn begin(
        &mut self,
        kernel: &mut Kernel,
        sites: &mut Sites,
        (now, elapsed): (Time, Duration),
        extension: Duration,
    ) {
        if !sites.is_open() {
            return;
        }
        let places = sites.aims().and_then(|aims| Some((aims.seed, aims.plan?)));
        let of_schedule = sites.aims().and_then(|it| (!it.holds.is_empty()).then_some(it.seed));
        let seed = sites.seed().or(places.map(|(seed, _)| seed)).or(of_schedule);
        self.elapsed = elapsed;
        let state @ (_, named, _) =
            (Anchor::changes(sites), self.hold_at_step(sites), self.find_next_hold(sites));
        let has_changed = (self.changes, self.named, self.next_hold) != state;
        (self.changes, self.named, self.next_hold) = state;
        if has_changed || self.planned.as_ref().is_none_or(|(planned, _)| *planned != seed) {
            let plan = match (places, sites.seed()) {
                (Some((seed, places)), None) => self.aimed(seed, places, sites),
                (Some((_, places)), Some(seed)) => {
                    let Plan { rules, .. } = self.aimed(seed, places, sites);
                    Plan { rules, at_calls: None, ..self.drawn(seed, sites) }
                }
                (None, Some(seed)) => self.drawn(seed, sites),
                (None, None) if let Some(plan) = self.swept(sites) => plan,
                (None, None) => Plan { rules: self.scheduled(sites), ..self.listed(sites, named) },
            };
            let longest_hold = Some(self.limits.longest_hold).filter(|it| *it < Duration::MAX);
            let mut plan = Plan { helpers: self.limits.helpers, longest_hold, ..plan };
            plan.listed.extend(named);
            self.planned = Some((seed, (!plan.is_empty()).then(|| Arc::new(plan))));
        }
        if let Some((_, Some(plan))) = &self.planned {
            // In the extension of a seed, a hold only gives way, as its logs expect. Only a run of the sweep lasts longer.
            let end = self.limits.until + extension;
            let until = now
                + match elapsed > self.limits.until + LONGEST_EXTENSION {
                    true => LATE_HOLD,
                    false => end.saturating_sub(elapsed + STAGGER * self.node.0),
                };
            kernel.begin_preemptions(plan.clone(), sites.passes(self.node), until);
            self.is_active = true;
        }
    }

    pub(crate) fn end(&mut self, kernel: &mut Kernel, sites: &mut Sites) {
        if !std::mem::take(&mut self.is_active) {
            return;
        }
        while self.report_priority(kernel, sites) {}
        if kernel.surveys() {
            self.list_places(kernel, sites);
        }
        let passed = kernel.end_preemptions(sites.passes(self.node));
        for (kind, passes) in passed.into_iter().enumerate().filter(|(_, passes)| *passes > 0) {
            let families = FAMILIES[kind].iter().take(1 + usize::from(self.limits.may_hold(kind)));
            families.for_each(|family| _ = sites.count(family, passes));
        }
    }

    /// The name of a place that a thread has passed.
    pub(crate) fn name_of(&self, place: PreemptionPoint) -> names::PlaceName<'_> {
        names::PlaceName { place, tables: &self.tables }
    }

    /// True if a search may hold a thread at a place.
    pub(crate) fn may_hold_at(&self, place: PreemptionPoint, sites: &Sites) -> bool {
        let [_, may_hold] = self.allowed_at(place, sites);
        may_hold
    }

    /// True if a thread may give way at a place, and true if it may be held there.
    fn allowed_at(&self, place: PreemptionPoint, sites: &Sites) -> [bool; 2] {
        let kind = usize::from(place.call().is_none());
        let [gives_way, holds] = FAMILIES[kind].map(|family| sites.allows_on(self.node, family));
        [gives_way, holds && self.limits.may_hold(kind)]
    }

    /// Reports the preemption that has just begun. Returns false if there is none.
    pub(crate) fn report(
        &self,
        kernel: &mut Kernel,
        sites: &mut Sites,
        stops: &mut notes::Stops,
    ) -> bool {
        let Some(preempted) = kernel.take_preempted() else {
            return self.report_priority(kernel, sites);
        };
        let (nth, hold) = (preempted.preemption.nth, preempted.preemption.hold);
        let kind = usize::from(preempted.preemption.place.call().is_none());
        let family = FAMILIES[kind][usize::from(hold.is_some())];
        let (description, mut account) = names::describe(preempted, &self.tables);
        // Events refer to both for an unknown time. A run has few, and usually a process of its own.
        let mut point = *family;
        point.description = description.leak();
        let values = [hold.unwrap_or(0), 0, 0, 0];
        if kernel.notes_threads() {
            stops.add(kernel, &mut account, point.logged(&values).into_owned());
        }
        sites.report((family, point), (self.node, nth), values, Box::leak(Box::new(account)));
        if let Some(aims) =
            sites.aims().filter(|_| self.named.is_some_and(|((_, named), _)| named == nth))
        {
            aims.note_try(0, aims.outage.clone());
        }
        self.follow_planned_hold(sites);
        true
    }

    /// The hold at a named step. The kernel counts calls only for a hold, so a run that lists them has one that never comes.
    fn hold_at_step(&self, sites: &mut Sites) -> Option<Hold> {
        let fault = tracker(sites).filter(|it| it.counts_calls())?.hold(self.node);
        let pass = match fault.map(|it| it.way) {
            Some(Way::HoldBefore { call, nth }) => (PreemptionPoint::before(call.into()), nth),
            _ => (PreemptionPoint::before(0), u32::MAX),
        };
        let lasts = fault.map_or(0, |it| it.lasts.min(self.limits.longest_hold).as_millis() as u64);
        self.limits.may_hold(0).then_some((pass, Some(lasts)))
    }

    fn listed(&self, sites: &mut Sites, named: Option<Hold>) -> Plan {
        let notes_callers = tracker(sites).is_some_and(|it| it.lists_code());
        let notes_code = notes_callers && self.may_hold_at(PreemptionPoint::CLOCK, sites);
        let parsed = sites
            .listed(self.node)
            .filter_map(|(name, nth)| names::parse(name).map(|(place, hold)| ((place, nth), hold)));
        let mut plan =
            Plan { listed: parsed.chain(named).collect(), notes_callers, ..Plan::default() };
        let is_hold_in_code = |((place, _), hold): (&(PreemptionPoint, u32), &Option<u64>)| {
            place.call().is_none() && hold.is_some()
        };
        plan.priorities = priorities::listed(sites.listed(self.node));
        plan.holds_in_code = self.limits.holds[1] || plan.listed.iter().any(is_hold_in_code);
        self.add_planned_holds(&mut plan, sites);
        let places = plan.listed.keys().map(|(place, _)| *place).chain(plan.awaited.clone());
        let mut places: BTreeSet<_> = places.filter(|place| place.call().is_none()).collect();
        plan.traps_clocks = places.remove(&PreemptionPoint::CLOCK) || notes_code;
        let tables = self.tables.clone();
        if notes_code {
            plan.breakpoints = Some(Box::new(move |path: &Path| tables.locks(path)));
        } else if !places.is_empty() || plan.traps_clocks {
            plan.breakpoints = Some(Box::new(move |path: &Path| tables.at(path, &places)));
        }
        plan
    }

    /// The holds that the schedule of the run has for this node.
    fn scheduled(&self, sites: &mut Sites) -> Vec<Rule> {
        let is_allowed =
            self.limits.may_hold(0) && sites.allows_on(self.node, HOLD_AT_CALL.point());
        let may_stall = sites.allows_on(self.node, SLOW_SYNC.point());
        let Some(aims) = sites.aims().filter(|_| is_allowed) else { return Vec::new() };
        let rng = &mut Rng::new(aims.seed, "holds", self.node.0.into());
        let mut odds = |one_in| Odds { seed: rng.next_u64(), one_in, holds: 10 };
        let rule = |(_, holds): &(NodeId, Holds)| match *holds {
            Holds::AtRareCalls { one_in, only_files } => {
                let calls = only_files.then(|| calls_on_files().collect());
                Some(Rule::AtRareCallers { odds: odds(one_in), calls })
            }
            Holds::AtStarts { one_in } => Some(Rule::AtStarts(odds(one_in))),
            Holds::AtSyncs { at, lasts } => may_stall.then(|| Rule::AtSyncs(at..at + lasts)),
            Holds::AtCaller(_) | Holds::Surveyed | Holds::AtPlace(_) | Holds::ByPriorities => None,
        };
        aims.holds.iter().filter(|(node, _)| *node == self.node).filter_map(rule).collect()
    }

    /// Some seeds that try places hold threads at some of their callers.
    fn aimed(&self, seed: u64, places: PlacePlan, sites: &Sites) -> Plan {
        let is_active =
            places.holds_threads && self.limits.may_hold(0) && sites.allows(HOLD_AT_CALL.point());
        let rng = &mut Rng::new(seed, "callers", self.node.0.into());
        let odds = Odds {
            seed: rng.next_u64(),
            one_in: [2, 2, 4, 8, 32][rng.below(5) as usize],
            holds: 10,
        };
        Plan { rules: Vec::from_iter(is_active.then_some(Rule::ByCaller(odds))), ..Plan::default() }
    }

    /// Of the seeds that have buggify points, half preempt at calls, and three quarters at instructions. A seed
    /// that is meant for the order of threads always holds them at calls.
    fn drawn(&self, seed: u64, sites: &Sites) -> Plan {
        let odds = |kind: usize, rng: &mut Rng, one_in| {
            let [gives_way, holds] =
                FAMILIES[kind].map(|family| sites.allows_on(self.node, family));
            let insists = kind == 0 && sites.focuses_on(HOLD_AT_CALL.point());
            let is_active = rng.below(4) < [2, 3][kind] || insists;
            let prefers_holds = rng.below(2) == 0 || insists;
            let holds = match (gives_way, holds && self.limits.may_hold(kind)) {
                (false, false) => return None,
                (false, true) => 10,
                (true, holds) => 7 * u32::from(holds && prefers_holds),
            };
            let seed = Rng::new(rng.next_u64(), "node", self.node.0.into()).next_u64();
            is_active.then_some(Odds { seed, one_in, holds })
        };
        let rng = &mut Rng::new(seed, "preemption", 0);
        let one_in = 2 << rng.below(10).min(rng.below(10));
        let at_calls = odds(0, rng, one_in);
        // The fewer instructions have a breakpoint, the more of their passes count.
        let rng = &mut Rng::new(seed, "preemption", 1);
        let rarity = rng.below(7).min(rng.below(7));
        let one_in = 2 << rng.below(rarity + 2);
        let in_code = odds(1, rng, one_in);
        let breakpoints = in_code.map(|_| self.sample(2 << rarity, rng));
        let holds_in_code = self.limits.holds[1];
        let priorities = self.draw_priorities(seed, sites).filter(|_| rng.below(2) == 0);
        let mut plan =
            Plan { at_calls, in_code, breakpoints, holds_in_code, priorities, ..Plan::default() };
        if self.limits.favours_synchronization {
            self.favour_synchronization(&mut plan, &mut Rng::new(seed, "preemption", 2));
        }
        plan
    }

    /// Lets two of three seeds preempt only where the program calls a lock, a channel or an atomic operation. Safe Rust has no
    /// data races, so those few places decide the order of its threads, and a seed can afford all of them.
    fn favour_synchronization(&self, plan: &mut Plan, rng: &mut Rng) {
        let Some(odds) = plan.in_code.as_mut().filter(|_| rng.below(3) > 0) else { return };
        odds.one_in = 2 << rng.below(4);
        // Frequent preemptions at calls would use up those of the run.
        plan.at_calls =
            plan.at_calls.map(|it| Odds { one_in: it.one_in.max(2 * odds.one_in), ..it });
        let (random, tables) = (rng.next_u64(), self.tables.clone());
        plan.breakpoints = Some(Box::new(move |path| tables.synchronizing(path, random)));
    }

    /// Most seeds favour the program's own code. Inlining also moves that into the functions of runtimes.
    fn sample(&self, one_in: u64, rng: &mut Rng) -> Breakpoints {
        let one_in = match rng.below(5) {
            0 | 1 => [None, None, Some(one_in)],
            2 => [Some(4 * one_in); 3],
            _ => [Some(one_in), None, Some(one_in)],
        };
        let (random, tables) = (rng.next_u64(), self.tables.clone());
        Box::new(move |path| tables.sample(path, random, one_in))
    }

    /// Random priorities, if the node may have them.
    fn draw_priorities(&self, seed: u64, sites: &Sites) -> Option<Priorities> {
        (self.limits.is_job && sites.allows_on(self.node, THREAD_ORDER.point()))
            .then(|| Priorities::Drawn(Rng::new(seed, "priorities", self.node.0.into()).next_u64()))
    }

    /// Reports a priority that a thread has just got. Returns false if there is none.
    fn report_priority(&self, kernel: &mut Kernel, sites: &mut Sites) -> bool {
        let Some(prioritized) = kernel.take_prioritized() else { return false };
        let (points, values) =
            ((THREAD_ORDER.point(), *PRIORITY.point()), [prioritized.priority.into(), 0, 0, 0]);
        let account = Box::leak(Box::new(Account(prioritized)));
        sites.report(points, (self.node, prioritized.nth), values, account);
        true
    }
}
