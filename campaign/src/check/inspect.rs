//! Explains the log that the user names, or walks through its run.

use std::io::{Write as _, stdin, stdout};
use std::path::Path;
use std::time::Duration;

use humantime::format_duration;
use stormglass_replay::internal::{KeptStart, shown_lines};
use stormglass_replay::{AnyWorld, Comparison, Form, shown};

use super::context::Check;
use super::environment::Purpose;
use crate::explain::FailingLog;
use crate::progress::phase;
use crate::walk::Walker;
use crate::worker::Explainer;

impl Check<'_> {
    /// The message of the test with the explanation of a replay. Returns nothing if the run does not fail again.
    pub(super) fn explain(
        &self,
        world: &dyn AnyWorld,
        path: &Path,
        Comparison { seed, deviations, .. }: &Comparison,
    ) -> Option<String> {
        self.deadline.start();
        let _start = KeptStart::of_plan(self.scenario.scenario(), *seed, deviations);
        let log = world.log_of(*seed, deviations.clone(), None)?;
        let deadline = &self.deadline;
        let keep_going = || !deadline.ends_summary();
        let failing = FailingLog::new(self.scenario, world, &log, &keep_going);
        let begins = |part| _ = phase::begin(&format!("explains {part}"));
        let mut explainer = Explainer::new(self.scenario, self.launch.as_ref());
        let explanation = explainer.explain(&failing, &begins, Duration::MAX)?;
        let mut text =
            format!("\n{}: {}", shown(self.scenario.name()), explanation.text(Form::default()));
        if !keep_going() {
            text += &format!(
                "\n\nThe time limit of {} has ended the explanation early. With more time:\n    \
                 STORMGLASS_SHRINK_FOR={} {}",
                format_duration(deadline.limit),
                self.more_time(),
                self.line(Purpose::Explain, path).trim_start(),
            );
        }
        Some(text)
    }

    /// Walks through a replay with the commands of the standard input. Returns the message of the test if there is none.
    pub(super) fn walk(&self, path: &Path, comparison: &Comparison) -> Result<(), String> {
        let failure = comparison.outcome.failure.as_ref();
        let walker = Walker::new(&comparison.timeline, failure.map(|it| &*it.property))
            .map_err(|error| format!("{}: {error}", path.display()))?;
        let signature = failure.map(|failure| failure.signature().to_string());
        let mut has_input = false;
        let mut commands = stdin().lines().map_while(Result::ok).inspect(|_| has_input = true);
        // The harness may have left its line open.
        print_now("");
        let title = shown(self.scenario.name());
        walker.interact(&title, signature.as_deref(), &mut commands, &mut print_now);
        if has_input {
            return Ok(());
        }
        Err(format!(
            "STORMGLASS_WALK: the standard input has no command; cargo nextest gives a test no input.\n\
             Run this line in a terminal, or pipe commands into it:\n{}",
            self.line(Purpose::Walk, path)
        ))
    }
}

/// Prints lines past the capture of the harness. Ignores errors: the reader may be gone.
fn print_now(text: &str) {
    let _ = writeln!(stdout(), "{}", shown_lines(text.trim_end()));
}
