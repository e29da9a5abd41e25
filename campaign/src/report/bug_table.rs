//! Markdown tables with a row for each planted bug. Several commands measure the same bugs, and each
//! writes its own columns.

use std::ops::Range;

/// The names in the first columns of each row.
const NAMES: usize = 2;
const MISSING: &str = "–";

/// Figures of a planted bug.
pub struct BugRow<'a> {
    /// The scenario in which it is planted.
    pub scenario: &'a str,
    /// Its name.
    pub bug: &'a str,
    /// One cell for each column that is written.
    pub cells: Vec<String>,
}

/// Replaces these columns in the rows of these bugs. A bug without a row gets one, after those of its
/// scenario.
///
/// Returns nothing if the document has no table of bugs with these columns and others.
pub fn replace_columns(
    document: &str,
    columns: Range<usize>,
    rows: &[BugRow<'_>],
) -> Option<String> {
    let mut lines = Vec::from_iter(document.lines().map(str::to_owned));
    let head = lines.iter().position(|line| line.starts_with("| scenario | bug |"))?;
    let width = cells(&lines[head]).len();
    if width < columns.end || width <= NAMES + columns.len() {
        return None;
    }
    for BugRow { scenario, bug, cells: new } in rows {
        let (of_scenario, of_bug) = (format!("| {scenario} |"), format!("| {scenario} | {bug} |"));
        let place = lines.iter().position(|line| line.starts_with(&of_bug)).unwrap_or_else(|| {
            let last = lines.iter().rposition(|line| line.starts_with(&of_scenario));
            let last = last.or_else(|| lines.iter().rposition(|line| line.starts_with("| ")));
            let place = last.map_or(lines.len(), |last| last + 1);
            lines.insert(place, of_bug);
            place
        });
        let mut row = cells(&lines[place]);
        row.resize(width, MISSING);
        row.splice(columns.clone(), new.iter().map(String::as_str));
        lines[place] = format!("| {} |", row.join(" | "));
    }
    Some(lines.join("\n") + "\n")
}

fn cells(row: &str) -> Vec<&str> {
    row.trim_start_matches("| ").trim_end_matches(" |").split(" | ").collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const TABLE: &str = "\
# Planted bugs

| scenario | bug | first | measured | longest |
|---|---|---:|---:|---:|
| ring | forgets | 3 | 20 | 2 s |
| tree | repeats | 1 | 20 | 1 s |

The end.
";

    fn row<'a>(scenario: &'a str, bug: &'a str, cells: &[&str]) -> BugRow<'a> {
        BugRow { scenario, bug, cells: cells.iter().map(|cell| (*cell).to_owned()).collect() }
    }

    #[test]
    fn each_command_replaces_its_own_columns() {
        let first = [row("ring", "forgets", &["7"]), row("ring", "loses", &["9"])];
        let written = replace_columns(TABLE, 2..3, &first).expect("it has the column");
        let last = [row("tree", "repeats", &["5", "3 s"]), row("star", "stops", &["5", "4 s"])];
        let written = replace_columns(&written, 3..5, &last).expect("it has the columns");
        let expected = "\
# Planted bugs

| scenario | bug | first | measured | longest |
|---|---|---:|---:|---:|
| ring | forgets | 7 | 20 | 2 s |
| ring | loses | 9 | – | – |
| tree | repeats | 1 | 5 | 3 s |
| star | stops | – | 5 | 4 s |

The end.
";
        assert_eq!(written, expected);
    }

    #[test]
    fn a_table_without_other_columns_is_refused() {
        for (document, columns) in [(TABLE, 2..5), (TABLE, 5..7), ("no table\n", 2..3)] {
            assert_eq!(replace_columns(document, columns, &[]), None);
        }
    }
}
