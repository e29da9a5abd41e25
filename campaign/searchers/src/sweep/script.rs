//! The requests and faults that follow the first fault of a swept run.

use std::ops::Range;
use std::time::Duration;

use stormglass_simulator::internal::execution::{Ask, Example};
use stormglass_simulator::internal::steps::StepFault;
use stormglass_simulator::internal::strategy::{MILLISECOND, whole_millis};

use crate::System;

/// The times at which each sender adds a request to a [backlog](Script::backlog), in percent of its length. The first requests
/// time out, and the last ones meet the late answers.
const BACKLOG: [u32; 4] = [0, 0, 99, 99];

/// The requests and faults that follow the first fault of a run. Their delays count from the [`start`] of the script.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Script {
    pub(super) requests: Vec<Request>,
    /// The delay after which the node of the fault crashes.
    pub(super) crash: Option<Duration>,
    /// The link of the late message is clogged for the length of the fault.
    pub(super) has_clog: bool,
    /// The virtual times between which the tested operator runs again, and the system settles.
    pub(super) rerun: Option<Range<Duration>>,
}

/// A request of a [`Script`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Request {
    pub(super) client: u32,
    pub(super) kind: u32,
    /// Its round, counted from the round of the tested request.
    pub(super) round: u32,
    pub(super) delay: Duration,
    /// The positions of a variation and of its note.
    pub(super) note: Option<[u32; 2]>,
}

/// The time at which the script of a fault starts: the next whole millisecond.
pub(super) fn start(fault: &StepFault) -> Duration {
    whole_millis(fault.at) + MILLISECOND
}

/// The time of a crash within a hold, just after some work. By a later time, a periodic sync may have hidden the loss.
pub(super) fn crash_within(hold: Duration, work: Duration) -> Duration {
    work.min(hold * 9 / 10)
}

impl Request {
    /// The request for a schedule, if the tested request has this round and the script starts at this time.
    pub(super) fn ask(&self, first_round: u32, start: Duration) -> Ask {
        let Request { client, kind, round, delay, note } = *self;
        let example = Example { kind, round: first_round + round, client, at: start + delay };
        note.map_or(Ask::Request(example), |note| Ask::Varied(example, note))
    }
}

impl Script {
    fn of(requests: impl IntoIterator<Item = Request>) -> Script {
        Script { requests: requests.into_iter().collect(), ..Script::default() }
    }

    /// A second client sends a request of the type `other`, while a request of the type `own` is stalled.
    pub(super) fn second_request(system: &System, own: u32, other: u32) -> Script {
        // A type that has not been sent yet can concern the same data as the stalled request.
        let round = u32::from(other <= own || system.workload.is_self_contained);
        Script::of([Request { client: 1, kind: other, round, ..Request::default() }])
    }

    /// A second client sends the last note of the variation with this position.
    pub(super) fn last_note(system: &System, position: u32) -> Script {
        let variation = &system.workload.variations[position as usize];
        let note = Some([position, variation.notes.len() as u32 - 1]);
        Script::of([Request { client: 1, kind: variation.kind, note, ..Request::default() }])
    }

    /// The client repeats its request at an interval, until it has sent so many.
    pub(super) fn repetition(kind: u32, times: u32, interval: Duration) -> Script {
        let again = |round| Request { kind, round, delay: interval * round, ..Request::default() };
        Script::of((1..times).map(again))
    }

    /// The client sends one request of each type after a delay.
    pub(super) fn each_type(system: &System, delay: Duration) -> Script {
        let request = |kind| Request { kind, round: 1, delay, ..Request::default() };
        Script::of((0..system.types()).map(request))
    }

    /// The link of a late message is clogged, while all clients send as many requests as they can. So buffers fill, and callers wait for pools.
    ///
    /// The types of the requests alternate, beginning with the `first` one.
    pub(super) fn backlog(system: &System, first: u32, lasts: Duration) -> Script {
        let mut requests = Vec::new();
        for (nth, percent) in (0..).zip(BACKLOG) {
            let delay = whole_millis(lasts * percent / 100);
            for client in 0..system.workload.senders {
                let (kind, round) =
                    ((first + client + nth) % system.types(), requests.len() as u32 + 1);
                requests.push(Request { client, kind, round, delay, note: None });
            }
        }
        Script { has_clog: true, ..Script::of(requests) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backlog_uses_the_concurrency_of_its_clients() {
        let mut system = crate::toy_system::system();
        system.workload.senders = 6;
        let requests = Script::backlog(&system, 0, Duration::from_secs(5)).requests;
        let at_once = requests.iter().take(6).map(|it| (it.client, it.delay));
        assert!(at_once.eq((0..6).map(|sender| (sender, Duration::ZERO))), "{requests:?}");
    }
}
