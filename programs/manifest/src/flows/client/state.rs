//! The replays and the parts of a script that a client has under way.

use std::collections::VecDeque;

use stormglass_flows::Replay;
use stormglass_http::Response;
use stormglass_machine::{RequestId, Time};
use stormglass_oracle::script::Action;
use stormglass_oracle::steps::StepId;
use stormglass_process::internal::Exchange;

use crate::flows::burst::Burst;
use crate::flows::notes::Part;
use crate::flows::stores::{Limit, Session};
use crate::requests::{Answer, Text};

/// A replay that is under way.
pub(super) struct Open {
    pub(super) id: RequestId,
    pub(super) flow: usize,
    pub(super) number: u64,
    pub(super) replay: Replay,
    pub(super) began: Time,
    pub(super) deadline: Time,
    pub(super) state: State,
    /// Number of the requests of the current step that may have reached the server.
    pub(super) sent: u32,
    /// Number of its attempts that have met an error.
    pub(super) errors: u32,
    /// The status of the answer to its latest attempt.
    pub(super) status: Option<u16>,
    /// The first error of any step.
    pub(super) first_error: Option<Text>,
    /// The latest write, if it has succeeded and the user has yet to see its result on a page.
    pub(super) unseen: Option<StepId>,
    /// An answer may have reported an error.
    pub(super) has_news: bool,
    /// Its position among the clients, which decides its instance of the application.
    pub(super) client: usize,
    /// It stops before the step at this position.
    pub(super) until: usize,
    /// Most attempts of a step that meets errors.
    pub(super) attempts: u32,
    pub(super) role: Option<Casting>,
}

impl Open {
    /// Its current step, unless it has reached its end.
    pub(super) fn step(&self) -> Option<StepId> {
        let step = self.replay.step().filter(|step| *step < self.until)?;
        Some(StepId { flow: self.flow, step })
    }

    pub(super) fn has_arrived(&self) -> bool {
        self.step().is_none()
    }

    /// The time at which it continues without an answer.
    pub(super) fn next_time(&self) -> Time {
        if let State::WaitsUntil(time) = self.state { time } else { self.deadline }
    }
}

pub(super) enum State {
    WaitsUntil(Time),
    /// It has begun this exchange at that time of the run.
    Asks(Box<Exchange>, Time),
}

/// The place of a replay in the script.
#[derive(Clone, Copy)]
pub(super) struct Casting {
    pub(super) part: Part,
    pub(super) position: usize,
}

impl Casting {
    pub(super) fn is_first_side(self) -> bool {
        self.part == Part::First
    }
}

#[derive(Default)]
pub(super) struct Player {
    pub(super) tasks: Vec<Task>,
    /// The part that has begun last.
    pub(super) latest: Option<Part>,
    /// The latest replay whose steps have all succeeded at once.
    pub(super) earlier: Option<Replay>,
    /// The answer to the latest [look](Action::Look).
    pub(super) page: Option<Response>,
    /// The limit that must get its seeded number back.
    pub(super) lowered: Option<Limit>,
    /// The first side must close its connection.
    pub(super) hangs_up: bool,
    /// The answers that wait for the end of all parts.
    pub(super) answers: Vec<(RequestId, Answer)>,
}

impl Player {
    pub(super) fn deadline(&self) -> Option<Time> {
        let deadline = |task: &Task| match &task.work {
            Some(Work::Steps(open)) => open.next_time(),
            Some(Work::Burst(burst)) => burst.deadline,
            _ => task.deadline,
        };
        self.tasks.iter().map(deadline).min()
    }
}

/// A part that is under way.
pub(super) struct Task {
    /// It has none if it only restores a limit.
    pub(super) id: Option<RequestId>,
    pub(super) part: Part,
    pub(super) left: VecDeque<Action>,
    pub(super) work: Option<Work>,
    pub(super) deadline: Time,
}

pub(super) enum Work {
    Steps(Box<Open>),
    Look(Box<Exchange>),
    Set(Box<Session>),
    Burst(Burst),
}

pub(super) fn remark(text: &str) -> Answer {
    Answer::Answered(Text(text.to_owned()))
}
