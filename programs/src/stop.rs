//! The graceful stop of a node: `SIGTERM`, a grace period, and then the kill.

use std::time::Duration;

use stormglass_kernel::faults::GRACEFUL_STOP;
use stormglass_machine::internal::Point;
use stormglass_machine::{Env, FaultFamily, Machine, Time};
use stormglass_simulator::internal::steps::NOTICE;

use crate::Executable;
use crate::places::Places;
use crate::signals::SIGRTMAX;

/// The default time from `SIGTERM` to the kill.
pub(crate) const GRACE: Duration = Duration::from_secs(2);

/// A node asks for the fault at most once in this time, so that a busy one is not stopped all the time. It is
/// also the longest delay of the signal.
pub(crate) const INTERVAL: Duration = NOTICE;

/// A node that has not asked for so long is idle.
const IDLE: Duration = Duration::from_secs(1);

/// The fault for an idle node. It has numbers of its own, so those of the steps do not depend on the time between them.
const IDLE_STOP: FaultFamily<1> =
    GRACEFUL_STOP.described_as("idle: the node gets SIGTERM {} ms later");

impl Executable {
    /// Sets the signal with which a graceful stop begins, in place of `SIGTERM`.
    ///
    /// # Panics
    ///
    /// If the number is not in `1..=64`.
    pub fn stop_signal(mut self, signal: i32) -> Self {
        assert!((1..=SIGRTMAX).contains(&signal), "{signal} is not the number of a signal");
        self.stop_signal = signal;
        self
    }
}

/// The progress of a graceful stop.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stop {
    /// None has begun. The node may ask for one from this time on.
    None(Time),
    /// The times of the signal and of the kill.
    Planned(Time, Time),
    /// The signal was sent. The time of the kill.
    Signalled(Time),
    /// The process has ended.
    Done,
}

impl Stop {
    /// Asks for the fault, if it is time for that.
    pub(crate) fn ask<M: Machine>(
        &mut self,
        grace: Duration,
        places: &Places,
        env: &mut Env<'_, M>,
    ) {
        let now = env.now();
        if !matches!(*self, Stop::None(from) if from <= now) {
            return;
        }
        let (usual, named) = (GRACEFUL_STOP.point(), places.planned_stop(env.node(), env.sites()));
        let point = named.map_or(*usual, |delay| usual.aimed_with(delay));
        *self = Stop::planned(&point, grace, env).unwrap_or(Stop::None(now + INTERVAL));
    }

    /// Asks for the fault between two steps, if the node is idle. Returns true if it occurs.
    pub(crate) fn ask_idle<M: Machine>(&mut self, grace: Duration, env: &mut Env<'_, M>) -> bool {
        let is_idle = matches!(*self, Stop::None(from) if from + IDLE <= env.now());
        let planned = is_idle.then(|| Stop::planned(IDLE_STOP.point(), grace, env)).flatten();
        *self = planned.unwrap_or(*self);
        planned.is_some()
    }

    fn planned<M: Machine>(point: &Point, grace: Duration, env: &mut Env<'_, M>) -> Option<Stop> {
        let [delay, ..] = env.fires(point)?;
        let signal = env.now() + Duration::from_millis(delay);
        Some(Stop::Planned(signal, signal + grace))
    }

    /// Follows the clock. Returns true if the signal must be sent now.
    pub(crate) fn advance(&mut self, now: Time) -> bool {
        match *self {
            Stop::Planned(_, kill) | Stop::Signalled(kill) if kill <= now => *self = Stop::Done,
            Stop::Planned(signal, kill) if signal <= now => {
                *self = Stop::Signalled(kill);
                return true;
            }
            _ => {}
        }
        false
    }

    /// The time of its next event.
    pub(crate) fn deadline(self, now: Time) -> Option<Time> {
        match self {
            Stop::None(_) => None,
            Stop::Planned(time, _) | Stop::Signalled(time) => Some(time),
            // The simulator ends the node after a step that waits for no disk.
            Stop::Done => Some(now),
        }
    }
}
