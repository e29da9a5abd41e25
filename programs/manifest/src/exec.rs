//! Runs a command inside a node, at a step of a log.

use stormglass_process::internal::{Console, Exec, Key};
use stormglass_replay::RawLog;
use stormglass_simulator::internal::execution::Branch;

use crate::logs::{END, Replay, failing_end, read};
use crate::scenario::Simulated;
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
        let (node, scenario) = (self.node_called(node)?, &self.prepared(self.programs())?);
        let content = serde_json::to_vec(&read(scenario, log)?).expect("a log can be encoded");
        let key = Key::of((self, content, step));
        let make = || branch(scenario, log, step).ok();
        let status = match scenario.exec_in_kept((key, &make), (command, node), console) {
            Some(status) => status,
            None => {
                let (branch, note) = branch(scenario, log, step)?;
                note.inspect(|it| console.note(it));
                command.run(branch, node, console)
            }
        };
        status.map_err(|it| Error::new(log.path(), None, format!("{}: {it}", self.host(node))))
    }
}

/// Makes the run of a log up to a step. It comes with a note if it is not exact.
fn branch<'s>(
    scenario: &'s Simulated,
    log: &RawLog,
    step: Option<usize>,
) -> Result<(Branch<'s, Simulated>, Option<&'static str>), Error> {
    const DRIFTED: &str =
        "today's run differs from the run in the replay log; `replay LOG --story` shows its steps";
    let (branch, is_exact) = match step {
        None if let Some(end) = failing_end(scenario, log)? => end,
        _ => {
            let replay = Replay::new(scenario, log)?;
            let end = step.map_or(Ok(END), |step| replay.timeline.end_of_step(step));
            let is_exact = replay.is_exact;
            (replay.branch(end.map_err(|it| Error::new(log.path(), None, it))?), is_exact)
        }
    };
    Ok((branch, (!is_exact).then_some(DRIFTED)))
}
