//! Makes the reference runs, and finds their noise by runs that must be equal.

use std::collections::BTreeSet;

use stormglass_flows::Sign;
use stormglass_oracle::data::census::Column;
use stormglass_oracle::data::snapshot::Row;
use stormglass_oracle::gaps::{Gap, Trial};
use stormglass_oracle::references::columns::{Columns, Comparison, Lessons};
use stormglass_oracle::references::rows::{Scope, append};
use stormglass_oracle::references::values::{NewRows, Texts};
use stormglass_oracle::references::{OfFlow, Reference};
use stormglass_oracle::script::{Action, Script};
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::{DELAY, FEW_USERS, MOST_WRITES, PAUSE};

use super::Studied;
use super::experiment::Experiment;
use super::waiting::Waiting;

const ALONE: Scope = Scope { has_shared: true, has_amounts: true };
const TOGETHER: Scope = Scope { has_shared: false, ..ALONE };

impl Experiment<'_, '_> {
    /// Makes the usual reference runs. `rows` are those of the earlier trials.
    pub(super) fn make_references(&mut self, rows: &[Row]) {
        let mut updated = BTreeSet::new();
        for flow in 0..self.read.len() {
            let writes = self.writes(flow);
            let pages = self.pages(flow, &writes);
            let lasting = pages.first().and_then(|&step| {
                self.branch(Trial::Pages, |it| it.lasting(StepId { flow, step }))?
            });
            self.studied.knowledge.references.flows.push(OfFlow {
                writes,
                pages,
                lasting,
                ..OfFlow::default()
            });
            updated.extend(self.add_usual_references(flow));
        }
        self.learn_noise(Texts::of(&self.bench.seen.begun).new_rows(rows), &updated);
        self.reduce_references(false);
    }

    pub(super) fn known(&self, flow: usize) -> &OfFlow {
        &self.studied.knowledge.references.flows[flow]
    }

    pub(super) fn known_mut(&mut self, flow: usize) -> &mut OfFlow {
        &mut self.studied.knowledge.references.flows[flow]
    }

    /// The writes of a flow that get reference runs and cheap scripts. They are its last ones.
    pub(super) fn last_writes(&mut self, flow: usize) -> Vec<usize> {
        let latest_first = self.known(flow).writes.iter().rev().copied().collect();
        self.at_most(MOST_WRITES, (Trial::Writes, flow), latest_first).into_iter().rev().collect()
    }

    /// Makes the runs of a user who leaves at each write or repeats it. Returns the columns that they change in older rows.
    pub(super) fn add_usual_references(&mut self, flow: usize) -> BTreeSet<Column> {
        let (writes, end, mut updated) =
            (self.last_writes(flow), self.steps(flow).count(), BTreeSet::new());
        let repeats = |&&step: &&usize| {
            self.studied.knowledge.status_of_repetition(StepId { flow, step }) < Some(400)
        };
        let twice =
            Vec::from_iter(writes.iter().filter(repeats).map(|step| Script::twice(*step, end)));
        let stops = writes.iter().copied().chain([end]).map(Script::up_to);
        for script in stops.chain(twice) {
            let Some(Some(sample)) =
                self.branch(Trial::References, |it| it.sample(flow, &script, [0, 1]))
            else {
                continue;
            };
            match sample.reference.failure {
                None => {
                    self.usual_scripts.push((flow, script));
                    self.known_mut(flow).usual.push(sample.reference);
                }
                Some((step, _)) if script.before.len() == 1 => {
                    self.bench
                        .gaps
                        .insert(Gap::Unrepeatable(self.flows.describe(StepId { flow, step })));
                }
                Some(_) => self.broken.push((flow, script, sample.reference)),
            }
            updated.extend(sample.updated);
        }
        updated
    }

    /// Decides how rows and pages are compared. `others` has the rows of the earlier trials.
    pub(super) fn learn_noise(&mut self, mut others: NewRows, updated: &BTreeSet<Column>) {
        let crowds = Vec::from_iter(
            (0..self.read.len()).map(|flow| self.branch(Trial::References, |it| it.crowd(flow))?),
        );
        crowds.iter().flatten().for_each(|crowd| append(&mut others, &crowd.rows, 0));
        self.studied.knowledge.references.are_users_independent =
            crowds.iter().all(Option::is_some);
        self.leave_out_irregular_totals(crowds.iter().flatten());
        let knowledge = &mut self.studied.knowledge;
        let usual = knowledge.references.flows.iter().flat_map(|it| &it.usual);
        knowledge.references.columns = Columns::learn(&Lessons {
            footprints: &knowledge.footprints,
            start: &self.bench.latest,
            usual: usual.map(|it| &it.rows).collect(),
            others: &others,
            updated,
        });
        let (columns, extent) = (&mut knowledge.references.columns, &self.studied.extent);
        let literal = columns.all().filter(|(_, comparison)| *comparison == Comparison::Literal);
        let noise =
            Vec::from_iter(literal.map(|(it, _)| it).filter(|it| extent.irregular.contains(it)));
        columns.retain(|column| !noise.contains(column));
        for (flow, crowd) in crowds.into_iter().enumerate() {
            let Some(whole) = self.known(flow).before(usize::MAX).cloned() else { continue };
            for (slow, usual) in
                self.branch(Trial::Paces, |it| it.slow_users(flow, &whole)).into_iter().flatten()
            {
                self.remove_noise(&slow.rows, &usual.rows, ALONE);
                self.note_noisy_fields(flow, &slow, &usual);
            }
            let Some(crowd) = crowd else { continue };
            let (mut single, mut expected) = (whole.rows.clone(), NewRows::new());
            self.studied.knowledge.references.columns.reduce(&mut single);
            (0..FEW_USERS).for_each(|position| append(&mut expected, &single, position));
            self.remove_noise(&crowd.rows, &expected, TOGETHER);
            self.note_noisy_fields(flow, &crowd, &whole);
        }
    }

    /// Stops comparing the totals in which a run without a repetition differs from the sum of its footprints.
    fn leave_out_irregular_totals<'r>(&mut self, crowds: impl Iterator<Item = &'r Reference>) {
        let Studied { knowledge, extent, .. } = &mut self.studied;
        let usual = knowledge.references.flows.iter().flat_map(|it| &it.usual);
        let plain = usual.filter(|it| it.successes.is_sorted_by(|one, next| one < next));
        let mut surplus = Vec::from_iter(plain.flat_map(|it| it.surplus.clone()));
        // Slow jobs of several users may still overlap, and their repeated call is a bug.
        let of_crowds = crowds.flat_map(|it| it.surplus.clone());
        surplus.extend(of_crowds.filter(|(quantity, _)| !quantity.is_call()));
        // A list of the latest items may be full by now, and has room in a run.
        let lists = knowledge.footprints.measures.iter().filter(|it| it.is_length);
        let lists = Vec::from_iter(lists.map(|it| it.quantity.clone()));
        for (quantity, _) in surplus.into_iter().filter(|(it, _)| !lists.contains(it)) {
            knowledge.footprints.measures.retain(|measure| measure.quantity != quantity);
            extent.leave_out_irregular(&quantity);
        }
    }

    fn remove_noise(&mut self, one: &NewRows, other: &NewRows, scope: Scope) {
        self.studied.knowledge.references.columns.remove_noise(one, other, scope);
    }

    /// Notes the fields of pages in which two equal runs disagree.
    fn note_noisy_fields(&mut self, flow: usize, one: &Reference, other: &Reference) {
        for page in &other.pages {
            let Some(signs) = one.signs(page.read, 0) else { continue };
            for sign in page.signs.symmetric_difference(signs) {
                if let Sign::Field(path, _) = sign {
                    self.noisy_fields.insert((flow, page.read, path.clone()));
                }
            }
        }
    }

    /// Later users, whose statements all take longer, each with the usual run that it must equal. They repeat the `whole` run,
    /// and each other one that has further values.
    fn slow_users(
        &mut self,
        flow: usize,
        whole: &Reference,
    ) -> Result<Vec<(Reference, Reference)>, String> {
        let scripts = self
            .usual_scripts
            .iter()
            .filter(|(its, _)| *its == flow)
            .map(|(_, script)| script.clone());
        let mut all = Vec::from_iter(scripts.zip(self.known(flow).usual.clone()));
        let columns = &self.studied.knowledge.references.columns;
        all.retain(|(_, it)| {
            it.successes == whole.successes || columns.has_news(&it.rows, &[&whole.rows])
        });
        // The first user after the snapshot would get the ids of the usual runs.
        self.after(flow, self.steps(flow).count())?;
        self.bench.settle(true)?;
        self.bench.slow_down_all(DELAY / 10);
        let mut pairs = Vec::new();
        for (script, usual) in all {
            let slow = self.sample(flow, &script, [0, 1])?.map(|it| it.reference);
            pairs.extend(slow.filter(|it| it.failure.is_none()).map(|it| (it, usual)));
        }
        Ok(pairs)
    }

    /// Several users who all make each step before the next one. They pause after a write, so that their jobs are serial, too.
    fn crowd(&mut self, flow: usize) -> Result<Option<Reference>, String> {
        let mut played = self.begin_script(flow);
        if self.serial.has_failure()
            || !self.play(&mut played, &vec![Action::NewUser; FEW_USERS - 1])?
        {
            return Ok(None);
        }
        for step in 0..self.steps(flow).count() {
            for user in 0..FEW_USERS {
                if !self.play(&mut played, &[Action::step(user, step)])? {
                    return Ok(None);
                }
                if self.known(flow).writes.contains(&step) {
                    self.bench.sleep(PAUSE)?;
                }
            }
        }
        Ok(Some(self.at_rest(played, &Script::default())?.reference))
    }

    /// The runs of both orders of a race. `None` unless each ends in successes or in a refusal.
    pub(super) fn references_of(&mut self, flow: usize, script: &Script) -> Option<Vec<Reference>> {
        let orders: &[_] =
            if script.first == script.second { &[[0, 1]] } else { &[[0, 1], [1, 0]] };
        let mut all = Vec::new();
        for &order in orders {
            let (reference, again) =
                self.branch(Trial::References, |it| it.sample_with_check(flow, script, order))??;
            if let Some(again) = again.filter(|it: &Reference| it.successes == reference.successes)
            {
                self.remove_noise(&again.rows, &reference.rows, ALONE);
            }
            all.push(reference);
        }
        Some(all)
    }

    /// A run of a script, and a second one if the first has values that no usual run has.
    fn sample_with_check(
        &mut self,
        flow: usize,
        script: &Script,
        order: [usize; 2],
    ) -> Result<Option<(Reference, Option<Reference>)>, String> {
        let Some(first) = self.sample(flow, script, order)?.map(|it| it.reference) else {
            return Ok(None);
        };
        let usual = Vec::from_iter(self.known(flow).usual.iter().map(|it| &it.rows));
        let has_news = self.studied.knowledge.references.columns.has_news(&first.rows, &usual);
        let again = if has_news { self.sample(flow, script, order)? } else { None };
        Ok(Some((first, again.map(|it| it.reference))))
    }

    /// Takes the noise out of the reference runs so far.
    pub(super) fn reduce_references(&mut self, is_last: bool) {
        let knowledge = &mut self.studied.knowledge;
        for (flow, known) in knowledge.references.flows.iter_mut().enumerate() {
            let of_scripts = known.scripts.iter_mut().flat_map(|(_, runs)| runs);
            for reference in known.usual.iter_mut().chain(of_scripts) {
                if is_last {
                    knowledge.references.columns.reduce(&mut reference.rows);
                }
                for page in &mut reference.pages {
                    // With late work, any state may change with time.
                    page.signs.retain(|sign| match sign {
                        Sign::Field(..) if knowledge.has_late_work => false,
                        Sign::Field(path, _) => {
                            !self.noisy_fields.contains(&(flow, page.read, path.clone()))
                        }
                        _ => true,
                    });
                }
            }
        }
    }
}
