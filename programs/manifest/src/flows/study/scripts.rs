//! Writes the scripts of a flow, from the steps that touch the same data.

use std::collections::BTreeSet;
use std::mem::replace;

use stormglass_flows::{Once, Replay};
use stormglass_oracle::gaps::Trial;
use stormglass_oracle::references::Reference;
use stormglass_oracle::references::pages::PageChange;
use stormglass_oracle::script::{Action, Script};
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::{MOST_SCRIPTS, MOST_WRITES};

use super::experiment::Experiment;

/// True if the order of a race makes no difference to the totals and to the answers.
fn commutes(references: &[Reference]) -> bool {
    references.iter().all(|it| it.failure.is_none() && it.surplus == references[0].surplus)
}

/// True if the request of a step differs for another item, even without a new answer.
pub(super) fn has_new_text(whole: &Replay, from: usize, step: usize) -> bool {
    let request = |it: &Replay| Some(it.at(step)?.request(""));
    whole.another(from, whole.number() + 1).is_some_and(|it| request(&it) != request(whole))
}

impl Experiment<'_, '_> {
    /// Writes the scripts of all flows, and makes their reference runs. That changes nothing for the runs without a script.
    pub(super) fn add_scripts(&mut self) {
        self.bench.show("makes the reference runs of races");
        let usual = self.studied.knowledge.references.columns.clone();
        (0..self.read.len()).for_each(|flow| self.write_scripts(flow));
        let references = &mut self.studied.knowledge.references;
        references.columns_of_scripts = Some(replace(&mut references.columns, usual));
    }

    fn write_scripts(&mut self, flow: usize) {
        let Some(whole) = self.bench.seen.whole_replays(&self.read[flow]).next().cloned() else {
            return;
        };
        self.script_failures(flow);
        self.script_pages(flow);
        self.script_redeliveries(flow);
        self.script_second_users(flow, &whole);
        self.script_limits(flow);
        self.script_departures(flow);
        // Users who disturb each other may have left the snapshot in any state.
        if self.serial.has_failure() {
            return;
        }
        let can_wait = self.script_neighbours(flow);
        self.script_repetitions(flow, &whole);
        self.script_expiry(flow);
        self.script_items(flow, &whole);
        self.script_crossings(flow, &whole, &can_wait);
        self.script_siblings(flow, &whole);
        self.script_harmful_repetition(flow);
        self.script_bursts(flow);
    }

    /// Adds a script whose users keep the order of the flow, or whose own rule decides its verdict.
    pub(super) fn add_script(&mut self, flow: usize, script: Script) {
        self.add_race(flow, script, Vec::new());
    }

    pub(super) fn add_race(&mut self, flow: usize, script: Script, references: Vec<Reference>) {
        let all = &mut self.known_mut(flow).scripts;
        if all.iter().all(|(known, _)| *known != script) {
            all.push((script, references));
        }
    }

    /// The change that a write makes to each page.
    pub(super) fn page_changes(&self, flow: usize, write: usize) -> Vec<(usize, PageChange)> {
        let known = self.known(flow);
        let change = |&read: &usize| {
            let (before, after) =
                (known.before(write)?.signs(read, 0), known.before(write + 1)?.signs(read, 0)?);
            let is_shared = self.studied.knowledge.shared.contains(&StepId { flow, step: read });
            Some((read, PageChange::of(before, &[after], is_shared)?))
        };
        known.pages.iter().filter_map(change).collect()
    }

    /// A user gives up at a write, or retries it, where the totals cannot show the harm of its failure.
    pub(super) fn script_failures(&mut self, flow: usize) {
        for step in self.last_writes(flow) {
            let (id, pages, footprints) = (
                StepId { flow, step },
                self.page_changes(flow, step),
                &self.studied.knowledge.footprints,
            );
            let gives_up = !pages.is_empty() || footprints.dips_of(id).next().is_some();
            // The retry of a step that adds up does all of its work again.
            let retries = pages.iter().any(|(_, change)| change.brings_news())
                && footprints.has_unseen_commit(id)
                && !footprints.adds_up(id);
            for (_, retries) in
                [(gives_up, false), (retries, true)].into_iter().filter(|(is_wanted, _)| *is_wanted)
            {
                self.add_script(flow, Script { retries, ..Script::beside(step, []) });
            }
        }
    }

    /// A write overlaps with the pages that show it, in both directions.
    pub(super) fn script_pages(&mut self, flow: usize) {
        let steps = self.flows[flow].steps();
        for write in self.last_writes(flow) {
            let changed = self
                .page_changes(flow, write)
                .into_iter()
                .filter(|(_, change)| change.is_visible());
            let labels = Vec::from_iter(changed.map(|(read, _)| steps[read].label()));
            let mut reads = (0..write).rev().take_while(|it| steps[*it].is_query());
            let earlier = reads.find(|it| labels.contains(&steps[*it].label()));
            let looks = (!labels.is_empty()).then(|| self.known(flow).looks(write));
            for script in looks
                .into_iter()
                .chain(earlier.map(|read| Script::beside(read, [Action::step(0, write)])))
            {
                if let Some(references) = self.references_of(flow, &script) {
                    self.add_race(flow, script, references);
                }
            }
        }
    }

    /// True if only later steps show the effect of a write, as for an item in a session.
    fn leaves_no_data(&self, flow: usize, step: usize) -> bool {
        let texts = |step| self.known(flow).before(step).map(|it| &it.texts);
        !self.studied.knowledge.footprints.is_counted(StepId { flow, step })
            && texts(step) == texts(step + 1)
    }

    /// Each write is overtaken by the next one. Returns the writes that the next one does not need.
    pub(super) fn script_neighbours(&mut self, flow: usize) -> BTreeSet<usize> {
        let (end, mut can_wait) = (self.steps(flow).count(), BTreeSet::new());
        for pair in self.last_writes(flow).windows(2) {
            let (earlier, later) = (pair[0], pair[1]);
            let is_unseen = [earlier, later].into_iter().any(|it| self.leaves_no_data(flow, it));
            let longer = (is_unseen && self.known(flow).writes.last() != Some(&later))
                .then(|| Script::overtaking(earlier, later, end));
            let mut scripts = longer.into_iter().chain([Script::overtaking(earlier, later, later)]);
            // A step that needs a value or a cookie of the first one cannot overtake it.
            let Some((script, references)) = scripts.find_map(|script| {
                let references = self.references_of(flow, &script)?;
                references[0].failure.is_none().then_some((script, references))
            }) else {
                continue;
            };
            if references[1].failure.is_none_or(|(step, _)| step != later) {
                can_wait.insert(earlier);
            }
            self.add_race(flow, script, references);
            let [old, new] = [earlier, later].map(|step| self.flows.step(StepId { flow, step }));
            if [old, new].iter().all(|it| it.once() == Some(Once::Event)) && new.is_newer_than(old)
            {
                self.add_script(flow, Script::exchange(earlier, later, end));
            }
        }
        can_wait
    }

    /// An earlier write races with one of the last ones, as a further item does with the checkout. The user repeats the earlier
    /// write, or postpones it.
    pub(super) fn script_crossings(
        &mut self,
        flow: usize,
        whole: &Replay,
        can_wait: &BTreeSet<usize>,
    ) {
        let (writes, footprints) = (&self.known(flow).writes, &self.studied.knowledge.footprints);
        let mut candidates = Vec::new();
        for (position, &later) in writes.iter().enumerate().rev() {
            for (nth, &earlier) in writes[..position].iter().enumerate().rev() {
                let id = StepId { flow, step: earlier };
                let makes_item = footprints.adds_up(id)
                    || footprints.is_counted(id) && has_new_text(whole, earlier, earlier);
                let shares_table = footprints.share_table(id, StepId { flow, step: later });
                // The first write of a flow makes its user or its item, and another one would concern no later step.
                if nth > 0 && makes_item {
                    candidates.push((Script::repeated_beside(earlier, later), shares_table));
                } else if can_wait.contains(&earlier) && position - nth < MOST_SCRIPTS {
                    candidates
                        .push((Script::postponed(whole.flow(), earlier, later), shares_table));
                }
            }
        }
        let mut conflicts = Vec::new();
        for (script, shares_table) in
            self.at_most(MOST_WRITES, (Trial::Crossings, flow), candidates)
        {
            let known = self.known(flow).of_script(&script).map(<[_]>::to_vec);
            let Some(references) = known.or_else(|| self.references_of(flow, &script)) else {
                continue;
            };
            let has_success = |it: &Reference| {
                script
                    .racing_steps()
                    .filter(|step| it.failure.is_some_and(|(its, _)| its == *step))
                    .count()
                    < 2
            };
            if (shares_table || !commutes(&references)) && references.iter().all(has_success) {
                conflicts.push((script, references));
            }
        }
        conflicts.sort_by_key(|(_, references)| commutes(references));
        for (script, references) in self.at_most(MOST_SCRIPTS, (Trial::Conflicts, flow), conflicts)
        {
            self.add_race(flow, script.clone(), references.clone());
            self.add_race(flow, script.mirrored(), references);
        }
    }

    /// A write races with the same write to another row of a list, if each refuses the other.
    pub(super) fn script_siblings(&mut self, flow: usize, whole: &Replay) {
        let mut candidates = Vec::new();
        for &step in self.known(flow).writes.iter().rev() {
            let own = self.visits.iter().filter(|it| {
                it.step.flow == flow && self.known(flow).pages.contains(&it.step.step)
            });
            let mut lists = own.filter(|it| !self.studied.knowledge.shared.contains(&it.step));
            let has_id = whole.at(step).is_some_and(|it| it.names_item());
            let list = lists.find(|it| has_id && it.answer.body.contains(&b'['));
            candidates.extend(list.map(|it| Script::siblings(step, it.step.step)));
        }
        let mut races = Vec::new();
        for script in candidates.into_iter().take(MOST_WRITES) {
            let references = self.references_of(flow, &script);
            races.extend(references.filter(|it| !commutes(it)).map(|it| (script, it)));
        }
        for (script, references) in self.at_most(MOST_SCRIPTS, (Trial::Siblings, flow), races) {
            self.add_race(flow, script, references);
        }
    }

    /// A second user acts beside a private page, names the same items in the opposite order, or races at one write.
    pub(super) fn script_second_users(&mut self, flow: usize, whole: &Replay) {
        let (end, knowledge) = (self.steps(flow).count(), &self.studied.knowledge);
        let private = knowledge.private.iter().map(|(step, _)| *step);
        let page = private.filter(|it| it.flow == flow).find(|it| self.flows.step(*it).is_query());
        let shared =
            knowledge.references.columns.all().filter(|(_, comparison)| comparison.is_shared());
        let tables = BTreeSet::from_iter(shared.map(|(column, _)| column.table));
        let writes = self.known(flow).writes.iter().copied();
        let (sharing, others): (Vec<_>, Vec<_>) = writes
            .partition(|&step| knowledge.footprints.writes_any(StepId { flow, step }, &tables));
        if let Some(page) = page {
            self.add_script(flow, Script::beside_user(page.step, Action::NewUser, end));
        }
        if self.serial.has_failure() {
            return;
        }
        let is_reversible = self
            .known(flow)
            .writes
            .iter()
            .any(|it| whole.at(*it).is_some_and(|it| it.is_reversible()));
        let reversed = [Action::ReversedUser, Action::steps(1, 0, end)];
        let plays = |it: &mut Self| {
            let mut played = it.begin_script(flow);
            it.play(&mut played, &reversed)
        };
        if is_reversible && self.branch(Trial::References, plays) == Some(true) {
            self.add_script(flow, Script::beside_user(0, Action::ReversedUser, end));
        }
        for step in self.at_most(MOST_SCRIPTS, (Trial::Gatherings, flow), sharing) {
            let script = Script::two_users(step, step + 1);
            if let Some(references) = self.references_of(flow, &script) {
                self.add_race(flow, script, references);
            }
        }
        // A stalled write to SQLite holds the only lock, so a second user must have made the earlier writes before.
        let first = self.known(flow).writes.first().copied();
        let later = others
            .into_iter()
            .filter(|it| Some(*it) != first && !self.studied.stores.files.is_empty())
            .collect();
        for step in self.at_most(MOST_SCRIPTS, (Trial::Gatherings, flow), later) {
            self.add_script(flow, Script::two_users(step, end));
        }
    }
}
