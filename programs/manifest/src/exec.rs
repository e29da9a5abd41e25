//! Runs a command inside a node, at a step of a log.

use stormglass_process::internal::{Console, Exec};
use stormglass_replay::RawLog;

use crate::logs::{END, Replay, failing_end};
use crate::{Error, Manifest};

impl Manifest {
    /// Runs a command in a copy of a log's run, after a step of its story or at its end. Returns its status.
    #[doc(hidden)]
    pub fn exec(
        &self,
        log: &RawLog,
        node: &str,
        step: Option<usize>,
        command: &Exec,
        console: &mut dyn Console,
    ) -> Result<i32, Error> {
        let (node, failed) =
            (self.node_called(node)?, |problem| Error::new(log.path(), None, problem));
        let scenario = &self.prepared(self.programs())?;
        let (branch, is_exact) = match step {
            None if let Some(end) = failing_end(scenario, log)? => end,
            _ => {
                let replay = Replay::new(scenario, log)?;
                let end = step.map_or(Ok(END), |step| replay.timeline.end_of_step(step));
                let is_exact = replay.is_exact;
                (replay.branch(end.map_err(failed)?), is_exact)
            }
        };
        if !is_exact {
            console.note(
                "today's run differs from the run in the replay log; `replay LOG --story` shows its steps",
            );
        }
        command
            .run(branch, node, console)
            .map_err(|it| failed(format!("{}: {it}", self.host(node))))
    }
}
