//! Holds a thread at each lock, clock and file that a request or an operator passes, while other requests and operators go on.
//!
//! A node with files also loses its power, in one run during the hold, and in another one after it. A large server passes
//! thousands of locks, so these runs are samples, and each place gets one before any gets its second.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_simulator::internal::execution::{Observed, RunSpec};
use stormglass_simulator::internal::steps::{Actor, Listing, Step, StepFault, Way};

use super::faults::{Breaker, DOWN};
use super::general::operators;
use super::lists::Listed;
use super::roles::{first_run, is_application};
use super::script::{Script, crash_within};
use super::trial::Trial;
use super::waves::Targets;
use crate::{Coverage, Proposal, Searcher, System};

/// Of the equal calls of a request or an operator, so many are listed.
const PASSES: u32 = 4;
/// Most steps at one place that a request or an operator has held. All callers of a shared function of locks meet in one place.
const MOST_CALLERS: usize = 32;
/// A campaign makes one of its runs for so many runs of the sweep.
const SWEPT_RUNS: u64 = 5;

#[derive(Clone, Copy)]
enum Wave {
    /// A cheap run shows whether the system is an application, whose databases need no test.
    Probe,
    Lists,
    Holds,
}

struct Holds {
    system: System,
    wave: Option<Wave>,
    /// The runs without faults, with the steps that get holds.
    subjects: Vec<(Trial, Listed)>,
    /// The servers that work for requests, each with true if it changes files.
    servers: BTreeMap<NodeId, bool>,
    /// The keys of the listed steps.
    known: BTreeSet<u64>,
    /// The longest time that the requests and the operator of one list have taken together.
    work: Option<Duration>,
}

pub(crate) fn searcher(system: &System) -> Option<Box<dyn Searcher>> {
    system.has_open_sweep().then_some(())?;
    let (wave, subjects, servers, known, work) = Default::default();
    Some(Box::new(Holds { system: system.clone(), wave, subjects, servers, known, work }))
}

fn hold_at(step: &Step) -> Option<StepFault> {
    step.faults().find(|it| matches!(it.way, Way::Hold(_)) || it.way.is_preemption())
}

fn is_in_code(step: &Step) -> bool {
    matches!(step.ways[..], [Way::HoldInCode { .. }])
}

fn listing(system: &System, trial: &Trial) -> RunSpec {
    let listing = Listing {
        // The list of an operator begins after the requests. One list has all requests, since it is expensive.
        after_requests: if trial.operator.is_some() {
            system.types()
        } else {
            system.types().min(1)
        },
        first: PASSES,
        holds: true,
        code: true,
        ..Listing::default()
    };
    RunSpec { listing: Some(listing), ..trial.spec(system) }
}

impl Holds {
    fn choose_subjects(&mut self) {
        let all =
            [Trial::of_all_types(&self.system)].into_iter().chain(operators::trials(&self.system));
        self.subjects = all.map(|it| (it, Listed::default())).collect();
    }

    /// Keeps the steps of a list that get holds, and removes those from the result that tell it nothing new. The rest leads to
    /// the same runs when a later campaign observes it.
    fn add_list(&mut self, position: usize, observed: &mut Observed) {
        let Holds { system, subjects, servers, known, work, .. } = self;
        let (trial, listed) = &mut subjects[position];
        let (is_operator, mut callers) = (trial.operator.is_some(), BTreeMap::<u64, usize>::new());
        let whole = Listed::of(system, (trial, &listing(system, trial)), observed);
        *work = observed
            .requests
            .iter()
            .filter(|it| it.end <= system.settings.storm)
            .map(|it| it.end - it.start)
            .reduce(Duration::saturating_add)
            .max(*work);
        let mut steps = whole.steps.clone();
        steps.retain(|it| it.actor == Actor::Server && it.at < system.settings.storm);
        steps.retain(|it| !is_operator || it.at >= system.after_requests());
        let mut is_needed = vec![false; steps.len()];
        for (step, is_needed) in steps.iter().zip(&mut is_needed) {
            let (node, is_on_file) = (step.id.node, step.action.is_on_file());
            if (!is_operator || is_on_file) && servers.get(&node) < Some(&is_on_file) {
                servers.insert(node, is_on_file);
                *is_needed = true;
            }
        }
        let mut held = Vec::new();
        for (step, is_needed) in steps.iter().zip(&mut is_needed) {
            if !servers.contains_key(&step.id.node) || hold_at(step).is_none() {
                continue;
            }
            // The key of a call does not tell the work of an operator from that of a request.
            let is_own = is_operator && whole.awaits(step) && !is_in_code(step);
            if known.insert(step.id.key) || is_own {
                *is_needed = true;
                let earlier = callers.entry(step.place).or_default();
                held.extend((*earlier < MOST_CALLERS).then(|| step.clone()));
                *earlier += 1;
            }
        }
        let needed = steps.into_iter().zip(is_needed).filter(|(_, is_needed)| *is_needed);
        observed.steps = needed.map(|(step, _)| step).collect();
        *listed = Listed { steps: held, ..whole };
    }

    /// The trials that hold a step: without a crash, with one during the hold, and with one after it.
    fn trials(&self, plain: &Trial, step: &Step) -> Vec<Trial> {
        let breaker = Breaker { system: &self.system, lists: &[], step, awaiting: None };
        let Some(hold) = hold_at(step).map(|it| breaker.longest_hold(it)) else { return vec![] };
        let trial = |crash| Trial {
            faults: vec![hold],
            script: Script { crash, ..Script::overlap(&self.system) },
            ..plain.clone()
        };
        let work = self.work.map_or(hold.lasts, |it| it * 2);
        let crashes = [crash_within(hold.lasts, work), hold.lasts + work + DOWN].map(Some);
        let matters =
            |it: &Trial| self.servers[&step.id.node] && it.episode(&self.system).is_some();
        [trial(None)].into_iter().chain(crashes.map(trial).into_iter().filter(matters)).collect()
    }

    /// All runs. The calls and the instructions of each subject take turns.
    fn runs(&self) -> Vec<Proposal> {
        let (mut targets, mut all) = (Targets::default(), Vec::new());
        for (subject, in_code) in self.subjects.iter().flat_map(|it| [(it, false), (it, true)]) {
            let (mut turns, mut queue) = (BTreeMap::<u64, usize>::new(), Vec::new());
            for step in subject.1.steps.iter().filter(|it| is_in_code(it) == in_code) {
                let (target, turn) =
                    (targets.add(&step.name), turns.entry(step.place).or_default());
                for trial in self.trials(&subject.0, step) {
                    *turn += 1;
                    queue.push((*turn, Proposal::new(trial.spec(&self.system), target.clone())));
                }
            }
            queue.sort_by_key(|(turn, _)| *turn);
            all.extend(queue.into_iter().map(|(_, run)| run).enumerate());
        }
        all.sort_by_key(|(turn, _)| *turn);
        all.into_iter().map(|(_, run)| run).collect()
    }
}

impl Searcher for Holds {
    fn propose(&mut self) -> Vec<Proposal> {
        let system = &self.system;
        let (wave, runs) = match self.wave {
            None => (Wave::Probe, vec![Proposal::new(first_run(system), None)]),
            Some(Wave::Probe) => {
                let specs = self.subjects.iter().map(|it| listing(system, &it.0));
                (Wave::Lists, specs.map(|it| Proposal::new(it, None)).collect())
            }
            Some(Wave::Lists) => (Wave::Holds, self.runs()),
            Some(Wave::Holds) => return Vec::new(),
        };
        self.wave = Some(wave);
        runs.into_iter().map(|it| Proposal { is_sample: true, ..it }).collect()
    }

    fn observe(&mut self, position: usize, observed: &mut Observed, has_failed: bool) {
        match self.wave {
            _ if has_failed => observed.steps.clear(),
            Some(Wave::Probe) if is_application(&self.system, &observed.steps) => {}
            Some(Wave::Probe) => self.choose_subjects(),
            Some(Wave::Lists) => self.add_list(position, observed),
            _ => observed.requests.clear(),
        }
    }

    fn coverage(&self) -> Coverage {
        let held = self.subjects.iter().map(|it| it.1.steps.len() as u64).sum();
        Coverage { held, ..Coverage::default() }
    }

    fn share(&self) -> u64 {
        33
    }

    fn most_runs(&self, of_sweep: u64) -> u64 {
        of_sweep / SWEPT_RUNS
    }
}

#[cfg(test)]
mod tests {
    use stormglass_simulator::internal::steps::Action;

    use super::*;
    use crate::Depth;
    use crate::toy_system::{execute, step, system};

    /// The runs that follow from a list of steps.
    fn runs_after(list: &mut Observed) -> Vec<RunSpec> {
        let mut holds = searcher(&System { depth: Depth::Open, ..system() }).unwrap();
        let mut probe = execute(&holds.propose()[0].spec).observed;
        probe.steps.clear();
        holds.observe(0, &mut probe, false);
        assert_eq!(holds.propose().len(), 1);
        holds.observe(0, list, false);
        holds.propose().into_iter().map(|it| it.spec).collect()
    }

    #[test]
    fn a_stored_list_is_short_and_leads_to_the_runs_of_the_whole_one() {
        let (system, at) = (system(), Duration::from_secs(2));
        let mut list = execute(&listing(&system, &Trial::of_all_types(&system))).observed;
        let hold = [Way::Hold(Duration::from_secs(1))];
        let passes = (0..100).map(|nth| format!("db writes file {}", nth % 2));
        list.steps.extend(passes.map(|name| step(&name, at, Action::ChangesFile, &hold)));
        let of_whole = runs_after(&mut list);
        let stored = Vec::from_iter(list.steps.iter().map(|it| it.name.clone()));
        assert_eq!(
            stored,
            ["web sends SELECT", "db receives SELECT", "db writes file 0", "db writes file 1"]
        );
        assert!(of_whole.len() >= 2 && runs_after(&mut list) == of_whole, "{of_whole:?}");
    }
}
