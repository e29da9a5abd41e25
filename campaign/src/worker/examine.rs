use std::time::Duration;

use stormglass_replay::internal::Printed;
use stormglass_simulator::FatalStep;

use super::launch::{Launch, Task};
use super::process::{Polled, Shown, Worker};
use super::protocol::{Answer, Ended, Order, Subject};

/// The outcome of a run that was traced in a worker.
pub(crate) enum Examined {
    /// It comes to an end.
    Ended(Box<Ended>),
    /// It comes to a step that never returns.
    Fatal(FatalStep),
    /// There was no worker, or the campaign has ended.
    Unknown,
}

/// Traces a run in a worker of its own, to find the step that never returns. Ends early if `keep_going`
/// returns false.
pub(crate) fn examine(
    launch: &Launch,
    task: &Task,
    subject: Subject,
    limit: Duration,
    keep_going: &dyn Fn() -> bool,
) -> Examined {
    let worker = launch.start(task, limit, Shown::Nothing);
    worker.map_or(Examined::Unknown, |mut worker| follow(&mut worker, subject, limit, keep_going))
}

/// Like [`examine`], with the lines that the run prints.
pub(crate) fn listen(
    launch: &Launch,
    task: &Task,
    subject: Subject,
    limit: Duration,
) -> (Examined, Printed) {
    match launch.start(task, limit, Shown::Kept) {
        Some(mut worker) => (follow(&mut worker, subject, limit, &|| true), worker.take_printed()),
        None => (Examined::Unknown, Printed::default()),
    }
}

/// Adapts a log in a worker, and returns the step that never returns in one of these runs.
pub(crate) fn examine_adaptations(
    launch: &Launch,
    task: &Task,
    log: &str,
    limit: Duration,
) -> Option<FatalStep> {
    let (mut worker, mut last) = (launch.start(task, limit, Shown::Nothing)?, None);
    worker.order(&Order::Adapt(log.to_owned()));
    loop {
        match worker.poll() {
            Polled::Answer(Answer::Attempt(_, run)) => last = Some(run),
            Polled::Answer(_) => return None,
            Polled::Nothing if !worker.is_silent(limit) => {}
            Polled::Nothing | Polled::End => break,
        }
    }
    worker.kill();
    match examine(launch, task, Subject::Plan(last?), limit, &|| true) {
        Examined::Fatal(fatal) => Some(fatal),
        Examined::Ended(_) | Examined::Unknown => None,
    }
}

fn follow(
    worker: &mut Worker,
    subject: Subject,
    limit: Duration,
    keep_going: &dyn Fn() -> bool,
) -> Examined {
    worker.order(&Order::Trace(subject));
    loop {
        match worker.poll() {
            Polled::Answer(Answer::Ended(ended)) => {
                return ended
                    .into_iter()
                    .next()
                    .map(Box::new)
                    .map_or(Examined::Unknown, Examined::Ended);
            }
            Polled::Answer(_) => return Examined::Unknown,
            Polled::Nothing if !keep_going() => return Examined::Unknown,
            Polled::Nothing if !worker.is_silent(limit) => {}
            Polled::Nothing | Polled::End => return Examined::Fatal(worker.fatal_step(limit)),
        }
    }
}
