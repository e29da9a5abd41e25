//! The runs that the work of one use gets.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_simulator::internal::execution::{End, Job, RunSpec};
use stormglass_simulator::internal::steps::{Action, Actor, StepFault, Way};

use super::gaps::Gaps;
use super::reactions::{Phase, Site};
use super::trace::{Item, Kind, next_with, share_input};
use super::uses::Use;
use super::{Entry, FollowUp};
use crate::Target;
use crate::sweep::faults::fitting;
use crate::sweep::script::Script;
use crate::sweep::waves::{Planned, Targets};

/// Number of the system calls before which a change of a file is stalled.
const HOLDS: usize = 2;
/// The time within which a database passes a commit on.
const REPLICATION: Duration = Duration::from_millis(200);

/// The runs of a use so far.
pub(super) struct Plan<'p> {
    pub(super) used: &'p Use<'p>,
    targets: &'p mut Targets,
    pub(super) gaps: &'p mut Gaps,
    pub(super) entries: Vec<Entry>,
    /// Number of the predictions of half-done work, and of races.
    predicted: [usize; 2],
    /// The places of files that have had their power failures.
    powered: BTreeSet<u64>,
}

impl<'p> Plan<'p> {
    pub(super) fn new(used: &'p Use<'p>, targets: &'p mut Targets, gaps: &'p mut Gaps) -> Self {
        Plan {
            used,
            targets,
            gaps,
            entries: Vec::new(),
            predicted: [0; 2],
            powered: BTreeSet::new(),
        }
    }

    pub(super) fn target(&mut self, position: usize) -> Option<Target> {
        self.targets.add(&self.used.steps()[position].name)
    }

    /// Adds an entry, which may be a prediction of the kind with this number.
    fn add(&mut self, entry: Entry, kind: Option<usize>) {
        let prediction = kind.map(|it| self.predicted[it]);
        kind.inspect(|it| self.predicted[*it] += 1);
        self.entries.push(Entry { prediction, ..entry });
    }

    /// Adds a run for each fault of these kinds at a step.
    pub(super) fn add_faults(&mut self, position: usize, ways: &[Way]) {
        let target = self.target(position);
        let faults = fitting(&self.used.steps()[position]).filter(|it| ways.contains(&it.way));
        self.entries
            .extend(faults.map(|it| Entry::of(self.used.run((it, Script::default()), &target))));
    }

    pub(super) fn add_job(&mut self, job: Job, items: &[Item], is_new: &dyn Fn(&Item) -> bool) {
        let (used, mut read, mut written) = (self.used, BTreeSet::new(), BTreeSet::new());
        let count = items.iter().filter(|it| it.kind.is_effect()).count();
        let (mut effects, mut is_window_open) = (0, false);
        // A request without effects may still change the memory of its server, after any answer that it awaits.
        let is_awaited = |it: &&Item| {
            it.kind == Kind::Statement && it.exchange.is_some_and(|it| it.replied.is_some())
        };
        let last_wait =
            items.iter().rfind(is_awaited).filter(|_| count == 0 && matches!(job, Job::Request(_)));
        for item in items {
            let earlier = self.entries.len();
            let meaning = &used.step(item).meaning;
            // The first write to a table that the request has read may rely on that read.
            let relies = meaning.writes.iter().any(|it| read.contains(it) && !written.contains(it));
            read.extend(&meaning.reads);
            written.extend(meaning.writes.iter().filter(|it| read.contains(it)));
            let may_change =
                item.kind.is_effect() || last_wait.is_some_and(|it| it.position == item.position);
            if item.kind != Kind::Request && (relies || may_change && is_new(item)) {
                // A repeated step meets the locks of a transaction in the same way as at its earlier stall.
                let has_notes = matches!(job, Job::Request(_)) && (relies || !is_window_open);
                self.add_stalls(item, relies, has_notes);
            }
            is_window_open = (is_window_open || relies) && !item.kind.is_effect();
            match item.kind {
                _ if !is_new(item) => {}
                Kind::Request if count > 0 => self.add_answer(item, items),
                Kind::Request => {}
                Kind::Statement => {
                    self.add_probes(item, (job, effects));
                    self.add_inner_answer(item);
                }
                Kind::File => self.add_file(item),
                _ => {
                    self.add_effect(item, (job, effects), count);
                    self.add_inner_crashes(item);
                    self.add_lag(item);
                    self.add_late_commit(item, items);
                }
            }
            used.place(item, &mut self.entries[earlier..]);
            effects += usize::from(item.kind.is_effect());
        }
    }

    /// The run with an error at the arrival of a statement, which lists its reaction.
    fn error(&mut self, item: &Item, (job, effects): (Job, usize), way: Way) -> Option<Entry> {
        let (used, received) = (self.used, item.exchange?.received?);
        let (fault, target) = (used.fault(Some(received), way)?, self.target(received));
        let number = if let Job::Request(number) = job { Some(number) } else { None };
        let site = Site {
            request: (used.trial.request, number),
            link: (used.step(item).id.node, fault.step.node),
            effects,
            way,
            statement: fault.step.key,
            phase: Phase::of(&used.steps()[..=item.exchange?.sent])?,
        };
        let mut run = used.run((fault, Script::default()), &target);
        run.spec.listing = Some(used.listing_of_reaction(received));
        let repeated = used.breaker(received).repeated(fault).filter(|_| way == Way::Error);
        let repetition = repeated.map(|it| used.run(it, &target));
        Some(Entry { site: Some(site), repetition, ..Entry::of(run) })
    }

    fn add_probes(&mut self, item: &Item, place: (Job, usize)) {
        // Without a reply, as at the end of a session, the application cannot notice an error.
        if item.exchange.is_none_or(|it| it.replied.is_none()) {
            return;
        }
        for way in [Way::Error, Way::Victim] {
            if let Some(mut entry) = self.error(item, place, way) {
                let spec = RunSpec { listing: None, ..entry.run.spec.clone() };
                entry.follow_up = Some((FollowUp::OfProbe, Planned { spec, ..entry.run.clone() }));
                entry.run.spec.end = End::Reaction;
                self.entries.push(entry);
            }
        }
    }

    /// Lets an effect fail before it happens, lose its answer, and meet a kill. Its work has so many effects.
    fn add_effect(&mut self, item: &Item, place @ (job, earlier): (Job, usize), count: usize) {
        let (used, target) = (self.used, self.target(item.position));
        let single = |fault| used.run((fault, Script::default()), &target);
        let is_between = (earlier > 0).then_some(0);
        let mut lost = None;
        if matches!(item.kind, Kind::Commit | Kind::Write) {
            self.error(item, place, Way::Error).into_iter().for_each(|it| self.add(it, is_between));
            lost = used.fault(item.exchange.and_then(|it| it.answered), Way::Error);
        } else {
            for fault in self.failing_calls(item) {
                self.add(Entry::of(single(fault)), is_between);
            }
        }
        let (node, end) = (used.step(item).id.node, item.exchange.and_then(|it| it.answered));
        let next = next_with(used.steps(), (node, end.unwrap_or(item.position)), Way::Kill);
        let at_once =
            || used.fault(Some(item.exchange.map_or(item.position, |it| it.sent)), Way::CrashAfter);
        let kill = used.fault(next, Way::Kill).or_else(at_once).map(single);
        match (lost.map(single), kill) {
            // No client repeats background work, so the application must do that after its restart.
            (lost, Some(kill)) if matches!(job, Job::Background(_)) || lost.is_none() => {
                self.add(Entry::of(kill), (earlier + 1 < count).then_some(0));
                self.entries.extend(lost.map(Entry::of));
            }
            (lost, kill) => {
                let follow_up = kill.map(|run| (FollowUp::Kill, run));
                self.entries.extend(lost.map(|it| Entry { follow_up, ..Entry::of(it) }))
            }
        }
    }

    /// Loses the answer to a request between two services, if it causes an effect.
    fn add_inner_answer(&mut self, item: &Item) {
        if let Some(cause) = self.used.causes.get(&item.position) {
            self.add_faults(cause.answer, &[Way::Error]);
        }
    }

    /// Crashes a database between the commits of one statement. A lost connection would not stop that statement.
    fn add_inner_crashes(&mut self, item: &Item) {
        for crash in self.used.inner_commits(item).crashes {
            let run = self.used.run((crash, Script::default()), &self.target(item.position));
            self.add(Entry::of(run), Some(0));
        }
    }

    /// Delays the message that takes a commit to a replica, if the application reads from one.
    fn add_lag(&mut self, item: &Item) -> Option<()> {
        let (used, steps) = (self.used, self.used.steps());
        let (received, request) =
            (item.exchange?.received.filter(|_| item.kind == Kind::Commit)?, used.trial.request?);
        let readers = used
            .items
            .iter()
            .map(|it| used.step(it))
            .filter(|it| it.meaning.protocol == used.step(item).meaning.protocol);
        let databases =
            BTreeSet::from_iter(readers.filter_map(|it| Some(it.action.passage()?.peer)));
        let soon = (received..steps.len())
            .take_while(|it| steps[*it].at <= steps[received].at + REPLICATION);
        let mut own = soon.filter(|it| steps[*it].id.node == steps[received].id.node);
        let (position, fault) = own.find_map(|it| {
            Some((it, databases.iter().find_map(|peer| used.fault(Some(it), Way::Delay(*peer)))?))
        })?;
        let (fault, target) = (used.breaker(position).held(fault, request), self.target(position));
        self.add(Entry::of(used.run((fault, Script::default()), &target)), Some(1));
        Some(())
    }

    /// The errors of the calls that make an effect: those of an outside provider, or the first one of a disk.
    pub(super) fn failing_calls(&self, item: &Item) -> Vec<StepFault> {
        let (used, steps) = (self.used, self.used.steps());
        let own = &steps[item.position];
        let is_call = |it: &usize| steps[*it].action == Action::Calls;
        let error = |position| used.fault(Some(position), Way::Error);
        if item.kind == Kind::Call {
            return (item.position..steps.len()).take_while(is_call).filter_map(error).collect();
        }
        let is_of_input = |it: &usize| share_input(&steps[*it], own);
        let first =
            (0..item.position).rev().take_while(is_of_input).last().unwrap_or(item.position);
        let all = Vec::from_iter((first..item.position).filter(is_call).filter_map(error));
        // The calls of an input are listed before its changes, and each commit makes about the same calls.
        let equal = Vec::from_iter(all.iter().filter(|it| it.step.key == all[0].step.key));
        let commits = used.commits_beside(own);
        let earlier = commits.iter().position(|it| *it == item.position).unwrap_or(0);
        let nth = (equal.len() * earlier).div_ceil(commits.len().max(1));
        Vec::from_iter(equal.get(nth).or(equal.last()).map(|it| **it))
    }

    fn add_file(&mut self, item: &Item) {
        let step = self.used.step(item);
        if !self.powered.insert(step.place) {
            return self.add_faults(item.position, &[Way::Kill]);
        }
        self.add_faults(item.position, &[Way::Kill, Way::PowerFailure, Way::CrashAfter]);
        let target = self.target(item.position);
        let errors = self.failing_calls(item).into_iter();
        self.entries
            .extend(errors.map(|it| Entry::of(self.used.run((it, Script::default()), &target))));
    }

    /// Loses the answer to a request that has had effects. If those are in files, the power also fails after the answer.
    fn add_answer(&mut self, request: &Item, items: &[Item]) {
        let Some(exchange) = request.exchange else { return };
        exchange.answered.into_iter().for_each(|it| self.add_faults(it, &[Way::Error]));
        if items.iter().any(|it| matches!(it.kind, Kind::File | Kind::EmbeddedCommit)) {
            exchange.replied.into_iter().for_each(|it| self.add_faults(it, &[Way::CrashAfter]));
        }
    }

    /// The faults that stall an item, each with the position of its step.
    pub(super) fn stalls(&self, item: &Item) -> Vec<(usize, StepFault)> {
        let (steps, step) = (self.used.steps(), self.used.step(item));
        let is_hold = |it: &StepFault| matches!(it.way, Way::Delay(_) | Way::HoldBefore { .. });
        let places = match item.exchange {
            Some(exchange) => {
                // The first message of a connection cannot be late by itself. An earlier message or its reply then stands in.
                let earlier =
                    (0..=exchange.sent).rev().take_while(|it| steps[*it].actor != Actor::Client);
                let mut own =
                    earlier.filter(|it| steps[*it].request == step.request).chain(exchange.replied);
                Vec::from_iter(
                    own.find(|it| steps[*it].ways.iter().any(|it| matches!(it, Way::Delay(_)))),
                )
            }
            None => {
                // The holds of an input follow its other steps. The first pass of each call comes before the change.
                let is_of_input = |it: &usize| share_input(&steps[*it], step);
                let mut holds =
                    Vec::from_iter((item.position..steps.len()).take_while(is_of_input));
                holds.retain(|it| {
                    steps[*it].action == Action::Calls
                        && fitting(&steps[*it]).any(|it| is_hold(&it))
                });
                holds.dedup_by_key(|it| steps[*it].place);
                holds.into_iter().take(HOLDS).collect()
            }
        };
        places.into_iter().filter_map(|it| Some((it, fitting(&steps[it]).find(is_hold)?))).collect()
    }

    /// Delays a commit whose transaction has written to another store, so that a worker may get its job before the data.
    fn add_late_commit(&mut self, commit: &Item, items: &[Item]) -> Option<()> {
        let (used, own) = (self.used, self.used.trial.request?);
        let transaction =
            used.step(commit).meaning.transaction.filter(|_| commit.kind == Kind::Commit)?;
        let within =
            items.iter().skip_while(|it| used.step(it).meaning.transaction != Some(transaction));
        within.take_while(|it| it.position < commit.position).find(|it| it.kind == Kind::Write)?;
        let (position, fault) = self.stalls(commit).pop()?;
        let (fault, target) = (used.breaker(position).held(fault, own), self.target(position));
        self.entries.push(Entry::of(used.run((fault, Script::default()), &target)));
        Some(())
    }

    /// Stalls an item beside each request that conflicts with it. A write that `relies` on a read predicts a race.
    ///
    /// With `has_notes`, the variations of each stall get their runs, too.
    fn add_stalls(&mut self, item: &Item, relies: bool, has_notes: bool) {
        let (used, step) = (self.used, self.used.step(item));
        for (position, fault) in self.stalls(item) {
            if self.entries.iter().any(|it| {
                (it.run.trial.faults[0].step, it.run.trial.faults[0].way) == (fault.step, fault.way)
            }) {
                continue;
            }
            let target = self.target(position);
            let (breaker, prediction) = (used.breaker(position), relies.then_some(1));
            for run in breaker.beside_notes(fault).into_iter().filter(|_| has_notes) {
                self.add(Entry::of(used.run(run, &target)), prediction);
            }
            for (other, run) in breaker.beside_requests(fault) {
                if Some(other) == used.trial.request {
                    self.add(Entry::of(used.run(run, &target)), prediction);
                } else if used.conflicts(other, &step.meaning) {
                    self.add(Entry::of(used.run(run, &target)), None);
                }
            }
        }
    }
}
