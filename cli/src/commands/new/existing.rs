//! `new` in an existing repository.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;

use serde::Serialize;

use super::Created;
use crate::exit::Exit;
use crate::manifests;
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
}

/// Writes a manifest into the current folder, with the nodes of these servers.
pub(super) fn new(session: &mut Session, servers: &[String]) -> Result<Exit, Problem> {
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
    let (text, notes) =
        manifests::draft(&std::env::current_dir().map_err(|it| failed(".", it))?, servers)?;
    let written = File::create_new(MANIFEST).and_then(|mut file| file.write_all(text.as_bytes()));
    written.map_err(|error| failed(MANIFEST, error))?;
    let is_ignored_now = ignore_logs().map_err(|error| failed(IGNORED, error))?;

    let files = [MANIFEST].into_iter().chain(is_ignored_now.then_some(IGNORED)).collect();
    let program = session.program.clone();
    session.print(&Drafted { created: Created { folder: ".", files }, notes: &notes }, || {
        let notes = lines(&Vec::from_iter(notes.iter().map(|note| format!("  {note}"))));
        let ignored =
            if is_ignored_now { format!("{IGNORED}: added {LOGS}\n") } else { String::new() };
        format!(
            "{MANIFEST}: created\n{notes}{ignored}\
             check its commands, variables and clients; next:\n  \
             {program} campaign {MANIFEST} --seeds 50 --fail-fast\n"
        )
    });
    Ok(Exit::Fine)
}

/// Adds the folder of logs to an existing `.gitignore`. Returns true if that has lacked it.
fn ignore_logs() -> io::Result<bool> {
    let Some(text) = fs::read_to_string(IGNORED).ok().filter(|it| !it.contains(LOGS)) else {
        return Ok(false);
    };
    let before = if text.is_empty() || text.ends_with('\n') { "" } else { "\n" };
    writeln!(File::options().append(true).open(IGNORED)?, "{before}{LOGS}/").map(|()| true)
}
