use std::rc::Rc;

use stormglass_simulator::{Deviation, Scenario};

use super::layout::Layout;
use super::passing::Passing;
use super::{page, svg};
use crate::dynamic::typed::TypedWorld;
use crate::dynamic::world::AnyWorld;
use crate::log::format::{Log, LogOf};
use crate::matching::replay::Comparison;
use crate::matching::verdict::Verdict;
use crate::story::causal_chain::CausalChain;
use crate::story::programs::analysis::Analysis;
use crate::story::summary::Summary;
use crate::text::plural::counted;
use crate::trace::entries::Trace;
use crate::trace::printed::Printed;
use crate::trace::words::clock;

/// The run of a log, to be drawn.
pub struct Picture {
    verdict: Verdict,
    trace: Trace,
    analysis: Analysis,
    chain: CausalChain,
    title: String,
    about: String,
    summary: Option<Summary>,
    passing: Option<Passing>,
    /// The seed and the deviations.
    run: (u64, Vec<Deviation>),
    printed: Printed,
}

impl Picture {
    /// Replays a log and draws the run.
    pub fn of<S: Scenario>(scenario: &S, log: &LogOf<S>) -> Picture {
        let world = Rc::new(TypedWorld::new(scenario));
        Picture::of_log(&*world.any(), &world.numbered(log))
    }

    /// The same in a world without types.
    #[doc(hidden)]
    pub fn of_log(world: &dyn AnyWorld, log: &Log) -> Picture {
        let Comparison { verdict, seed, deviations, timeline, .. } = world.replay_log(log);
        let (is_inconclusive, trace) = (timeline.inconclusive.is_some(), timeline.trace);
        let analysis = Analysis::of(&trace);
        let chain = CausalChain::of(&trace, &analysis);
        let compared = match verdict {
            Verdict::Exact => "exact: the same run as in the log",
            Verdict::Drifted => "drifted: the same violation, but the run has changed since",
            Verdict::Absent if is_inconclusive => {
                "inconclusive: the run no longer reaches a fault of the log"
            }
            Verdict::Absent => "absent: the violation no longer happens",
        };
        let count = counted(deviations.len(), "deviation");
        let steps = counted(trace.numbers().end, "step");
        let about = format!("{count}, {steps}, {}; {compared}", clock(trace.end));
        Picture {
            verdict,
            trace,
            analysis,
            chain,
            title: page::title(log),
            about,
            summary: None,
            passing: None,
            run: (seed, deviations),
            printed: Printed::default(),
        }
    }

    /// Adds the summary of the run, for the page. Its irrelevant steps leave the causal chain.
    #[must_use]
    pub fn with_summary(self, summary: Option<Summary>) -> Picture {
        let irrelevant = summary.as_ref().map_or(&[][..], |summary| &summary.irrelevant);
        Picture {
            chain: CausalChain::without(&self.trace, &self.analysis, irrelevant),
            summary,
            ..self
        }
    }

    /// Adds the closest passing run to the page, if its summary knows one.
    #[doc(hidden)]
    #[must_use]
    pub fn with_passing_run(self, world: &dyn AnyWorld, log: &Log) -> Picture {
        let passing = self.summary.as_ref().and_then(|summary| Passing::of(world, log, summary));
        Picture { passing, ..self }
    }

    /// Adds the lines that state machines print. The function gets the seed and the deviations of the run.
    #[doc(hidden)]
    #[must_use]
    pub fn with_printed(mut self, print: impl FnOnce((u64, &[Deviation])) -> Printed) -> Picture {
        self.printed = print((self.run.0, &self.run.1));
        self.trace.add_printed(&self.printed);
        self
    }

    /// A section of a story with so many of the last of these lines.
    #[doc(hidden)]
    pub fn printed_lines(&self, most: usize) -> Vec<String> {
        self.trace.list_printed(&self.printed, most)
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
        page::html(&layout, &self.title, &self.about, self.summary.as_ref(), self.passing.as_ref())
    }
}
