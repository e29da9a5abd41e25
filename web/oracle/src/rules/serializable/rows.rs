//! Compares the rows of a run with those of the nearest reference run.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_findings::Flaw;
use stormglass_flows::Replay;
use stormglass_stores::Cell;

use crate::data::census::{Column, Quantity};
use crate::data::files::names_in;
use crate::excuses::{Doubt, Excuse, Reason};
use crate::finding::{Complaint, Finding};
use crate::gaps::{Gap, Omission};
use crate::references::columns::Comparison;
use crate::references::rows::{Differences, Mismatch, Scope};
use crate::references::values::{Cells, NewRows, Place, Texts, Value};
use crate::rules::candidates::{Party, combinations};
use crate::rules::run::Run;
use crate::steps::StepId;
use crate::totals::difference::MOST_NAMED;

/// The rows of a run, beside those of the reference run that differs least.
#[derive(Default)]
pub(in crate::rules) struct Nearest {
    pub(in crate::rules) omission: Option<Omission>,
    found: NewRows,
    expected: NewRows,
    differences: Differences,
    /// The texts that no row has, each with its step and its column.
    lost: Vec<(StepId, String, Place)>,
}

/// The flow of each replay of some parties, in the order of their positions.
fn replays_of<'p>(parties: &'p [Party<'_>]) -> Vec<(usize, &'p Replay)> {
    parties.iter().flat_map(|party| party.replays.iter().map(|it| (party.flow, it))).collect()
}

/// The cells of a row for a reader. Those come first in which it differs from all `others`.
fn row_in_words(cells: &Cells, others: &[Cells]) -> String {
    let mut all = Vec::from_iter(cells);
    all.sort_by_key(|(name, value)| others.iter().any(|it| it.get(*name) == Some(value)));
    let named = all.iter().take(MOST_NAMED).map(|(name, value)| format!("{name} = {value}"));
    Vec::from_iter(named).join(", ")
}

impl Nearest {
    /// True if a row lacks an amount of the reference run, in the only table of a finding.
    pub(in crate::rules) fn lacks_amount_of(&self, finding: &Finding) -> bool {
        let is_own = |table: &String| {
            finding.residue.as_ref().is_some_and(|it| it.tables.iter().eq([table]))
        };
        let mut mismatches = self.differences.mismatches.iter();
        mismatches.any(|it| matches!(it, Mismatch::Value(column, lacked, _) if lacked.is_amount() && is_own(&column.table)))
    }
}

impl Run<'_> {
    /// True if the manifest accepts any difference of a column, or of the rows of its table.
    fn is_accepted(&self, column: &Column) -> bool {
        let both = [Quantity::Rows(column.table.clone()), Quantity::Filled(column.clone())];
        both.iter().any(|quantity| (self.context.accepts)(&quantity.name()))
    }

    /// The texts of some parties that their rows lack. Each reference run has them.
    fn lost_texts(&self, parties: &[Party<'_>], texts: &Texts) -> Vec<(StepId, String, Place)> {
        let (mut needed, mut first) = (BTreeSet::new(), 0);
        for party in parties {
            let common = party
                .candidates
                .references
                .iter()
                .map(|it| it.texts.clone())
                .reduce(|all, it| &all & &it);
            needed.extend(
                common.into_iter().flatten().map(|it| Place { replay: it.replay + first, ..it }),
            );
            first += party.replays.len();
        }
        let is_needed = |table: &str| needed.iter().any(|it| it.column.table == table);
        let (found, replays) = (texts.places(&self.end.snapshot, is_needed), replays_of(parties));
        let with_text = |place: &Place| {
            let (flow, replay) = replays.get(place.replay)?;
            let (step, text) = replay.texts().into_iter().nth(place.text)?;
            Some((StepId { flow: *flow, step }, text, place.clone()))
        };
        needed.difference(&found).filter_map(with_text).collect()
    }

    pub(in crate::rules) fn nearest_reference(&self) -> Nearest {
        let (parties, references) = (self.parties(), &self.context.knowledge.references);
        let texts = Texts::of(replays_of(&parties).into_iter().map(|(_, replay)| replay));
        let (all, lost) = (combinations(&parties), self.lost_texts(&parties, &texts));
        let are_disturbed = parties.len() > 1 && !references.are_users_independent;
        if all.is_empty() || are_disturbed {
            let omission = if are_disturbed {
                Omission::RowsOfSeveralUsers
            } else {
                Omission::RowsWithoutReference
            };
            return Nearest { lost, omission: Some(omission), ..Nearest::default() };
        }
        let found = texts.new_rows(&self.change().written);
        let has_anchors = self.columns().have_anchors_in(&self.end.snapshot);
        let scope = Scope {
            has_shared: parties.len() == 1,
            has_amounts: has_anchors && self.end.day == references.day,
        };
        let compared =
            all.into_iter().map(|rows| (self.columns().compare(&found, &rows, scope), rows));
        let (differences, expected) =
            compared.min_by_key(|(differences, _)| differences.distance()).unwrap_or_default();
        let omission = match differences.uneven.is_empty() {
            true => (!scope.has_amounts).then_some(Omission::Amounts),
            false => Some(Omission::RowsWithoutReference),
        };
        Nearest { found, expected, differences, lost, omission }
    }

    /// The step that has probably written a column: the later one of a race, one that has failed, or one that fills it.
    fn writer_of(&self, table: &str, column: Option<&Column>) -> Option<StepId> {
        let racing = self.scripted().and_then(|(scripted, _)| {
            Some(StepId { flow: scripted.flow, step: scripted.script.racing_steps().max()? })
        });
        let filled = column.cloned().map(Quantity::Filled);
        let filled =
            self.footprints.measures.iter().find(|it| Some(&it.quantity) == filled.as_ref());
        let writers = self.footprints.works.iter().filter(|(_, work)| work.tables.contains(table));
        writers.map(|(step, _)| *step).min_by_key(|step| {
            let tally = self.ledger.of(*step);
            let fills = filled.is_some_and(|it| it.effect(*step).first > 0);
            (
                !self.ledger.is_sent(*step),
                racing != Some(*step),
                tally.unanswered + tally.repeated == 0,
                !fills,
            )
        })
    }

    /// Adds the rows in which the tables of a finding differ from the nearest reference run.
    pub(in crate::rules) fn with_rows(&self, mut finding: Finding, nearest: &Nearest) -> Finding {
        let Some(residue) = &mut finding.residue else { return finding };
        let (columns, mut lines) = (self.columns(), Vec::new());
        for table in &residue.tables {
            let [extra, missing] = columns.unmatched(table, [&nearest.found, &nearest.expected]);
            for (sign, rows, others) in [('-', &missing, &extra), ('+', &extra, &missing)] {
                let shown = rows.iter().filter(|cells| !cells.is_empty());
                lines.extend(
                    shown.map(|it| format!("{sign} {table}: {}", row_in_words(it, others))),
                );
            }
        }
        lines.dedup();
        residue.differences = lines;
        finding
    }

    fn lost_values(&self, nearest: &Nearest, gaps: &mut BTreeSet<Gap>) -> Vec<Finding> {
        let (mut all, mut losers) = (Vec::new(), BTreeMap::<&Column, BTreeSet<usize>>::new());
        for (step, text, Place { replay, column, .. }) in &nearest.lost {
            if self.is_accepted(column) || self.footprints.may_be_trimmed(column, self.ledger) {
                continue;
            }
            let rows = self.change().written.iter().filter(|row| row.table == column.table);
            if rows.filter_map(|row| row.cells.get(&column.name)).any(Cell::is_shortened) {
                gaps.insert(Gap::LongValues(column.to_string()));
                continue;
            }
            let replays = losers.entry(column).or_default();
            replays.insert(*replay);
            let fact = format!("no row has {text:?}, although its step has succeeded");
            let complaint =
                Complaint::new(Flaw::Lost, *step, format!("loses a value of {column}"), fact);
            let finding = complaint.about(column.to_string()).among(self.steps);
            all.push(
                finding
                    .in_tables([&*column.table])
                    .unless(self.record_for(&column.table, replays.len())),
            );
        }
        all
    }

    fn complaint(&self, mismatch: &Mismatch) -> Option<Complaint> {
        let step = self.writer_of(mismatch.table(), mismatch.column())?;
        let comparison = mismatch.column().and_then(|it| self.columns().get(it));
        let new = |flaw, harm: String, fact| Complaint::new(flaw, step, harm, fact);
        let complaint = match mismatch {
            Mismatch::Sharing(column, _) if comparison == Some(Comparison::Balance) => {
                let fact = "in a serial run, each row adds its amount to the total of another row";
                new(Flaw::Lost, format!("breaks the running total in {column}"), fact.to_owned())
            }
            Mismatch::Sharing(column, Some(value)) => {
                let fact = format!("two rows have {value}, and in a serial run each gets its own");
                new(Flaw::OverLimit, format!("gives two rows the same {column}"), fact)
            }
            Mismatch::Sharing(column, None) => {
                let fact = "rows that share it in a serial run have different values".to_owned();
                new(Flaw::Lost, format!("leaves a wrong {column}"), fact)
            }
            Mismatch::Value(column, _, found) if comparison == Some(Comparison::SharedFlag) => {
                let fact = format!("more rows have {found} than in any serial run");
                new(Flaw::OverLimit, format!("sets {column} in several rows at once"), fact)
            }
            Mismatch::Value(column, lacked, found) => {
                let fact = format!("a row has {found}, where a serial run leaves {lacked}");
                new(Flaw::Lost, format!("leaves a wrong {column}"), fact)
            }
            Mismatch::Combination(table) => {
                let fact = "no serial run leaves these values in the same rows".to_owned();
                new(Flaw::Lost, format!("mixes up the rows of {table}"), fact)
            }
        };
        Some(
            complaint
                .about(mismatch.column().map_or(mismatch.table().to_owned(), Column::to_string)),
        )
    }

    /// The record that excuses a wrong value. A job keeps its attempts in its rows, and may see the work of later steps.
    fn excuse_of(&self, mismatch: &Mismatch) -> Option<Excuse> {
        let is_of_job = |column: &Column| match mismatch.column() {
            Some(own) => own == column,
            None => column.table == mismatch.table(),
        };
        let column = self
            .footprints
            .works
            .iter()
            .flat_map(|(_, work)| &work.job_columns)
            .find(|it| is_of_job(it));
        // Only a fault explains that two jobs have given their rows one number.
        let is_shared = matches!(mismatch, Mismatch::Sharing(_, Some(_)));
        let of_job = column.map(|it| {
            Reason::Recorded.of([it.to_string()]).with_doubt(Doubt::Rows).after_failure(!is_shared)
        });
        self.record_for(mismatch.table(), 1).into_iter().chain(of_job).min()
    }

    fn finding_of(&self, mismatch: &Mismatch) -> Option<Finding> {
        let table = mismatch.table();
        if self.is_accepted(mismatch.column().unwrap_or(&Column::new(table, ""))) {
            return None;
        }
        Some(
            self.complaint(mismatch)?
                .among(self.steps)
                .in_tables([table])
                .unless(self.excuse_of(mismatch)),
        )
    }

    /// The findings of the ids that more rows share than in a serial run.
    pub(in crate::rules) fn shared_ids(&self, nearest: &Nearest) -> Vec<Finding> {
        let shared = nearest
            .differences
            .mismatches
            .iter()
            .filter(|it| matches!(it, Mismatch::Sharing(_, Some(_))));
        shared.filter_map(|it| self.finding_of(it)).collect()
    }

    /// The findings about single rows. Adds the excuses of the values that record an error.
    pub(in crate::rules) fn wrong_rows(
        &self,
        nearest: &Nearest,
        excuses: &mut Vec<Excuse>,
        gaps: &mut BTreeSet<Gap>,
    ) -> Vec<Finding> {
        let mut all = self.lost_values(nearest, gaps);
        let Differences { uneven, mismatches, marked } = &nearest.differences;
        // The totals have excused other numbers of rows, so no reference run shows the right values.
        if !uneven.is_empty() {
            return all;
        }
        for mismatch in mismatches {
            let table = mismatch.table();
            // The totals have judged the states and the sums that they compare.
            let is_judged = mismatch.column().is_some_and(|it| self.footprints.compares(it));
            let is_text = matches!(mismatch, Mismatch::Value(_, Value::Typed(..), _));
            if self.change().partial.contains(table) {
                gaps.insert(Gap::ManyRows(table.to_owned()));
            } else if !is_text && (!is_judged || excuses.is_empty()) {
                all.extend(self.finding_of(mismatch));
            }
        }
        // A state that records a failure has its own excuse.
        let has_state = |table| {
            self.totals.signs.get(table).is_some_and(|it| it.failed.count + it.unfinished.count > 0)
        };
        let is_lost =
            |column: &Column| nearest.lost.iter().any(|(.., place)| place.column == *column);
        let others = marked.iter().filter(|column| !has_state(&column.table) && !is_lost(column));
        excuses.extend(others.map(|column| Reason::Recorded.of([column.to_string()])));
        all
    }

    /// The rows of the run that name a missing or empty file. In each reference run, such a column names a file.
    pub(in crate::rules) fn missing_files(&self, gaps: &mut BTreeSet<Gap>) -> Vec<Finding> {
        let (columns, mut all) = (&self.context.knowledge.files, Vec::new());
        let Some(files) = &self.end.files else {
            gaps.extend(columns.first().map(|_| Gap::UnlistedFiles));
            return all;
        };
        let tables = columns.iter().map(|(column, _)| &column.table);
        gaps.extend(
            tables.filter(|it| self.change().partial.contains(*it)).cloned().map(Gap::ManyRows),
        );
        for row in &self.change().written {
            for (column, file) in names_in(row) {
                let least = columns.iter().find(|(its, _)| *its == column).map(|(_, least)| least);
                let Some(file) = file.filter(|it| files.get(*it) < least) else { continue };
                let Some(step) = self.writer_of(&row.table, Some(&column)) else { continue };
                if self.is_accepted(&column) {
                    continue;
                }
                let state = if files.contains_key(file) { "is empty" } else { "does not exist" };
                let harm = format!("leaves a row in {} without its file", row.table);
                let fact = format!("{column} names {file}, which {state}");
                let complaint =
                    Complaint::new(Flaw::MissingFile, step, harm, fact).about(column.to_string());
                all.push(
                    complaint
                        .among(self.steps)
                        .in_tables([&*row.table])
                        .unless(self.record_in(row)),
                );
            }
        }
        all
    }
}
