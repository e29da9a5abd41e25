use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use serde::Serialize;
use stormglass_campaign::counted;
use stormglass_replay::write_line;

use crate::arguments::Corpus;
use crate::exit::Exit;
use crate::log::{Opened, has_form};
use crate::problem::Problem;
use crate::session::Session;

#[derive(Serialize)]
struct Table {
    passed: bool,
    logs: Vec<Row>,
}

#[derive(Default, Serialize)]
struct Row {
    log: PathBuf,
    /// Verdict of the replay, or `unreadable`.
    verdict: &'static str,
    scenario: Option<String>,
    planted: Option<String>,
    deviations: Option<usize>,
    /// Error of an unreadable log.
    trouble: Option<String>,
}

pub(crate) fn corpus(session: &mut Session, arguments: &Corpus) -> Result<Exit, Problem> {
    let logs = logs(&arguments.folder)?;
    let logs: Vec<_> = logs.into_iter().map(|log| row(session, log)).collect();
    let passed = logs.iter().all(|row| row.verdict == "exact");
    let table = Table { passed, logs };
    session.print(&table, || text(&table));
    Ok(Exit::of(passed))
}

/// All logs in a folder and its subfolders, sorted by name.
fn logs(folder: &Path) -> Result<Vec<PathBuf>, Problem> {
    let (mut folders, mut logs) = (vec![folder.to_owned()], Vec::new());
    while let Some(folder) = folders.pop() {
        collect(&folder, &mut folders, &mut logs).map_err(|error| {
            Problem::file(&folder, &error, "name the folder with the replay logs")
        })?;
    }
    logs.sort();
    match logs.is_empty() {
        true => Err(Problem::new(format!(
            "{}: the folder contains no .json and no .bin file; name the folder with the replay logs",
            folder.display()
        ))),
        false => Ok(logs),
    }
}

/// Adds the logs and the subfolders of a folder. Links to folders are not followed, since they may
/// form cycles. Pipes and devices are skipped: reading one might never end. A broken link stays in
/// the list and is reported as unreadable.
fn collect(
    folder: &Path,
    folders: &mut Vec<PathBuf>,
    logs: &mut Vec<PathBuf>,
) -> std::io::Result<()> {
    for entry in std::fs::read_dir(folder)? {
        let entry = entry?;
        let path = entry.path();
        if entry.file_type()?.is_dir() {
            folders.push(path);
        } else if has_form(&path) && path.metadata().map_or(true, |found| found.is_file()) {
            logs.push(path);
        }
    }
    Ok(())
}

fn row(session: &Session, path: PathBuf) -> Row {
    let replayed = || -> Result<_, Problem> {
        let log = Opened::open(session, &path, false)?;
        let replay = log.scenario.replay(&log.raw)?;
        Ok((log.raw.head().clone(), replay))
    };
    match replayed() {
        Ok((head, replay)) => Row {
            log: path,
            verdict: replay.verdict,
            scenario: Some(head.scenario),
            planted: head.planted,
            deviations: Some(replay.deviations),
            trouble: None,
        },
        Err(problem) => Row {
            log: path,
            verdict: "unreadable",
            trouble: Some(problem.to_string()),
            ..Row::default()
        },
    }
}

fn text(table: &Table) -> String {
    let mut text = String::new();
    for row in &table.logs {
        let verdict = row.verdict;
        let _ = match (&row.scenario, &row.trouble) {
            (Some(scenario), _) => write_line!(
                text,
                "{verdict:10}  {scenario}  {}  {}  {}",
                row.planted.as_deref().unwrap_or("-"),
                counted(row.deviations.unwrap_or_default() as u64, "deviation"),
                row.log.display(),
            ),
            (None, trouble) => {
                write_line!(text, "{verdict:10}  {}", trouble.as_deref().unwrap_or_default())
            }
        };
    }
    let exact = table.logs.iter().filter(|row| row.verdict == "exact").count();
    let _ = writeln!(text, "{exact} of {} exact", table.logs.len());
    text
}
