//! Appointments at a dentist. A slot is booked once the payment processor holds the money for it.
//! If another patient was faster, the hold is released.
//!
//! A status query for a hold that the processor has not seen refuses it for good, so that a late
//! command cannot create a hold that is never released.

mod flawed;
mod judge;
mod machine;
mod processor;
mod week;

pub use machine::{
    Answer, Ask, Booking, Bug, Command, Dentist, Notice, Refused, Request, State, Status, Tracked,
};
pub use processor::{Hold, Processor};
pub use week::{Appointment, Range, Slot};
