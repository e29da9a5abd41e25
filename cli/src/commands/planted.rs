use std::fmt::Write as _;
use std::ops::Range;
use std::path::{Path, PathBuf};

use serde::Serialize;
use stormglass_campaign::{
    BugRow, Entry, Found, Options, Planted as Bug, Report, Size, UnknownName, quoted,
    replace_columns,
};
use stormglass_replay::{shown, write_whole};

use crate::NAME;
use crate::arguments::Planted;
use crate::exit::Exit;
use crate::problem::Problem;
use crate::replaced::{self, Kind, TABLE};
use crate::session::Session;

/// The columns after the names of scenario and bug.
const COLUMNS: Range<usize> = 2..10;

/// JSON of the command.
#[derive(Serialize)]
struct Table {
    passed: bool,
    bugs: Vec<Row>,
    /// Number of bugs without a complete campaign, because of Ctrl-C.
    untried: usize,
    median_deviations_after: Option<usize>,
}

/// Result for a planted bug.
#[derive(Serialize)]
struct Row {
    scenario: &'static str,
    #[serde(flatten)]
    bug: Bug,
    /// True if the expected property found it.
    passed: bool,
    /// The expected property if it found the bug, otherwise the one that failed with the lowest
    /// seed.
    found_by: Option<String>,
    /// Number of seeds up to the first that found it.
    seeds_to_first: Option<u64>,
    seeds_failing: u64,
    seeds_run: u64,
    before: Option<Size>,
    after: Option<Size>,
    attempts: Option<u64>,
    elapsed_s: Option<f64>,
    log: Option<PathBuf>,
}

pub(crate) fn planted(session: &mut Session, arguments: &Planted) -> Result<Exit, Problem> {
    let bugs = bugs(session, arguments)?;
    Session::probe_logs(&arguments.out, "--out")?;
    if let Some(path) = &arguments.write {
        replaced::check(path, Kind::Table, "--write")?;
    }
    if let Some(folder) = &arguments.keep {
        Session::probe_logs(folder, "--keep")?;
        for (entry, bug) in &bugs {
            replaced::check(&kept(folder, entry, bug), Kind::Log, "--keep")?;
        }
    }
    let options = Options {
        out: arguments.out.clone(),
        progress: session.progress,
        stop: session.interrupt.heed(),
        ..Options::new(arguments.seeds.clone())
    };
    let (mut rows, mut untried) = (Vec::new(), 0);
    for (entry, bug) in bugs {
        if session.interrupt.is_raised() {
            untried += 1;
            continue;
        }
        let scenario = session.build(entry, Some(bug.name))?;
        let report = scenario.campaign(&options);
        // The remaining seeds might have found it.
        if session.interrupt.is_raised() {
            untried += 1;
            continue;
        }
        let row = row(entry, bug, &report, arguments.seeds.start);
        if let (Some(folder), Some(log)) = (&arguments.keep, &row.log) {
            keep(log, &kept(folder, entry, &bug))?;
        }
        rows.push(row);
    }
    let table = Table {
        passed: untried == 0 && rows.iter().all(|row| row.passed),
        median_deviations_after: median(&rows),
        bugs: rows,
        untried,
    };
    let text = markdown(&table, arguments);
    let written = match &arguments.write {
        // An incomplete table does not replace a complete one.
        Some(path) if untried == 0 => write(path, &table.bugs, &text),
        _ => Ok(()),
    };
    // With --json, an error leaves standard output empty. Without it, the table is printed even if
    // its file cannot be written: it may have taken hours.
    if written.is_ok() || !session.json {
        session.print(&table, || text);
    }
    written.map(|()| session.exit(table.passed, false))
}

/// The chosen bugs, each with its scenario.
fn bugs<'t>(session: &Session<'t>, arguments: &Planted) -> Result<Vec<(&'t Entry, Bug)>, Problem> {
    let entries = session.all_scenarios(&arguments.scenarios)?;
    let all = entries.into_iter().flat_map(|entry| entry.bugs.iter().map(move |bug| (entry, *bug)));
    let all = Vec::from_iter(all);
    if all.is_empty() {
        return Err(session.no_bugs(&arguments.scenarios));
    }
    let Some(only) = &arguments.only else { return Ok(all) };
    let chosen = Vec::from_iter(all.iter().copied().filter(|(_, bug)| bug.name == only));
    match chosen.is_empty() {
        true => {
            let names = all.iter().map(|(_, bug)| bug.name);
            Err(session.unknown(UnknownName::new("planted bug", only, names)))
        }
        false => Ok(chosen),
    }
}

/// Writes the table, or only its columns if the file has a table with more of them.
fn write(path: &Path, rows: &[Row], text: &str) -> Result<(), Problem> {
    let rows = Vec::from_iter(rows.iter().map(|row| {
        let [_, _, cells @ ..] = cells(row);
        BugRow { scenario: row.scenario, bug: row.bug.name, cells: cells.into() }
    }));
    let old = std::fs::read_to_string(path).unwrap_or_default();
    let merged = replace_columns(&old, COLUMNS, &rows);
    write_whole(path, merged.as_deref().unwrap_or(text).as_bytes()).map_err(Problem::from)
}

/// File for the log of a bug in the folder of --keep.
fn kept(folder: &Path, entry: &Entry, bug: &Bug) -> PathBuf {
    folder.join(entry.name).join(bug.name).with_extension("json")
}

fn keep(log: &Path, kept: &Path) -> Result<(), Problem> {
    let content = std::fs::read(log)
        .map_err(|error| Problem::file(log, &error, "name another folder with --out"))?;
    Ok(write_whole(kept, &content)?)
}

/// Selects the failure of the expected property, or else that of the lowest seed.
fn row(entry: &Entry, bug: Bug, report: &Report, first_seed: u64) -> Row {
    let is_expected = |found: &&Found| found.property == bug.caught_by;
    let by_seed = |found: &&Found| found.seed;
    let expected = report.failures.iter().filter(is_expected).min_by_key(by_seed);
    let found = expected.or_else(|| report.failures.iter().min_by_key(by_seed));
    let shrunk = found.and_then(|found| found.shrunk);
    Row {
        scenario: entry.name,
        bug,
        passed: expected.is_some_and(|found| found.log.is_some()),
        found_by: found.map(|found| found.property.clone()),
        seeds_to_first: found.map(|found| found.seed - first_seed + 1),
        seeds_failing: report.failures.iter().map(|found| found.count).sum(),
        seeds_run: report.seeds_run,
        before: shrunk.map(|shrunk| shrunk.before),
        after: shrunk.map(|shrunk| shrunk.after),
        attempts: shrunk.map(|shrunk| shrunk.attempts),
        elapsed_s: shrunk.map(|shrunk| shrunk.elapsed_s),
        log: found.and_then(|found| found.log.clone()),
    }
}

/// Median number of deviations after shrinking; the upper one of an even number.
fn median(rows: &[Row]) -> Option<usize> {
    let mut lengths: Vec<_> = rows.iter().filter_map(|row| Some(row.after?.deviations)).collect();
    lengths.sort_unstable();
    lengths.get(lengths.len() / 2).copied()
}

fn markdown(table: &Table, arguments: &Planted) -> String {
    let Planted { scenarios, only, seeds, write, .. } = arguments;
    let only = only.as_ref().map(|bug| format!(" --only {bug}"));
    let write = write.as_ref().map(|path| format!(" --write {}", quoted(path)));
    let write = write.as_deref();
    let mut text = format!(
        "{TABLE}\n\
         Written by `{NAME} planted {}{} --seeds {}..{}{}`. Each bug is planted in its scenario, and \
         the named property must find it. *First* is the number of seeds up to the first that fails, \
         *failing* the number of failing seeds. *Deviations* are counted before and after shrinking, \
         *events* after it; *attempts* is the number of runs that shrinking took. All figures are \
         the same on every machine.\n\n\
         | scenario | bug | what it does | caught by | first | failing | deviations before | after \
         | events | attempts |\n\
         |---|---|---|---|---:|---:|---:|---:|---:|---:|\n",
        scenarios.iter().map(|name| quoted(Path::new(name))).collect::<Vec<_>>().join(" "),
        only.unwrap_or_default(),
        seeds.start,
        seeds.end,
        write.unwrap_or_default(),
    );
    for row in &table.bugs {
        let _ = writeln!(text, "| {} |", cells(row).join(" | "));
    }
    let found = table.bugs.iter().filter(|row| row.passed).count();
    let _ = writeln!(text, "\n{found} of {} found by the expected property.", table.bugs.len());
    if table.untried > 0 {
        let file = if write.is_some() { "; no file is written" } else { "" };
        let _ =
            writeln!(text, "Interrupted: {} more were not tried to the end{file}.", table.untried);
    }
    if let Some(median) = table.median_deviations_after {
        let _ = writeln!(text, "Median number of deviations after shrinking: {median}.");
    }
    text
}

fn cells(row: &Row) -> [String; 10] {
    let caught_by = match &row.found_by {
        Some(_) if row.passed => row.bug.caught_by.to_owned(),
        Some(other) => format!("NOT FOUND by {}, but by {other}", row.bug.caught_by),
        None => format!("NOT FOUND by {}", row.bug.caught_by),
    };
    let cells = [
        row.scenario.to_owned(),
        row.bug.name.to_owned(),
        row.bug.about.to_owned(),
        caught_by,
        figure(row.seeds_to_first),
        format!("{} of {}", row.seeds_failing, row.seeds_run),
        figure(row.before.map(|before| before.deviations)),
        figure(row.after.map(|after| after.deviations)),
        figure(row.after.map(|after| after.events)),
        figure(row.attempts),
    ];
    cells.map(|cell| shown(&cell).replace('|', "\\|"))
}

fn figure(figure: Option<impl ToString>) -> String {
    figure.map_or_else(|| "–".to_owned(), |figure| figure.to_string())
}
