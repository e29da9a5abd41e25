use serde::Serialize;
use stormglass_campaign::Explanation;
use stormglass_campaign::internal::phase;

use crate::arguments::Explain;
use crate::exit::Exit;
use crate::log::Opened;
use crate::problem::Problem;
use crate::session::Session;

#[derive(Serialize)]
struct Output<'r> {
    verdict: &'static str,
    #[serde(flatten)]
    explanation: Option<&'r Explanation>,
}

pub(crate) fn explain(session: &mut Session, arguments: &Explain) -> Result<Exit, Problem> {
    let log = Opened::open(session, &arguments.log, false)?;
    phase::begin("replays the log");
    let keep_going = session.keep_going();
    let begins = |part| _ = phase::begin(&format!("explains {part}; Ctrl-C prints what is known"));
    let explanation = log.scenario.explain_in_parts(&log.raw, &keep_going, &begins)?;
    let explanation = explanation.as_ref();
    let verdict = if explanation.is_some() { "fails" } else { "absent" };
    let form = session.form(false);
    session.print(&Output { verdict, explanation }, || match explanation {
        Some(explanation) => explanation.text(form),
        None => "absent: it no longer happens, so there is nothing to explain".to_owned(),
    });
    Ok(session.exit(explanation.is_some(), explanation.is_none()))
}
