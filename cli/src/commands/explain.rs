use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use serde::Serialize;
use stormglass_campaign::{Explanation, Stopwatch, say};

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

/// Time before the first line of progress, and between two further ones.
const PAUSES: [Duration; 2] = [Duration::from_secs(3), Duration::from_secs(15)];

/// The lines of progress of an explanation that takes long.
struct Progress {
    time: Stopwatch,
    /// The current part, and the time of the next line.
    state: Mutex<(String, Duration)>,
}

impl Progress {
    fn new() -> Progress {
        Progress { time: Stopwatch::start(), state: Mutex::new((String::new(), PAUSES[0])) }
    }

    fn begin(&self, part: String) {
        self.state.lock().unwrap_or_else(PoisonError::into_inner).0 = part;
    }

    fn line_if_due(&self) -> Option<String> {
        let (part, due) = &mut *self.state.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Some(self.time.elapsed()).filter(|now| now >= due)?;
        let advice = if *due == PAUSES[0] { "; Ctrl-C prints what is known by then" } else { "" };
        *due = now + PAUSES[1];
        Some(format!("explaining for {}s: {part}{advice}", now.as_secs()))
    }
}

pub(crate) fn explain(session: &mut Session, arguments: &Explain) -> Result<Exit, Problem> {
    let log = Opened::open(session, &arguments.log, false)?;
    let (in_time, progress) = (session.keep_going(), Progress::new());
    let is_shown = session.progress;
    let keep_going = || {
        progress.line_if_due().filter(|_| is_shown).inspect(|line| say(line));
        in_time()
    };
    let begins = |part| progress.begin(part);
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
