//! The state machine: asks for a hold, then books the slot or releases the hold.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_workflow::{Action, ActionsContainer, InMemory, Input, NoRoom};

use super::flawed;
use super::processor::Processor;
use super::week::{Appointment, GRID, Range, Slot, is_open, overlap};
use crate::example::{bugs, in_memory};
use crate::print::debug_fields;

bugs! {
    /// A duplicate confirmation of a hold is processed again, and releases the booked slot.
    NoStatusGuard "no-status-guard"
    /// A slot is checked when it is requested, but not when it is booked.
    NoCheckAtEnd "no-check-at-end"
    /// The check for overlapping appointments compares only their start times.
    ComparesStarts "compares-starts"
    /// A failure to add the release action is ignored, so the hold stays.
    SwallowsNoRoom "swallows-no-room"
    /// A restart queries the status of finished requests.
    RestoresFinished "restores-finished"
    /// A result is applied to the oldest waiting request instead of its own.
    HitsOldest "hits-oldest"
    /// A hold is released by an untracked action, which is never retried.
    ReleasesUntracked "releases-untracked"
}

/// The state machine.
pub struct Dentist;

/// The appointment book.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct State {
    /// The appointments.
    pub bookings: BTreeMap<Slot, Booking>,
    /// The requests under way, and the last finished ones.
    pub requests: BTreeMap<u64, Request>,
    next_id: u64,
    bug: Option<Bug>,
}

debug_fields!(State { bookings, requests, next_id });

/// An appointment.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Booking {
    /// The id of the request.
    pub id: u64,
    /// The patient.
    pub user: u32,
    /// The kind of appointment.
    pub kind: Appointment,
}

/// A request for an appointment.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Request {
    /// The patient.
    pub user: u32,
    /// The slot.
    pub slot: Slot,
    /// The kind of appointment.
    pub kind: Appointment,
    /// The status.
    pub status: Status,
}

/// The status of a request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Status {
    /// The processor was asked to hold the money.
    AwaitingPreauth,
    /// The slot is booked.
    SlotConfirmed,
    /// Another request was faster, and the processor was asked to release the hold.
    SlotTaken,
    /// There will be no appointment.
    NoSlot,
}

impl Status {
    /// The name of the variant.
    pub fn name(self) -> &'static str {
        match self {
            Status::AwaitingPreauth => "AwaitingPreauth",
            Status::SlotConfirmed => "SlotConfirmed",
            Status::SlotTaken => "SlotTaken",
            Status::NoSlot => "NoSlot",
        }
    }

    /// True if the request is finished.
    pub fn is_final(self) -> bool {
        matches!(self, Status::SlotConfirmed | Status::NoSlot)
    }
}

/// Number of requests without an appointment that are remembered.
pub const REMEMBERED: usize = 4;

/// An input of a patient.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize, Kind)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Ask {
    /// Requests a slot.
    RequestSlot {
        /// The patient.
        user: u32,
        /// The slot.
        slot: Slot,
        /// The kind of appointment.
        kind: Appointment,
    },
    /// Requests the first free slot on one of several days.
    RequestAuto {
        /// The patient.
        user: u32,
        /// The days, the preferred one first.
        days: Vec<u8>,
        /// The time of day.
        range: Range,
        /// The kind of appointment.
        kind: Appointment,
    },
}

/// A command to the payment processor.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Kind)]
pub enum Command {
    /// Holds money on a card.
    Preauth {
        /// The owner of the card.
        user: u32,
        /// The amount.
        cents: u64,
    },
    /// Releases a hold.
    Release,
    /// Asks for the status of a hold.
    CheckStatus,
}

/// The processor's answer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Kind)]
pub enum Answer {
    /// This amount is held.
    Success(u64),
    /// No money is held, and none will be.
    Failed,
    /// The hold was released.
    Released,
    /// There is no result yet.
    Pending,
}

/// An untracked action.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Notice {
    /// Writes to a patient.
    Mail(u32),
    /// Releases a hold. Only a planted mistake does this without tracking.
    Release(u64),
}

/// The reason for refusing an input.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Refused {
    /// There is no such slot, or it is taken.
    NotAvailable,
    /// No request waits for this answer.
    UnknownRequest,
    /// There is no room for the actions.
    Actions(NoRoom),
}

in_memory!(Dentist, tracked: Command, untracked: Notice, external: Processor);

impl InMemory for State {}

impl State {
    /// Creates an empty appointment book.
    pub fn new(bug: Option<Bug>) -> Self {
        State { bookings: BTreeMap::new(), requests: BTreeMap::new(), next_id: 1, bug }
    }

    /// True if the practice is open and no other appointment overlaps.
    pub fn is_free(&self, slot: Slot, kind: Appointment) -> bool {
        let overlap = match self.bug {
            Some(Bug::ComparesStarts) => flawed::overlap,
            _ => overlap,
        };
        let mut bookings = self.bookings.iter();
        is_open(slot, kind)
            && !bookings.any(|(booked, booking)| overlap((*booked, booking.kind), (slot, kind)))
    }

    /// The first free slot within the range, on the first of the days that has one.
    pub fn first_fit(&self, days: &[u8], range: Range, kind: Appointment) -> Option<Slot> {
        let minutes = kind.minutes();
        let times = (range.from.next_multiple_of(GRID)..range.to).step_by(GRID as usize);
        let times = times.filter(|at| range.can_fit(*at, minutes));
        let mut slots = days.iter().flat_map(|day| times.clone().map(|at| Slot { day: *day, at }));
        slots.find(|slot| self.is_free(*slot, kind))
    }

    /// Applies an input, with the planted bug if there is one.
    fn transition(
        &mut self,
        input: Input<Tracked, Ask>,
        actions: &mut Queue,
    ) -> Result<(), Refused> {
        match (self.bug, input) {
            (Some(bug), Input::TrackedActionCompleted { id, result }) => {
                flawed::complete(bug, self, id, result, actions)
            }
            (_, input) => self.apply(input, actions),
        }
    }

    /// Adds the unfinished actions again after a restart.
    fn restore(&self, actions: &mut Queue) -> Result<(), NoRoom> {
        if self.bug == Some(Bug::RestoresFinished) {
            return flawed::restore(self, actions);
        }
        for (id, request) in &self.requests {
            let command = match request.status {
                Status::AwaitingPreauth => Command::CheckStatus,
                Status::SlotTaken => Command::Release,
                Status::SlotConfirmed | Status::NoSlot => continue,
            };
            actions.add(Action::new_tracked(*id, command))?;
        }
        Ok(())
    }

    fn apply(&mut self, input: Input<Tracked, Ask>, actions: &mut Queue) -> Result<(), Refused> {
        match input {
            Input::Normal(Ask::RequestSlot { user, slot, kind }) => {
                let slot = self.is_free(slot, kind).then_some(slot);
                self.request(user, slot, kind, actions)
            }
            Input::Normal(Ask::RequestAuto { user, days, range, kind }) => {
                let slot = self.first_fit(&days, range, kind);
                self.request(user, slot, kind, actions)
            }
            Input::TrackedActionCompleted { id, result } => self.complete(id, result, actions),
        }
    }

    /// Asks the processor to hold the money for a slot.
    fn request(
        &mut self,
        user: u32,
        slot: Option<Slot>,
        kind: Appointment,
        actions: &mut Queue,
    ) -> Result<(), Refused> {
        let slot = slot.ok_or(Refused::NotAvailable)?;
        let id = self.next_id;
        actions.add(Action::new_tracked(id, Command::Preauth { user, cents: kind.cents() }))?;
        self.next_id += 1;
        let status = Status::AwaitingPreauth;
        self.requests.insert(id, Request { user, slot, kind, status });
        Ok(())
    }

    /// Continues a request by the processor's answer. The slot may have been taken meanwhile.
    pub(super) fn complete(
        &mut self,
        id: u64,
        answer: Answer,
        actions: &mut Queue,
    ) -> Result<(), Refused> {
        let request = self.requests.get(&id).ok_or(Refused::UnknownRequest)?;
        let Request { user, slot, kind, status } = *request;
        let next = match (status, answer) {
            (Status::AwaitingPreauth, Answer::Success(_)) if self.is_free(slot, kind) => {
                actions.add(Action::new_untracked(Notice::Mail(user)))?;
                self.bookings.insert(slot, Booking { id, user, kind });
                Status::SlotConfirmed
            }
            (Status::AwaitingPreauth, Answer::Success(_)) => {
                actions.add(Action::new_tracked(id, Command::Release))?;
                Status::SlotTaken
            }
            (Status::AwaitingPreauth, Answer::Failed) | (Status::SlotTaken, Answer::Released) => {
                actions.add(Action::new_untracked(Notice::Mail(user)))?;
                Status::NoSlot
            }
            (Status::AwaitingPreauth, Answer::Pending) => {
                actions.add(Action::new_tracked(id, Command::CheckStatus))?;
                Status::AwaitingPreauth
            }
            // A late or repeated answer.
            _ => return Err(Refused::UnknownRequest),
        };
        self.set_status(id, next);
        Ok(())
    }

    /// Sets the status of a request, and forgets the oldest one without an appointment if there are
    /// too many.
    pub(super) fn set_status(&mut self, id: u64, status: Status) {
        if let Some(request) = self.requests.get_mut(&id) {
            request.status = status;
        }
        let ended = |(_, request): &(&u64, &Request)| request.status == Status::NoSlot;
        if self.requests.iter().filter(ended).count() > REMEMBERED {
            let oldest = self.requests.iter().find(ended).map(|(id, _)| *id);
            oldest.and_then(|id| self.requests.remove(&id));
        }
    }
}
