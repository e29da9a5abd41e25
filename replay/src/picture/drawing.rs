use super::layout::Layout;
use super::{page, svg};
use crate::dynamic::runs::{Traced, Until};
use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::matching::replay::{Comparison, Verdict};
use crate::story::causal_chain::Chain;
use crate::story::summary::Summary;
use crate::text::escape::shown;
use crate::trace::entries::Trace;

/// The run of a log, to be drawn.
pub struct Picture {
    verdict: Verdict,
    trace: Trace,
    chain: Chain,
    title: String,
    about: String,
    summary: Option<Summary>,
}

impl Picture {
    /// Replays a log and draws the run.
    pub fn of_log(world: &dyn AnyWorld, log: &Log) -> Picture {
        let Comparison { verdict, seed, deviations, .. } = world.replay_log(log);
        let Traced { replayed, trace, .. } = world.trace(seed, &deviations, Until::END, None);
        let outcome = replayed.outcome;
        let chain = Chain::of(&trace);
        let compared = match verdict {
            Verdict::Exact => "exact: the same run as in the log",
            Verdict::Drifted => "drifted: the same violation, but the run has changed since",
            Verdict::Absent => "absent: the violation no longer happens",
        };
        let count = counted(deviations.len());
        let about = format!("{count}, {} events, {}; {compared}", outcome.events, trace.end);
        Picture { verdict, trace, chain, title: title(log), about, summary: None }
    }

    /// Adds the summary of the run, for the page. Its irrelevant steps leave the causal chain.
    #[must_use]
    pub fn with_summary(self, summary: Option<Summary>) -> Picture {
        let irrelevant = summary.as_ref().map_or(&[][..], |summary| &summary.irrelevant);
        Picture { chain: Chain::without(&self.trace, irrelevant), summary, ..self }
    }

    /// The verdict on the log.
    pub fn verdict(&self) -> Verdict {
        self.verdict
    }

    /// The diagram with the story beside it.
    pub fn svg(&self) -> String {
        svg::alone(&Layout::of(&self.trace, &self.chain), &self.title, &self.about)
    }

    /// A page with the diagram, where the steps can be inspected by mouse or keyboard.
    pub fn html(&self) -> String {
        let layout = Layout::of(&self.trace, &self.chain);
        page::html(&layout, &self.title, &self.about, self.summary.as_ref())
    }
}

/// The scenario of a log, with the planted bug.
pub(super) fn title<R>(log: &Log<R>) -> String {
    shown(&match &log.planted {
        Some(bug) => format!("{}, with {bug} planted", log.scenario),
        None => log.scenario.clone(),
    })
}

pub(super) fn counted(deviations: usize) -> String {
    match deviations {
        1 => "1 deviation".to_owned(),
        many => format!("{many} deviations"),
    }
}

/// Escapes text for markup, between tags or in the value of an attribute.
pub fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for letter in shown(text).chars() {
        match letter {
            '&' => safe.push_str("&amp;"),
            '<' => safe.push_str("&lt;"),
            '>' => safe.push_str("&gt;"),
            '"' => safe.push_str("&quot;"),
            '\'' => safe.push_str("&#39;"),
            // XML has no way to write these.
            '\u{fffe}' | '\u{ffff}' => safe.push('\u{fffd}'),
            letter => safe.push(letter),
        }
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_cannot_become_markup() {
        let text = "</script><b a=\"'\">&\u{202e}";
        assert_eq!(escaped(text), "&lt;/script&gt;&lt;b a=&quot;&#39;&quot;&gt;&amp;\\u{202e}");
    }
}
