//! Markdown tables with aligned columns. The comparison in `peers` uses this file, too.

/// A table of rows, in which each cell comes with the heading of its column. Columns with words are
/// aligned left, the others right. Without rows the text is empty.
pub fn table<H: ToString>(
    rows: impl IntoIterator<Item: IntoIterator<Item = (H, String)>>,
) -> String {
    let mut columns: Vec<Vec<String>> = Vec::new();
    for (index, (heading, cell)) in rows.into_iter().flat_map(|row| row.into_iter().enumerate()) {
        match columns.get_mut(index) {
            Some(column) => column.push(cell),
            None => columns.push(vec![heading.to_string(), cell]),
        }
    }
    let columns: Vec<_> = columns.iter().map(|cells| aligned(cells)).collect();
    let line = |row: usize| columns.iter().map(|lines| &*lines[row]).collect::<String>() + "|\n";
    (0..columns.first().map_or(0, Vec::len)).map(line).collect()
}

/// The lines of a column: its heading, a rule, and its other cells.
fn aligned(cells: &[String]) -> Vec<String> {
    let width = cells.iter().map(|cell| cell.chars().count()).max().unwrap_or(0);
    let has_words = cells[1..].iter().any(|cell| cell.starts_with(char::is_alphabetic));
    let line = |cell: &String| match has_words {
        true => format!("| {cell:<width$} "),
        false => format!("| {cell:>width$} "),
    };
    let mut lines: Vec<_> = cells.iter().map(line).collect();
    lines.insert(1, format!("|{}{}", "-".repeat(width + 1), if has_words { '-' } else { ':' }));
    lines
}

/// A rounded number with commas between thousands.
pub fn whole(number: f64) -> String {
    let digits = (number.round() as u64).to_string();
    let mut text = String::new();
    for (position, digit) in digits.chars().enumerate() {
        if position > 0 && (digits.len() - position).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_as_wide_as_their_widest_cell() {
        let row = |(name, ns): (&str, f64)| [("row", name.to_owned()), ("ns", whole(ns))];
        let expected = "\
| row           |         ns |
|---------------|-----------:|
| a longer name | 12,345,678 |
| b             |      1,000 |
| c             |          0 |
";
        let rows = [("a longer name", 12_345_678.0), ("b", 999.5), ("c", 0.0)];
        assert_eq!(table(rows.map(row)), expected);
        assert_eq!(table(rows.map(row).into_iter().take(0)), "");
    }
}
