//! How well failures of planted bugs shrink, compared with the proven optimum.

mod demi;
mod markdown;

use std::path::Path;
use std::process::ExitCode;

use serde::Serialize;
use stormglass_campaign::{
    Entry, Measured, Planted, Proving, Registry, SHRINK_ATTEMPTS, replace_columns,
};
use stormglass_shrinker::Budget;

use crate::arguments::Shrinking;
use crate::bugs;

/// Figures of all planted bugs.
#[derive(Serialize)]
struct Table {
    bugs: Vec<Row>,
    #[serde(flatten)]
    total: Summary,
}

/// Figures of a planted bug.
#[derive(Serialize)]
struct Row {
    scenario: &'static str,
    bug: &'static str,
    logs: Vec<Measured>,
    #[serde(flatten)]
    summary: Summary,
}

/// Summary of several failures.
#[derive(Serialize)]
struct Summary {
    failures: usize,
    one_minimal: usize,
    /// Failures for which the minimal number of deviations is proven.
    proven: usize,
    /// Those of them for which the proof covers runs with twice the events of the shrunk one.
    proven_far: usize,
    /// Those of them for which it is also proven that no list of the same length fails sooner.
    proven_soonest: usize,
    /// Number of deviations after shrinking, divided by the proven minimum.
    mean_ratio: Option<f64>,
    worst_ratio: Option<f64>,
    median_s: Option<f64>,
    longest_s: Option<f64>,
}

impl Summary {
    fn of<'m>(logs: impl Iterator<Item = &'m Measured> + Clone) -> Summary {
        let ratios: Vec<f64> = logs.clone().filter_map(Measured::ratio).collect();
        let mut times: Vec<f64> = logs.clone().map(|log| log.processor_s).collect();
        times.sort_by(f64::total_cmp);
        let soonest = |log: &&Measured| {
            log.fewest().is_some()
                && log.proof.none_sooner
                && log.best.events == log.shrunk.after.events
        };
        let far = |log: &&Measured| {
            log.fewest().is_some() && log.proof.within_events >= log.shrunk.after.events * 2
        };
        Summary {
            failures: logs.clone().count(),
            one_minimal: logs.clone().filter(|log| log.one_minimal).count(),
            proven: ratios.len(),
            proven_far: logs.clone().filter(far).count(),
            proven_soonest: logs.filter(soonest).count(),
            mean_ratio: (!ratios.is_empty())
                .then(|| ratios.iter().sum::<f64>() / ratios.len() as f64),
            worst_ratio: ratios.into_iter().max_by(f64::total_cmp),
            median_s: times.get(times.len() / 2).copied(),
            longest_s: times.last().copied(),
        }
    }
}

/// Measures the chosen scenarios and prints the tables.
pub fn run(arguments: &Shrinking) -> Result<ExitCode, String> {
    let minimal = measure(&stormglass_scenarios::registry(), arguments)?;
    Ok(if minimal { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns true if all shrunk lists are 1-minimal.
fn measure(registry: &Registry, arguments: &Shrinking) -> Result<bool, String> {
    let chosen = bugs::choose(registry, &arguments.bugs)?;
    // A wrong path must not cost hours.
    if let Some(path) = &arguments.write {
        write(path, &[])?;
    }
    let bugs = measure_all(&chosen, arguments);
    let total = Summary::of(bugs.iter().flat_map(|row| &row.logs));
    let minimal = total.failures > 0 && total.one_minimal == total.failures;
    let table = Table { bugs, total };
    let text = markdown::markdown(&table, arguments);
    if let Some(path) = &arguments.write {
        write(path, &table.bugs)?;
    }
    crate::print(&table, &text, arguments.json)?;
    Ok(minimal)
}

/// Replaces the columns of these bugs in the table of a file.
fn write(path: &Path, rows: &[Row]) -> Result<(), String> {
    let old = std::fs::read_to_string(path);
    let old = old.map_err(|error| format!("{}: {error}", path.display()))?;
    let rows = Vec::from_iter(rows.iter().map(markdown::corpus_row));
    let new = replace_columns(&old, markdown::CORPUS_COLUMNS, &rows)
        .ok_or_else(|| format!("{}: has no table like corpus/bugs.md", path.display()))?;
    stormglass_replay::write_whole(path, new.as_bytes()).map_err(|error| error.to_string())
}

/// Measures these bugs on several threads.
fn measure_all(chosen: &[(&Entry, Planted)], arguments: &Shrinking) -> Vec<Row> {
    bugs::measure_all(chosen, arguments.bugs.jobs, |entry, bug| {
        let row = measure_bug(entry, bug, arguments);
        crate::progress(&format!(
            "{} {}: {}",
            row.scenario,
            row.bug,
            markdown::summary(&row.summary)
        ));
        row
    })
}

/// Shrinks the lowest failing seeds of a bug.
fn measure_bug(entry: &Entry, bug: Planted, arguments: &Shrinking) -> Row {
    let proving = |candidates| Proving {
        budget: Budget::new(candidates),
        within_events: None,
        to_the_end: false,
        progress: false,
    };
    let scenario = entry.build(Some(bug.name)).expect("a scenario knows the bugs it lists");
    let mut logs = Vec::new();
    for seed in arguments.seeds.clone() {
        if logs.len() as u64 == arguments.failing {
            break;
        }
        let candidates = if logs.is_empty() { arguments.deep } else { arguments.budget };
        let budget = Budget::new(SHRINK_ATTEMPTS);
        logs.extend(scenario.measure(seed, bug.caught_by, budget, proving(candidates)));
    }
    let summary = Summary::of(logs.iter());
    Row { scenario: entry.name, bug: bug.name, logs, summary }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::arguments::{Arguments, Command};
    use crate::counter;

    fn arguments(line: &[&str]) -> Shrinking {
        let line = ["stormglass-bench", "shrinking"].iter().chain(line);
        match Arguments::try_parse_from(line).expect("they are valid").command {
            Some(Command::Shrinking(arguments)) => arguments,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    #[ignore = "slow"]
    fn each_bug_is_measured_and_written_into_the_last_columns() {
        let folder = tempfile::tempdir().expect("a folder");
        let page = folder.path().join("page.md");
        let corpus = include_str!("../../../../corpus/bugs.md");
        let head = &corpus[..corpus.find("\n| faction").expect("it has rows") + 1];
        std::fs::write(&page, head).expect("the folder is writable");
        let line = ["counter", "--seeds", "0..60", "--failing", "2", "--budget", "300", "--write"];
        let path = page.to_str().expect("a plain name");
        let arguments = arguments(&[&line[..], &[path]].concat());
        let registry = counter::registry();
        assert_eq!(measure(&registry, &arguments), Ok(true));
        let written = std::fs::read_to_string(&page).expect("it was written");
        for bug in counter::BUGS {
            let measured = format!("| counter | {} |{} 2 | 2 |", bug.name, " – |".repeat(8));
            assert!(written.contains(&measured), "{written}");
        }
    }

    #[test]
    fn unknown_names_and_files_without_the_table_are_refused() {
        let registry = counter::registry();
        let unknown = measure(&registry, &arguments(&["conter"])).expect_err("it is unknown");
        assert!(unknown.contains("did you mean counter?"), "{unknown}");
        let unknown = measure(&registry, &arguments(&["counter", "--only", "typo"]));
        assert!(unknown.is_err_and(|error| error.contains("no such bugs")));
        let folder = tempfile::tempdir().expect("a folder");
        let page = folder.path().join("page.md");
        std::fs::write(&page, "no table").expect("the folder is writable");
        let page = page.to_str().expect("a plain name");
        let refused = measure(&registry, &arguments(&["--write", page])).expect_err("no table");
        assert!(refused.contains("no table like corpus/bugs.md"), "{refused}");
    }
}
