//! The way in which steps make their changes, commit by commit. It tells bookkeeping from the work itself.

use std::collections::{BTreeMap, BTreeSet};

use crate::data::census::{Census, ONE, Quantity};
use crate::data::snapshot::Change;
use crate::footprints::model::Work;
use crate::footprints::states::Vocabulary;
use crate::steps::StepId;

/// The commits of one step.
pub struct Course {
    /// Those before its answer.
    pub prompt: Vec<Change>,
    pub later: Vec<Change>,
    /// The texts that its user has typed.
    pub typed: Vec<String>,
}

#[derive(Default)]
pub struct Behaviour {
    pub seen: Vocabulary,
    /// Some commits were not seen.
    pub has_gaps: bool,
    /// The quantities that change without a request.
    pub restless: BTreeSet<Quantity>,
    pub restless_tables: BTreeSet<String>,
    /// The quantities that count requests, even those that are refused or change nothing else.
    pub attempts: BTreeSet<Quantity>,
    /// The tables of sessions and tokens.
    pub tokens: BTreeSet<String>,
    /// The texts in the answers of each flow.
    pub answers: BTreeMap<usize, BTreeSet<String>>,
    /// The sums that rise when work on their row begins, and so rise again with each retry of that work.
    pub(crate) tries: BTreeSet<Quantity>,
    /// The position of the last commit of a step that changes a quantity.
    pub(crate) stages: BTreeMap<(StepId, Quantity), u32>,
    pub(crate) works: BTreeMap<StepId, Work>,
    /// The sums that steps raise by 1 before they do anything else, each with the tables that these steps write next.
    first_counts: BTreeMap<Quantity, BTreeSet<BTreeSet<String>>>,
}

impl Behaviour {
    /// True if the idle system does not make such a change.
    pub fn is_significant(&self, change: &Change) -> bool {
        change.quantities().any(|it| !self.restless.contains(&it))
    }

    /// Replaces its knowledge of a step.
    pub fn add(&mut self, step: StepId, Course { prompt, later, typed }: &Course) {
        let later = Vec::from_iter(later.iter().filter(|it| self.is_significant(it)));
        let of_later = later.iter().flat_map(|it| it.tables.difference(&self.restless_tables));
        let tables = prompt.iter().flat_map(|it| &it.tables).chain(of_later).cloned().collect();
        let new = prompt.iter().flat_map(|it| &it.written).filter(|it| it.is_new);
        // If a step moves the state of an older row, its only new row may be a side job.
        let is_about_new = prompt.first().is_some_and(|it| it.moved_states().next().is_none());
        let subjects = Some(BTreeSet::from_iter(new.map(|it| it.table.clone())))
            .filter(|it| it.len() == 1 && is_about_new);
        let (prompt_commits, has_background) = (prompt.len() as u32, !later.is_empty());
        let work = Work {
            tables,
            subjects: subjects.unwrap_or_default(),
            prompt_commits,
            dips: dips(prompt),
            has_background,
            job_columns: later
                .iter()
                .flat_map(|it| it.amounts.quantities())
                .filter_map(Quantity::column)
                .cloned()
                .collect(),
            job_tables: later.iter().flat_map(|it| &it.tables).cloned().collect(),
        };
        let commits = Vec::from_iter(prompt.iter().chain(later));
        for (position, commit) in commits.iter().enumerate() {
            let rest = &commits[position + 1..];
            for (quantity, amount) in commit.amounts.iter() {
                self.stages.insert((step, quantity.clone()), position as u32);
                let is_update = quantity.column().is_some_and(|it| commit.numbers.contains(it));
                if quantity.is_sum() && amount == ONE && !rest.is_empty() {
                    let moves_state =
                        |it: &&Change| it.moved_states().any(|it| it.table == quantity.owner());
                    if is_update && commit.tables.len() == 1 && rest.iter().any(moves_state) {
                        self.tries.insert(quantity.clone());
                    }
                    if position == 0
                        && prompt.len() > 1
                        && !commit.written.iter().any(|it| it.has_any(typed))
                    {
                        self.note_first_count(&prompt[1].tables, quantity);
                    }
                }
            }
        }
        self.works.insert(step, work);
    }

    fn note_first_count(&mut self, next: &BTreeSet<String>, quantity: &Quantity) {
        let followers = self.first_counts.entry(quantity.clone()).or_default();
        followers.insert(next.clone());
        self.attempts.extend((followers.len() > 1).then(|| quantity.clone()));
    }
}

/// See [`Work::dips`].
fn dips(commits: &[Change]) -> BTreeSet<Quantity> {
    let (mut sum, mut lows) = (Census::default(), Vec::new());
    for (quantity, amount) in commits.iter().flat_map(|it| it.amounts.iter()) {
        sum.add(quantity.clone(), amount);
        lows.push((quantity, sum.amount(quantity)));
    }
    lows.retain(|(quantity, low)| *low < sum.amount(quantity).min(0));
    lows.into_iter().map(|it| it.0.clone()).collect()
}
