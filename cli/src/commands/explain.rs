use serde::Serialize;
use stormglass_campaign::Explanation;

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
    let keep_going = session.keep_going(None);
    let explanation = log.scenario.explain(&log.raw, &keep_going)?;
    let explanation = explanation.as_ref();
    let verdict = if explanation.is_some() { "fails" } else { "absent" };
    let form = session.form(false);
    session.print(&Output { verdict, explanation }, || match explanation {
        Some(explanation) => explanation.text(form),
        None => "absent: it no longer happens, so there is nothing to explain".to_owned(),
    });
    Ok(session.exit(explanation.is_some(), explanation.is_none()))
}
