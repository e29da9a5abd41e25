use std::fmt::Write as _;

use serde::Serialize;
use stormglass_campaign::{Entry, Planted, counted};
use stormglass_replay::{shown, write_line};

use crate::arguments::{ALL, List};
use crate::exit::Exit;
use crate::problem::Problem;
use crate::session::Session;

#[derive(Serialize)]
struct Listed<'e> {
    scenario: &'e str,
    about: &'e str,
    planted: &'e [Planted],
}

#[derive(Serialize)]
struct Scenarios<'e> {
    scenarios: Vec<Listed<'e>>,
}

pub(crate) fn list(session: &mut Session, arguments: &List) -> Result<Exit, Problem> {
    let with_bugs = !arguments.scenarios.is_empty();
    let entries = match with_bugs {
        true => session.all_scenarios(&arguments.scenarios)?,
        false => session.scenarios(ALL)?,
    };
    let scenarios = entries
        .iter()
        .map(|Entry { name, about, bugs, .. }| Listed { scenario: name, about, planted: bugs })
        .collect();
    session.print(&Scenarios { scenarios }, || match &entries[..] {
        [] => "there are no scenarios; add one to the registry".to_owned(),
        entries => entries.iter().map(|entry| text(entry, with_bugs)).collect(),
    });
    Ok(Exit::Fine)
}

fn text(entry: &Entry, with_bugs: bool) -> String {
    let Entry { name, about, bugs, .. } = entry;
    let (name, about) = (shown(name), shown(about));
    if !with_bugs && !bugs.is_empty() {
        return format!("{name}: {about} ({} to plant)\n", counted(bugs.len() as u64, "bug"));
    }
    let mut text = format!("{name}: {about}\n");
    let widest = bugs.iter().map(|bug| bug.name.len()).max().unwrap_or_default();
    for Planted { name, about, caught_by } in bugs {
        let _ = write_line!(text, "    {name:widest$}  {about} (caught by: {caught_by})");
    }
    text
}
