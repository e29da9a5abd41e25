//! Walks through the run of a log, step by step.

use std::io::BufRead;

use stormglass_campaign::internal::{Walker, path_argument};

use crate::arguments::Walk;
use crate::exit::Exit;
use crate::log::Opened;
use crate::manifests::options_of;
use crate::problem::Problem;
use crate::session::Session;

pub(crate) fn walk(
    session: &mut Session,
    arguments: &Walk,
    input: &mut dyn BufRead,
) -> Result<Exit, Problem> {
    let path = arguments.log.display();
    if session.json {
        return Err(Problem::new(format!(
            "{path}: walk reads commands, and prints no object; try {} replay {}{} --story --json",
            session.program,
            path_argument(&arguments.log),
            options_of(&arguments.manifest)
        )));
    }
    let log = Opened::open(session, &arguments.log, false)?;
    let replay = log.scenario.replay(&log.raw)?;
    let walker = Walker::new(&replay.timeline, replay.property.as_deref())
        .map_err(|error| Problem::new(format!("{path}: {error}")))?;
    let Session { screen, interrupt, .. } = session;
    let mut print = |text: &str| {
        screen.text(text);
        screen.flush();
    };
    let mut commands = input.lines().map_while(Result::ok).take_while(|_| !interrupt.is_raised());
    walker.interact(&log.title(), replay.signature.as_deref(), &mut commands, &mut print);
    Ok(Exit::Fine)
}
