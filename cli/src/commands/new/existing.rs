//! `new` in an existing repository.

use std::fs;
use std::path::Path;

use serde::Serialize;
use stormglass_replay::LogError;
use stormglass_replay::internal::{Readers, WholeFiles};

use super::Created;
use crate::exit::Exit;
use crate::manifests::{self, Draft};
use crate::problem::Problem;
use crate::screen::lines;
use crate::session::Session;

const MANIFEST: &str = "stormglass.toml";
const IGNORED: &str = ".gitignore";
const LOGS: &str = "stormglass-logs";
const WRITABLE: &str = "run the command in a folder that can be written to";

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
    let folder =
        std::env::current_dir().map_err(|it| Problem::file(Path::new("."), &it, WRITABLE))?;
    let Draft { text, notes, can_be_tried, has_flows } = manifests::draft(&folder, servers)?;
    if fs::symlink_metadata(MANIFEST).is_ok() {
        return Err(Problem::new(format!(
            "{MANIFEST}: exists already; edit it, or move it away first"
        )));
    }
    let is_ignored_now = write(&text).map_err(|error| Problem::unwritten(error, WRITABLE))?;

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

/// Writes the manifest, and adds the folder of logs to an existing `.gitignore`. Returns true if that has lacked it.
fn write(manifest: &str) -> Result<bool, LogError> {
    let mut files = WholeFiles::default();
    files.create(Path::new(MANIFEST), manifest.as_bytes(), Readers::All)?;
    let ignored = fs::read_to_string(IGNORED).ok().filter(|it| !it.contains(LOGS));
    if let Some(text) = &ignored {
        let before = if text.is_empty() || text.ends_with('\n') { "" } else { "\n" };
        files.replace(Path::new(IGNORED), format!("{text}{before}{LOGS}/\n").as_bytes())?;
    }
    files.commit().map(|()| ignored.is_some())
}
