//! Finds the rows that the statements of a run have left in its wrong tables.

use stormglass_decoders::secrets::masked;
use stormglass_findings::account::{Residue, StoredRow, is_same_table};
use stormglass_oracle::data::snapshot::Row;
use stormglass_process::internal::Peers as _;
use stormglass_simulator::Cluster;
use stormglass_stores::Cell;

use super::witness::Witness;
use crate::error::excerpt;
use crate::flows::checker::Notes;
use crate::requests::Node;

/// A shorter text may be in a statement by chance.
const SHORTEST: usize = 4;
/// Most values of a row, and most characters of each.
const MOST_VALUES: usize = 5;
const LONGEST_VALUE: usize = 24;

impl Witness<'_> {
    /// The difference that the checker of data has found, with its rows.
    pub(super) fn residue(&self, cluster: &Cluster<Node>) -> Option<Residue> {
        let (mut residue, mut written) = (None, Vec::new());
        cluster.read_notes(self.manifest.data_checker()?, &mut |notes| {
            if let Some(notes @ Notes { snapshots: [base, last], .. }) = notes.downcast_ref()
                && let Some(finding) = notes.finding(true, true)
            {
                (residue, written) = (finding.residue.clone(), last.written_since(base));
            }
        });
        let mut residue = residue?;
        residue
            .amounts
            .iter_mut()
            .chain(&mut residue.differences)
            .chain([&mut residue.harm])
            .for_each(|it| *it = masked(it));
        written.retain(|it| it.is_new && residue.tables.contains(&it.table));
        for (&act, bytes) in
            self.contents.iter().filter(|it| self.account.is_saved(&self.account.acts[*it.0]))
        {
            let tables = &self.account.acts[act].meaning.writes;
            let rows = Vec::from_iter(
                written.iter().filter(|row| tables.iter().any(|it| is_same_table(it, &row.table))),
            );
            let text =
                best_fit(&rows, &String::from_utf8_lossy(bytes)).map(|it| describe(it, &rows));
            let text = text.filter(|text| residue.rows.iter().all(|it| it.text != *text));
            residue.rows.extend(text.map(|text| StoredRow { text, act }));
        }
        Some(residue)
    }
}

/// The row that has more of its texts in a statement than any other.
fn best_fit<'r>(rows: &[&'r Row], statement: &str) -> Option<&'r Row> {
    let is_in = |cell: &&Cell| matches!(cell, Cell::Text(it) if it.len() >= SHORTEST && statement.contains(it));
    let mut all =
        Vec::from_iter(rows.iter().map(|it| (it.cells.values().filter(is_in).count(), *it)));
    all.sort_by_key(|(count, _)| *count);
    let (count, best) = all.pop()?;
    (count > all.last().map_or(0, |it| it.0)).then_some(best)
}

/// A row with the short values that tell it from the others.
fn describe(row: &Row, all: &[&Row]) -> String {
    let cells = row.cells.iter().filter(|it| *it.1 != Cell::Null).map(|(column, cell)| {
        let is_shared = all.iter().filter(|it| it.cells.get(column) == Some(cell)).count() > 1;
        (is_shared, masked(&cell.to_string()), column)
    });
    let mut cells = Vec::from_iter(cells.filter(|it| !it.1.is_empty()));
    cells.sort_by_key(|(is_shared, value, column)| {
        (*is_shared, value.len() > LONGEST_VALUE, column.len())
    });
    let pairs = cells
        .iter()
        .take(MOST_VALUES)
        .map(|(_, value, column)| format!("{column}={}", excerpt(value, LONGEST_VALUE)));
    masked(&format!("a row in {}: {}", row.table, Vec::from_iter(pairs).join(", ")))
}
