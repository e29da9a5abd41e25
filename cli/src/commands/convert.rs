use std::path::Path;

use serde::Serialize;

use crate::arguments::Convert;
use crate::exit::Exit;
use crate::log::{Opened, check_name};
use crate::problem::Problem;
use crate::session::Session;

#[derive(Serialize)]
struct Converted<'r> {
    from: &'r Path,
    to: &'r Path,
}

pub(crate) fn convert(session: &mut Session, arguments: &Convert) -> Result<Exit, Problem> {
    let Convert { from, to, .. } = arguments;
    let log = Opened::open(session, from, false)?;
    check_name(to)?;
    log.scenario.convert(&log.raw, to)?;
    session.print(&Converted { from, to }, || format!("{} written", to.display()));
    Ok(Exit::Fine)
}
