use std::fmt::Write as _;
use std::ops::Range;

use stormglass_campaign::{BugRow, Measured};

use super::{Row, Summary, Table, demi};
use crate::arguments::{Bugs, Shrinking};
use crate::table;

/// The results as tables.
pub(super) fn markdown(table: &Table, arguments: &Shrinking) -> String {
    let Shrinking { bugs, seeds, failing, budget, deep, .. } = arguments;
    let Bugs { scenarios, only, .. } = bugs;
    let only = only.as_ref().map(|bug| format!(" --only {bug}"));
    let mut text = format!(
        "Written by `stormglass-bench shrinking {}{} --seeds {}..{} --failing {failing} --budget \
         {budget} --deep {deep}`.\n\n",
        scenarios.join(" "),
        only.unwrap_or_default(),
        seeds.start,
        seeds.end,
    );
    text += &table::table(table.bugs.iter().map(cells));
    let _ = writeln!(text, "\n{}", summary(&table.total));
    let bugs_with =
        |proven: fn(&Summary) -> bool| table.bugs.iter().filter(|row| proven(&row.summary)).count();
    let _ = writeln!(
        text,
        "The minimal number of deviations is proven for some failure of {} of {} bugs, and for at \
         least half of the failures of {}.",
        bugs_with(|summary| summary.proven > 0),
        table.bugs.len(),
        bugs_with(|summary| summary.proven * 2 >= summary.failures.max(1)),
    );
    text.push_str(&demi::markdown(&table.bugs));
    text
}

/// The columns of corpus/bugs.md from "measured" on.
pub(super) const CORPUS_COLUMNS: Range<usize> = 10..17;

/// The cells of these columns.
pub(super) fn corpus_row(row: &Row) -> BugRow<'_> {
    let [_, _, measured, _, after, fewest, proven, _, _, events, soonest, _, _, longest] =
        cells(row).map(|(_, cell)| cell);
    let cells = vec![measured, after, fewest, proven, soonest, events, longest];
    BugRow { scenario: row.scenario, bug: row.bug, cells }
}

/// The row of a bug. Numbers of deviations, events and attempts are medians.
pub(super) fn cells(row: &Row) -> [(&'static str, String); 14] {
    let Row { logs, summary, .. } = row;
    let median = |of: &dyn Fn(&Measured) -> u64| {
        let mut all: Vec<u64> = logs.iter().map(of).collect();
        all.sort_unstable();
        all.get(all.len() / 2).map_or_else(|| "–".to_owned(), u64::to_string)
    };
    let ratio = match (summary.mean_ratio, summary.worst_ratio) {
        (Some(mean), Some(worst)) if worst > mean => format!("{mean:.2}, at worst {worst:.2}"),
        (Some(mean), _) => format!("{mean:.2}"),
        _ => "–".to_owned(),
    };
    [
        ("scenario", row.scenario.to_owned()),
        ("bug", row.bug.to_owned()),
        ("failures", summary.failures.to_string()),
        ("deviations before", median(&|log| log.shrunk.before.deviations as u64)),
        ("after", median(&|log| log.shrunk.after.deviations as u64)),
        ("fewest", median(&|log| log.best.deviations as u64)),
        ("proven", summary.proven.to_string()),
        ("ratio", ratio),
        ("events before", median(&|log| log.shrunk.before.events)),
        ("after", median(&|log| log.shrunk.after.events)),
        ("soonest proven", summary.proven_soonest.to_string()),
        ("attempts", median(&|log| log.shrunk.attempts)),
        ("time", seconds(summary.median_s)),
        ("longest", seconds(summary.longest_s)),
    ]
}

pub(super) fn summary(summary: &Summary) -> String {
    let Summary { failures, one_minimal, proven, proven_far, .. } = summary;
    let Summary { proven_soonest, mean_ratio, worst_ratio, .. } = summary;
    let ratio = match (mean_ratio, worst_ratio) {
        (Some(mean), Some(worst)) => {
            format!(
                "; these keep {mean:.2} times the minimum on average, {worst:.2} times at worst"
            )
        }
        _ => String::new(),
    };
    let near = match proven - proven_far {
        0 => String::new(),
        near => format!(" ({near} of them only within as many events as the shrunk run has)"),
    };
    format!(
        "{failures} failures, of which {one_minimal} are 1-minimal. The minimal number of deviations \
         is proven for {proven}{near}{ratio}. For {proven_soonest} it is also proven that no list of \
         the same length fails sooner. Time: median {}, longest {}.",
        seconds(summary.median_s),
        seconds(summary.longest_s),
    )
}

/// A time with one digit, so that small differences between measurements do not show.
fn seconds(time: Option<f64>) -> String {
    match time {
        None => "–".to_owned(),
        Some(time) if time < 0.1 => "< 0.1 s".to_owned(),
        Some(time) if time < 1.0 => format!("{time:.1} s"),
        Some(time) => format!("{time:.0} s"),
    }
}
