//! Accounts that pay by card. A payment sets money aside, which comes back if the card is declined.
//!
//! The processor knows payments by their ids, so a charge is sent again until it is answered.

mod flawed;
mod judge;
mod machine;
mod processor;

#[doc(hidden)]
pub use judge::Money;
pub use machine::{
    Answer, Ask, Bug, Charge, Notice, Payment, Payments, Receipt, Refused, State, Tracked,
};
pub use processor::{Charged, Processor};
