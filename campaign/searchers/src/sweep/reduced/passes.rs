//! Sorts the runs of a use into [passes](Pass), and makes most of them *brief*.
//!
//! A whole run waits for a recovery, and then sends a further flow. That is most of its cost, and shows the same for all faults
//! of one step. So only the last fault of each kind in a step gets a whole run. The others end when their data are right.

use std::collections::BTreeSet;

use stormglass_simulator::internal::execution::{Job, Occasion, RunSpec};
use stormglass_simulator::internal::steps::{Actor, Step, Way};

use super::trace::{Item, Kind, request_of};
use super::uses::Use;
use super::{Entry, FollowUp};
use crate::sweep::script::{Request, Script};
use crate::sweep::trial::Trial;
use crate::sweep::waves::Planned;
use crate::{Hazard, Pass};

/// The kinds of faults that have had a whole run: each with its work, and with the type and the note of its second request.
type Whole = BTreeSet<(Job, Hazard, Option<(u32, Option<[u32; 2]>)>)>;

impl Use<'_> {
    pub(super) fn in_passes(&self, mut entries: Vec<Entry>) -> Vec<Entry> {
        let mut whole = Whole::new();
        for entry in entries.iter_mut().rev() {
            let Some(item) = entry.item.filter(|_| !entry.is_probe()) else { continue };
            let pass = self.pass_of(&item, &entry.run.trial);
            if pass != Pass::Rest && self.may_be_brief(&item, &entry.run.trial) {
                self.shorten(entry, &item, &mut whole);
            }
            // The error at the next effect leaves the same data as such a lost answer.
            let is_implied = entry.is_followed_by(FollowUp::KillAfterReaction);
            let is_of_cache =
                pass == Pass::Effects && self.system.workload.expiring.has_step(self.step(&item));
            entry.pass = if is_implied || is_of_cache { Pass::Rest } else { pass };
        }
        entries
    }

    fn pass_of(&self, item: &Item, trial: &Trial) -> Pass {
        let (way, is_stored) =
            (trial.faults[0].way, item.kind.is_effect() && item.kind != Kind::File);
        if self.is_routine(item) {
            Pass::Rest
        } else if way.is_stall() || !trial.script.requests.is_empty() {
            Pass::Races
        } else if way == Way::Error && is_stored {
            Pass::Effects
        } else {
            Pass::Rest
        }
    }

    /// True for work that the idle system does, too, such as a poll, or a commit of a workflow engine to its own file.
    /// The work of a node that answers the clients never is, since all commits to one file look alike.
    fn is_routine(&self, item: &Item) -> bool {
        let step = self.step(item);
        let of_clients = self.steps().iter().filter(|it| it.actor == Actor::Client);
        let mut fronts = of_clients.filter_map(request_of).map(|it| it.peer);
        let is_like = |idle: &Step| match item.exchange {
            Some(_) => idle.id.key == step.id.key,
            None => idle.id.node == step.id.node && idle.meaning.writes == step.meaning.writes,
        };
        !fronts.any(|node| node == step.id.node) && self.lists[0].steps.iter().any(is_like)
    }

    /// A worker may repeat its job or an outside call much later, and a killed node needs time to recover.
    fn may_be_brief(&self, item: &Item, trial: &Trial) -> bool {
        let way = trial.faults[0].way;
        self.system.workload.is_self_contained
            && matches!(self.job(item), Job::Request(_))
            && (trial.is_race() || way == Way::Error && item.kind != Kind::Call)
    }

    /// Makes the run of an entry brief, unless it must be the whole run of its kind.
    fn shorten(&self, entry: &mut Entry, item: &Item, whole: &mut Whole) {
        let trial = &entry.run.trial;
        let second = trial.script.requests.first();
        let kind = (self.job(item), self.hazard(item, trial), second.map(|it| (it.kind, it.note)));
        match second {
            Some(second) if self.is_script(second) => entry.run = self.brief(&entry.run),
            // The race of a first use may damage a row that all later users need.
            Some(_) if whole.insert(kind) || trial.later.is_none() => {}
            Some(_) => entry.run = self.brief(&entry.run),
            None => {
                if whole.insert(kind) {
                    let spec = RunSpec { listing: None, ..entry.run.spec.clone() };
                    entry
                        .follow_up
                        .get_or_insert((FollowUp::Whole, Planned { spec, ..entry.run.clone() }));
                } else if let Some((kind, _)) = &mut entry.follow_up {
                    *kind = FollowUp::KillAfterReaction;
                    let answered = item.exchange.and_then(|it| it.answered);
                    entry.run.spec.listing = answered.map(|it| self.listing_of_reaction(it));
                }
                entry.run.trial.script = self.stop();
                entry.run = self.brief(&entry.run);
            }
        }
    }

    /// True if a request plays a script of its own step, and no plain flow or double click.
    fn is_script(&self, request: &Request) -> bool {
        let variations = &self.system.workload.variations;
        request
            .note
            .is_some_and(|[nth, _]| variations[nth as usize].occasion != Occasion::EachStall)
    }

    /// The request that ends the flow after the step of the fault, if a second client can send it.
    fn stop(&self) -> Script {
        let workload = &self.system.workload;
        let position = workload.variations.iter().position(|it| {
            Some(it.kind) == self.trial.request && it.occasion == Occasion::EachEffect
        });
        let position = position.filter(|_| workload.has_second_client());
        position.map(|it| Script::last_note(self.system, it as u32)).unwrap_or_default()
    }

    fn brief(&self, run: &Planned) -> Planned {
        let trial = Trial { is_brief: true, ..run.trial.clone() };
        let spec = RunSpec { listing: run.spec.listing, ..trial.spec(self.system) };
        Planned { trial, spec, target: run.target.clone() }
    }
}
