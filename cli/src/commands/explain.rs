use std::time::Duration;

use serde::Serialize;
use stormglass_campaign::Explanation;
use stormglass_campaign::internal::phase;

use crate::arguments::Explain;
use crate::exit::Exit;
use crate::log::Opened;
use crate::manifests::CachedText;
use crate::problem::Problem;
use crate::session::Session;

/// If the other parts of a large application's explanation take so long, its likelihoods would take minutes.
const PATIENCE: Duration = Duration::from_secs(2);

const WITHOUT_CURVE: &str = "the likelihoods are left out, since they need over a hundred runs; --for 1h gives them the time";

#[derive(Serialize)]
struct Output<'r> {
    verdict: &'static str,
    #[serde(flatten)]
    explanation: Option<&'r Explanation>,
}

pub(crate) fn explain(session: &mut Session, arguments: &Explain) -> Result<Exit, Problem> {
    let log = Opened::open(session, &arguments.log, false)?;
    phase::begin("replays the log");
    let cached = arguments.time_limit.is_none().then(|| cache_entry(session, &log)).flatten();
    if let Some(text) = cached.as_ref().and_then(CachedText::read) {
        session.screen.text(text);
        return Ok(Exit::Fine);
    }
    let keep_going = session.keep_going();
    let begins = |part| _ = phase::begin(&format!("explains {part}; Ctrl-C prints what is known"));
    let patience = if cached.is_some() { PATIENCE } else { Duration::MAX };
    let explanation = log.scenario.explain_in_parts(&log.raw, &keep_going, &begins, patience)?;
    let explanation = explanation.as_ref();
    let verdict = if explanation.is_some() { "fails" } else { "absent" };
    let form = session.form(false);
    session.print(&Output { verdict, explanation }, || {
        let Some(explanation) = explanation else {
            return "absent: it no longer happens, so there is nothing to explain".to_owned();
        };
        let mut text = explanation.text(form);
        if let Some(entry) = cached.filter(|_| !explanation.incomplete && keep_going()) {
            if explanation.curve.is_empty() {
                text = format!("{}\n\n{WITHOUT_CURVE}", text.trim_end());
            }
            entry.write(&text);
        }
        text
    });
    Ok(session.exit(explanation.is_some(), explanation.is_none()))
}

/// The place of the text for a large application, whose explanation takes minutes. It depends on today's run of the log,
/// and on all files of the project, since similar runs may read others.
fn cache_entry(session: &Session, log: &Opened) -> Option<CachedText> {
    let (_, manifest) = session.manifests.filter(|_| !session.json)?.all.first()?;
    let scenario = Some(log.scenario.tested().scenario()).filter(|it| it.hooks().is_expensive())?;
    let files = (manifest, scenario.hooks().hash_of_sources(&[])?);
    let run = (std::fs::read(log.raw.path()).ok()?, log.scenario.replay(&log.raw).ok()?.chain);
    Some(CachedText::of("explained", (files, run, session.form(false))))
}
