use stormglass_campaign::internal::debug_log;

use crate::arguments::Debugger;
use crate::exit::Exit;
use crate::log::Opened;
use crate::problem::Problem;
use crate::session::Session;

/// Returns only if gdb cannot take over this process.
pub(crate) fn debug(session: &Session, arguments: &Debugger) -> Result<Exit, Problem> {
    if session.json {
        return Err(Problem::new("debug: starts gdb, which prints text; remove --json"));
    }
    let Opened { raw, scenario, .. } = Opened::open(session, &arguments.log, false)?;
    let Err(problem) = debug_log(scenario.tested(), &raw, arguments.step, &arguments.arguments);
    Err(Problem::new(problem))
}
