use std::fmt::Write as _;

use serde_json::json;
use stormglass_campaign::counted;
use stormglass_replay::{RawLog, write_line};

use crate::arguments::Files;
use crate::exit::Exit;
use crate::manifests;
use crate::problem::Problem;
use crate::session::Session;

/// At most so many files are listed as text.
const LISTED: usize = 20;

pub(crate) fn files(session: &mut Session, arguments: &Files) -> Result<Exit, Problem> {
    let log = RawLog::open(&arguments.log)?;
    let Some((_, manifest)) = manifests::of_log(&arguments.log, &arguments.manifest)?.pop() else {
        let path = arguments.log.display();
        return Err(Problem::new(format!(
            "{path}: the nodes of this run are no executables; name a replay log of a manifest"
        )));
    };
    let copied = manifest.copy_files(&log, &arguments.node, arguments.step, &arguments.into)?;
    let copied = Vec::from_iter(copied.iter().map(|path| path.to_string_lossy()));
    let into = arguments.into.to_string_lossy();
    session.print(&json!({ "into": into, "files": copied }), || {
        let mut text =
            format!("{into}: {} of {}\n", counted(copied.len() as u64, "file"), arguments.node);
        for path in copied.iter().take(LISTED) {
            let _ = write_line!(text, "  {path}");
        }
        if let Some(more @ 1..) = copied.len().checked_sub(LISTED) {
            let _ = writeln!(text, "  and {more} more");
        }
        text
    });
    Ok(Exit::Fine)
}
