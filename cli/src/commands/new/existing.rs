//! `new` in an existing repository.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;

use serde::Serialize;

use super::Created;
use crate::exit::Exit;
use crate::manifests::{self, Draft};
use crate::problem::Problem;
use crate::screen::lines;
use crate::session::Session;

const MANIFEST: &str = "stormglass.toml";
const IGNORED: &str = ".gitignore";
const LOGS: &str = "stormglass-logs";

#[derive(Serialize)]
struct Drafted<'d> {
    #[serde(flatten)]
    created: Created<'d>,
    notes: &'d [String],
    /// Those of its trial, if it had one.
    #[serde(skip_serializing_if = "Option::is_none")]
    problems: Option<&'d [String]>,
}

/// Writes a manifest into the current folder, with the nodes of these servers.
pub(super) fn new(session: &mut Session, servers: &[String], tries: bool) -> Result<Exit, Problem> {
    let failed = |file: &str, error: io::Error| match error.kind() {
        io::ErrorKind::AlreadyExists => {
            Problem::new(format!("{file}: exists already; edit it, or move it away first"))
        }
        _ => Problem::file(
            Path::new(file),
            &error,
            "run the command in a folder that can be written to",
        ),
    };
    let Draft { text, notes, can_be_tried, has_flows } =
        manifests::draft(&std::env::current_dir().map_err(|it| failed(".", it))?, servers)?;
    let written = File::create_new(MANIFEST).and_then(|mut file| file.write_all(text.as_bytes()));
    written.map_err(|error| failed(MANIFEST, error))?;
    let is_ignored_now = ignore_logs().map_err(|error| failed(IGNORED, error))?;

    let files = [MANIFEST].into_iter().chain(is_ignored_now.then_some(IGNORED)).collect();
    // The user reads this part during the trial.
    if !session.json {
        let ignored =
            if is_ignored_now { format!("{IGNORED}: added {LOGS}\n") } else { String::new() };
        session.screen.text(format!("{MANIFEST}: created\n{}{ignored}", indented(&notes)));
    }
    let problems = (tries && can_be_tried).then(|| try_out(session));
    let (created, program) = (Created { folder: ".", files }, session.program.clone());
    session.print(&Drafted { created, notes: &notes, problems: problems.as_deref() }, || {
        let advice = match problems.as_deref() {
            None => "check its commands, variables and clients".to_owned(),
            Some([]) => "all nodes start, and the run passes".to_owned(),
            Some(problems) => format!("{}correct that in {MANIFEST}", indented(problems)),
        };
        // A number of seeds would also limit the sweep of flows.
        let size = if has_flows { "" } else { " --seeds 50" };
        let check = if has_flows && problems.as_deref() != Some(&[]) {
            format!("  {program} flow\n")
        } else {
            String::new()
        };
        format!("{advice}; next:\n{check}  {program} campaign {MANIFEST}{size} --fail-fast\n")
    });
    Ok(Exit::Fine)
}

/// The problems of the new manifest in a run without faults.
fn try_out(session: &mut Session) -> Vec<String> {
    if !session.json {
        session.screen.text("trying it once without faults; Ctrl-C skips that");
    }
    manifests::try_out(Path::new(MANIFEST)).unwrap_or_else(|problem| vec![problem.to_string()])
}

fn indented(texts: &[String]) -> String {
    let all = texts.iter().flat_map(|text| text.lines());
    lines(&Vec::from_iter(all.map(|line| format!("  {line}"))))
}

/// Adds the folder of logs to an existing `.gitignore`. Returns true if that has lacked it.
fn ignore_logs() -> io::Result<bool> {
    let Some(text) = fs::read_to_string(IGNORED).ok().filter(|it| !it.contains(LOGS)) else {
        return Ok(false);
    };
    let before = if text.is_empty() || text.ends_with('\n') { "" } else { "\n" };
    writeln!(File::options().append(true).open(IGNORED)?, "{before}{LOGS}/").map(|()| true)
}
