//! One use of a type of request.
//!
//! A later use is warm, so its runs are cheaper. It gets all faults. The first use gets them where its work differs, as when it
//! creates a row that later ones update. It also has the work that follows the answer.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_machine::internal::hash_of;
use stormglass_simulator::internal::execution::Job;
use stormglass_simulator::internal::steps::{
    Action, Actor, Listing, Meaning, Protocol, Step, StepFault, Way,
};

use super::Entry;
use super::commits::{Servers, runs_procedure};
use super::gaps::Gaps;
use super::plan::Plan;
use super::services::{Cause, causes};
use super::trace::{Item, Kind, drop_housekeeping, items};
use crate::sweep::faults::{Breaker, fitting};
use crate::sweep::lists::Listed;
use crate::sweep::script::Script;
use crate::sweep::trial::{FIRST_PASSES, Trial};
use crate::sweep::waves::{Planned, Targets};
use crate::{Claim, System, Target};

/// Of the equal steps of a reaction, so many are listed.
const PASSES_OF_REACTION: u32 = 4;
/// A reaction may take so much longer than the rest of its request, as for a new connection.
const GRACE: Duration = Duration::from_millis(300);
/// The time in which background work reacts. It may first wait for its next poll.
const REACTION_OF_BACKGROUND: Duration = Duration::from_secs(2);
/// Of the files that only a first use changes, so many get a fault. Most are caches, such as compiled code.
const FIRST_FILES: usize = 2;

pub(super) struct Use<'u> {
    pub(super) system: &'u System,
    pub(super) lists: &'u [Listed],
    pub(super) trial: Trial,
    listed: &'u Listed,
    pub(super) items: Vec<Item>,
    /// The requests between two services that cause effects, by their positions.
    pub(super) causes: BTreeMap<usize, Cause>,
    servers: Servers<'u>,
}

/// The commits of a statement after its first one.
#[derive(Default)]
pub(super) struct InnerCommits {
    count: u64,
    /// A crash of the server before each of them.
    pub(super) crashes: Vec<StepFault>,
    /// The cure, if the statement may have such commits that get no fault.
    remedy: Option<&'static str>,
}

impl<'u> Use<'u> {
    pub(super) fn new(
        system: &'u System,
        lists: &'u [Listed],
        trial: Trial,
        listed: &'u Listed,
    ) -> Self {
        let (steps, mut items) = (&listed.steps, items(&listed.steps, system));
        match trial.request {
            Some(_) => drop_housekeeping(&mut items, steps, &lists[0].steps, system),
            // Each poll of the idle system gets one probe.
            None => {
                let mut keys = BTreeSet::new();
                items.retain(|it| it.exchange.is_some() && keys.insert(steps[it.position].id.key));
                items.iter_mut().for_each(|it| it.kind = Kind::Statement);
            }
        }
        let causes = causes(&items, steps);
        items.retain(|it| trial.later.is_none() || listed.awaits(&steps[it.position]));
        Use { system, lists, trial, listed, items, causes, servers: Servers::new(steps) }
    }

    pub(super) fn steps(&self) -> &'u [Step] {
        &self.listed.steps
    }

    /// The step of an item in the application.
    pub(super) fn step(&self, item: &Item) -> &'u Step {
        &self.steps()[item.exchange.map_or(item.position, |it| it.sent)]
    }

    pub(super) fn job(&self, item: &Item) -> Job {
        let first = self
            .items
            .iter()
            .find(|it| it.kind == Kind::Request)
            .and_then(|it| self.step(it).request);
        let step = self.step(item);
        let request = step.request.zip(first).and_then(|(own, first)| own.checked_sub(first));
        request
            .filter(|_| self.listed.awaits(step))
            .map_or(Job::Background(step.id.node), Job::Request)
    }

    pub(super) fn jobs(&self) -> BTreeMap<Job, Vec<Item>> {
        let mut jobs = BTreeMap::<_, Vec<_>>::new();
        self.items.iter().for_each(|it| jobs.entry(self.job(it)).or_default().push(*it));
        jobs
    }

    /// The numbers of the effects of a first use after so many `shared` steps.
    pub(super) fn claim(&self, request: u32, later: Option<&Use<'_>>, shared: u32) -> Claim {
        let own =
            Vec::from_iter(self.items.iter().filter(|it| self.job(it) >= Job::Request(shared)));
        let count =
            |kinds: &[Kind]| own.iter().filter(|it| kinds.contains(&it.kind)).count() as u64;
        let files = own.iter().filter(|it| it.kind == Kind::File && !self.is_first_file(it, later));
        let inner = Vec::from_iter(own.iter().map(|it| self.inner_commits(it)));
        Claim {
            request,
            name: self.system.workload.requests[request as usize].clone(),
            commits: count(&[Kind::Commit, Kind::EmbeddedCommit])
                + inner.iter().map(|it| it.count).sum::<u64>(),
            unfaulted: inner.iter().filter(|it| it.remedy.is_some()).count() as u64,
            writes: count(&[Kind::Write]),
            calls: count(&[Kind::Call]),
            files: BTreeSet::from_iter(files.map(|it| &self.step(it).meaning.writes)).len() as u64,
            shared: shared.into(),
            ..Claim::default()
        }
    }

    pub(super) fn inner_commits(&self, item: &Item) -> InnerCommits {
        let step = self.step(item);
        let is_procedure = runs_procedure(step);
        let may_commit = item.kind == Kind::Commit
            || is_procedure && step.meaning.protocol == Protocol::MySql && step.meaning.is_effect();
        let request = item.exchange.filter(|_| may_commit && self.trial.request.is_some());
        let Some((request, passage)) = request.zip(step.action.passage()) else {
            return InnerCommits::default();
        };
        let changes = self.servers.changes(&request).unwrap_or_default();
        let shows_commits = |it: &Listed| Servers::new(&it.steps).shows_commits(passage.peer);
        match changes.commits() {
            0 if is_procedure && !self.lists.iter().any(shows_commits) => InnerCommits {
                remedy: Some("let its server sync each commit"),
                ..InnerCommits::default()
            },
            count @ 1.. if is_procedure || count > 1 && self.servers.is_alone(&request) => {
                let crash = |position| {
                    let mut ways = [Way::Kill, Way::PowerFailure].into_iter();
                    ways.find_map(|way| self.fault(Some(position), way))
                };
                let crashes = Vec::from_iter(changes.later_commits().into_iter().filter_map(crash));
                let remedy = (crashes.len() < count - 1).then_some("allow crashes of its server");
                InnerCommits { count: count as u64 - 1, crashes, remedy }
            }
            _ => InnerCommits::default(),
        }
    }

    /// Adds the effects that lack some of their faults.
    fn find_gaps(&self, gaps: &mut Gaps) {
        let mut passes = BTreeMap::<_, u32>::new();
        for item in &self.items {
            let Step { id, object, at, .. } = self.step(item);
            if let Some(remedy) = self.inner_commits(item).remedy {
                gaps.add(&format!("no fault separates the commits inside `{object}`"), remedy);
            }
            let passes = passes.entry((id.key, self.system.is_late(*at))).or_default();
            *passes += u32::from(matches!(item.kind, Kind::Commit | Kind::Write));
            // The list also has the last pass, so only its number tells of missing ones.
            if *passes > FIRST_PASSES && id.nth > FIRST_PASSES {
                let text = format!(
                    "only the first {FIRST_PASSES} passes of `{object}` and its last one get faults"
                );
                gaps.add(&text, "give the flow fewer items");
            }
            if self.is_inseparable(item) {
                let text = format!(
                    "no crash separates two commits to `{object}` that follow each other at once"
                );
                gaps.add(&text, "allow the fault `power failure`");
            }
        }
    }

    /// True for a change of a file that a request makes only in its first use.
    fn is_first_file(&self, item: &Item, later: Option<&Use<'_>>) -> bool {
        let step = self.step(item);
        let lacks_it = |later: &Use<'_>| later.steps().iter().all(|it| it.place != step.place);
        item.kind == Kind::File && !self.system.is_late(step.at) && later.is_some_and(lacks_it)
    }

    /// The positions of the items that a `later` use lacks. An effect that it has less often counts, too.
    fn new_items(&self, later: Option<&Use<'_>>) -> BTreeSet<usize> {
        let mut spare = BTreeMap::<u64, u32>::new();
        for (used, item) in later.iter().flat_map(|it| it.items.iter().map(move |item| (it, item)))
        {
            *spare.entry(used.step(item).id.key).or_default() += 1;
        }
        let is_new = |item: &&Item| match spare.get_mut(&self.step(item).id.key) {
            // Just after an equal call of an earlier use, a repeated call passes for a heartbeat.
            _ if item.kind == Kind::Call => true,
            // All commits to a file look alike, and a later use lacks the work after the answer.
            _ if item.kind == Kind::EmbeddedCommit && !self.listed.awaits(self.step(item)) => true,
            Some(left) if item.kind.is_effect() => {
                std::mem::replace(left, left.saturating_sub(1)) == 0
            }
            found => found.is_none(),
        };
        let mut new = BTreeSet::from_iter(self.items.iter().filter(is_new).map(|it| it.position));
        // A request may cause an effect only in its first use.
        for (position, cause) in self.causes.iter().rev() {
            if cause.effects.iter().any(|it| new.contains(it)) {
                new.insert(*position);
            }
        }
        new
    }

    /// Number of its first steps that do the same work as those of an earlier flow, such as a login. `beginnings` has the
    /// digests of all first steps so far.
    pub(super) fn shared_steps(&self, beginnings: &mut BTreeSet<u64>) -> u32 {
        let steps = self
            .jobs()
            .into_iter()
            .filter(|it| matches!(it.0, Job::Request(_)) && self.system.workload.is_self_contained);
        let digests = steps.scan(0, |digest, (_, items)| {
            *digest =
                items.iter().fold(*digest, |digest, it| hash_of((digest, self.step(it).id.key)));
            Some(*digest)
        });
        let known = Vec::from_iter(digests.map(|it| !beginnings.insert(it)));
        // Flows that look the same throughout may differ in the tables of an embedded database.
        known.iter().position(|it| !it).unwrap_or(0) as u32
    }

    /// Its runs, apart from those that a `later` use has, too, and the plain faults of so many `shared` steps.
    pub(super) fn entries(
        &self,
        later: Option<&Use<'_>>,
        shared: u32,
        targets: &mut Targets,
        gaps: &mut Gaps,
    ) -> Vec<Entry> {
        self.find_gaps(gaps);
        let mut plan = Plan::new(self, targets, gaps);
        let firsts = Vec::from_iter(self.items.iter().filter(|it| self.is_first_file(it, later)));
        for item in firsts.iter().step_by(firsts.len().div_ceil(FIRST_FILES).max(1)) {
            plan.add_faults(item.position, &[Way::Kill]);
        }
        let new = self.new_items(later);
        for (job, mut items) in self.jobs() {
            items.retain(|it| !self.is_first_file(it, later));
            if job >= Job::Request(shared) {
                plan.add_job(job, &items, &|it| new.contains(&it.position));
            }
            // A script at a shared step may involve the later steps of this flow.
            if later.is_none() {
                plan.add_variations(job, &items);
            }
        }
        self.in_passes(plan.entries)
    }

    pub(super) fn breaker(&self, position: usize) -> Breaker<'u> {
        let step = &self.steps()[position];
        let awaiting = self.trial.request.filter(|_| self.listed.awaits(step));
        Breaker { system: self.system, lists: self.lists, step, awaiting }
    }

    /// The first fault of a kind that fits a step.
    pub(super) fn fault(&self, position: Option<usize>, way: Way) -> Option<StepFault> {
        let fault = fitting(&self.steps()[position?]).find(|it| it.way == way)?;
        Some(self.breaker(position?).with_length(fault))
    }

    pub(super) fn run(
        &self,
        (fault, script): (StepFault, Script),
        target: &Option<Target>,
    ) -> Planned {
        let is_alone = script.requests.iter().all(|it| Some(it.kind) == self.trial.request);
        let faults = self.between_commits(fault).unwrap_or_else(|| vec![fault]);
        let trial = Trial { faults, script, is_alone, ..self.trial.clone() };
        Planned { spec: trial.spec(self.system), trial, target: target.clone() }
    }

    /// The listing of the steps with which the application reacts to an error at a step.
    pub(super) fn listing_of_reaction(&self, position: usize) -> Listing {
        let (step, later) = (&self.steps()[position], &self.steps()[position..]);
        let is_answer =
            |it: &&Step| it.actor == Actor::Client && matches!(it.action, Action::Receives(_));
        let answer = later
            .iter()
            .find(is_answer)
            .filter(|it| it.request == step.request && it.request.is_some());
        let time =
            answer.map_or(REACTION_OF_BACKGROUND, |it| (it.at.saturating_sub(step.at)) * 2 + GRACE);
        Listing { first: PASSES_OF_REACTION, reaction: Some(time), ..Listing::default() }
    }

    /// True if the work of another type of request conflicts with a statement.
    pub(super) fn conflicts(&self, other: u32, meaning: &Meaning) -> bool {
        let steps =
            self.lists[other as usize + 1].steps.iter().filter(|it| it.actor == Actor::Server);
        let mut requests = steps.filter(|it| match it.action {
            Action::Sends(passage) => !passage.is_reply && it.meaning.protocol == meaning.protocol,
            action => action.is_on_file() && !it.meaning.writes.is_disjoint(&meaning.writes),
        });
        let is_opaque = |it: &Meaning| it.is_effect() && it.writes.is_empty();
        requests.any(|it| {
            it.meaning.conflicts_with(meaning) || is_opaque(&it.meaning) || is_opaque(meaning)
        })
    }
}
