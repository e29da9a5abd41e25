use serde::Serialize;
use stormglass_campaign::Explanation;
use stormglass_campaign::internal::phase;

use crate::arguments::Explain;
use crate::exit::Exit;
use crate::log::Opened;
use crate::manifests::CacheEntry;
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
    let cached = cache_entry(session, &log);
    if let Some(text) = cached.as_ref().and_then(|it| String::from_utf8(it.read()?).ok()) {
        session.screen.text(text);
        return Ok(Exit::Fine);
    }
    let keep_going = session.keep_going();
    let begins = |part| _ = phase::begin(&format!("explains {part}; Ctrl-C prints what is known"));
    let explanation = log.scenario.explain_in_parts(&log.raw, &keep_going, &begins)?;
    let explanation = explanation.as_ref();
    let verdict = if explanation.is_some() { "fails" } else { "absent" };
    let form = session.form(false);
    if let Some((entry, whole)) =
        cached.zip(explanation.filter(|it| !it.incomplete && keep_going()))
    {
        entry.write(whole.text(form).as_bytes());
    }
    session.print(&Output { verdict, explanation }, || match explanation {
        Some(explanation) => explanation.text(form),
        None => "absent: it no longer happens, so there is nothing to explain".to_owned(),
    });
    Ok(session.exit(explanation.is_some(), explanation.is_none()))
}

/// The place of the text for a large application, whose explanation takes minutes. It depends on today's run of the log,
/// and on all files of the project, since similar runs may read others.
fn cache_entry(session: &Session, log: &Opened) -> Option<CacheEntry> {
    let (_, manifest) = session.manifests.filter(|_| !session.json)?.all.first()?;
    let scenario = Some(log.scenario.tested().scenario()).filter(|it| it.is_expensive())?;
    let files = (manifest.fingerprint(), scenario.hash_of_sources(&[])?);
    let run = (std::fs::read(log.raw.path()).ok()?, log.scenario.replay(&log.raw).ok()?.chain);
    Some(CacheEntry::of("explained", &format!("{:?}", (files, run, session.form(false)))))
}
