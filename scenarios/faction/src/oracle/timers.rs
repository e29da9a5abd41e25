//! The running timers of each node, and their durations.

use std::time::Duration;

use stormglass_faction::{FactionNode, NodeConfig, Timer};
use stormglass_machine::Effect;
use stormglass_simulator::{Property, Verdict, ensure};

use crate::ghost::{Judged, Step};
use crate::standing::Standing;

/// The window and the deadline have their configured durations, retries back off, and no timer
/// outlives its purpose.
pub const CONFIGURED: &str = "a node runs the timers of its state, with the configured durations";

const ALL: [Timer; 4] =
    [Timer::RetryParticipation, Timer::RetryReady, Timer::CollectionWindow, Timer::Deadline];

/// The property of this file.
pub fn property<S: Judged>() -> Property<S> {
    Property::always(CONFIGURED, |world, _| world.ghost().timing.clone().map_or(Ok(()), Err))
}

/// The timers of one process.
#[derive(Clone, Copy, Default)]
pub struct Timers {
    is_running: [bool; ALL.len()],
    /// The duration of each timer when it was last set.
    durations: [Option<Duration>; ALL.len()],
}

impl Timers {
    /// Checks the timers after a step that has led to the state `now`.
    pub fn check(
        &mut self,
        step: &Step,
        now: &Standing,
        config: &NodeConfig,
        effects: &[Effect<FactionNode>],
    ) -> Verdict {
        if step.is_start {
            *self = Timers::default();
        }
        if let Some(timer) = step.timer {
            self.is_running[timer as usize] = false;
        }
        for effect in effects {
            match *effect {
                Effect::SetTimer { timer, after } => self.set(timer, after, config)?,
                Effect::CancelTimer { timer } => self.is_running[timer as usize] = false,
                _ => {}
            }
        }
        ALL.into_iter().try_for_each(|timer| {
            let is_running = self.is_running[timer as usize];
            ensure(must_run(timer, step, now, config).is_none_or(|must| must == is_running), || {
                let (node, state) = (config.cluster.peer_id(), now.state.name());
                let verb = if is_running { "still runs" } else { "does not run" };
                format!("node {node} is {state}, and {verb} its timer {timer:?}")
            })
        })
    }

    fn set(&mut self, timer: Timer, after: Duration, config: &NodeConfig) -> Verdict {
        let node = config.cluster.peer_id();
        let was_running = std::mem::replace(&mut self.is_running[timer as usize], true);
        ensure(!was_running, || format!("node {node} postpones its timer {timer:?}"))?;
        let first = config.retry_interval;
        let expected = match (timer, self.durations[timer as usize].replace(after)) {
            (Timer::CollectionWindow, _) => config.collection_window,
            (Timer::Deadline, _) => config.deadline,
            (_, None) => Some(first),
            (_, Some(last)) => Some((2 * last).min(config.retry_interval_limit).max(first)),
        };
        ensure(expected == Some(after), || {
            let expected = expected.map_or("never".to_owned(), |span| format!("in {span:?}"));
            format!("the timer {timer:?} of node {node} fires in {after:?}, and should {expected}")
        })
    }
}

/// True if a timer must run after a step, false if it must not. A retry that is no longer needed
/// may run until it fires.
fn must_run(timer: Timer, step: &Step, now: &Standing, config: &NodeConfig) -> Option<bool> {
    let cluster = &config.cluster;
    let waits = cluster.peers().iter().any(|peer| *peer != cluster.peer_id() && now.awaits(*peer));
    match timer {
        _ if now.is_concluded() => Some(false),
        Timer::Deadline => Some(config.deadline.is_some()),
        Timer::CollectionWindow => Some(config.collection_window.is_some() && !now.is_ready),
        _ if now.is_ready != (timer == Timer::RetryReady) => Some(false),
        _ => (waits || step.timer == Some(timer)).then_some(waits),
    }
}
